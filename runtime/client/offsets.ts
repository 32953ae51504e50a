import { ListOffsets } from '../../transport/messages/02-list-offsets.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { chunksOf } from '../../util/lists.ts'
import type { Client } from './client.ts'
import { kafkaErrorOf, noLeaderError } from './failures.ts'
import type { TopicPart } from './topic-parts.ts'

export type Isolation = 'read_uncommitted' | 'read_committed'
export const isolationLevels = { read_uncommitted: 0, read_committed: 1 } as const

/** The log's begin, its end, or the first record that is not older than a time (ms). */
type OffsetAt = 'earliest' | 'latest' | number

/** Numbers by topic and partition. */
export type ByPartition = Map<string, Map<number, number>>

const timestamps = { earliest: -2, latest: -1 }

type ListedOffsets = {
  offsets: ByPartition
  /** Why partitions are missing, if some are. */
  failure: KafkaError | undefined
}

type PartitionAtLeader = { topic: string; partition: number; leader: number }

const wantedIn = (topics: readonly TopicPart[]): PartitionAtLeader[] =>
  topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, leaderId }) => ({
      topic: name ?? '',
      partition: partitionIndex,
      leader: leaderId,
    })),
  )

export function setIn(offsets: ByPartition, topic: string, partition: number, value: number): void {
  const ofTopic = offsets.get(topic) ?? new Map<number, number>()
  offsets.set(topic, ofTopic)
  ofTopic.set(partition, value)
}

function requestOf(wanted: PartitionAtLeader[], at: OffsetAt, isolation: Isolation) {
  const timestamp = typeof at === 'number' ? at : timestamps[at]
  const topics = Map.groupBy(wanted, ({ topic }) => topic)
  return {
    replicaId: -1,
    isolationLevel: isolationLevels[isolation],
    topics: [...topics].map(([name, ofTopic]) => ({
      name,
      partitions: ofTopic.map(({ partition }) => ({ partitionIndex: partition, timestamp })),
    })),
  }
}

/** A broker decodes a request for so many partitions within a few milliseconds. */
const PARTITIONS_AT_ONCE = 5_000

/** Does not retry. Partitions whose leader does not respond are missing. */
export async function listOffsets(
  client: Client,
  topics: readonly TopicPart[],
  { at, isolation = 'read_uncommitted' }: { at: OffsetAt; isolation?: Isolation },
): Promise<ListedOffsets> {
  const offsets: ByPartition = new Map()
  let failure: KafkaError | undefined
  const byLeader = Map.groupBy(wantedIn(topics), ({ leader }) => leader)
  async function ask(node: number, wanted: PartitionAtLeader[]): Promise<void> {
    const [first] = wanted
    if (node < 0 && first !== undefined) throw noLeaderError(first.topic, first.partition)
    const response = await client.request(ListOffsets, requestOf(wanted, at, isolation), { node })
    for (const { name, partitions } of response.topics) {
      for (const { partitionIndex, errorCode, offset } of partitions) {
        if (errorCode === 0) setIn(offsets, name, partitionIndex, offset)
        else failure = kafkaErrorOf(errorCode, `${name}-${partitionIndex}`)
      }
    }
  }
  const asking = [...byLeader].map(async ([node, wanted]) => {
    for (const portion of chunksOf(wanted, PARTITIONS_AT_ONCE)) await ask(node, portion)
  })
  for (const result of await Promise.allSettled(asking)) {
    if (result.status === 'fulfilled') continue
    if (!(result.reason instanceof KafkaError)) throw result.reason
    failure = result.reason
  }
  return { offsets, failure }
}

/** Where the partitions begin, and where they end. */
export const listBothEnds = (client: Client, topics: readonly TopicPart[]) =>
  Promise.all([
    listOffsets(client, topics, { at: 'earliest' }),
    listOffsets(client, topics, { at: 'latest' }),
  ])

/** Retries until the leaders of these partitions respond. A time after the last record gives the offset -1. */
export function offsetsOf(
  client: Client,
  topic: string,
  point: { at: OffsetAt; isolation?: Isolation; partitions?: readonly number[] },
): Promise<Map<number, number>> {
  const chosen = point.partitions && new Set(point.partitions)
  return client.retrying(
    async () => {
      const topics = (await client.metadata([topic])).topics.map((each) => ({
        ...each,
        partitions: each.partitions.filter((one) => chosen?.has(one.partitionIndex) ?? true),
      }))
      const { offsets, failure } = await listOffsets(client, topics, point)
      if (failure !== undefined) throw failure
      return offsets.get(topic) ?? new Map()
    },
    { newTopic: true },
  )
}
