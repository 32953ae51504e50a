/**
 * Keeps a fast follower in the ISR while producers with acks=all flood its partition (W10).
 *
 * Kafka asks whether a fetch reaches what the leader had at the fetch before. If producers always have
 * more on the way than one fetch brings, no follower does, and the leader ends up alone in the ISR. So
 * the leader remembers one end of its log as a goal. A follower that reaches it has everything that the
 * leader had at that time. It stays if two such steps fit into `replica.lag.time.max.ms`.
 *
 * Kafka's rule is better in two cases, so a goal does not count in them. A follower with a slow disk or
 * link would hold up all writes for good. And producers that do not wait for it would get ever further
 * ahead, while consumers wait.
 */
import type { Follower, Goal } from '../state/isr.ts'

/** A follower is fast if it gets 4 MB/s from this leader, in all partitions together. */
const FAST_BYTES_PER_MS = 4_000

/**
 * Call this after `noteFetch`. A follower outside the ISR has goals too, or it would count as late when it joins.
 *
 * @param sentBytes all records that its session has got
 */
export function noteGoal(follower: Follower, sentBytes: number): void {
  const { goal, keepsUp, lastFetchLeaderEnd: offset, lastFetchMs: atMs } = follower
  if (goal !== undefined) {
    if (follower.logEndOffset < goal.offset) return
    const isFast = sentBytes - goal.sentBytes >= (atMs - goal.atMs) * FAST_BYTES_PER_MS
    if (isFast && isMostlyAwaited(goal)) follower.reachedGoalMs = goal.atMs
  }
  follower.goal = keepsUp ? undefined : { offset, atMs, sentBytes, awaitedBytes: 0, otherBytes: 0 }
}

const isMostlyAwaited = ({ awaitedBytes, otherBytes }: Goal): boolean => awaitedBytes >= otherBytes

export function noteWriteBeyondGoals(followers: readonly Follower[], acks: number, bytes: number) {
  for (const { goal } of followers)
    if (goal !== undefined) goal[acks === -1 ? 'awaitedBytes' : 'otherBytes'] += bytes
}
