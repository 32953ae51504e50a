/**
 * Derives from the metadata image which replicas this broker must lead, follow, create and remove.
 *
 * Source: Kafka's TopicsDelta.localChanges. State belongs to a topic id (P17). Data on disk with
 *         the same name but another id is moved aside and never reused (S11).
 */

import { UNASSIGNED_DIRECTORY } from '../metadata/directory-ids.ts'
import type { MetadataDelta, MetadataImage, PartitionState, TopicView } from '../metadata/image.ts'
import { StorageError, type TopicPartition } from '../ports/partition-log.ts'

/** One replica on this broker, as the image describes it. */
export type Assigned = TopicPartition & {
  topicId: string
  state: PartitionState
  /**
   * The directory in which the controller expects the replica. A reserved id means any directory.
   */
  directoryId: string
}

export type Removed = TopicPartition & { topicId: string }

export type LocalChanges = {
  /** Created or changed replicas, in the order of the image. */
  assigned: Assigned[]
  /** Replicas that this broker no longer has. */
  removed: Removed[]
}

function assignedOf(topic: TopicView, index: number, nodeId: number): Assigned | undefined {
  const state = topic.partition(index)
  const place = state?.replicas.indexOf(nodeId) ?? -1
  if (state === undefined || place < 0) return undefined
  const directoryId = state.directories[place]
  return {
    topic: topic.name,
    topicId: topic.id,
    partition: index,
    state,
    directoryId: directoryId ?? UNASSIGNED_DIRECTORY,
  }
}

function everyPartition(image: MetadataImage): Map<string, Iterable<number>> {
  const all = new Map<string, Iterable<number>>()
  for (const topic of image.topics()) {
    all.set(
      topic.id,
      Array.from({ length: topic.partitionCount() }, (_, index) => index),
    )
  }
  return all
}

/**
 * @param hosted the replicas that this broker has, so that a snapshot can remove them
 * @param everything true for the first image and for a snapshot: all replicas count as changed
 */
export function localChanges(
  nodeId: number,
  image: MetadataImage,
  delta: MetadataDelta,
  everything: boolean,
  hosted: Iterable<Removed>,
): LocalChanges {
  const assigned: Assigned[] = []
  const removed: Removed[] = []
  const changed = everything ? everyPartition(image) : delta.changedPartitions
  for (const [topicId, partitions] of changed) {
    const topic = image.topicById(topicId)
    if (topic === undefined) continue
    for (const index of partitions) {
      const mine = assignedOf(topic, index, nodeId)
      if (mine !== undefined) assigned.push(mine)
      else removed.push({ topic: topic.name, topicId, partition: index })
    }
  }
  if (everything) {
    for (const { topic, topicId, partition } of hosted) {
      if (image.topicById(topicId) === undefined) removed.push({ topic, topicId, partition })
    }
  } else {
    for (const [topicId, { name: topic, partitions }] of delta.deletedTopics) {
      for (let partition = 0; partition < partitions; partition++) {
        removed.push({ topic, topicId, partition })
      }
    }
  }
  return { assigned, removed }
}

/**
 * Returns undefined if the log directory fails. Its own listener reports the failure, and the
 * replica is offline.
 */
export function orOffline<T>(make: () => T): T | undefined {
  try {
    return make()
  } catch (error) {
    if (error instanceof StorageError) return undefined
    throw error
  }
}
