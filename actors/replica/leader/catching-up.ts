/**
 * Slows producers down if they outrun a follower that has just left the ISR (P8, W10).
 *
 * Kafka's high watermark waits for such a follower until it has caught up, which stops all writes. If
 * it never waited, a producer at full speed would keep the follower out for good, because it writes as
 * fast as a follower copies. So the high watermark waits just enough for the follower to copy twice as
 * fast as the log grows. A follower on a thin link, or a throttled one, is never waited for.
 */
import type { Follower } from '../state/isr.ts'

/** A follower that gets so many bytes of a partition in this time is fast enough to wait for. */
const FAST_BYTES = 256 * 1024
export const FAST_MS = 400
/** Once producers have stopped, the wait ends after so many fetches. */
const FETCHES_MAX = 16

type Fetched = { sentBytes: number; logBytes: number; nowMs: number }

/**
 * Call this when a follower below the high watermark has made progress, before `noteFetch`.
 *
 * @param fetched `sentBytes` were in the last answer, and `logBytes` is the size of the leader's log
 */
export function notePace(follower: Follower, { sentBytes, logBytes, nowMs }: Fetched): void {
  const before = follower.pace
  follower.pace = undefined
  if (sentBytes < FAST_BYTES || nowMs - follower.lastFetchMs > FAST_MS) return
  const allowedBytes = sentBytes / 2
  const grownBytes = Math.max(0, logBytes - (before?.logBytes ?? logBytes))
  const excessBytes = Math.max(0, (before?.excessBytes ?? 0) + grownBytes - allowedBytes)
  follower.pace = {
    atMs: nowMs,
    logBytes,
    excessBytes: Math.min(excessBytes, FETCHES_MAX * allowedBytes),
  }
}

export const isOutrun = ({ pace }: Follower, nowMs: number): boolean =>
  pace !== undefined && pace.excessBytes > 0 && nowMs - pace.atMs < FAST_MS
