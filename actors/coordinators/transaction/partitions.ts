/** A set of partitions, by topic. */
import type { TopicPartition } from '../../ports/partition-log.ts'

export type Partitions = ReadonlyMap<string, ReadonlySet<number>>

export const noPartitions: Partitions = new Map()

export function* each(partitions: Partitions): Generator<TopicPartition> {
  for (const [topic, all] of partitions) for (const partition of all) yield { topic, partition }
}

export const has = (partitions: Partitions, { topic, partition }: TopicPartition): boolean =>
  partitions.get(topic)?.has(partition) === true

export function partitionsOf(all: Iterable<TopicPartition>): Partitions {
  const byTopic = new Map<string, Set<number>>()
  for (const { topic, partition } of all) {
    const known = byTopic.get(topic)
    if (known === undefined) byTopic.set(topic, new Set([partition]))
    else known.add(partition)
  }
  return byTopic
}
