/**
 * Counts unclean elections by the committed metadata. After one, a partition is marked as recovering
 * until its ISR grows, so each other leader in that time was elected uncleanly, too.
 */
import { RECOVERING } from '../../../actors/controller/partition-change.ts'
import type { TopicView } from '../../../actors/metadata/image.ts'
import type { MetadataLoader } from '../../../actors/metadata/loader.ts'

export function countUncleanElections(loader: Pick<MetadataLoader, 'listen'>): () => number {
  /** Topic id → recovering partition → its last leader. */
  const recovering = new Map<string, Map<number, number>>()
  let elections = 0

  /** @returns whether the partition got its leader uncleanly since the last call */
  function note(topic: TopicView, index: number): boolean {
    const state = topic.partition(index)
    const leaders = recovering.get(topic.id)
    if (state?.leaderRecoveryState !== RECOVERING) {
      leaders?.delete(index)
      return false
    }
    const [last = state.leader] = state.isr
    if (leaders?.get(index) === last) return false
    recovering.set(topic.id, (leaders ?? new Map()).set(index, last))
    return true
  }

  loader.listen((image, { fromSnapshot, changedPartitions, deletedTopics }) => {
    for (const id of deletedTopics.keys()) recovering.delete(id)
    if (fromSnapshot) {
      for (const topic of image.topics())
        for (let index = 0; index < topic.partitionCount(); index++) note(topic, index)
    }
    for (const [id, indexes] of changedPartitions) {
      const topic = image.topicById(id)
      for (const index of indexes) if (topic && note(topic, index)) elections++
    }
  })
  return () => elections
}
