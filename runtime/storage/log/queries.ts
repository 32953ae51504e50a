/** Finds offsets by timestamp and sizes by offset, with the indexes and a short walk. */

import type { FileOffset } from '../../../actors/ports/partition-log.ts'
import {
  baseOffset,
  batchSize,
  isLegacy,
  lastOffset,
  lastOffsetDelta,
  maxTimestamp,
  partitionLeaderEpoch,
  recordCount,
  timestampType,
} from '../../../transport/records/batch.ts'
import { batchRecords } from '../../../transport/records/records.ts'
import { unpackBatch } from '../../../transport/records/unpack-batch.ts'
import { latestTime, type Segment } from '../segment/segment.ts'
import { isOlderThan, isUpTo } from '../segment/time-index.ts'
import { findHead } from '../validation/record-heads.ts'
import { indexedOffset, skipOlder } from './indexed-times.ts'
import { segmentAt, segmentIndexAt } from './local-log.ts'
import { knownPosition, rememberCursor } from './read-cursors.ts'
import type { LogState } from './state.ts'
import { findPosition, walkLog } from './walk.ts'

/** The first record at or after a timestamp, in offset order. */
export function offsetForTimestamp(
  log: LogState,
  timestamp: number,
  upTo: number,
): FileOffset | undefined {
  for (const segment of log.segments) {
    if (segment.baseOffset >= upTo) return undefined
    if (segment.maxTimestamp < timestamp) continue
    const found = findRecord(log, segment, timestamp)
    if (found !== undefined) return found.offset < upTo ? found : undefined
  }
  return undefined
}

/** The first record with the largest timestamp. */
export function maxTimestampOf(log: LogState, upTo: number): FileOffset | undefined {
  let latest = -1
  let holder: Segment | undefined
  for (const segment of log.segments) {
    if (segment.baseOffset >= upTo) break
    const time = latestBelow(log, segment, upTo)
    if (time > latest) {
      latest = time
      holder = segment
    }
  }
  return holder && findRecord(log, holder, latest)
}

/** The largest timestamp from the log start offset up to `upTo`. */
function latestBelow(log: LogState, segment: Segment, upTo: number): number {
  const { maxTimestampOffset, maxTimestamp: time } = segment
  if (maxTimestampOffset < upTo && segment.baseOffset >= log.startOffset) return time
  const indexed = indexedOffset(log, segment, isUpTo(upTo - 1 - segment.baseOffset))
  let latest = -1
  const from = findPosition(log, segment, indexed)
  walkLog(log, segment, from, 'headers', (b, at, position) => {
    const [time, last] = [latestTime(b, at), lastOffset(b, at)]
    if (time > latest) {
      const isWithin = last < upTo && baseOffset(b, at) >= log.startOffset
      latest = isWithin ? time : Math.max(latest, latestInBatch(log, segment, position, upTo))
    }
    return last + 1 < upTo
  })
  return latest
}

/**
 * The largest timestamp of the batch's records between the log start offset and `upTo`. The timestamp
 * in the header may belong to a record outside that range.
 */
function latestInBatch(log: LogState, segment: Segment, position: number, upTo: number): number {
  let latest = -1
  walkLog(log, segment, position, 'whole', (b, at) => {
    findIn(b, at, ({ offset, timestamp }) => {
      if (offset >= log.startOffset && offset < upTo) latest = Math.max(latest, timestamp)
      return false
    })
    return false
  })
  return latest
}

function findRecord(log: LogState, segment: Segment, timestamp: number): FileOffset | undefined {
  let found: FileOffset | undefined
  const from = indexedOffset(log, segment, isOlderThan(timestamp))
  const position = skipOlder(log, segment, findPosition(log, segment, from), timestamp)
  const stopped = walkLog(log, segment, position, 'headers', (b, at) => {
    if (maxTimestamp(b, at) < timestamp) return true
    found = firstRecord(b, at, from)
    return found === undefined && lastOffset(b, at) < from
  })
  if (found !== undefined || stopped >= segment.sizeBytes) return found
  walkLog(log, segment, stopped, 'whole', (b, at) => {
    found = recordIn(b, at, from, timestamp)
    return found === undefined
  })
  return found
}

/**
 * Returns the offset, timestamp and leader epoch of the batch's first record, from the header alone. That works only
 * with LogAppendTime, where all records have the same timestamp. With CreateTime it returns undefined, because the
 * header's base timestamp may differ from that of the first record.
 */
function firstRecord(b: Buffer, at: number, from: number) {
  if (timestampType(b, at) !== 'LogAppendTime' || isLegacy(b, at)) return undefined
  if (recordCount(b, at) <= lastOffsetDelta(b, at)) return undefined // compaction removed records
  const offset = baseOffset(b, at)
  if (offset < from) return undefined
  return { offset, timestamp: maxTimestamp(b, at), leaderEpoch: partitionLeaderEpoch(b, at) }
}

type Timed = { offset: number; timestamp: number }

const findIn = (b: Buffer, at: number, fits: (record: Timed) => boolean): Timed | undefined =>
  isLegacy(b, at) ? [...batchRecords(b, at)].find(fits) : findHead(b, at, unpackBatch(b, at), fits)

function recordIn(b: Buffer, at: number, from: number, timestamp: number): FileOffset | undefined {
  if (maxTimestamp(b, at) < timestamp) return undefined
  const found = findIn(b, at, (one) => one.offset >= from && one.timestamp >= timestamp)
  if (found === undefined) return undefined
  return {
    offset: found.offset,
    timestamp: found.timestamp,
    leaderEpoch: partitionLeaderEpoch(b, at),
  }
}

/** Bytes from the batch that holds `from` to the one that holds `to`. */
export function bytesBetween(log: LogState, from: number, to: number): number {
  const bounded = (offset: number) => Math.min(Math.max(offset, log.startOffset), log.endOffset)
  return Math.max(0, bytesBefore(log, bounded(to)) - bytesBefore(log, bounded(from)))
}

export const isInOlderSegment = (log: LogState, offset: number, other: number): boolean =>
  segmentIndexAt(log, offset) < segmentIndexAt(log, other)

export function batchBytesAt(log: LogState, offset: number): number {
  const segment = segmentAt(log, segmentIndexAt(log, offset))
  let bytes = 0
  walkLog(log, segment, positionOf(log, segment, offset), 'headers', (b, at) => {
    bytes = batchSize(b, at)
    return false
  })
  return bytes
}

function bytesBefore(log: LogState, offset: number): number {
  const index = segmentIndexAt(log, offset)
  let bytes = 0
  for (let i = 0; i < index; i++) bytes += segmentAt(log, i).sizeBytes
  const segment = segmentAt(log, index)
  return bytes + (offset >= log.endOffset ? segment.sizeBytes : positionOf(log, segment, offset))
}

/**
 * The position of an offset in the segment. It is cached, because a delayed fetch needs the position after each append,
 * and again when it reads the records.
 */
function positionOf(log: LogState, segment: Segment, offset: number): number {
  const known = knownPosition(log.cursors, segment, offset)
  if (known !== undefined) return known
  const position = findPosition(log, segment, offset)
  rememberCursor(log.cursors, { offset, segment, position })
  return position
}
