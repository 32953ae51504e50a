/** The data of a classic group and its members (Kafka's ClassicGroup). The chart changes it. */

import type { GroupState, group as groupChart, Roster } from '../../../../machines/group.ts'
import { type ErrorName, reject } from '../../../../transport/protocol/errors.ts'
import { invariant } from '../../../../util/invariant.ts'
import type { HostedActor } from '../../../hosting/host-chart.ts'
import type { Deadline } from '../shard/deadlines.ts'

export type JoinProtocol = { name: string; metadata: Buffer }

/** The fields of JoinGroup that describe a member, without its identity. */
export type ClassicSettings = {
  clientId: string
  clientHost: string
  rebalanceTimeoutMs: number
  sessionTimeoutMs: number
  protocols: JoinProtocol[]
}

export type JoiningMember = {
  memberId: string
  groupInstanceId: string | null
  settings: ClassicSettings
}

export type JoinOutcome =
  | { error: ErrorName; memberId: string }
  | {
      error: 'NONE'
      memberId: string
      generationId: number
      protocolType: string | null
      protocolName: string | null
      leader: string
      skipAssignment: boolean
      members: { memberId: string; groupInstanceId: string | null; metadata: Buffer }[]
    }
export type SyncOutcome = {
  error: ErrorName
  protocolType: string | null
  protocolName: string | null
  assignment: Buffer
}

/** Responds to a waiting request. Called once. */
export type Respond<Outcome> = (outcome: Outcome) => void

export type ClassicMember = ClassicSettings & {
  readonly memberId: string
  readonly groupInstanceId: string | null
  assignment: Buffer
  /**
   * True until the member's first JoinGroup gets its response. Until then, a longer timeout applies
   * instead of the session timeout.
   */
  isNew: boolean
  /** The member has sent SyncGroup in this generation. */
  synced: boolean
  /** Set while the JoinGroup or SyncGroup of this member waits for its response. */
  join: Respond<JoinOutcome> | null
  sync: Respond<SyncOutcome> | null
  session: Deadline | null
}

/**
 * `instances` and `supporters` are indexes of `members`. A member id is never both pending and in
 * `members`. An Empty group has no members, and the chart counts exactly those in `members`.
 */
export type ClassicGroup = {
  readonly type: 'classic'
  readonly groupId: string
  /** null while the state is Empty or Dead. */
  actor: HostedActor<typeof groupChart> | null
  state: GroupState
  stateTimestampMs: number
  generationId: number
  /** null if no member ever joined and only offsets were committed. */
  protocolType: string | null
  protocolName: string | null
  /**
   * null if the group has no members, or if it was downgraded from a consumer group and still needs
   * a rebalance.
   */
  leaderId: string | null
  readonly members: Map<string, ClassicMember>
  /** The static members (KIP-345): group.instance.id → member id. */
  readonly instances: Map<string, string>
  /** Member ids sent with MEMBER_ID_REQUIRED (KIP-394), until they join or time out. */
  readonly pendingMembers: Map<string, Deadline>
  /** For each protocol, the number of members that support it. */
  readonly supporters: Map<string, number>
  /**
   * The assignment that the leader has sent, by member id. Set only while its record waits to be
   * replicated.
   */
  storing: Map<string, Buffer> | null
}

export const NO_BYTES = Buffer.alloc(0)

export const newClassicGroup = (groupId: string, nowMs: number): ClassicGroup => ({
  type: 'classic',
  groupId,
  actor: null,
  state: 'Empty',
  stateTimestampMs: nowMs,
  generationId: 0,
  protocolType: null,
  protocolName: null,
  leaderId: null,
  members: new Map(),
  instances: new Map(),
  pendingMembers: new Map(),
  supporters: new Map(),
  storing: null,
})

export const newClassicMember = (
  memberId: string,
  groupInstanceId: string | null,
  settings: ClassicSettings,
): ClassicMember => ({
  memberId,
  groupInstanceId,
  assignment: NO_BYTES,
  isNew: true,
  synced: false,
  join: null,
  sync: null,
  session: null,
  ...settings,
})

export function addMember(group: ClassicGroup, protocolType: string, member: ClassicMember): void {
  invariant(!group.members.has(member.memberId), 'a member id is taken once', {
    groupId: group.groupId,
    memberId: member.memberId,
  })
  if (group.members.size === 0) group.protocolType = protocolType
  group.leaderId ??= member.memberId
  group.members.set(member.memberId, member)
  if (member.groupInstanceId !== null) {
    group.instances.set(member.groupInstanceId, member.memberId)
  }
  countSupport(group, member.protocols, 1)
}

/** The caller must first respond to the member's open requests and end its session. */
export function removeClassicMember(group: ClassicGroup, member: ClassicMember): void {
  invariant(
    member.join === null && member.sync === null && member.session === null,
    'a removed member has no open request and no session',
    { groupId: group.groupId, memberId: member.memberId },
  )
  invariant(group.members.get(member.memberId) === member, 'a removed member is in its group')
  group.members.delete(member.memberId)
  countSupport(group, member.protocols, -1)
  const { groupInstanceId: instance } = member
  if (instance !== null && group.instances.get(instance) === member.memberId) {
    group.instances.delete(instance)
  }
  if (group.leaderId === member.memberId) {
    group.leaderId = group.members.keys().next().value ?? null
  }
}

/** Gives a static member a new member id. It keeps its assignment, and stays leader if it was. */
export function replaceMember(
  group: ClassicGroup,
  old: ClassicMember,
  memberId: string,
): ClassicMember {
  const leads = group.leaderId === old.memberId
  removeClassicMember(group, old)
  const fresh = newClassicMember(memberId, old.groupInstanceId, settingsOf(old))
  fresh.assignment = old.assignment
  fresh.isNew = false
  fresh.synced = old.synced
  addMember(group, group.protocolType ?? '', fresh)
  if (leads) group.leaderId = memberId
  return fresh
}

const settingsOf = (member: ClassicMember): ClassicSettings => ({
  clientId: member.clientId,
  clientHost: member.clientHost,
  rebalanceTimeoutMs: member.rebalanceTimeoutMs,
  sessionTimeoutMs: member.sessionTimeoutMs,
  protocols: member.protocols,
})

/** Updates the settings of a member that joins again. Its identity stays. */
export function updateSettings(
  group: ClassicGroup,
  member: ClassicMember,
  settings: ClassicSettings,
): void {
  countSupport(group, member.protocols, -1)
  member.protocols = settings.protocols
  member.rebalanceTimeoutMs = settings.rebalanceTimeoutMs
  member.sessionTimeoutMs = settings.sessionTimeoutMs
  countSupport(group, member.protocols, 1)
}

function countSupport({ supporters }: ClassicGroup, protocols: JoinProtocol[], by: 1 | -1): void {
  for (const name of new Set(protocols.map((protocol) => protocol.name))) {
    const count = (supporters.get(name) ?? 0) + by
    invariant(count >= 0, 'only a counted protocol loses a supporter')
    if (count === 0) supporters.delete(name)
    else supporters.set(name, count)
  }
}

/**
 * A joining member needs a protocol that all members support. An empty group accepts any protocol.
 */
export function supportsProtocols(
  group: ClassicGroup,
  protocolType: string,
  protocols: JoinProtocol[],
): boolean {
  if (group.state === 'Empty') return protocolType !== '' && protocols.length > 0
  return (
    protocolType === group.protocolType &&
    protocols.some(({ name }) => (group.supporters.get(name) ?? 0) === group.members.size)
  )
}

/**
 * Each member votes for its first protocol that all members support. The most votes win.
 *
 * @param instead - replaces the protocols of one member, for this vote only
 */
export function selectProtocol(
  group: ClassicGroup,
  instead?: { memberId: string; protocols: JoinProtocol[] },
): string {
  const ballots = Array.from(group.members.values(), (member) =>
    member.memberId === instead?.memberId ? instead.protocols : member.protocols,
  ).map((protocols) => protocols.map(({ name }) => name))
  const votes = new Map<string, number>()
  const supported = countEach(ballots)
  for (const ballot of ballots) {
    const choice = ballot.find((name) => supported.get(name) === ballots.length)
    invariant(choice !== undefined, 'members share a protocol', { groupId: group.groupId })
    votes.set(choice, (votes.get(choice) ?? 0) + 1)
  }
  const [first, ...others] = votes
  invariant(first !== undefined, 'a group with a protocol has members', { groupId: group.groupId })
  return others.reduce((best, vote) => (vote[1] > best[1] ? vote : best), first)[0]
}

function countEach(ballots: string[][]): Map<string, number> {
  const counts = new Map<string, number>()
  for (const ballot of ballots) {
    for (const name of new Set(ballot)) counts.set(name, (counts.get(name) ?? 0) + 1)
  }
  return counts
}

/** Copies the metadata, because the buffers of requests and of replayed records are reused. */
export const copyOfProtocol = ({ name, metadata }: JoinProtocol): JoinProtocol => ({
  name,
  metadata: Buffer.from(metadata),
})

export const sameProtocols = (a: JoinProtocol[], b: JoinProtocol[]): boolean =>
  a.length === b.length &&
  a.every(({ name, metadata }, i) => {
    const other = b[i]
    return other !== undefined && name === other.name && metadata.equals(other.metadata)
  })

export const metadataFor = (member: ClassicMember, protocol: string | null): Buffer =>
  member.protocols.find(({ name }) => name === protocol)?.metadata ?? NO_BYTES

/**
 * The member that a request belongs to.
 *
 * @throws KafkaError UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID if another process has taken the
 * instance id
 */
export function classicMemberFor(
  group: ClassicGroup,
  memberId: string,
  groupInstanceId: string | null,
): ClassicMember {
  if (groupInstanceId !== null) {
    const holder = group.instances.get(groupInstanceId)
    if (holder !== undefined && holder !== memberId) {
      reject('FENCED_INSTANCE_ID', `instance ${groupInstanceId} is member ${holder} now`)
    }
    if (holder === undefined) unknownMember(group.groupId, memberId)
  }
  return group.members.get(memberId) ?? unknownMember(group.groupId, memberId)
}

export const unknownMember = (groupId: string, memberId: string): never =>
  reject('UNKNOWN_MEMBER_ID', `group ${groupId} has no member '${memberId}'; join it again`)

export function memberCounts(group: ClassicGroup): Roster {
  const counts: Roster = {
    members: group.members.size,
    joined: 0,
    static: group.instances.size,
    absentStatic: 0,
    promised: group.pendingMembers.size,
    unsynced: 0,
    unsyncedStatic: 0,
    rebalanceTimeoutMs: 0,
  }
  for (const member of group.members.values()) {
    const isStatic = member.groupInstanceId !== null
    if (member.join !== null) counts.joined++
    else if (isStatic) counts.absentStatic++
    if (!member.synced) counts.unsynced++
    if (!member.synced && isStatic) counts.unsyncedStatic++
    counts.rebalanceTimeoutMs = Math.max(counts.rebalanceTimeoutMs, member.rebalanceTimeoutMs)
  }
  return counts
}

/** Predicts the group's `Roster` after this JoinGroup. `member` is undefined for a new member. */
export function countsAfterJoin(
  group: ClassicGroup,
  member: ClassicMember | undefined,
  { memberId, groupInstanceId, settings }: JoiningMember,
): Roster {
  const counts = memberCounts(group)
  counts.rebalanceTimeoutMs = Math.max(counts.rebalanceTimeoutMs, settings.rebalanceTimeoutMs)
  if (member === undefined) {
    counts.members++
    counts.joined++
    counts.unsynced++
    if (groupInstanceId !== null) {
      counts.static++
      counts.unsyncedStatic++
    }
    if (group.pendingMembers.has(memberId)) counts.promised--
  } else if (member.join === null) {
    counts.joined++
    if (member.groupInstanceId !== null) counts.absentStatic--
  }
  return counts
}

/** Predicts the group's `Roster` after a SyncGroup of this member. */
export function countsAfterSync(
  group: ClassicGroup,
  { synced, groupInstanceId }: ClassicMember,
): Roster {
  const counts = memberCounts(group)
  if (synced) return counts
  counts.unsynced--
  if (groupInstanceId !== null) counts.unsyncedStatic--
  return counts
}

/**
 * Keeps the leader if it has rejoined. Otherwise the first member that has rejoined becomes the
 * leader. Returns false if no member has rejoined.
 */
export function electJoinedLeader(group: ClassicGroup): boolean {
  const current = group.leaderId === null ? undefined : group.members.get(group.leaderId)
  if (current !== undefined && current.join !== null) return true
  for (const member of group.members.values()) {
    if (member.join === null) continue
    group.leaderId = member.memberId
    return true
  }
  return false
}
