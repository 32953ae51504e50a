/**
 * Brings old records into the page cache on another thread, so that the next read does not block the
 * event loop (S26). A prefetch discards its bytes, so it is safe if the log changes meanwhile.
 */

import type { PrefetchPart } from '../../../actors/ports/partition-log.ts'
import { batchSize, nextOffset } from '../../../transport/records/batch.ts'
import { guessedPosition } from '../segment/offset-index.ts'
import type { Segment } from '../segment/segment.ts'
import { segmentIndexAt } from './local-log.ts'
import { blocksBeforePrefetch, recordPrefetch } from './quick-reads.ts'
import { beginRead } from './read.ts'
import type { LogState } from './state.ts'
import { walkLog } from './walk.ts'

/** Prefetch this many extra bytes, because a read goes a little beyond the requested batches. */
const MARGIN_BYTES = 32 * 1024
/**
 * A prefetch is split into reads of this size, so that prefetches for other clients can run in
 * between. Most clients fetch 1 MiB per partition, which fits into one read.
 */
const READ_BYTES = 1024 * 1024 + 2 * MARGIN_BYTES

/**
 * @param isCurrent - false once the files of this `LogState` must not be used
 * @returns false if a read was skipped
 */
export async function prefetchBytes(
  log: LogState,
  segment: Segment,
  from: number,
  to: number,
  isCurrent: () => boolean,
  part?: PrefetchPart,
): Promise<boolean> {
  const { prefetches, files } = log.shared
  const end = Math.min(to, segment.sizeBytes)
  const reader = part?.response ?? {}
  const reads: Promise<boolean>[] = []
  let hasBegun = false
  for (let position = from; position < end; position += READ_BYTES) {
    const length = Math.min(READ_BYTES, end - position)
    const locate = () =>
      mayRead(log, segment, isCurrent) && (hasBegun || part?.isWanted() !== false)
        ? { fd: files.fd(segment.log), position, length }
        : undefined
    reads.push(prefetches.read(log.directory, reader, locate).then((isMade) => (hasBegun = isMade)))
  }
  return (await Promise.all(reads)).every(Boolean)
}

const mayRead = (log: LogState, segment: Segment, isCurrent: () => boolean): boolean =>
  !log.isGone && isCurrent() && log.segments[segmentIndexAt(log, segment.baseOffset)] === segment

/** @returns about how many bytes a read from this offset will return */
export async function prefetchLog(
  log: LogState,
  from: number,
  maxBytes: number,
  isCurrent: () => boolean,
  part?: PrefetchPart,
): Promise<number> {
  const atMs = log.shared.clock.monotonic()
  for (let index = segmentIndexAt(log, from); ; index++) {
    const segment = log.segments[index]
    if (segment === undefined) return 0
    const { sizeBytes } = segment
    const start = beginRead(log, segment, from, guessedPosition)
    const began = { atMs, blocksRead: blocksBeforePrefetch(log, sizeBytes - start) }
    const guessedEnd = start + maxBytes + 2 * MARGIN_BYTES
    if (part !== undefined) part.response.bytesLeft -= Math.min(maxBytes, sizeBytes - start)
    const isMade = await prefetchBytes(log, segment, start, guessedEnd, isCurrent, part)
    if (!isMade || !mayRead(log, segment, isCurrent)) return 0
    const isRestOfLog = index === log.segments.length - 1 && sizeBytes - start < maxBytes
    if (isRestOfLog) return sizeBytes - start
    // Find out where the read will really end, and prefetch the rest. The index may have pointed to
    // an earlier batch, and the first batch may be larger than `maxBytes`.
    let bytes = 0
    const position = walkLog(log, segment, beginRead(log, segment, from), 'headers', (b, at) => {
      if (nextOffset(b, at) > from) bytes = Math.max(maxBytes, batchSize(b, at))
      return bytes === 0
    })
    if (position >= segment.sizeBytes) continue
    await prefetchBytes(log, segment, guessedEnd, position + bytes + MARGIN_BYTES, isCurrent)
    const found = Math.max(0, Math.min(bytes, sizeBytes - position))
    const range = { baseOffset: segment.baseOffset, start: position, end: position + found }
    if (found >= maxBytes) recordPrefetch(log, from, range, began)
    return found
  }
}
