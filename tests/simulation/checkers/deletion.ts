/**
 * P23: records below the offset of an acknowledged DeleteRecords do not come back, even after a
 * change of leader. The check looks at the current leaders.
 */
import type { SimCluster } from '../world/cluster.ts'
import type { PartitionOf } from './logs.ts'
import { must } from './violation.ts'

export type DeletionChecker = {
  /** A client got the answer that all records below this offset are deleted. */
  removed(partition: PartitionOf, below: number): void
  sometimes(): void
}

export function checkDeletions(cluster: SimCluster): DeletionChecker {
  const known = new Map<string, PartitionOf & { below: number }>()

  function check(partition: PartitionOf, below: number): void {
    const state = cluster
      .newestImage()
      ?.topicById(partition.topicId)
      ?.partition(partition.partition)
    if (state === undefined || state.leader < 0) return
    const row = cluster.node(state.leader).parts?.broker?.host.replicas.find(partition)
    // The broker may not know yet that it is the leader.
    if (row?.role !== 'leader' || row.context.leaderEpoch !== state.leaderEpoch) return
    const start = row.log?.startOffset()
    must(start === undefined || start >= below, 'P23', 'deleted records do not come back', () => ({
      partition: `${partition.topic}-${partition.partition}`,
      state,
      start,
      below,
    }))
  }

  return {
    removed({ topicId, topic, partition }, below) {
      const key = `${topicId}-${partition}`
      const before = known.get(key)?.below ?? 0
      known.set(key, { topicId, topic, partition, below: Math.max(before, below) })
    },
    sometimes() {
      for (const { below, ...partition } of known.values()) check(partition, below)
    },
  }
}
