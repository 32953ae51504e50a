/** The replicas of one broker, by topic id and partition. */
import type { MetadataImage } from '../metadata/image.ts'
import type { TopicPartition } from '../ports/partition-log.ts'
import type { Partition } from './partition.ts'

type TopicIdPartition = { topicId: string; partition: number }

export type ReplicaTable = ReturnType<typeof createReplicaTable>

export function createReplicaTable(image: () => MetadataImage) {
  const byId = new Map<string, Map<number, Partition>>()

  function* rows(): Iterable<Partition> {
    for (const partitions of byId.values()) yield* partitions.values()
  }

  return {
    rows,
    find: ({ topicId, partition }: TopicIdPartition): Partition | undefined =>
      byId.get(topicId)?.get(partition),
    findByName({ topic, partition }: TopicPartition): Partition | undefined {
      const known = image().topicByName(topic)
      return known && byId.get(known.id)?.get(partition)
    },
    add(row: Partition): void {
      let partitions = byId.get(row.topicId)
      if (partitions === undefined) {
        partitions = new Map()
        byId.set(row.topicId, partitions)
      }
      partitions.set(row.partition, row)
    },
    delete({ topicId, partition }: TopicIdPartition): void {
      const partitions = byId.get(topicId)
      partitions?.delete(partition)
      if (partitions?.size === 0) byId.delete(topicId)
    },
    *highWatermarks(): Iterable<TopicPartition & { offset: number }> {
      for (const { topic, partition, highWatermark, log } of rows()) {
        if (log !== undefined) yield { topic, partition, offset: highWatermark }
      }
    },
  }
}
