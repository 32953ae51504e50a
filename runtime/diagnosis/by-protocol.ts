/** Gathers the inputs of a diagnosis by Kafka's protocol, for brokers without DiagnoseGroup. */

import type { AclAction } from '../../actors/security/authorizer/authorization.ts'
import { errorName } from '../../transport/protocol/errors.ts'
import type { Client, ClusterMetadata } from '../client/client.ts'
import { ignoreKafkaError, unlessCode } from '../client/failures.ts'
import { readChunks } from '../client/fetcher.ts'
import { describeGroup, type GroupDescription } from '../client/group-members.ts'
import { groupOffsetsOf } from '../client/lag.ts'
import { listBothEnds, listOffsets } from '../client/offsets.ts'
import {
  describeProducers,
  describeTransactions,
  listTransactions,
  type ProducerDescription,
} from '../client/transactions.ts'
import {
  type PartitionSample,
  type StallTimes,
  timeStanding,
} from '../observe/history/stall-timer.ts'
import {
  type GroupPartition,
  type MemberFacts,
  topicPartitionKey,
} from '../observe/model/groups.ts'
import type { NodeCondition } from '../observe/model/status.ts'
import type { DiagnosisInputs } from './rules/facts.ts'

const PARTITIONS_MAX = 2_000
/** A larger lag is not searched for its first record. */
const MARKERS_MAX = 1_000
const READS_MAX = 50

type Topics = ClusterMetadata['topics']

const isPattern = (name: string): boolean => name.startsWith('/')

function memberOf(member: GroupDescription['members'][number]): MemberFacts {
  const { memberId, clientId, host, subscribed, assigned } = member
  const pattern = subscribed.find(isPattern)
  const matched = pattern === undefined ? [] : assigned.map(({ topic }) => topic)
  const topics = [...new Set([...subscribed.filter((name) => !isPattern(name)), ...matched])]
  return { memberId, clientId, host, topics, unmatched: null, session: null, owes: null }
}

async function partitionsOf(client: Client, description: GroupDescription, members: MemberFacts[]) {
  const { offsets, topics: read } = await groupOffsetsOf(client, description)
  const subscribed = new Set(members.flatMap(({ topics }) => topics))
  const names = [...new Set([...read, ...subscribed])].sort()
  const { topics } = await client.metadata(names)
  const owners = new Map<string, number[]>()
  for (const [index, { assigned }] of description.members.entries()) {
    for (const { topic, partitions } of assigned) {
      for (const key of partitions.map((partition) => topicPartitionKey({ topic, partition })))
        owners.set(key, [...(owners.get(key) ?? []), index])
    }
  }
  const all = topics.flatMap(({ name, partitions }) =>
    partitions.flatMap(({ partitionIndex: partition, leaderId, replicaNodes, isrNodes }) => {
      const topic = name ?? ''
      const committed = offsets.get(topic)?.get(partition) ?? null
      if (committed === null && !subscribed.has(topic)) return []
      const row = { topic, partition, committed, committedAgoMs: null, isr: isrNodes }
      const held = owners.get(topicPartitionKey(row)) ?? []
      return { ...row, leader: leaderId, replicas: replicaNodes, owners: held }
    }),
  )
  all.sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
  return { all: all.slice(0, PARTITIONS_MAX), topics }
}

/** Needs the Read permission. Without it, the diagnosis is only less precise. */
async function producersOf(client: Client, topics: string[]): Promise<ProducerDescription[]> {
  if (topics.length === 0) return []
  return (await describeProducers(client, [...new Set(topics)]).catch(ignoreKafkaError)) ?? []
}

/** KafkaJS commits no offset behind transaction markers and aborted records. */
async function hasOnlyMarkers(client: Client, look: PartitionSample): Promise<boolean> {
  const { topic, partition, logStart, next, lastStable } = look
  if (next < logStart || next >= lastStable || lastStable - next > MARKERS_MAX) return false
  const [positions, ends] = [new Map([[partition, next]]), new Map([[partition, lastStable]])]
  for await (const { entries } of readChunks(client, {
    topic,
    positions,
    ends,
    isolation: 'read_committed',
  }))
    if (entries.length > 0) return false
  return true
}

async function looksAt(
  client: Client,
  all: (GroupPartition & { isr: number[] })[],
  topics: Topics,
) {
  const led = topics.filter(({ partitions }) => partitions.every(({ leaderId }) => leaderId >= 0))
  const [[begins, ends], stableEnds] = await Promise.all([
    listBothEnds(client, topics),
    listOffsets(client, topics, { at: 'latest', isolation: 'read_committed' }),
  ])
  const looks = all.flatMap(({ topic, partition, committed, isr }): PartitionSample | [] => {
    const [logStart, end, stableEnd] = [begins, ends, stableEnds].map(({ offsets }) =>
      offsets.get(topic)?.get(partition),
    )
    if (logStart === undefined || end === undefined || stableEnd === undefined) return []
    // A record may be written and committed between two of these requests.
    const lastStable = Math.min(stableEnd, end)
    const known = { logStart, lastStable, highWatermark: end, logEnd: end, isr }
    return {
      topic,
      partition,
      ...known,
      minIsr: 0,
      next: committed ?? logStart,
      heldBy: null,
      share: null,
    }
  })
  const doubtful = looks.filter(
    ({ topic, next, lastStable, highWatermark }) =>
      (lastStable < highWatermark || (next < lastStable && lastStable - next <= MARKERS_MAX)) &&
      led.some(({ name }) => name === topic),
  )
  const producers = await producersOf(
    client,
    doubtful.map(({ topic }) => topic),
  )
  const byPartition = Map.groupBy(producers, topicPartitionKey)
  let readsLeft = READS_MAX
  for (const look of doubtful) {
    const own = byPartition.get(topicPartitionKey(look)) ?? []
    look.heldBy = own.find((one) => one.startOffset === look.lastStable)?.producerId ?? null
    // Only markers have a coordinator epoch, so other topics are not read at all.
    const hasMarkers = own.some(({ coordinatorEpoch }) => coordinatorEpoch >= 0)
    if (
      hasMarkers &&
      readsLeft-- > 0 &&
      (await hasOnlyMarkers(client, look).catch(ignoreKafkaError))
    )
      look.next = look.lastStable
  }
  return looks
}

async function transactionsOf(
  client: Client,
  looks: PartitionSample[],
): Promise<DiagnosisInputs['transactions']> {
  const producerIds = [...new Set(looks.flatMap(({ heldBy }) => heldBy ?? []))]
  if (producerIds.length === 0) return []
  const all = await listTransactions(client, producerIds)
    .then((listings) => describeTransactions(client, listings))
    .catch(ignoreKafkaError)
  const nowMs = client.clock.now()
  return (all ?? []).map((one) => ({ ...one, ageMs: nowMs - (one.startTime ?? nowMs) }))
}

const named = (topics: Topics, error: string): string[] =>
  topics.filter(({ errorCode }) => errorName(errorCode) === error).map(({ name }) => name ?? '')

/** @param stallTimes - keeps the last sample, so pass the same object each time */
export async function gatherByProtocol(
  client: Client,
  groupId: string,
  stallTimes: StallTimes,
): Promise<DiagnosisInputs> {
  const description = await describeGroup(client, groupId).catch(unlessCode('GROUP_ID_NOT_FOUND'))
  const { brokers } = await client.metadata([])
  const nowMs = client.clock.now()
  const unknown = {
    ...{ groupId, nowMs, coordinator: null, isServing: true, shortage: null, notes: null },
    ...{ events: [], denials: [], throttles: [], faults: [], similarTopics: new Map() },
    areTransactionsComplete: false,
    // The brokers have authorized all these inputs, which include no quotas.
    maySee: (right: AclAction) => right !== 'Cluster:DescribeConfigs',
    bootstrapServer: brokers.map(({ host, port }) => `${host}:${port}`)[0] ?? 'HOST:PORT',
    conditions: new Map<number, NodeCondition>(brokers.map(({ nodeId }) => [nodeId, 'running'])),
  }
  if (description === undefined)
    return { ...unknown, group: null, partitions: [], transactions: [], hasHiddenTopics: false }
  const { type: kind, state, isSubscribed, epochs } = description
  const members = description.members.map(memberOf)
  const { all, topics } = await partitionsOf(client, description, members)
  const looks = await looksAt(client, all, topics)
  const phase = `${state} ${members.map(({ memberId }) => memberId)}`
  const uncommitted = new Set(
    all.filter(({ committed }) => committed === null).map(topicPartitionKey),
  )
  const timed = timeStanding(stallTimes, looks, { phase, nowMs, uncommitted })
  const led = new Map(timed.map((at) => [topicPartitionKey(at), at]))
  const subscribed = new Set(members.flatMap((member) => member.topics))
  const missingTopics = named(topics, 'UNKNOWN_TOPIC_OR_PARTITION').filter((it) =>
    subscribed.has(it),
  )
  const lacksSources =
    state === 'NotReady' && missingTopics.some((it) => !it.endsWith('-repartition'))
  return {
    ...unknown,
    group: {
      ...{ kind, state, isSubscribed, members, missingTopics, epoch: epochs?.group ?? 0 },
      ...{ committedAgoMs: null, offsetsSum: 0, pending: [], topologyTopics: [] },
      isCut: all.length >= PARTITIONS_MAX,
      topologyProblem: lacksSources
        ? `Source topics ${missingTopics.join(', ')} are missing.`
        : null,
    },
    partitions: all.map((one) => ({
      ...one,
      at: led.get(topicPartitionKey(one)) ?? null,
      fetch: null,
    })),
    transactions: await transactionsOf(client, looks),
    hasHiddenTopics: named(topics, 'TOPIC_AUTHORIZATION_FAILED').length > 0,
  }
}
