/**
 * The range assignor divides each topic separately. Topics with the same subscribers and partition
 * count are divided the same way, so that an application can join their records. Without racks,
 * members get consecutive partitions.
 */

import { pushTo } from '../../../../../util/lists.ts'
import type { Pausable } from '../../modern/pausable.ts'
import { assignSlots, type PartitionSlot } from './assign-partitions.ts'
import {
  type AssignableTopic,
  type Assignee,
  type Assignor,
  assigneesOf,
  finalAssignments,
  topicPoolsOf,
} from './pools.ts'

export const rangeAssignor: Assignor = function* (members) {
  const assignees = assigneesOf(members)
  for (const pool of topicPoolsOf(assignees)) {
    const bySize = Map.groupBy(pool.topics, ({ partitions }) => partitions)
    for (const [size, topics] of bySize) yield* divide(topics, size, pool.assignees)
  }
  return finalAssignments(assignees)
}

function* divide(topics: AssignableTopic[], size: number, assignees: Assignee[]): Pausable {
  for (const [index, assignee] of assignees.entries()) {
    assignee.capacity =
      Math.floor(size / assignees.length) + Number(index < size % assignees.length)
  }
  const slots: PartitionSlot[] = []
  for (let partition = 0; partition < size; partition++) {
    const racks = commonRacks(topics, partition)
    slots.push({ partition, racks, previous: undefined, rack: undefined, owner: undefined })
    yield topics.length
  }
  yield* assignSlots(slots, assignees)
  for (const { owner, partition } of slots) {
    if (owner !== undefined) for (const { id } of topics) pushTo(owner.assigned, id, partition)
    yield topics.length
  }
}

const commonRacks = (topics: AssignableTopic[], partition: number): string[] =>
  (topics[0]?.racks[partition] ?? []).filter((rack) =>
    topics.every(({ racks }) => racks[partition]?.includes(rack)),
  )
