/** The requests with which a drain looks at the cluster, cordons brokers and moves replicas. */
import type { TopicPartition } from '../../../actors/ports/partition-log.ts'
import { DescribeLogDirs } from '../../../transport/messages/35-describe-log-dirs.ts'
import { AlterPartitionReassignments } from '../../../transport/messages/45-alter-partition-reassignments.ts'
import { ListPartitionReassignments } from '../../../transport/messages/46-list-partition-reassignments.ts'
import { errorCodes, reject } from '../../../transport/protocol/errors.ts'
import type { Client } from '../client.ts'
import { alterConfigs, describeConfigs } from '../configs.ts'
import { checkErrorCode, unlessCode } from '../failures.ts'
import { isRetriableError } from '../pool.ts'
import { type ClusterSurvey, partitionName, type ReplicaMove } from './plan.ts'

const CORDONED = 'cordoned.log.dirs'
const NONE: readonly number[] = []

export const groupedByTopic = <T extends TopicPartition>(all: readonly T[]) => [
  ...Map.groupBy(all, ({ topic }) => topic),
]

export function currentReassignments(client: Client) {
  const body = { topics: null, timeoutMs: client.requestTimeoutMs }
  return client.retrying(async () => {
    const response = await client.request(ListPartitionReassignments, body, { node: 'controller' })
    checkErrorCode(response.errorCode, 'reassignments', response.errorMessage)
    return new Map(
      response.topics.flatMap(({ name: topic, partitions }) =>
        partitions.map(
          (each) => [partitionName({ topic, partition: each.partitionIndex }), each] as const,
        ),
      ),
    )
  })
}

export async function surveyCluster(client: Client): Promise<ClusterSurvey> {
  // Metadata does not tell which replicas are being added, and a move may begin or end meanwhile.
  const before = await currentReassignments(client)
  const metadata = await client.retrying(() => client.metadata())
  const moving = new Map([...before, ...(await currentReassignments(client))])
  const partitions = metadata.topics.flatMap(({ name, partitions: ofTopic }) =>
    ofTopic.map(({ partitionIndex: partition, leaderId: leader, replicaNodes }) => {
      const topic = name ?? ''
      const move = moving.size === 0 ? undefined : moving.get(partitionName({ topic, partition }))
      const { replicas = replicaNodes, addingReplicas = NONE, removingReplicas = NONE } = move ?? {}
      return {
        topic,
        partition,
        leader,
        replicas,
        adding: addingReplicas,
        removing: removingReplicas,
      }
    }),
  )
  const brokers = await Promise.all(
    metadata.brokers.map(async ({ nodeId, rack }) => {
      const directories = await logDirsOf(client, nodeId, [])
      if (directories === undefined) return []
      const isCordoned = directories.every((directory) => directory.isCordoned)
      return [[nodeId, { rack, isCordoned }] as const]
    }),
  )
  return { brokers: new Map(brokers.flat()), partitions }
}

/**
 * Metadata leaves out the topics that the user may not describe, but a broker lists all its logs.
 *
 * @throws KafkaError TOPIC_AUTHORIZATION_FAILED if the survey lacks a topic of this broker for that reason
 */
export async function checkSeesAll(client: Client, node: number, { partitions }: ClusterSurvey) {
  const seen = new Set(partitions.map(({ topic }) => topic))
  const stored = (await logDirsOf(client, node))?.flatMap(({ topics }) => topics) ?? []
  const unseen = stored.map(({ name }) => name).filter((name) => !seen.has(name))
  if (unseen.length === 0) return
  const { topics } = await client.metadata(unseen)
  const hidden = topics.find(({ errorCode }) => errorCode === errorCodes.TOPIC_AUTHORIZATION_FAILED)
  if (hidden === undefined) return
  const why = `broker ${node} has replicas of ${hidden.name}; moving replicas needs permission to describe all topics`
  reject('TOPIC_AUTHORIZATION_FAILED', why)
}

/**
 * @param of - absent: all partitions
 * @returns the directories that work; undefined if the broker does not respond
 */
async function logDirsOf(client: Client, node: number, of?: readonly TopicPartition[]) {
  const topics =
    of === undefined
      ? null
      : groupedByTopic(of).map(([topic, all]) => ({
          topic,
          partitions: all.map(({ partition }) => partition),
        }))
  try {
    const { errorCode, results } = await client.request(DescribeLogDirs, { topics }, { node })
    checkErrorCode(errorCode, `log directories of broker ${node}`)
    return results.filter((directory) => directory.errorCode === 0)
  } catch (why) {
    if (isRetriableError(why)) return undefined
    throw why
  }
}

/** The bytes of these replicas by the name of their partition; undefined if the broker is down. */
export async function sizesAt(client: Client, node: number, of: readonly TopicPartition[]) {
  const directories = await logDirsOf(client, node, of)
  if (directories === undefined) return undefined
  const sizes = new Map<string, number>()
  for (const { name: topic, partitions } of directories.flatMap(({ topics }) => topics)) {
    for (const { partitionIndex: partition, partitionSize, isFutureKey } of partitions) {
      if (!isFutureKey) sizes.set(partitionName({ topic, partition }), partitionSize)
    }
  }
  return sizes
}

/** @returns false if the cluster has no cordons, which came with metadata.version 4.3 */
export async function cordon(client: Client, id: number): Promise<boolean> {
  const broker = { type: 'broker', name: String(id) } as const
  // An older broker would accept the name, and ignore it.
  const isKnown = (await describeConfigs(client, broker)).some(({ name }) => name === CORDONED)
  if (!isKnown) return false
  const cordoning = alterConfigs(client, broker, new Map([[CORDONED, '*']])).then(() => true)
  return (await cordoning.catch(unlessCode('INVALID_CONFIG'))) ?? false
}

/** A partition that is gone, or whose move has ended, needs nothing. */
const harmless: readonly number[] = [
  errorCodes.UNKNOWN_TOPIC_OR_PARTITION,
  errorCodes.NO_REASSIGNMENT_IN_PROGRESS,
]

async function reassign(client: Client, moves: readonly ReplicaMove[], how: 'start' | 'cancel') {
  if (moves.length === 0) return
  const topics = groupedByTopic(moves).map(([name, all]) => ({
    name,
    partitions: all.map(({ partition, to }) => ({
      partitionIndex: partition,
      replicas: how === 'start' ? [...to] : null,
    })),
  }))
  const send = (allowReplicationFactorChange: boolean) => {
    const body = { topics, allowReplicationFactorChange, timeoutMs: client.requestTimeoutMs }
    return client.request(AlterPartitionReassignments, body, { node: 'controller' })
  }
  await client.retrying(async () => {
    // From Kafka 4.1 on, the controller can reject a plan that was made from outdated metadata.
    const response =
      (await send(false).catch(unlessCode('UNSUPPORTED_VERSION'))) ?? (await send(true))
    checkErrorCode(response.errorCode, 'reassignments', response.errorMessage)
    for (const { name: topic, partitions } of response.responses) {
      for (const { partitionIndex: partition, errorCode, errorMessage } of partitions) {
        if (!harmless.includes(errorCode))
          checkErrorCode(errorCode, partitionName({ topic, partition }), errorMessage)
      }
    }
  })
}

export async function startMoves(client: Client, moves: readonly ReplicaMove[]): Promise<void> {
  const cancelled = moves.filter(({ earlier }) => earlier === 'cancelled')
  const started = moves.filter(({ earlier }) => earlier !== 'kept')
  await reassign(client, cancelled, 'cancel')
  await reassign(client, started, 'start')
}
