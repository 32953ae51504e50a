/** Reads the partitions of topics with their offsets and sizes. */
import { KafkaError, refuse } from '../../../../transport/protocol/errors.ts'
import { DescribeLogDirs } from '../../../../transport/schemas/35-describe-log-dirs.ts'
import type { Client, ClusterMetadata } from '../../../client/client.ts'
import { check } from '../../../client/failures.ts'
import { leadersOf } from '../../../client/leaders.ts'
import { type ByPartition, listOffsets, setIn } from '../../../client/offsets.ts'
import type { CallContext } from '../../common/call.ts'
import { recordsIn, type TopicDetail, type TopicFigures, totalOf } from '../../model/topics.ts'

export type Topic = ClusterMetadata['topics'][number]

/** A broker answers for so many partitions within a few milliseconds. */
const PARTITIONS_AT_ONCE = 400

export function* inPortions(topics: readonly Topic[]): Generator<Topic[], void> {
  let portion: Topic[] = []
  let partitions = 0
  for (const topic of topics) {
    portion.push(topic)
    partitions += topic.partitions.length
    if (partitions < PARTITIONS_AT_ONCE) continue
    yield portion
    portion = []
    partitions = 0
  }
  if (portion.length > 0) yield portion
}

/** For `catch`, where a page is still useful without the answer. */
export function withoutAnswer(why: unknown): undefined {
  if (!(why instanceof KafkaError)) throw why
}

/** @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION */
export async function topicNamed(client: Client, name: string): Promise<Topic> {
  const ask = async () => (await client.metadata([name])).topics[0]
  let topic = await ask()
  if (topic?.errorCode !== 0) {
    // This waits for a topic that was just created, and has the better error.
    await leadersOf(client, name)
    topic = (await ask()) ?? refuse('UNKNOWN_SERVER_ERROR', 'an empty answer')
  }
  check(topic.errorCode, `topic ${name}`)
  return topic
}

export const placementOf = ({ leaderId, replicaNodes, isrNodes }: Topic['partitions'][number]) => ({
  leader: leaderId < 0 ? null : leaderId,
  replicas: replicaNodes,
  isr: isrNodes,
})

/** The sizes at the leaders. They are missing if the user may not describe the cluster. */
async function sizesOf(client: Client, topics: readonly Topic[]): Promise<ByPartition> {
  const sizes: ByPartition = new Map()
  const leaders = new Set(topics.flatMap(({ partitions }) => partitions.map((one) => one.leaderId)))
  leaders.delete(-1)
  const asking = [...leaders].map(async (node) => {
    const led = topics.map(({ name, partitions }) => ({
      topic: name ?? '',
      partitions: partitions.flatMap((one) => (one.leaderId === node ? one.partitionIndex : [])),
    }))
    const body = { topics: led.filter(({ partitions }) => partitions.length > 0) }
    const answer = await client.request(DescribeLogDirs, body, { node }).catch(withoutAnswer)
    for (const { name, partitions } of answer?.results.flatMap((dir) => dir.topics) ?? []) {
      for (const { partitionIndex, partitionSize, isFutureKey } of partitions) {
        if (!isFutureKey) setIn(sizes, name, partitionIndex, partitionSize)
      }
    }
  })
  await Promise.all(asking)
  return sizes
}

const figureIn = (figures: ByPartition, { name }: Topic, partition: number): number | null =>
  figures.get(name ?? '')?.get(partition) ?? null

async function measure(client: Client, topics: Topic[]) {
  const [begins, ends, sizes] = await Promise.all([
    listOffsets(client, topics, { at: 'earliest' }),
    listOffsets(client, topics, { at: 'latest' }),
    sizesOf(client, topics),
  ])
  return (topic: Topic, partition: number) => ({
    begin: figureIn(begins.offsets, topic, partition),
    end: figureIn(ends.offsets, topic, partition),
    bytes: figureIn(sizes, topic, partition),
  })
}

export async function figuresOfAll({ client, signal }: CallContext): Promise<TopicFigures[]> {
  const figures: TopicFigures[] = []
  for (const topics of inPortions((await client.metadata()).topics)) {
    signal.throwIfAborted()
    const measured = await measure(client, topics)
    for (const topic of topics) {
      const parts = topic.partitions.map(({ partitionIndex }) => measured(topic, partitionIndex))
      figures.push({
        topic: topic.name ?? '',
        records: totalOf(parts.map(recordsIn)),
        bytes: totalOf(parts.map(({ bytes }) => bytes)),
      })
    }
  }
  return figures
}

export async function detailOf(client: Client, name: string): Promise<TopicDetail> {
  const topic = await topicNamed(client, name)
  const measured = await measure(client, [topic])
  // It is read after the end, so that it lies before the end only if a transaction is open.
  const stable = await listOffsets(client, [topic], { at: 'latest', isolation: 'read_committed' })
  const partitions = topic.partitions.map((one) => ({
    partition: one.partitionIndex,
    ...placementOf(one),
    ...measured(topic, one.partitionIndex),
    stable: figureIn(stable.offsets, topic, one.partitionIndex),
  }))
  return {
    isInternal: topic.isInternal,
    partitions: partitions.sort((a, b) => a.partition - b.partition),
  }
}
