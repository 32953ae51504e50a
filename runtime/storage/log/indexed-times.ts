/**
 * Lookups in a time index. Its checksum covers only its end, so each entry is confirmed against its batch.
 * Damage then causes a longer walk instead of a wrong response (S7).
 */

import { BATCH_HEADER_BYTES, holdsHeader, maxTimestamp } from '../../../transport/records/batch.ts'
import { entryCount, type IsBelow, searchConfirmed, searchEntries } from '../files/entry-file.ts'
import { confirmedPosition, offsetTwoBefore } from '../segment/offset-index.ts'
import { readBatches } from '../segment/read-batches.ts'
import type { Segment } from '../segment/segment.ts'
import { indexedTime, isOlderThan, isUpTo } from '../segment/time-index.ts'
import type { LogState } from './state.ts'
import { findPosition, ownBatchCheck } from './walk.ts'

function timeAt(log: LogState, segment: Segment, position: number): number | undefined {
  const header = Buffer.allocUnsafe(BATCH_HEADER_BYTES)
  const { held } = readBatches(
    segment,
    log.shared.files,
    header,
    header.length,
    position,
    ownBatchCheck(log, segment),
  )
  return holdsHeader(header, 0, held) ? maxTimestamp(header, 0) : undefined
}

/** Whether an entry of the time index matches its batch. True if `entry` is outside the index. */
function isConfirmed(log: LogState, segment: Segment, entry: number): boolean {
  const { times, baseOffset } = segment
  if (entry < 0 || entry >= entryCount(times)) return true
  const { timestamp, relativeOffset } = indexedTime(times, log.shared.files, entry)
  // Check that the offsets of the entries rise. The timestamp check below can miss a wrong offset,
  // because many batches can have the same timestamp.
  const next = entry + 1 < entryCount(times) && indexedTime(times, log.shared.files, entry + 1)
  if (next && next.relativeOffset <= relativeOffset) return false
  return timeAt(log, segment, findPosition(log, segment, baseOffset + relativeOffset)) === timestamp
}

/** Whether this index entry and the next both match their batches. A search can then trust them. */
const isBoundary = (log: LogState, segment: Segment, entry: number): boolean =>
  isConfirmed(log, segment, entry) && isConfirmed(log, segment, entry + 1)

/**
 * Finds the last time index entry that satisfies `isBelow`, and returns its offset. Returns at least the log
 * start offset. No record before that entry has a larger timestamp.
 */
export function indexedOffset(log: LogState, segment: Segment, isBelow: IsBelow): number {
  const { files } = log.shared
  const found = searchConfirmed(segment.times, files, isBelow, (at) =>
    isConfirmed(log, segment, at),
  )
  const relative = found < 0 ? 0 : indexedTime(segment.times, files, found).relativeOffset
  return Math.max(log.startOffset, segment.baseOffset + relative)
}

/**
 * Moves the position `from` past batches that are older than `timestamp`. This also uses the offset
 * index, because the time index gets no entries while timestamps do not rise.
 *
 * 1. Find the first time index entry at or above `timestamp`.
 * 2. Go to the offset index entry before it. All batches up to there are older, because both indexes are
 *    updated together.
 * 3. Go back one more entry, because old Kafka versions indexed the first offset of an append with the
 *    largest timestamp of the whole append.
 */
export function skipOlder(
  log: LogState,
  segment: Segment,
  from: number,
  timestamp: number,
): number {
  // The time index has no entries for negative timestamps.
  if (timestamp < 0) return from
  const { files } = log.shared
  const { times, offsets } = segment
  const older = searchEntries(times, files, isOlderThan(timestamp))
  const isLast = older + 1 === entryCount(times)
  const reached = isLast ? Infinity : indexedTime(times, files, older + 1).relativeOffset
  const position = confirmedPosition(segment, files, offsetTwoBefore(offsets, files, reached))
  if (position <= from || !isBoundary(log, segment, older)) return from
  return (timeAt(log, segment, position) ?? timestamp) < timestamp ? position : from
}

/** Whether the time index still gives the largest timestamp after a truncation to this offset. */
export function canTruncateTimes(log: LogState, segment: Segment, end: number): boolean {
  const last = searchEntries(segment.times, log.shared.files, isUpTo(end - 1 - segment.baseOffset))
  return isBoundary(log, segment, last)
}
