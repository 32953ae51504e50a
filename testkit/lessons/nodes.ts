/** Reads the state of the nodes. Nothing here may change it, or looking would change a run of the playground. */

import type { ReadonlyReplica } from '../../actors/replica/state/replica.ts'
import { stateKeyOf } from '../../runtime/observe/model/states.ts'
import type { Kit } from '../kit.ts'

export type LessonNodes = ReturnType<typeof nodesOf>

export function nodesOf(kit: Kit) {
  const alive = () => kit.nodes().filter((parts) => !parts.isOver())
  const node = (id: number) => alive().find((parts) => parts.node.nodeId === id)

  /** The broker closes its logs before the node's controller has handed over. */
  const isStopping = (id: number): boolean => node(id)?.broker?.state() === 'shuttingDown'

  const replica = (id: number, topic: string, partition: number): ReadonlyReplica | undefined =>
    isStopping(id) ? undefined : node(id)?.broker?.host.replicas.peekByName({ topic, partition })

  /** By the newest metadata of all nodes. */
  const partitionState = (topic: string, partition: number) =>
    kit.image()?.topicByName(topic)?.partition(partition)

  /** The leader in the newest metadata, once that broker has applied it. */
  function leader(topic: string, partition: number): ReadonlyReplica | undefined {
    const { leader: id = -1, leaderEpoch } = partitionState(topic, partition) ?? {}
    const found = replica(id, topic, partition)
    return found?.role === 'leader' && found.context.leaderEpoch === leaderEpoch ? found : undefined
  }

  return {
    alive,
    leader,
    node,
    isStopping,
    replica,
    partitionState,
    image: kit.image,
    role: (id: number) => {
      const quorum = node(id)?.quorum
      return quorum?.hasStarted() ? quorum.role() : undefined
    },
    /** The group's coordinator, and the innermost states of its chart `group`. */
    group: (groupId: string) =>
      alive().flatMap(({ node, transitions }) =>
        [...transitions.census.of('group')]
          .filter(({ entity }) => entity['groupId'] === groupId)
          .map(({ state }) => ({ coordinator: node.nodeId, state: stateKeyOf(state) })),
      )[0],
    isFenced: (id: number) => kit.image()?.brokers().get(id)?.fenced !== false,
    isr: (topic: string) => (partitionState(topic, 0)?.isr ?? []).toSorted((a, b) => a - b),
    /** The leader of the topic's first partition, once it is another node than `former`. */
    successorOf(former: number, topic: string): number | undefined {
      const id = leader(topic, 0)?.context.leader
      return id === former ? undefined : id
    },
    /** The active controller of the newest epoch. */
    controller() {
      const [last] = alive()
        .filter(({ controller }) => controller?.isActive())
        .map((parts) => ({ parts, id: parts.node.nodeId, ...parts.quorum.role().context }))
        .sort((a, b) => b.epoch - a.epoch)
      return last && { ...last, voters: last.voters.map(({ id }) => id).sort((a, b) => a - b) }
    },
  }
}
