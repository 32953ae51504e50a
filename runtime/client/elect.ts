/**
 * An unclean election that chooses the best log. The controller takes the first running replica, so
 * this puts the best one first, asks for the election, and restores the order.
 */
import { grouped, portionsOf, sortedBy } from '../../actors/common/lists.ts'
import {
  type Ask,
  bestLog,
  epochAt,
  type Leaderless,
  type LogEnd,
  logEndOf,
} from '../../actors/replica/recovery/log-ends.ts'
import { errorCodes, errorName, KafkaError } from '../../transport/protocol/errors.ts'
import { ElectLeaders } from '../../transport/schemas/43-elect-leaders.ts'
import { AlterPartitionReassignments } from '../../transport/schemas/45-alter-partition-reassignments.ts'
import type { Client, ClusterMetadata } from './client.ts'
import { partitionName, type TopicPartition } from './drain/plan.ts'
import { listReassignments } from './drain/requests.ts'
import { check, noLeader } from './failures.ts'
import type { Sparse } from './message.ts'
import { registeredBrokers } from './nodes.ts'
import { isRetriableError } from './pool.ts'

/** A running replica. `lastEpoch` is that of its last record, or -1. */
export type Candidate = { broker: number; lastEpoch: number } & LogEnd

/** Why a replica cannot lead now. It may have more records. */
type Absence = 'down' | 'offline' | 'recovering' | 'unknown'

type WithReplicas = Leaderless & { replicas: number[]; running: number[] }

export type Election = WithReplicas & {
  /** The replicas that a reassignment removes. */
  removing: number[]
  candidates: Candidate[]
  absent: { broker: number; why: Absence }[]
  best: Candidate | undefined
  /** Why the best replica is not elected. */
  error?: string | undefined
  /** What else the operator must know. */
  note?: string | undefined
}

const UNCLEAN = 1
const COMPARED_AT_ONCE = 16
const ELECTED_AT_ONCE = 500
const CHANGED = 'it has changed meanwhile; run the command again'

export const withoutLeader = ({ topics, brokers }: ClusterMetadata): WithReplicas[] =>
  topics.flatMap(({ name, topicId, partitions }) =>
    partitions
      .filter(({ leaderId }) => leaderId < 0)
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map(({ partitionIndex: partition, leaderEpoch, replicaNodes: replicas }) => {
        const running = replicas.filter((id) => brokers.some(({ nodeId }) => nodeId === id))
        return { topic: name ?? '', topicId, partition, leaderEpoch, replicas, running }
      }),
  )

/** @throws KafkaError if a running broker does not answer, since its log may be the best one */
function logAt(client: Client, of: Leaderless, node: number) {
  const ask: Ask = (api, body) => client.request(api, body as Sparse<typeof body>, { node })
  function absence(why: unknown): { why: Absence; error?: string } {
    if (!(why instanceof KafkaError)) throw why
    if (why.code === 'KAFKA_STORAGE_ERROR') return { why: 'offline' }
    if (why.code === 'FENCED_LEADER_EPOCH') return { why: 'unknown', error: CHANGED }
    if (why.code === 'REPLICA_NOT_AVAILABLE') {
      const error = `broker ${node} is recovering a damaged log, which may be the best one. It waits for the brokers that its log names: start them, or run samsa nodes unregister for those that are gone for good`
      return { why: 'recovering', error }
    }
    const error = `broker ${node} does not tell where its log ends: ${why.message}`
    if (isRetriableError(why)) throw new KafkaError(why.code, `${partitionName(of)}: ${error}`)
    return { why: 'unknown', error }
  }
  return client.retrying(() => logEndOf(ask, of).catch(absence))
}

/** Compares the logs, and changes nothing. */
export async function planElections(
  client: Client,
  partitions: readonly WithReplicas[],
  onCompared: (count: number) => void = () => {},
): Promise<Election[]> {
  if (partitions.length === 0) return []
  const moving = await listReassignments(client)

  async function plan(of: WithReplicas): Promise<Election> {
    const move = moving.get(partitionName(of))
    const isAdded = (id: number) => move?.addingReplicas.includes(id) === true
    const candidates: Candidate[] = []
    const absent: Election['absent'] = []
    let error: string | undefined
    for (const broker of sortedBy(of.replicas, (id) => Number(isAdded(id)))) {
      const log = of.running.includes(broker) ? await logAt(client, of, broker) : undefined
      if (log === undefined || 'why' in log) {
        absent.push({ broker, why: log?.why ?? 'down' })
        error ??= log?.error
      } else candidates.push({ broker, lastEpoch: epochAt(log, log.endOffset - 1), ...log })
    }
    const best = bestLog(candidates, of.leaderEpoch)
    const planned = { ...of, removing: move?.removingReplicas ?? [], candidates, absent, best }
    if (best === undefined) error ??= 'each of its replicas is down or offline'
    // Samsa's controller elects a replica that is still being added last, whatever the order.
    else if (isAdded(best.broker) && candidates.some(({ broker }) => !isAdded(broker)))
      error ??= stopOthers(planned, 'a reassignment is still adding its replica')
    return { ...planned, error }
  }

  const elections: Election[] = []
  for (const some of portionsOf(partitions, COMPARED_AT_ONCE)) {
    elections.push(...(await Promise.all(some.map(plan))))
    onCompared(some.length)
  }
  return elections
}

const open = (elections: readonly Election[]) => elections.filter(({ error }) => !error)
const topicsOf = (elections: readonly Election[]) => byTopic(elections).map(([topic]) => topic)

/** Sets `error` for each election that has not given the best replica the lead. */
export async function elect(client: Client, elections: readonly Election[]): Promise<void> {
  for (const some of portionsOf(open(elections), ELECTED_AT_ONCE)) {
    // The controller refuses an order that names an unregistered broker.
    const registered = await registeredBrokers(client)
    const isGone = (id: number) => registered?.includes(id) === false
    const asBefore = ({ replicas, removing }: Election) =>
      replicas.filter((id) => !removing.includes(id) && !isGone(id))
    const bestFirst = (of: Election) => [...new Set([of.best?.broker ?? [], asBefore(of)].flat())]
    await skipChanged(client, some)
    const behind = open(some).filter(({ best, running, absent }) => {
      return best?.broker !== running.find((id) => !absent.some(({ broker }) => broker === id))
    })
    try {
      for (const [of, why] of await reassign(client, behind, bestFirst))
        of.error = stopOthers(of, `the controller refuses to put it first: ${why}`)
      for (const [of, why] of await electUncleanly(client, open(some))) of.error = why
    } finally {
      for (const of of open(behind).filter(({ replicas }) => replicas.some(isGone)))
        of.note = `the election has taken it off the unregistered broker ${of.replicas.filter(isGone)}; add a replica with kafka-reassign-partitions`
      for (const [of, why] of await reassign(client, behind, asBefore))
        of.note ??= of.error ? undefined : `its replicas keep their new order: ${why}`
    }
    await checkLeaders(client, open(some))
  }
}

/** The comparison may have taken long. A broker that has started or stopped since would change the outcome. */
async function skipChanged(client: Client, elections: readonly Election[]) {
  const stateOf = (of: WithReplicas) =>
    `${partitionName(of)} ${of.leaderEpoch} ${of.replicas} ${of.running}`
  const metadata = await client.retrying(() => client.metadata(topicsOf(elections)))
  const now = new Set(withoutLeader(metadata).map(stateOf))
  for (const of of elections) if (!now.has(stateOf(of))) of.error = CHANGED
}

async function checkLeaders(client: Client, elections: readonly Election[]) {
  if (elections.length === 0) return
  await client.retrying(async () => {
    const { topics } = await client.metadata(topicsOf(elections))
    const leaders = new Map<string, number>()
    for (const { name, partitions } of topics)
      for (const { partitionIndex: partition, leaderId } of partitions)
        leaders.set(partitionName({ topic: name ?? '', partition }), leaderId)
    for (const of of elections) {
      const leader = leaders.get(partitionName(of)) ?? -1
      if (leader < 0) throw noLeader(of.topic, of.partition)
      if (leader !== of.best?.broker) of.error = `broker ${leader} was elected meanwhile`
    }
  })
}

function stopOthers({ best, candidates }: Election, why: string): string {
  const others = candidates.filter((each) => each !== best).map(({ broker }) => broker)
  return `broker ${best?.broker} has the best log, but ${why}; stop broker ${others.join(' and broker ')} while a majority of the controllers keeps running, and run the command again`
}

const byTopic = (elections: readonly Election[]) => [...grouped(elections, ({ topic }) => topic)]

type Result = TopicPartition & { errorCode: number; errorMessage: string | null }

function refusedOf(elections: readonly Election[], results: readonly Result[]) {
  const byName = new Map(results.map((result) => [partitionName(result), result]))
  return elections.flatMap((of): [Election, string][] => {
    const { errorCode = -1, errorMessage } = byName.get(partitionName(of)) ?? {}
    // Another replica was elected meanwhile, or this is the answer to a retry.
    if (errorCode === 0 || errorCode === errorCodes.ELECTION_NOT_NEEDED) return []
    return [[of, errorMessage?.replace(/\.$/, '') || errorName(errorCode)]]
  })
}

async function reassign(client: Client, all: Election[], replicasOf: (of: Election) => number[]) {
  if (all.length === 0) return []
  const topics = byTopic(all).map(([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map((of) => ({ partitionIndex: of.partition, replicas: replicasOf(of) })),
  }))
  return client.retrying(async () => {
    const body = { timeoutMs: client.requestTimeoutMs, allowReplicationFactorChange: true, topics }
    const answer = await client.request(AlterPartitionReassignments, body, { node: 'controller' })
    check(answer.errorCode, 'the order of the replicas', answer.errorMessage)
    const results = answer.responses.flatMap(({ name: topic, partitions }) =>
      partitions.map((each) => ({ topic, partition: each.partitionIndex, ...each })),
    )
    return refusedOf(all, results)
  })
}

async function electUncleanly(client: Client, all: readonly Election[]) {
  if (all.length === 0) return []
  const topicPartitions = byTopic(all).map(([topic, ofTopic]) => ({
    topic,
    partitions: ofTopic.map(({ partition }) => partition),
  }))
  return client.retrying(async () => {
    const body = { electionType: UNCLEAN, topicPartitions, timeoutMs: client.requestTimeoutMs }
    const answer = await client.request(ElectLeaders, body, { node: 'controller' })
    check(answer.errorCode, 'the election of leaders')
    const results = answer.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
      partitionResult.map((each) => ({ topic, partition: each.partitionId, ...each })),
    )
    return refusedOf(all, results)
  })
}
