/**
 * An unclean election that chooses the best log. The controller takes the first running replica, so
 * this puts the best one first, asks for the election, and restores the order.
 */
import { grouped, portionsOf } from '../../actors/common/lists.ts'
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
import { UserError } from '../system/user-error.ts'
import type { Client, ClusterMetadata } from './client.ts'
import { partitionName, type TopicPartition } from './drain/plan.ts'
import { listReassignments } from './drain/requests.ts'
import { check } from './failures.ts'
import type { Sparse } from './message.ts'

/** A running replica. `lastEpoch` is that of its last record, or -1. */
export type Candidate = { broker: number; lastEpoch: number } & LogEnd

export type Election = Leaderless & {
  replicas: number[]
  candidates: Candidate[]
  /** The replicas that cannot lead now. They may have more records. */
  absent: { broker: number; why: 'down' | 'offline' }[]
  /** Undefined if there is no candidate. */
  best: Candidate | undefined
}

type WithReplicas = Leaderless & { replicas: number[] }

const UNCLEAN = 1
const COMPARED_AT_ONCE = 16
const ELECTED_AT_ONCE = 500

export const withoutLeader = ({ topics }: ClusterMetadata): WithReplicas[] =>
  topics.flatMap(({ name, topicId, partitions }) =>
    partitions
      .filter(({ leaderId }) => leaderId < 0)
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map(({ partitionIndex: partition, leaderEpoch, replicaNodes: replicas }) => {
        return { topic: name ?? '', topicId, partition, leaderEpoch, replicas }
      }),
  )

/**
 * Compares the logs, and changes nothing.
 *
 * @throws KafkaError if a running broker does not tell, since its log may be the best one
 */
export async function planElections(
  client: Client,
  { brokers }: ClusterMetadata,
  partitions: readonly WithReplicas[],
  onCompared: (count: number) => void = () => {},
): Promise<Election[]> {
  async function look(of: Leaderless, node: number) {
    if (!brokers.some(({ nodeId }) => nodeId === node)) return 'down'
    const ask: Ask = (api, body) => client.request(api, body as Sparse<typeof body>, { node })
    const offline = (why: unknown) => {
      if (!(why instanceof KafkaError)) throw why
      if (why.code === 'KAFKA_STORAGE_ERROR') return 'offline' as const
      if (why.code === 'FENCED_LEADER_EPOCH')
        throw new UserError(`${partitionName(of)} has changed meanwhile; run the command again`)
      throw new KafkaError(
        why.code,
        `the log of ${partitionName(of)} on broker ${node}: ${why.message}`,
      )
    }
    return client.retrying(() => logEndOf(ask, of).catch(offline))
  }

  async function plan(of: WithReplicas): Promise<Election> {
    const candidates: Candidate[] = []
    const absent: Election['absent'] = []
    for (const broker of of.replicas) {
      const log = await look(of, broker)
      if (typeof log === 'string') absent.push({ broker, why: log })
      else candidates.push({ broker, lastEpoch: epochAt(log, log.endOffset - 1), ...log })
    }
    return { ...of, candidates, absent, best: bestLog(candidates, of.leaderEpoch) }
  }

  const elections: Election[] = []
  for (const some of portionsOf(partitions, COMPARED_AT_ONCE)) {
    elections.push(...(await Promise.all(some.map(plan))))
    onCompared(some.length)
  }
  return elections
}

/** @returns why each of the possible elections that has not taken place was refused */
export async function elect(client: Client, elections: readonly Election[]) {
  const refused = new Map<Election, string>()
  const moving = await listReassignments(client)
  const moveOf = (of: Election) => moving.get(partitionName(of))
  const bestFirst = ({ best, replicas }: Election) =>
    replicas.toSorted((a, b) => Number(b === best?.broker) - Number(a === best?.broker))
  const asBefore = (of: Election) =>
    of.replicas.filter((id) => !moveOf(of)?.removingReplicas.includes(id))
  const isOpen = (of: Election) => of.best !== undefined && !refused.has(of)

  for (const of of elections) {
    // Samsa's controller elects a replica that is still being added last, whatever the order.
    const isAdded = moveOf(of)?.addingReplicas.some((id) => id === of.best?.broker)
    if (isAdded && of.candidates.length > 1)
      refused.set(of, stopOthers(of, 'a reassignment is still adding its replica'))
  }
  for (const some of portionsOf(elections.filter(isOpen), ELECTED_AT_ONCE)) {
    const behind = some.filter(({ best, candidates }) => best !== candidates[0])
    for (const [of, why] of await reassign(client, behind, bestFirst))
      refused.set(of, stopOthers(of, `the controller refuses to put it first: ${why}`))
    const reordered = behind.filter(isOpen)
    try {
      for (const [of, why] of await electUncleanly(client, some.filter(isOpen)))
        refused.set(of, why)
    } finally {
      await reassign(client, reordered, asBefore)
    }
  }
  return refused
}

function stopOthers({ best, candidates }: Election, why: string): string {
  const others = candidates.filter((each) => each !== best).map(({ broker }) => broker)
  return `broker ${best?.broker} has the best log, but ${why}; stop broker ${others.join(' and broker ')}, and run the command again`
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
