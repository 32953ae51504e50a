/** The input and output of assignors. Topics with the same subscribers form a pool. */

import { pushTo } from '../../../../../util/lists.ts'
import type { Pausable } from '../../modern/pausable.ts'

/** Topic id → partitions in ascending order. */
export type MemberAssignment = ReadonlyMap<string, readonly number[]>

export type AssignableTopic = {
  id: string
  partitions: number
  /** For each partition, the racks of its replicas. Empty if racks do not matter. */
  racks: readonly (readonly string[])[]
}

export type MemberSubscription = {
  memberId: string
  instanceId: string | null
  rackId: string | null
  /**
   * Assignors compare with `===`. So members with equal subscriptions must share one array, and all
   * arrays must use the same object for a topic.
   */
  topics: readonly AssignableTopic[]
  previous: MemberAssignment
}

/** Returns the assignment of each member id. The order of the members does not matter. */
export type Assignor = (
  members: readonly MemberSubscription[],
) => Pausable<Map<string, MemberAssignment>>

/** A member while its assignment is computed. */
export type Assignee = {
  member: MemberSubscription
  order: number
  /** The total number of partitions for this member, over all topics. */
  load: number
  /** How many more partitions the member can take from the topics that are being assigned. */
  capacity: number
  assigned: Map<string, number[]>
}

export type TopicPool = { topics: AssignableTopic[]; assignees: Assignee[] }

/** Static members come first, by instance id, so that a restart does not change the order. */
function byIdentity(a: MemberSubscription, b: MemberSubscription): number {
  const dynamicLast = Number(a.instanceId === null) - Number(b.instanceId === null)
  return dynamicLast || ((a.instanceId ?? a.memberId) < (b.instanceId ?? b.memberId) ? -1 : 1)
}

export const assigneesOf = (members: readonly MemberSubscription[]): Assignee[] =>
  members
    .toSorted(byIdentity)
    .map((member, order) => ({ member, order, load: 0, capacity: 0, assigned: new Map() }))

export const finalAssignments = (assignees: Assignee[]): Map<string, MemberAssignment> =>
  new Map(assignees.map(({ member, assigned }) => [member.memberId, assigned]))

export function topicPoolsOf(assignees: Assignee[]): TopicPool[] {
  const bySubscription = Map.groupBy(assignees, ({ member }) => member.topics)
  const subscribers = [...bySubscription.values()]
  const subscriptionsOf = new Map<AssignableTopic, number[]>()
  for (const [index, topics] of [...bySubscription.keys()].entries()) {
    for (const topic of topics) pushTo(subscriptionsOf, topic, index)
  }
  const pools = new Map<string, TopicPool>()
  for (const [topic, indexes] of subscriptionsOf) {
    const key = indexes.join()
    let pool = pools.get(key)
    if (pool === undefined) {
      pool = { topics: [], assignees: [] }
      for (const index of indexes)
        for (const assignee of subscribers[index] ?? []) pool.assignees.push(assignee)
      pool.assignees.sort((a, b) => a.order - b.order)
      pools.set(key, pool)
    }
    pool.topics.push(topic)
  }
  return [...pools.values()]
}
