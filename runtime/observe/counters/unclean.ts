/**
 * Counts unclean elections by the committed metadata. After one, a partition is marked as recovering
 * until its ISR grows, so each other leader in that time was elected uncleanly, too.
 */
import { RECOVERING } from '../../../actors/controller/partition-change.ts'
import type { PartitionState } from '../../../actors/metadata/image.ts'
import type { MetadataLoader } from '../../../actors/metadata/loader.ts'

export function countUncleanElections(loader: Pick<MetadataLoader, 'listen'>): () => number {
  /** Topic id → recovering partition → its last leader. */
  const recovering = new Map<string, Map<number, number>>()
  let elections = 0

  /** @returns whether the partition got its leader uncleanly since the last call */
  function note(topicId: string, state: PartitionState): boolean {
    const { partition: index } = state
    const leaders = recovering.get(topicId)
    if (state.leaderRecoveryState !== RECOVERING) {
      if (leaders?.delete(index) && leaders.size === 0) recovering.delete(topicId)
      return false
    }
    const [last = state.leader] = state.isr
    if (leaders?.get(index) === last) return false
    recovering.set(topicId, (leaders ?? new Map()).set(index, last))
    return true
  }

  loader.listen((image, { fromSnapshot, changedPartitions, deletedTopics }) => {
    for (const id of deletedTopics.keys()) recovering.delete(id)
    if (fromSnapshot) {
      recovering.clear()
      for (const { topicId, partition } of image.walkPartitions('recovering'))
        note(topicId, partition)
    }
    if (recovering.size === 0 && image.countPartitions('recovering') === 0) return
    for (const [id, indexes] of changedPartitions) {
      const topic = image.topicById(id)
      for (const index of indexes) {
        const state = topic?.partition(index)
        if (state && note(id, state)) elections++
      }
    }
  })
  return () => elections
}
