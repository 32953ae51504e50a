import { CreateTopics } from '../../transport/messages/19-create-topics.ts'
import { DeleteTopics } from '../../transport/messages/20-delete-topics.ts'
import { CreatePartitions } from '../../transport/messages/37-create-partitions.ts'
import { errorCodes, type KafkaError, reject } from '../../transport/protocol/errors.ts'
import type { Client } from './client.ts'
import type { PartitionDescription } from './descriptions.ts'
import { checkErrorCode, kafkaErrorOf } from './failures.ts'
import { listBothEnds } from './offsets.ts'

export type TopicDescription = {
  topic: string
  isInternal: boolean
  partitions: PartitionDescription[]
}

type NewTopic = {
  topic: string
  /** Absent: the cluster's `num.partitions`. */
  partitions?: number | undefined
  /** Absent: the cluster's `default.replication.factor`. */
  replicationFactor?: number | undefined
  /** The brokers of each partition, instead of these two numbers. */
  assignment?: number[][] | undefined
  config?: Record<string, string>
}

type CreatedTopic = { topic: string; partitions: number; replicationFactor: number }

export type TopicResult<T> = T & { failure: KafkaError | undefined }

/** Later versions name topics by id. */
const DELETE_UP_TO = 5
const DEFAULT = -1

/**
 * Topics with their partitions, by name. Partitions without a leader have no offsets.
 *
 * @param names - absent: all topics; those that do not exist are left out
 */
export async function describeTopics(
  client: Client,
  names?: readonly string[],
): Promise<TopicDescription[]> {
  const { topics } = await client.metadata(names)
  const [begins, ends] = await listBothEnds(client, topics)
  return topics
    .filter(({ errorCode }) => errorCode === 0)
    .map(({ name, isInternal, partitions }) => ({
      topic: name ?? '',
      isInternal,
      partitions: partitions
        .map(({ partitionIndex, leaderId, replicaNodes, isrNodes }) => ({
          partition: partitionIndex,
          leader: leaderId < 0 ? null : leaderId,
          replicas: replicaNodes,
          isr: isrNodes,
          begin: begins.offsets.get(name ?? '')?.get(partitionIndex) ?? null,
          end: ends.offsets.get(name ?? '')?.get(partitionIndex) ?? null,
        }))
        .sort((a, b) => a.partition - b.partition),
    }))
    .sort((a, b) => (a.topic < b.topic ? -1 : 1))
}

/** Another broker has become the controller, which concerns all topics of a request. */
function checkController(errorCodesFound: readonly number[]): void {
  if (errorCodesFound.includes(errorCodes.NOT_CONTROLLER))
    checkErrorCode(errorCodes.NOT_CONTROLLER, 'topics')
}

async function askToCreate(client: Client, wanted: readonly NewTopic[], validateOnly: boolean) {
  const topics = wanted.map((topic) => ({
    name: topic.topic,
    numPartitions: topic.partitions ?? DEFAULT,
    replicationFactor: topic.replicationFactor ?? DEFAULT,
    assignments: (topic.assignment ?? []).map((brokerIds, partitionIndex) => ({
      partitionIndex,
      brokerIds,
    })),
    configs: Object.entries(topic.config ?? {}).map(([name, value]) => ({ name, value })),
  }))
  const body = { topics, timeoutMs: client.requestTimeoutMs, validateOnly }
  const response = await client.retrying(async () => {
    const created = await client.request(CreateTopics, body, { node: 'controller' })
    checkController(created.topics.map(({ errorCode }) => errorCode))
    return created
  })
  return { topics, response }
}

export type PlannedTopic = { partitions: number; configs: { name: string; value: string | null }[] }

/** What the topic would get. Its configs are empty if the user may not read them. @throws as `createTopic` */
export async function planTopic(client: Client, topic: NewTopic): Promise<PlannedTopic> {
  const [planned] = (await askToCreate(client, [topic], true)).response.topics
  checkErrorCode(planned?.errorCode ?? -1, `topic ${topic.topic}`, planned?.errorMessage)
  return {
    partitions: Math.max(planned?.numPartitions ?? 1, topic.partitions ?? 1),
    configs: planned?.configs ?? [],
  }
}

/** @returns the counts that the cluster has chosen (-1 before Kafka 2.4), or each topic's failure */
export async function createTopics(
  client: Client,
  wanted: readonly NewTopic[],
): Promise<TopicResult<CreatedTopic>[]> {
  const { topics, response } = await askToCreate(client, wanted, false)
  const byName = new Map(topics.map((topic) => [topic.name, topic]))
  return response.topics.map((created) => {
    const { name: topic, errorCode, errorMessage } = created
    const asked = byName.get(topic)
    const chosen = (reported: number, given = DEFAULT) => (reported < 0 ? given : reported)
    return {
      topic,
      partitions: chosen(created.numPartitions, asked?.numPartitions),
      replicationFactor: chosen(created.replicationFactor, asked?.replicationFactor),
      failure:
        errorCode === 0 ? undefined : kafkaErrorOf(errorCode, `topic ${topic}`, errorMessage),
    }
  })
}

/** @throws KafkaError TOPIC_ALREADY_EXISTS, INVALID_REPLICATION_FACTOR, INVALID_CONFIG and others */
export async function createTopic(client: Client, topic: NewTopic): Promise<void> {
  const [created] = await createTopics(client, [topic])
  if (created?.failure !== undefined) throw created.failure
}

/** Each topic may fail separately. */
export async function deleteTopics(
  client: Client,
  names: readonly string[],
): Promise<TopicResult<{ topic: string }>[]> {
  const body = { topicNames: [...names], timeoutMs: client.requestTimeoutMs }
  const response = await client.retrying(async () => {
    const to = { node: 'controller', upTo: DELETE_UP_TO } as const
    const deleted = await client.request(DeleteTopics, body, to)
    checkController(deleted.responses.map(({ errorCode }) => errorCode))
    return deleted
  })
  return response.responses.map(({ name, errorCode, errorMessage }) => ({
    topic: name ?? '',
    failure: errorCode === 0 ? undefined : kafkaErrorOf(errorCode, `topic ${name}`, errorMessage),
  }))
}

/**
 * @param added - the brokers of each new partition; absent: the cluster chooses
 * @throws KafkaError INVALID_PARTITIONS unless there are fewer partitions now
 */
export async function setPartitionCount(
  client: Client,
  topic: string,
  count: number,
  added?: number[][],
): Promise<void> {
  const body = {
    topics: [
      { name: topic, count, assignments: added?.map((brokerIds) => ({ brokerIds })) ?? null },
    ],
    timeoutMs: client.requestTimeoutMs,
  }
  await client.retrying(async () => {
    const { results } = await client.request(CreatePartitions, body, { node: 'controller' })
    const changed = results[0] ?? reject('UNKNOWN_SERVER_ERROR', 'an empty response')
    checkErrorCode(changed.errorCode, `topic ${topic}`, changed.errorMessage)
  })
}
