/** Reads the state of the nodes. Nothing here may change it, or looking would change the run. */

import type { Partition } from '../../actors/replica/state/partition.ts'
import type { NodeParts } from '../../runtime/observe/common/parts.ts'
import { keyOf } from '../../runtime/observe/model/states.ts'
import type { Kit } from '../../testkit/kit.ts'

export type Nodes = ReturnType<typeof nodesOf>

export function nodesOf(kit: Kit) {
  /** Undefined if the node is dead. */
  const node = (id: number): NodeParts | undefined =>
    kit.nodes().find((parts) => parts.node.nodeId === id && !parts.isOver())

  /** The broker closes its logs before the node's controller has handed over. */
  const isStopping = (id: number): boolean => node(id)?.broker?.state() === 'shuttingDown'

  const replica = (id: number, topic: string, partition: number): Partition | undefined =>
    isStopping(id) ? undefined : node(id)?.broker?.host.replicas.peekByName({ topic, partition })

  /** By the newest metadata of all nodes. */
  const partitionState = (topic: string, partition: number) =>
    kit.image()?.topicByName(topic)?.partition(partition)

  return {
    node,
    isStopping,
    replica,
    partitionState,
    image: kit.image,
    role: (id: number) => {
      const quorum = node(id)?.quorum
      return quorum?.hasStarted() ? quorum.role() : undefined
    },
    /** The innermost states of the chart `group`, at the group's coordinator. */
    groupState(groupId: string): string {
      const all = kit
        .nodes()
        .flatMap((parts) => (parts.isOver() ? [] : [...parts.transitions.census.of('group')]))
      return keyOf(all.find(({ entity }) => entity['groupId'] === groupId)?.state)
    },
    /** The replica that leads by the newest metadata, once it knows that. */
    leader(topic: string, partition: number): Partition | undefined {
      const { leader = -1, leaderEpoch } = partitionState(topic, partition) ?? {}
      const found = replica(leader, topic, partition)
      return found?.role === 'leader' && found.context.leaderEpoch === leaderEpoch
        ? found
        : undefined
    },
  }
}
