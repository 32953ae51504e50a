/**
 * Spares a fast reader of cached records the prefetch, which would copy them twice. If a prefetch was
 * quick, the reads that continue from there are made at once, as long as they are quick, too.
 *
 * A wrong guess stops the node for one read. After a slow one, the broker makes no guess for a minute.
 */
import type { LogState } from './state.ts'

/** Below this size, a slow disk may be quick, too. Above the other, a wrong guess would cost too much. */
const [BYTES_MIN, BYTES_MAX] = [512 * 1024, 2 * 1024 * 1024]
const QUICK_MS = 10
const SLOW_MS = 50
/** The page cache may change while a reader pauses. */
const PAUSE_MS_MAX = 1_000
const CAUTION_MS = 60_000
const READERS_MAX = 4

function expectQuickRead(log: LogState, offset: number, nowMs: number): void {
  const others = log.quickReads?.slice(1 - READERS_MAX) ?? []
  log.quickReads = [...others, { offset, untilMs: nowMs + PAUSE_MS_MAX }]
}

export function isQuickAt({ quickReads, shared }: LogState, from: number): boolean {
  if (quickReads === undefined) return false
  const nowMs = shared.clock.monotonic()
  if (nowMs - (shared.slowReadMs ?? Number.NEGATIVE_INFINITY) < CAUTION_MS) return false
  return quickReads.some(({ offset, untilMs }) => offset === from && nowMs < untilMs)
}

type Range = NonNullable<LogState['prefetched']>

const overlap = (range: Range, other: Range | undefined): number =>
  range.baseOffset === other?.baseOffset
    ? Math.max(0, Math.min(range.end, other.end) - Math.max(range.start, other.start))
    : 0

export function notePrefetch(log: LogState, from: number, range: Range, beganMs: number): void {
  const nowMs = log.shared.clock.monotonic()
  const bytes = range.end - range.start
  // The bytes of the last prefetch are cached even on a slow disk, so they say nothing about the next.
  const newBytes = bytes - overlap(range, log.prefetched)
  log.prefetched = range
  if (newBytes >= BYTES_MIN && bytes <= BYTES_MAX && nowMs - beganMs < QUICK_MS)
    expectQuickRead(log, from, nowMs)
}

/** Makes a read that was expected to be quick. It leaves a cursor at its end. */
export function timedRead(
  log: LogState,
  maxBytes: number,
  read: (maxBytes: number) => Buffer,
): Buffer {
  const { shared } = log
  const beganMs = shared.clock.monotonic()
  const records = read(Math.min(maxBytes, BYTES_MAX))
  const [nowMs, end] = [shared.clock.monotonic(), log.cursors.at(-1)]
  if (nowMs - beganMs > SLOW_MS) shared.slowReadMs = nowMs
  else if (end && records.length > 0 && nowMs - beganMs < QUICK_MS)
    expectQuickRead(log, end.offset, nowMs)
  return records
}
