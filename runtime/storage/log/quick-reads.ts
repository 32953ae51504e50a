/**
 * Guesses which records are in the page cache, so that reading them needs no prefetch. Node cannot query the page
 * cache, but two cases are nearly certain:
 *
 * - The records were appended a moment ago. Writes go through the page cache, and it drops old pages first.
 * - A prefetch was quick. The reads that continue from there skip the prefetch, as long as they are quick, too.
 *
 * A wrong guess blocks the event loop for one read. If such stalls add up, the broker stops guessing for a minute.
 */
import type { LocalLog } from './local-log.ts'
import type { QuickReads } from './origin.ts'

/** One append to a log: its first offset, its time, and how many bytes all logs had appended before it. */
type AppendMark = { offset: number; atMs: number; appendedBytes: number }

type Fields = {
  /** Offsets from which a read needs no prefetch. */
  quickReads?: { offset: number; untilMs: number }[]
  /** Two recent appends. The records after them are probably in the page cache. */
  appendMarks?: [older: AppendMark, newer: AppendMark]
  /** The segment and the positions of the last prefetch. */
  prefetched?: { baseOffset: number; start: number; end: number }
}

export type LogWithGuesses = LocalLog & Readonly<Fields>
type Own = LocalLog & Fields

/**
 * New records count as cached for `RECENT_MS`, or until the broker has appended `RECENT_TAILS` times
 * the size of the tail cache.
 */
const RECENT_MS = 10_000
const RECENT_TAILS = 32
/**
 * Only a prefetch in this size range can show that records are in the page cache. A smaller prefetch is quick even
 * on a slow disk. With a larger size, a wrong guess would block the event loop too long.
 */
const [BYTES_MIN, BYTES_MAX] = [512 * 1024, 2 * 1024 * 1024]
const QUICK_MS = 10
/**
 * The time limit for a read from the page cache; `timedRead` adds this much again for every `BYTES_MIN` bytes. Copying
 * that many bytes takes less time, and a disk seek takes more.
 */
const STOP_FROM_MS = 3
/**
 * Slow reads may block the event loop for `STOPPED_SHARE` of the time, plus `STOPPED_MS_MAX`. Above that, the broker
 * stops guessing what is in the page cache. The share is needed because a busy machine also slows down cached reads.
 */
const [STOPPED_SHARE, STOPPED_MS_MAX] = [1 / 5, 50]
/**
 * A read that takes this long counts as uncached, even if this process read nothing from the disk.
 * It may have waited for another process's disk read.
 */
const CACHED_MS_MAX = 500
/**
 * A guess expires if the reader does not continue within this time, because the page cache may have
 * changed.
 */
const PAUSE_MS_MAX = 1_000
const CAUTION_MS = 60_000
const READERS_MAX = 16

export const createQuickReads = (tailBytesMax: number): QuickReads => ({
  appendedBytes: 0,
  recentBytesMax: RECENT_TAILS * tailBytesMax,
  stoppedMs: 0,
  stoppedAtMs: 0,
  blocksRead: undefined,
  cautiousUntilMs: Number.NEGATIVE_INFINITY,
})

/** @param share - the fraction of the time and size limits to apply */
const isWithin = (share: number, mark: AppendMark, store: QuickReads, nowMs: number): boolean =>
  store.appendedBytes - mark.appendedBytes < share * store.recentBytesMax &&
  Math.abs(nowMs - mark.atMs) < share * RECENT_MS

/**
 * Remembers two recent appends in `appendMarks`. The records from such an append on count as cached until its entry
 * expires. A new entry is added when the newer one is half expired, so that a busy log always has a valid entry.
 */
export function recordAppend(log: Own, offset: number, bytes: number, nowMs: number): void {
  const store = log.shared.quickReads
  const newer = log.appendMarks?.[1]
  if (newer === undefined || !isWithin(1 / 2, newer, store, nowMs)) {
    const mark = { offset, atMs: nowMs, appendedBytes: store.appendedBytes }
    log.appendMarks = [newer ?? mark, mark]
  }
  store.appendedBytes += bytes
}

function isRecent({ appendMarks, shared }: Own, from: number): boolean {
  const mark = appendMarks?.findLast(({ offset }) => offset <= from)
  return mark !== undefined && isWithin(1, mark, shared.quickReads, shared.clock.now())
}

function expectQuickRead(log: Own, offset: number, nowMs: number): void {
  const others = log.quickReads?.slice(1 - READERS_MAX) ?? []
  log.quickReads = [...others, { offset, untilMs: nowMs + PAUSE_MS_MAX }]
}

export function isQuickAt(log: Own, from: number): boolean {
  const nowMs = log.shared.clock.monotonic()
  if (nowMs < log.shared.quickReads.cautiousUntilMs) return false
  if (isRecent(log, from)) return true
  return log.quickReads?.some(({ offset, untilMs }) => offset === from && nowMs < untilMs) === true
}

/** Whether a slow read has only waited for the CPU or the event loop, and not for the disk. */
function wasOnlyDelayed({ directory, shared: { quickReads: store } }: Own, ms: number): boolean {
  const before = store.blocksRead
  store.blocksRead = directory.disk.blocksRead()
  return before !== undefined && store.blocksRead === before && ms < CACHED_MS_MAX
}

function recordStall(store: QuickReads, beganMs: number, nowMs: number): void {
  const forgivenMs = (beganMs - store.stoppedAtMs) * STOPPED_SHARE
  store.stoppedMs = Math.max(0, store.stoppedMs - forgivenMs) + nowMs - beganMs
  store.stoppedAtMs = nowMs
  if (store.stoppedMs > STOPPED_MS_MAX) store.cautiousUntilMs = nowMs + CAUTION_MS
}

type Range = NonNullable<Own['prefetched']>

const overlap = (range: Range, other: Range | undefined): number =>
  range.baseOffset === other?.baseOffset
    ? Math.max(0, Math.min(range.end, other.end) - Math.max(range.start, other.start))
    : 0

/**
 * Returns how many blocks the process has read from disks. That costs a system call, so it is
 * skipped for a prefetch that is too small for a guess.
 */
export const blocksBeforePrefetch = ({ directory }: Own, bytesMax: number) =>
  bytesMax < BYTES_MIN ? undefined : directory.disk.blocksRead()

export function recordPrefetch(
  log: Own,
  from: number,
  range: Range,
  began: { atMs: number; blocksRead: number | undefined },
): void {
  const nowMs = log.shared.clock.monotonic()
  const bytes = range.end - range.start
  // Ignore the bytes that the previous prefetch already covered. They are read quickly even on a slow disk, so they do
  // not show whether the following bytes are cached.
  const newBytes = bytes - overlap(range, log.prefetched)
  log.prefetched = range
  if (newBytes < BYTES_MIN || bytes > BYTES_MAX) return
  const ms = nowMs - began.atMs
  // Also check that no disk block was read since this prefetch began. `wasOnlyDelayed` is not enough:
  // if several prefetches end together, it reports the disk read only for the first.
  const isCached =
    ms < QUICK_MS ||
    (wasOnlyDelayed(log, ms) && log.shared.quickReads.blocksRead === began.blocksRead)
  if (isCached) expectQuickRead(log, from, nowMs)
}

/**
 * Runs and times a read that is expected to come from the page cache.
 *
 * @param read - must add a cursor for the end of the read to `log.cursors`
 */
export function timedRead(
  log: Own,
  { from, maxBytes }: { from: number; maxBytes: number },
  read: (maxBytes: number) => Buffer,
): Buffer {
  const { shared } = log
  const beganMs = shared.clock.monotonic()
  const isNew = isRecent(log, from)
  const records = read(isNew ? maxBytes : Math.min(maxBytes, BYTES_MAX))
  const [nowMs, end] = [shared.clock.monotonic(), log.cursors.at(-1)]
  const copyMs = STOP_FROM_MS * (1 + records.length / BYTES_MIN)
  const ms = nowMs - beganMs
  const isCached = ms <= copyMs || wasOnlyDelayed(log, ms)
  if (!isCached) recordStall(shared.quickReads, beganMs, nowMs)
  if (!isNew && end && records.length > 0 && (isCached || ms < QUICK_MS))
    expectQuickRead(log, end.offset, nowMs)
  return records
}
