/** Divides requests about many partitions, so that none of them holds a broker up for a long time. */

import { DescribeTopicPartitions } from '../../transport/messages/75-describe-topic-partitions.ts'
import type { Response } from '../../transport/protocol/api.ts'
import type { Client } from './client.ts'

/** A topic with all or some of its partitions. */
export type TopicPart = {
  name: string | null
  isInternal: boolean
  partitions: {
    partitionIndex: number
    leaderId: number
    replicaNodes: number[]
    isrNodes: number[]
  }[]
}

/** Each portion has at most `size` partitions, so a topic may be spread over several. */
export function* topicPortions(topics: readonly TopicPart[], size: number): Generator<TopicPart[]> {
  let portion: TopicPart[] = []
  let room = size
  for (const topic of topics) {
    for (let at = 0; at < topic.partitions.length;) {
      const partitions = topic.partitions.slice(at, at + room)
      portion.push({ ...topic, partitions })
      at += partitions.length
      room -= partitions.length
      if (room > 0) continue
      yield portion
      portion = []
      room = size
    }
  }
  if (portion.length > 0) yield portion
}

/** Kafka's default. */
const PAGE_PARTITIONS = 2_000

/** All topics, sorted by name. A topic may span several pages. Needs Kafka 3.8 or later. */
export async function* topicPages(client: Client): AsyncGenerator<TopicPart[]> {
  let cursor: Response<typeof DescribeTopicPartitions>['nextCursor'] = null
  do {
    const body = { topics: [], responsePartitionLimit: PAGE_PARTITIONS, cursor }
    const page: Response<typeof DescribeTopicPartitions> = await client.request(
      DescribeTopicPartitions,
      body,
    )
    yield page.topics
    cursor = page.nextCursor
  } while (cursor !== null)
}
