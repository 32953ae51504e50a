/** Computes the high watermark. Source: Kafka's Partition (maybeIncrementLeaderHW); KIP-497, 966. */
import { invariant } from '../../../util/invariant.ts'

/** The end of the records that count at a follower, from its last fetch. */
type EndOffset = {
  /** Exclusive; -1 until it has fetched in this leader epoch. */
  syncedOffset: number
}

/**
 * Returns the new high watermark: the lowest log end offset of the leader and the `counted` followers.
 * Call this only while the committed ISR has min.insync.replicas members. With fewer, the high watermark
 * does not move (KIP-966).
 *
 * @param leaderEnd - the leader's own log end, exclusive
 * @param counted - the other members of the maximal ISR (KIP-497), and those about to join it
 * @param current - the present high watermark; it stays until each counted replica has fetched
 */
export function highWatermark(
  leaderEnd: number,
  counted: Iterable<EndOffset>,
  current: number,
): number {
  let next = leaderEnd
  for (const { syncedOffset } of counted) {
    if (syncedOffset < 0) return current
    if (syncedOffset < next) next = syncedOffset
  }
  invariant(next <= leaderEnd, 'P15: the high watermark is at most the log end', {
    next,
    leaderEnd,
  })
  return Math.max(next, current)
}

/** Limits min.insync.replicas to the number of replicas. */
export const effectiveMinIsr = (minInSyncReplicas: number, replicas: number): number =>
  Math.min(minInSyncReplicas, replicas)
