/**
 * P23: records below the offset of an acknowledged DeleteRecords do not come back, even after a change of
 * leader. The check looks at the current leaders.
 *
 * The response does not wait for fenced replicas that are not eligible. Such a replica may be elected uncleanly
 * before it has heard of the deletion. It may even lead already, if a deposed leader answers by its outdated
 * image.
 */
import type { SimCluster } from '../world/cluster.ts'
import type { PartitionOf } from './logs.ts'
import { must } from './violation.ts'

export type DeletionChecker = {
  /** A client got the response that all records below this offset are deleted. */
  removed(partition: PartitionOf, below: number): void
  /** The files of a broker have changed. It may have lost its log starts, or copy from an unaware replica. */
  filesChanged(nodeId: number, hasLostStarts: boolean): void
  sometimes(): void
}

/** `unaware`: the replicas that were fenced around the response and not eligible, and have not followed since. */
type Deletion = PartitionOf & { below: number; unaware: number[] }

/** A client waits 8 s for its response, and the images are seen twice a second. */
const RESPONSE_MS_MAX = 9_000

export function checkDeletions(cluster: SimCluster, nowMs: () => number): DeletionChecker {
  /** When the image of any node last had this broker as fenced. A leader decides by its own image. */
  const fencedMs = new Map<number, number>()
  /** Each answer counts by itself, since a replica that has missed one may have confirmed another. */
  const known: Deletion[] = []
  const stateOf = ({ topicId, partition }: PartitionOf) =>
    cluster.newestImage()?.topicById(topicId)?.partition(partition)
  const replicaAt = (id: number, of: PartitionOf) =>
    cluster.node(id).parts?.broker?.host.replicas.peek(of)

  function noteFenced(): void {
    const images = cluster.nodes.flatMap(({ parts }) => parts?.loader.image() ?? [])
    for (const { id } of cluster.nodes) {
      if (images.some((image) => image.brokers().get(id)?.fenced)) fencedMs.set(id, nowMs())
    }
  }

  function check(deletion: Deletion): void {
    const state = stateOf(deletion)
    if (state === undefined || state.leader < 0) return
    const { below, unaware } = deletion
    const hasFollowed = (id: number) =>
      state.isr.includes(id) && (replicaAt(id, deletion)?.log?.storedStartOffset() ?? -1) >= below
    deletion.unaware = unaware.filter((id) => !hasFollowed(id))
    const replica = replicaAt(state.leader, deletion)
    // The broker may not know yet that it is the leader.
    if (replica?.role !== 'leader' || replica.context.leaderEpoch !== state.leaderEpoch) return
    const start = replica.log?.startOffset()
    if (start === undefined || start >= below) return
    // Its followers may now copy the deleted records, too.
    deletion.below = start
    must(unaware.includes(state.leader), 'P23', 'deleted records do not come back', () => ({
      partition: `${deletion.topic}-${deletion.partition}`,
      state,
      start,
      below,
    }))
  }

  return {
    removed(of, below) {
      const state = stateOf(of)
      noteFenced()
      const wasFenced = (id: number) => nowMs() - (fencedMs.get(id) ?? -Infinity) < RESPONSE_MS_MAX
      const unaware = state?.replicas.filter((id) => wasFenced(id) && !state.elr.includes(id))
      known.push({ ...of, below, unaware: unaware ?? [] })
    },
    filesChanged(nodeId, hasLostStarts) {
      for (const { unaware } of known) if (hasLostStarts || unaware.length > 0) unaware.push(nodeId)
    },
    sometimes() {
      noteFenced()
      for (const deletion of known) check(deletion)
    },
  }
}
