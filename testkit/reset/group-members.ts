/**
 * Tracks group members by connection, and whether each has rejoined since the latest reset. The coordinators
 * cannot: a reset deletes their groups, and they also list clients that have exited.
 */
import type { InterceptedRequest } from '../../actors/connection/intercept.ts'
import type { Clock } from '../../actors/ports/clock.ts'
import type { DisconnectSignal } from '../../actors/requests/disconnect.ts'
import { fieldsOf, type MessageFields } from '../../runtime/observe/decode/subjects.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'

/**
 * A member is *away* from a reset until it rejoins. It is *cut off* if its coordinator has died, moved or
 * responded too late. It may then have exited unnoticed, so its client id may belong to another consumer.
 */
type State = 'joined' | 'returned' | 'cutOff' | 'away' | 'awayCutOff' | 'awayHeard'
/** `heard`: the member sent its old id. `moved`: its coordinator moved, and Java then disconnects. */
type Event = 'joins' | 'reset' | 'hangsUp' | 'coordinatorLost' | 'heard' | 'moved'

/** Other events change nothing. In every state, a member is gone once it leaves its group. */
const table: Record<State, Partial<Record<Event, State | 'gone'>>> = {
  joined: { reset: 'away', hangsUp: 'gone', coordinatorLost: 'cutOff', moved: 'cutOff' },
  returned: { reset: 'away', hangsUp: 'gone', coordinatorLost: 'cutOff', moved: 'cutOff' },
  cutOff: { joins: 'joined', reset: 'awayCutOff' },
  away: { joins: 'returned', hangsUp: 'gone', coordinatorLost: 'awayCutOff', moved: 'awayHeard' },
  awayCutOff: { joins: 'joined', reset: 'gone', heard: 'awayHeard' },
  awayHeard: { joins: 'returned', reset: 'awayCutOff' },
}

export type TrackedMember = {
  /** The node, the connection and the group. */
  key: string
  node: number
  state: State
  group: string
  clientId: string | null
  memberId: unknown
  isShare: boolean
  /** It gives up all its partitions before each join. False if that is unknown. */
  isEager: boolean
  rejectedSinceMs?: number
  /** When the next heartbeat of a member of a consumer group is due (KIP-848). */
  dueAtMs?: number
}

export const eagerAssignors: readonly unknown[] = ['range', 'roundrobin', 'sticky']

const withoutCoordinator: State[] = ['cutOff', 'awayCutOff', 'awayHeard']
const MEMBERS_MAX = 10_000
const ofCoordinator: unknown[] = [errorCodes.NOT_COORDINATOR, errorCodes.COORDINATOR_NOT_AVAILABLE]

export const isAway = ({ state }: TrackedMember): boolean => state.startsWith('away')

export type Coordinators = {
  clock: Clock
  /** False if the broker is dead, frozen or cut off from clients. */
  isAvailable(node: number): boolean
  coordinatorOf(group: string): number | undefined
}

export function groupMembers({ clock, isAvailable, coordinatorOf }: Coordinators) {
  const members = new Map<string, TrackedMember>()
  /** Each fetch checks this set, which is usually empty. */
  const away = new Set<TrackedMember>()
  let isResetting = false
  const keysOf = new WeakMap<DisconnectSignal, Set<string>>()

  function remove(member: TrackedMember | undefined): void {
    if (member === undefined) return
    members.delete(member.key)
    away.delete(member)
  }

  function send(member: TrackedMember | undefined, event: Event): void {
    const next = member && table[member.state][event]
    if (member === undefined || next === undefined) return
    if (next === 'gone') remove(member)
    else member.state = next
    if (next !== 'gone' && isAway(member)) away.add(member)
  }

  function watch(departure: DisconnectSignal, node: number, key: string): void {
    const keys = keysOf.get(departure) ?? new Set()
    if (keys.size < MEMBERS_MAX) keys.add(key)
    if (keysOf.has(departure)) return
    keysOf.set(departure, keys)
    departure.onDisconnect(() => {
      for (const member of [...keys].flatMap((each) => members.get(each) ?? [])) {
        // librdkafka may find its new coordinator before the old one has rejected a heartbeat.
        const hasMoved = (coordinatorOf(member.group) ?? node) !== node
        // It also connects again if a heartbeat gets no response within the interval, as in a slow reset. At other
        // times, a late member has more likely ended, and must not hold up the others with its client id.
        const isOverdue =
          isResetting && clock.monotonic() > (member.dueAtMs ?? Number.POSITIVE_INFINITY)
        send(member, isAvailable(node) && !hasMoved && !isOverdue ? 'hangsUp' : 'coordinatorLost')
      }
    })
  }

  function enter(
    { caller, request, handler }: InterceptedRequest,
    node: number,
    key: string,
  ): void {
    const { clientId, disconnectSignal: departure } = caller
    const { memberId, groupId, protocolName } = fieldsOf(request)
    // Only SyncGroup names the assignor.
    const saysEager = protocolName === undefined ? undefined : eagerAssignors.includes(protocolName)
    const known = members.get(key)
    if (known !== undefined) {
      known.memberId = memberId
      known.isEager = saysEager ?? known.isEager
    }
    if ((known !== undefined && table[known.state].joins === undefined) || departure === undefined)
      return
    const group = String(groupId)
    // Its coordinator may have moved, or its connection may have broken.
    const mayBeIt = (each: TrackedMember) =>
      each.group === group &&
      each.clientId === clientId &&
      (each.node !== node || table[each.state].joins !== undefined)
    const all = [...away, ...members.values()]
    const former =
      known ??
      all.find((each) => each.group === group && each.memberId === memberId) ??
      all.find(mayBeIt)
    remove(former)
    if (members.size >= MEMBERS_MAX) return
    const state =
      former && (table[former.state].joins ?? former.state) === 'returned' ? 'returned' : 'joined'
    const isShare = handler.api.name === 'ShareGroupHeartbeat'
    const isEager = saysEager ?? former?.isEager ?? false
    members.set(key, { key, node, state, group, clientId, memberId, isShare, isEager })
    watch(departure, node, key)
  }

  return {
    all: (): TrackedMember[] => [...members.values()],
    areThere: (): boolean => members.size > 0,
    away: away as ReadonlySet<TrackedMember>,
    remove,
    /** Call it with the response to each request of a member. */
    note(call: InterceptedRequest, node: number, response: MessageFields): void {
      const { errorCode, heartbeatIntervalMs } = response
      const { groupId, memberEpoch = 0 } = fieldsOf(call.request)
      const { connectionId, clientId } = call.caller
      const { name } = call.handler.api
      const key = `${node} ${connectionId} ${groupId}`
      const isSender = (each: TrackedMember) =>
        each.group === groupId &&
        each.clientId === clientId &&
        withoutCoordinator.includes(each.state)
      if (ofCoordinator.includes(errorCode)) send(members.get(key), 'moved')
      else if (name === 'LeaveGroup' || Number(memberEpoch) < 0)
        remove(members.get(key) ?? [...away, ...members.values()].find(isSender))
      else if (errorCode === errorCodes.NONE && /Sync|Heartbeat/.test(name)) enter(call, node, key)
      const member = name === 'ConsumerGroupHeartbeat' && members.get(key)
      if (member && heartbeatIntervalMs)
        member.dueAtMs = clock.monotonic() + Number(heartbeatIntervalMs)
    },
    hear(memberId: unknown): void {
      for (const each of away) if (memberId && each.memberId === memberId) send(each, 'heard')
    },
    hasReturned: ({ caller: { disconnectSignal: departure } }: InterceptedRequest): boolean =>
      [...((departure && keysOf.get(departure)) ?? [])].some(
        (key) => members.get(key)?.state === 'returned',
      ),
    setResetting(is: boolean): void {
      isResetting = is
    },
    noteReset(): void {
      for (const each of members.values()) send(each, 'reset')
    },
  }
}
