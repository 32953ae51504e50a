import type { Client, ClusterMetadata } from '../../../runtime/client/client.ts'
import { type Eligible, withEligible } from '../../../runtime/client/eligible.ts'
import { checkErrorCode, ignoreKafkaError } from '../../../runtime/client/failures.ts'
import { leadersOf } from '../../../runtime/client/leaders.ts'
import {
  type ByPartition,
  listBothEnds,
  listOffsets,
  setIn,
} from '../../../runtime/client/offsets.ts'
import { type TopicPart, topicPages, topicPortions } from '../../../runtime/client/topic-parts.ts'
import { DescribeLogDirs } from '../../../transport/messages/35-describe-log-dirs.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import { totalOf } from '../../../util/lists.ts'
import type { CallContext } from '../../context/call.ts'
import {
  type PartitionDetail,
  recordCountIn,
  type TopicDetail,
  type TopicFigures,
  type TopicSummary,
  topicSummaryOf,
} from '../../model/topics.ts'

export type TopicMetadata = ClusterMetadata['topics'][number]

/** A broker handles this many partitions within a few milliseconds. */
export const PARTITIONS_AT_ONCE = 400

/** @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION */
export async function topicNamed(client: Client, name: string): Promise<TopicMetadata> {
  const ask = async () => (await client.metadata([name])).topics[0]
  let topic = await ask()
  if (topic?.errorCode !== 0) {
    // This waits for a topic that was just created, and has the better error.
    await leadersOf(client, name)
    topic = (await ask()) ?? reject('UNKNOWN_SERVER_ERROR', 'an empty response')
  }
  checkErrorCode(topic.errorCode, `topic ${name}`)
  return topic
}

const placementOf = ({ leaderId, replicaNodes, isrNodes }: TopicPart['partitions'][number]) => ({
  leader: leaderId < 0 ? null : leaderId,
  replicas: replicaNodes,
  isr: isrNodes,
})

/** The sizes at the leaders. They are missing if the user may not describe the cluster. */
async function sizesOf(client: Client, topics: readonly TopicPart[]): Promise<ByPartition> {
  const sizes: ByPartition = new Map()
  const leaders = new Set(topics.flatMap(({ partitions }) => partitions.map((one) => one.leaderId)))
  leaders.delete(-1)
  const requests = [...leaders].map(async (node) => {
    const led = topics.map(({ name, partitions }) => ({
      topic: name ?? '',
      partitions: partitions.flatMap((one) => (one.leaderId === node ? one.partitionIndex : [])),
    }))
    const body = { topics: led.filter(({ partitions }) => partitions.length > 0) }
    const response = await client.request(DescribeLogDirs, body, { node }).catch(ignoreKafkaError)
    for (const { name, partitions } of response?.results.flatMap((dir) => dir.topics) ?? []) {
      for (const { partitionIndex, partitionSize, isFutureKey } of partitions) {
        if (!isFutureKey) setIn(sizes, name, partitionIndex, partitionSize)
      }
    }
  })
  await Promise.all(requests)
  return sizes
}

const figureIn = (figures: ByPartition, { name }: TopicPart, partition: number): number | null =>
  figures.get(name ?? '')?.get(partition) ?? null

async function measure(client: Client, topics: TopicPart[], sizes: ByPartition) {
  const [begins, ends] = await listBothEnds(client, topics)
  return (topic: TopicPart, partition: number) => ({
    begin: figureIn(begins.offsets, topic, partition),
    end: figureIn(ends.offsets, topic, partition),
    bytes: figureIn(sizes, topic, partition),
  })
}

/** Requests one page at a time, since decoding all topics would block the brokers of this process. */
export async function summariesOfAll({ client, signal }: CallContext): Promise<TopicSummary[]> {
  const summaries = new Map<string, TopicSummary>()
  for await (const topics of topicPages(client)) {
    signal.throwIfAborted()
    for (const { name, isInternal, partitions } of topics) {
      const part = topicSummaryOf(name ?? '', isInternal, partitions.map(placementOf))
      const sum = summaries.get(part.topic)
      if (sum === undefined) summaries.set(part.topic, part)
      else {
        sum.partitions += part.partitions
        sum.underReplicated += part.underReplicated
        sum.offline += part.offline
      }
    }
  }
  return [...summaries.values()]
}

async function figuresOf(client: Client, topics: TopicPart[]): Promise<TopicFigures[]> {
  const sizes = await sizesOf(client, topics)
  // A partition without bytes has no records, so its offsets are not needed.
  const used = topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.filter((one) => figureIn(sizes, topic, one.partitionIndex) !== 0),
  }))
  const measured = await measure(client, used, sizes)
  return used.map((topic) => {
    const parts = topic.partitions.map(({ partitionIndex }) => measured(topic, partitionIndex))
    return {
      topic: topic.name ?? '',
      records: totalOf(parts.map(recordCountIn)),
      bytes: totalOf(parts.map(({ bytes }) => bytes)),
    }
  })
}

export async function figuresOfAll({ client, signal }: CallContext): Promise<TopicFigures[]> {
  const figures = new Map<string, TopicFigures>()
  for await (const page of topicPages(client)) {
    for (const topics of topicPortions(page, PARTITIONS_AT_ONCE)) {
      signal.throwIfAborted()
      for (const { topic, ...part } of await figuresOf(client, topics)) {
        const { records, bytes } = figures.get(topic) ?? { records: 0, bytes: 0 }
        figures.set(topic, {
          topic,
          records: totalOf([records, part.records]),
          bytes: totalOf([bytes, part.bytes]),
        })
      }
    }
  }
  return [...figures.values()]
}

export async function detailOf(client: Client, name: string): Promise<TopicDetail> {
  const topic = await topicNamed(client, name)
  const partitions: Omit<PartitionDetail, keyof Eligible>[] = []
  for (const portion of topicPortions([topic], PARTITIONS_AT_ONCE)) {
    const measured = await measure(client, portion, await sizesOf(client, portion))
    // Read after the log end offset, so that it is lower only if a transaction is open.
    const stable = await listOffsets(client, portion, { at: 'latest', isolation: 'read_committed' })
    for (const one of portion.flatMap((part) => part.partitions)) {
      partitions.push({
        partition: one.partitionIndex,
        ...placementOf(one),
        ...measured(topic, one.partitionIndex),
        stable: figureIn(stable.offsets, topic, one.partitionIndex),
      })
    }
  }
  partitions.sort((a, b) => a.partition - b.partition)
  const { topicId, isInternal } = topic
  return { topicId, isInternal, partitions: await withEligible(client, name, partitions) }
}
