/** Lets a test manage topics without a client of its own. */
import * as v from 'valibot'
import type { MetadataImage } from '../../actors/metadata/image.ts'
import type { Client } from '../../runtime/client/client.ts'
import { type OffsetsByGroup, trackGroups } from '../../runtime/client/copy/group-offsets.ts'
import {
  encodingFields,
  type RecordToSend,
  recordList,
  withoutSubject,
} from '../../runtime/client/input/record-options.ts'
import { produce } from '../../runtime/client/produce.ts'
import { CreateTopics } from '../../transport/messages/19-create-topics.ts'
import { DeleteTopics } from '../../transport/messages/20-delete-topics.ts'
import { DeleteRecords } from '../../transport/messages/21-delete-records.ts'
import { ElectLeaders } from '../../transport/messages/43-elect-leaders.ts'
import { AlterPartitionReassignments } from '../../transport/messages/45-alter-partition-reassignments.ts'
import { errorCodes, errorName, KafkaError, reject } from '../../transport/protocol/errors.ts'
import {
  flag,
  isUrl,
  list,
  named,
  namedSecrets,
  type Optional,
  type OptionsOf,
  oneOrList,
  options,
  ruled,
  type Shape,
  satisfying,
  shownWithoutSecret,
  text,
  tolerating,
  whole,
} from '../../util/shape.ts'
import type { Until } from '../until/until.ts'

/** Kafka's configurations. A list becomes a text with commas. */
export function configuration(): Shape<Record<string, string | number | boolean>> {
  const value = v.union(
    [text(), v.number(), flag()],
    ({ input }) => `${shownWithoutSecret(input)} is not a text, a number or a boolean`,
  )
  const written = satisfying('a text', (given) => typeof given === 'bigint' || isUrl(given))
  return namedSecrets(
    tolerating(value, oneOrList(tolerating(value, written))),
    "an object such as { 'retention.ms': 1000 }",
  )
}

/** The message for one of Kafka's configurations that stands among the options. */
export const belongsInConfig = (key: string): string | undefined =>
  /^[\w-]+(\.[\w-]+)+$/.test(key)
    ? `${key}: there is no such option; write config: { '${key}': ... }`
    : undefined

const misplaced = (key: string): string | undefined =>
  key === 'schema'
    ? 'schema: list it under schemas, and name its subject here as subject'
    : belongsInConfig(key)

export const topicFields = () => ({
  /** Absent: `num.partitions`. */
  partitions: v.optional(whole(-1)),
  /** Absent: `default.replication.factor`, which is 3 if there are enough brokers. */
  replicationFactor: v.optional(whole(-1, 32_767)),
  /**
   * The brokers that have each partition, its leader first, in place of the two numbers.
   * @example [[1, 2], [2, 3]]
   */
  replicas: v.optional(
    ruled(
      list(
        v.pipe(list(whole(), 'a list of brokers'), v.maxLength(1_000, 'name each broker once')),
        'a list for each partition, such as [[1, 2]]',
      ),
      (all) => (all.length === 0 ? 'name the brokers of one partition at least' : undefined),
    ),
  ),
  /** @example { 'cleanup.policy': 'compact' } */
  config: v.optional(configuration()),
  /** The records that the topic contains from the beginning. */
  records: v.optional(recordList()) as Optional<readonly RecordToSend[]>,
  /**
   * The offsets that groups have committed, by group and partition. If `records` have an `offset`, they count as those do.
   * @example { billing: { 0: 12, 1: 7 } }
   */
  groups: v.optional(
    named(
      named(
        whole(0, Number.MAX_SAFE_INTEGER),
        'offsets by partition, such as { 0: 12 }',
        v.pipe(text(), v.regex(/^\d+$/, 'write the number of a partition')),
      ),
      'an object such as { billing: { 0: 12 } }',
    ),
  ) as Optional<OffsetsByGroup>,
  ...encodingFields(),
})

export const topicOptions = (): Shape<TopicOptions> =>
  ruled(
    ruled(options(topicFields(), { hint: misplaced }), withoutSubject),
    ({ replicas, partitions = DEFAULT, replicationFactor = DEFAULT }) =>
      replicas !== undefined && (partitions !== DEFAULT || replicationFactor !== DEFAULT)
        ? 'replicas decides partitions and replicationFactor; leave those two out'
        : undefined,
  )
export type TopicOptions = OptionsOf<typeof topicFields>

export type TopicsToCreate = Readonly<Record<string, TopicOptions>>

const DEFAULT = -1
const PREFERRED = 0
/**
 * The controller rejects requests above 10,000 records, and blocks the event loop for each request.
 */
const RECORDS_AT_ONCE = 2_500
/** A topic costs as much as this many records, because the response lists all its configurations. */
const TOPIC_RECORDS = 20

type Result = { errorCode: number; errorMessage?: string | null; name?: string | null }

function check(results: readonly Result[]): void {
  const failed = results.find(({ errorCode }) => errorCode !== errorCodes.NONE)
  if (failed === undefined) return
  const { name, errorMessage, errorCode } = failed
  const code = errorName(errorCode)
  throw new KafkaError(code, `${name ?? 'topic'}: ${errorMessage ?? code}`)
}

function placement({ partitions, replicationFactor, replicas }: TopicOptions) {
  const numbers = {
    numPartitions: partitions ?? DEFAULT,
    replicationFactor: replicationFactor ?? DEFAULT,
  }
  if (replicas === undefined) return numbers
  const assignments = replicas.map((ids, partitionIndex) => ({
    partitionIndex,
    brokerIds: [...ids],
  }))
  return { ...numbers, assignments }
}

/**
 * The same topics, with their current replicas. A reset reuses them, so that the leaders in the clients'
 * metadata stay valid.
 */
export const withReplicas = (topics: TopicsToCreate, image: MetadataImage): TopicsToCreate =>
  Object.fromEntries(
    Object.entries(topics).map(([name, { partitions: _, replicationFactor: __, ...rest }]) => {
      const found = image.topicByName(name)
      const replicasAt = (_: unknown, index: number) => found?.partition(index)?.replicas ?? []
      const replicas = found && Array.from({ length: found.partitionCount() }, replicasAt)
      return [name, { ...rest, ...(replicas && { replicas }) }]
    }),
  )

/** Divides a list into requests. An item that is larger than a request goes alone. */
function* inRequests<T>(items: readonly T[], recordsOf: (item: T) => number): Generator<T[]> {
  let request: T[] = []
  let records = 0
  for (const item of items) {
    if (request.length > 0 && records + recordsOf(item) > RECORDS_AT_ONCE) {
      yield request
      request = []
      records = 0
    }
    request.push(item)
    records += recordsOf(item)
  }
  if (request.length > 0) yield request
}

const recordsToCreate = ([, { partitions = 1, replicas, config = {} }]: [string, TopicOptions]) =>
  TOPIC_RECORDS + Math.max(1, replicas?.length ?? partitions) + Object.keys(config).length

/** Resolves when all of them exist and contain their records. The caller then commits the offsets of their groups. */
export async function seedTopics(
  client: Client,
  topics: TopicsToCreate,
  until: Until,
): Promise<{ commitGroups(): Promise<void> }> {
  const trackers = new Map<string, ReturnType<typeof trackGroups>>()
  async function fill([name, { records = [], groups }]: [string, TopicOptions]): Promise<void> {
    const written = await produce(client, name, records)
    if (groups === undefined) return
    const tracker = trackGroups(groups)
    for (const [index, { partition, offset }] of written.entries())
      tracker.written(records[index] ?? {}, partition, offset)
    trackers.set(name, tracker)
  }
  for (const some of inRequests(Object.entries(topics), recordsToCreate)) {
    const body = {
      topics: some.map(([name, { config = {}, ...options }]) => ({
        name,
        ...placement(options),
        configs: Object.entries(config).map(([key, value]) => ({
          name: key,
          value: String(value),
        })),
      })),
      timeoutMs: client.requestTimeoutMs,
    }
    const created = await client.request(CreateTopics, body)
    check(created.topics)
    for (const [name] of some) await until.topic(name)
    // After a failure, the caller may delete the topics, so no write may still be under way.
    const writes = some.map(fill)
    await Promise.allSettled(writes)
    await Promise.all(writes)
  }
  return {
    async commitGroups() {
      for (const [name, tracker] of trackers) await tracker.commit(client, name)
    },
  }
}

/** @param partitionsOf - a deletion is one record, but each node removes all its partitions at once */
export async function deleteInBatches(
  client: Client,
  names: readonly string[],
  partitionsOf: (name: string) => number = () => 1,
): Promise<void> {
  for (const some of inRequests(names, partitionsOf)) {
    const body = { topics: some.map((name) => ({ name })), timeoutMs: client.requestTimeoutMs }
    check((await client.request(DeleteTopics, body)).responses)
  }
}

/** Deletes the records of a partition before this offset, as `kafka-delete-records` does. */
export async function deleteRecords(
  client: Client,
  topic: string,
  partition: number,
  before: number,
) {
  const topics = [{ name: topic, partitions: [{ partitionIndex: partition, offset: before }] }]
  const { topics: known } = await client.metadata([topic])
  const found = known[0]?.partitions.find(({ partitionIndex }) => partitionIndex === partition)
  const leader = found?.leaderId ?? reject('UNKNOWN_TOPIC_OR_PARTITION', `${topic}-${partition}`)
  const body = { topics, timeoutMs: client.requestTimeoutMs }
  const response = await client.request(DeleteRecords, body, { node: leader })
  const results = response.topics.flatMap(({ partitions }) => partitions)
  check(results.map((result) => ({ ...result, name: `${topic}-${partition}` })))
}

type Ports = { client(): Client; image(): MetadataImage | undefined; until: Until }

/** Makes this node the leader of a partition. If it has no replica yet, it gets one first. */
export async function moveLeader(ports: Ports, topic: string, partition: number, to: number) {
  const { image, until } = ports
  const client = ports.client()
  const state = image()?.topicByName(topic)?.partition(partition)
  if (state === undefined) {
    reject('UNKNOWN_TOPIC_OR_PARTITION', `there is no partition ${topic}-${partition}`)
  }
  const timeoutMs = client.requestTimeoutMs
  const { replicas } = state
  if (replicas[0] !== to) {
    const others = replicas.filter((id) => id !== to)
    const wanted = [to, ...others].slice(0, replicas.length)
    const partitions = [{ partitionIndex: partition, replicas: wanted }]
    const body = { timeoutMs, topics: [{ name: topic, partitions }] }
    const response = await client.request(AlterPartitionReassignments, body)
    check([response, ...response.responses.flatMap((each) => each.partitions)])
    await until.moved(topic, partition, wanted)
  }
  if (image()?.topicByName(topic)?.partition(partition)?.leader === to) return
  const topicPartitions = [{ topic, partitions: [partition] }]
  const elected = await client.request(ElectLeaders, {
    electionType: PREFERRED,
    topicPartitions,
    timeoutMs,
  })
  const results = elected.replicaElectionResults.flatMap((each) => each.partitionResult)
  // Another call may have been faster, for example for a group with the same coordinator.
  check([elected, ...results.filter((each) => each.errorCode !== errorCodes.ELECTION_NOT_NEEDED)])
  await until.leader(topic, partition, { is: to })
}
