/** Gathers the inputs of a diagnosis from Samsa's brokers, even while a coordinator or leader is down. */

import { ANONYMOUS } from '../../actors/requests/node-caller.ts'
import { maySee, type Requester } from '../../actors/security/authorizer/authorization.ts'
import { reject } from '../../transport/protocol/errors.ts'
import { UserError } from '../../util/user-error.ts'
import { HIDDEN } from '../observe/decode/fields.ts'
import { CONSOLE_CLIENT_ID } from '../observe/model/console-client.ts'
import {
  type ClientKey,
  type DenialFacts,
  type GroupFacts,
  type IncidentFacts,
  isSameClient,
  type MemberChange,
  type PartitionKey,
  type ReadingReport,
  topicPartitionKey,
} from '../observe/model/groups.ts'
import { nextTurn } from '../system/clock.ts'
import type { Brokers } from './brokers.ts'
import { fetchesAt, fetchOf, notesOf } from './readers.ts'
import { type DiagnosisInputs, emptyTopicsOf, type PartitionFacts } from './rules/facts.ts'

/** The requests of a consumer that name no group. A producer may have the same client id. */
const readingApis = ['Fetch', 'ListOffsets', 'Metadata', 'OffsetForLeaderEpoch']

function withoutHidden(group: GroupFacts, user: Requester) {
  const decided = new Map<string, boolean>()
  function isShown(topic: string): boolean {
    if (!decided.has(topic)) decided.set(topic, maySee(user, 'Topic:Describe', topic))
    return decided.get(topic) === true
  }
  const shown = <T extends PartitionKey>(all: T[]) => all.filter(({ topic }) => isShown(topic))
  // Kafka describes no member of a newer group to a user who may not describe all its topics.
  const assigned = group.partitions.filter(({ owners }) => owners.length > 0)
  const needed = [
    ...assigned.map(({ topic }) => topic),
    ...group.topologyTopics,
    ...(group.isCut ? group.members.flatMap(({ topics }) => topics) : []),
  ]
  if (group.kind !== 'classic' && !needed.every(isShown))
    reject('TOPIC_AUTHORIZATION_FAILED', 'you may not describe all topics of the group')
  const visible: GroupFacts = {
    ...group,
    partitions: shown(group.partitions),
    pending: shown(group.pending),
    missingTopics: group.missingTopics.filter(isShown),
    members: group.members.map(({ topics, owes, ...member }) => ({
      ...member,
      topics: topics.filter(isShown),
      owes: owes && { ...owes, partitions: shown(owes.partitions) },
    })),
  }
  return { visible, hasHiddenTopics: [...decided.values()].includes(false) }
}

/** Several brokers may have rejected the same client for the same reason. */
function newestOf<T extends ClientKey & { agoMs: number }>(
  all: T[],
  subjectOf: (one: T) => string,
): T[] {
  const oldestFirst = all
    .filter(({ clientId }) => clientId !== CONSOLE_CLIENT_ID)
    .sort((a, b) => b.agoMs - a.agoMs)
  return [...new Map(oldestFirst.map((one) => [subjectOf(one), one])).values()].reverse()
}

/** Kafka shows the names of other users only to those who may describe the cluster's ACLs. */
function withoutAcls(denial: DenialFacts, user: Requester): DenialFacts {
  if (maySee(user, 'Cluster:Describe')) return denial
  const principal = denial.principal === user.principal ? denial.principal : `User:${HIDDEN}`
  return { ...denial, principal, rule: null }
}

function incidentsOf(
  all: IncidentFacts[],
  { groupId, group, former }: { groupId: string; group: GroupFacts | null; former: ClientKey[] },
  user: Requester,
): IncidentFacts {
  const members = group?.members ?? []
  const reads = (client: ClientKey, topic: string | null) =>
    members.some(
      (member) => isSameClient(member, client) && (topic === null || member.topics.includes(topic)),
    )
  const topics = new Set(group?.partitions.map(({ topic }) => topic))
  // A consumer that was denied a topic may have left, or may never have joined.
  const mayHaveRead = ({ principal, name: topic, ...client }: DenialFacts) =>
    members.length === 0 &&
    (former.length === 0 || former.some((one) => isSameClient(one, client))) &&
    (topics.size === 0 || topics.has(topic)) &&
    maySee(user, 'Topic:Describe', topic) &&
    (principal === user.principal || maySee(user, 'Cluster:ClusterAction'))
  const denials = all
    .flatMap((each) => each.denials)
    .filter((one) =>
      one.resource === 'Group' ? one.name === groupId : reads(one, one.name) || mayHaveRead(one),
    )
    .map((one) => withoutAcls(one, user))
  const throttles = all.flatMap((each) => each.throttles).filter((one) => reads(one, null))
  const faults = all
    .flatMap((each) => each.faults)
    .filter(
      (one) =>
        one.groups.includes(groupId) || (readingApis.includes(one.api) && reads(one, one.topic)),
    )
  return {
    denials: newestOf(denials, (one) => `${one.principal} ${one.resource} ${one.name}`),
    throttles: newestOf(throttles, (one) => `${one.quota} ${one.host} ${one.clientId}`),
    faults: newestOf(faults, (one) => `${one.api} ${one.host} ${one.clientId}`),
  }
}

function partitionsOf(
  group: GroupFacts,
  readings: Map<number, ReadingReport>,
  former: ClientKey[],
): PartitionFacts[] {
  const led = new Map(
    [...readings].flatMap(([node, { partitions }]) =>
      partitions.map((at) => [`${node} ${topicPartitionKey(at)}`, at] as const),
    ),
  )
  const fetches = fetchesAt(readings)
  return group.partitions.map((partition) => {
    const at = led.get(`${partition.leader} ${topicPartitionKey(partition)}`) ?? null
    const owners = partition.owners.flatMap((index) => group.members[index] ?? [])
    const readers = owners.length > 0 ? owners : former
    return { ...partition, at, fetch: fetchOf({ ...partition, at }, readers, fetches) }
  })
}

/** The clients of the members that have left lately. They may be about to join again. */
function formerClients(events: MemberChange[]): ClientKey[] {
  const members = events.filter(({ what }) => what !== 'refused')
  return [...Map.groupBy(members, ({ host, clientId }) => `${host} ${clientId}`).values()].flatMap(
    ([first]) => (first ? { clientId: first.clientId, host: first.host } : []),
  )
}

async function similarTopicsOf(brokers: Brokers, topics: string[], user: Requester) {
  if (topics.length === 0) return new Map<string, string>()
  const responses = await brokers.ask('similarTopics', () => ({ topics }))
  const pairs = [...responses.values()].flat().sort()
  return new Map(pairs.filter(([, similar]) => maySee(user, 'Topic:Describe', similar)))
}

async function transactionsOf(brokers: Brokers, producerIds: number[], user: Requester) {
  if (producerIds.length === 0) return { transactions: [], areTransactionsComplete: true }
  const responses = [...(await brokers.ask('transactionsOf', () => ({ producerIds }))).values()]
  const complete = responses.filter((response) => response !== null)
  return {
    transactions: complete
      .flat()
      .map((one) =>
        maySee(user, 'TransactionalId:Describe', one.transactionalId)
          ? one
          : { ...one, transactionalId: null },
      ),
    areTransactionsComplete: complete.length === brokers.all.length,
  }
}

async function coordinatorOf(brokers: Brokers, group: string) {
  const responses = await brokers.ask('group', () => ({ group }))
  const unexamined = brokers.running.map(({ id }) => id).filter((id) => !responses.has(id))
  const [newest] = [...responses.values()].sort((a, b) => b.offset - a.offset)
  const asked = newest === undefined ? unexamined[0] : newest.coordinator?.leader
  if (asked !== undefined && unexamined.includes(asked)) {
    const why = brokers.overTcp.includes(asked)
      ? 'it reaches it over TCP'
      : 'that broker does not respond'
    throw new UserError(
      `this console cannot ask broker ${asked} about the group, because ${why}; open the console of that broker, or use samsa groups`,
    )
  }
  if (newest === undefined) throw new UserError('no broker runs; start one')
  const { coordinator, nowMs, address } = newest
  const own = responses.get(coordinator?.leader ?? -1)
  const unknown = { isServing: false, shortage: null, group: null, events: [], nowMs, address }
  // A silent broker would delay each further query.
  const responding = brokers.among([...responses.keys()])
  return { ...unknown, ...own, coordinator, unexamined, answering: responding }
}

/**
 * Leaders have the start offsets of a share group only while members fetch. Query the share coordinators
 * only if all brokers run, so that nothing waits.
 */
async function addStartOffsets(brokers: Brokers, groupId: string, group: GroupFacts, node: number) {
  if (brokers.running.length < brokers.all.length) return
  const partitions = group.partitions.map(({ topic, partition }) => ({ topic, partition }))
  const responses = await brokers
    .among([node])
    .ask('startOffsets', () => ({ group: groupId, partitions }))
  for (const [index, one] of group.partitions.entries())
    one.committed = responses.get(node)?.[index] ?? null
}

/** All users share the stall timers of a group, so the query includes hidden partitions, too. */
function queryLeaders(
  brokers: Brokers,
  groupId: string,
  whole: GroupFacts | null,
  former: ClientKey[],
) {
  const members = whole?.members ?? []
  const reading = {
    group: groupId,
    // A group that is deleted and created again repeats its epochs, but not its member ids.
    phase: `${whole?.epoch} ${whole?.state} ${members[0]?.memberId}`,
    topics: [...new Set(whole?.partitions.map(({ topic }) => topic))],
    clients: [...members.map(({ clientId, host }) => ({ clientId, host })), ...former],
  }
  return brokers.ask('groupReading', (broker) => ({
    ...reading,
    partitions: (whole?.partitions ?? [])
      .filter(({ replicas }) => replicas.includes(broker))
      .map(({ topic, partition, committed }) => ({ topic, partition, committed })),
  }))
}

/**
 * The caller checks that the user may describe the group.
 *
 * @throws UserError if the coordinator cannot be asked, KafkaError TOPIC_AUTHORIZATION_FAILED
 */
export async function gatherFacts(
  all: Brokers,
  groupId: string,
  user: Requester,
): Promise<DiagnosisInputs> {
  const found = await coordinatorOf(all, groupId)
  const { group: whole, address, answering: brokers, ...coordination } = found
  const { events, coordinator } = coordination
  if (whole?.kind === 'share')
    await addStartOffsets(brokers, groupId, whole, coordinator?.leader ?? -1)
  const { visible: group = null, hasHiddenTopics = false } = whole ? withoutHidden(whole, user) : {}
  const former = formerClients(events)
  const [readings, incidents] = await Promise.all([
    queryLeaders(brokers, groupId, whole, former),
    brokers.ask('obstacles', () => ({})),
  ])
  const partitions = group === null ? [] : partitionsOf(group, readings, former)
  await nextTurn()
  const producerIds = new Set([
    ...partitions.flatMap(({ at }) => at?.heldBy ?? []),
    ...(group?.pending ?? []).map(({ producerId }) => producerId),
  ])
  const doubtful = [...(group?.missingTopics ?? []), ...emptyTopicsOf({ group, partitions })]
  return {
    ...coordination,
    groupId,
    group,
    partitions,
    hasHiddenTopics,
    ...incidentsOf([...incidents.values()], { groupId, group, former }, user),
    ...(await transactionsOf(brokers, [...producerIds], user)),
    similarTopics: await similarTopicsOf(brokers, doubtful, user),
    notes: notesOf([...readings.values()], whole?.members ?? [], coordination),
    conditions: new Map(brokers.all.map(({ id, condition }) => [id, condition])),
    bootstrapServer: address,
    isAuthenticated: user.principal !== ANONYMOUS,
    maySee: (right, name) => maySee(user, right, name),
  }
}
