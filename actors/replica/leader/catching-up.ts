/**
 * Slows producers down if they outrun a follower that has just left the ISR (P8, W10).
 *
 * Kafka's high watermark waits for such a follower until it has caught up, which stops all writes. If
 * it never waited, a producer at full speed would keep the follower out for good, because it writes as
 * fast as a follower copies. So the high watermark waits just enough for the follower to copy twice as
 * fast as they write. It never waits for a follower on a thin link, or one that this leader throttles.
 */
import type { Follower } from '../state/isr.ts'

/** A follower that gets so many bytes of a partition in this time is fast enough to wait for. */
const FAST_BYTES = 256 * 1024
export const FAST_MS = 400
/** Once producers have stopped, the wait ends after so many fetches. */
const FETCHES_MAX = 16

/**
 * Call this when a follower below the high watermark has made progress, before `noteFetch`.
 *
 * @param sentBytes the records in its last answer
 */
export function notePace(follower: Follower, sentBytes: number, nowMs: number): void {
  const { excessBytes = 0, writtenBytes = 0 } = follower.pace ?? {}
  follower.pace = undefined
  if (sentBytes < FAST_BYTES || nowMs - follower.lastFetchMs > FAST_MS) return
  const allowedBytes = sentBytes / 2
  const excess = Math.min(excessBytes + writtenBytes - allowedBytes, FETCHES_MAX * allowedBytes)
  follower.pace = { atMs: nowMs, writtenBytes: 0, excessBytes: Math.max(0, excess) }
}

/** Only writes with acks=all count. Waiting slows no others down, so for them it would never end. */
export function notePacedWrite(followers: readonly Follower[], acks: number, bytes: number): void {
  if (acks === -1)
    for (const { pace } of followers) if (pace !== undefined) pace.writtenBytes += bytes
}

export const isOutrun = ({ pace }: Follower, nowMs: number): boolean =>
  pace !== undefined && pace.excessBytes > 0 && nowMs - pace.atMs < FAST_MS
