/**
 * One segment of a log (Kafka's LogSegment): a file of batches, its two sparse indexes, and the index
 * of aborted transactions if there are any. All are named by the first offset.
 *
 * As in Kafka, an index entry is due every `indexIntervalBytes`. It holds the position of the next
 * batch after that many bytes, and that batch's last offset. The last entry of the time index is
 * written when the segment is rolled or closed.
 */

import {
  baseOffset,
  batchSize,
  isEmpty,
  lastOffset,
  maxTimestamp,
  NONE,
  nextOffset,
} from '../../../transport/records/batch.ts'
import { invariant } from '../../../util/invariant.ts'
import { type Disk, joinPath } from '../../system/disk/disk.ts'
import {
  clearEntries,
  completeEntries,
  type EntryFile,
  entryCount,
  entryFile,
} from '../files/entry-file.ts'
import { closedFile, type OpenFile, type OpenFiles } from '../files/open-files.ts'
import {
  ABORTED_ENTRY_BYTES,
  type AbortedTransaction,
  indexAborted,
  truncateAborted,
} from './aborted-index.ts'
import {
  indexOffset,
  lastIndexedOffset,
  OFFSET_ENTRY_BYTES,
  truncateOffsets,
} from './offset-index.ts'
import type { IsOwn } from './read-batches.ts'
import { indexTime, lastIndexedTime, TIME_ENTRY_BYTES, truncateTimes } from './time-index.ts'
import { walkBatches } from './walk.ts'

export type Segment = {
  /** No batch begins below this offset. After compaction, the first batch may begin above it. */
  readonly baseOffset: number
  log: OpenFile
  /** The size of the `.log` file, and the position of the next append. */
  sizeBytes: number
  offsets: EntryFile
  times: EntryFile
  /** The `.txnindex`. It is created with the first aborted transaction. */
  aborted: EntryFile | undefined
  /** The checksum of the indexes when they were last complete; undefined if it is not known. */
  checksum: number | undefined
  bytesSinceIndexed: number
  /** The largest timestamp of its records; -1 if there is none. */
  maxTimestamp: number
  /** The last offset of the batch with this timestamp. */
  maxTimestampOffset: number
  /** The timestamp of the first batch, from which `segment.ms` counts; -1 if there is none. */
  firstTimestamp: number
  createdMs: number
  /** When the file was last written. Retention uses this time if the records have no timestamp. */
  modifiedMs: number
  /** The `.log` file was written since its last sync began. */
  dirty: boolean
  /**
   * The indexes have changed since their last sync began. They are synced only after the segment is
   * rolled.
   */
  indexesDirty: boolean
  /**
   * The segment was removed from the log. Its files are renamed for deletion, or left for the next
   * startup to clean up.
   */
  isDropped: boolean
}

export const LOG_SUFFIX = '.log'
export const OFFSET_INDEX_SUFFIX = '.index'
export const TIME_INDEX_SUFFIX = '.timeindex'
export const ABORTED_INDEX_SUFFIX = '.txnindex'

export const RELATIVE_OFFSET_MAX = 0x7fff_ffff
/**
 * If compaction leaves a larger gap between offsets, a new segment begins. This keeps relative
 * offsets within an int32.
 */
export const GAP_MAX = RELATIVE_OFFSET_MAX >>> 1

/** Twenty digits, so that names sort like offsets. */
export const offsetName = (offset: number) => String(offset).padStart(20, '0')

export function createSegment(
  files: OpenFiles,
  disk: Disk,
  dir: string,
  baseOffset: number,
  nowMs: number,
  suffix = '',
): Segment {
  const segment = emptySegment(disk, dir, baseOffset, nowMs, suffix)
  files.make(segment.log)
  return segment
}

/** Describes a segment whose files do not exist yet. */
export function emptySegment(
  disk: Disk,
  dir: string,
  baseOffset: number,
  nowMs: number,
  suffix = '',
): Segment {
  const none = { offsetBytes: undefined, timeBytes: undefined, abortedBytes: undefined }
  const stats = { sizeBytes: 0, modifiedMs: nowMs, ...none }
  return openSegment(disk, dir, baseOffset, stats, suffix)
}

export type SegmentStats = {
  sizeBytes: number
  modifiedMs: number
  /** The size of each index; undefined if the file is missing. */
  offsetBytes: number | undefined
  timeBytes: number | undefined
  abortedBytes: number | undefined
}

/**
 * Describes a segment by its files. The caller still has to check their content.
 *
 * @param suffix - the end of the file names while the segment is not yet part of the log
 */
export function openSegment(
  disk: Disk,
  dir: string,
  baseOffset: number,
  of: SegmentStats,
  suffix = '',
): Segment {
  const path = joinPath(dir, offsetName(baseOffset))
  return {
    baseOffset,
    log: closedFile(disk, path + LOG_SUFFIX + suffix),
    sizeBytes: of.sizeBytes,
    offsets: entryFile(
      disk,
      path + OFFSET_INDEX_SUFFIX + suffix,
      OFFSET_ENTRY_BYTES,
      of.offsetBytes,
    ),
    times: entryFile(disk, path + TIME_INDEX_SUFFIX + suffix, TIME_ENTRY_BYTES, of.timeBytes),
    aborted:
      of.abortedBytes === undefined
        ? undefined
        : entryFile(disk, path + ABORTED_INDEX_SUFFIX, ABORTED_ENTRY_BYTES, of.abortedBytes),
    checksum: undefined,
    bytesSinceIndexed: 0,
    maxTimestamp: -1,
    maxTimestampOffset: -1,
    firstTimestamp: -1,
    // File systems do not reliably report when a file was created.
    createdMs: of.modifiedMs,
    modifiedMs: of.modifiedMs,
    dirty: false,
    indexesDirty: of.offsetBytes === undefined || of.timeBytes === undefined,
    isDropped: false,
  }
}

/** The last run has crashed, so the bytes of these files may be only in the page cache. */
export function foundUnsyncedSegment(segment: Segment) {
  segment.dirty = true
  segment.indexesDirty = true
}

/** A sync begins. It covers what was written before it, and later writes set the flag again. */
export function syncBegins(segment: Segment, of: 'records' | 'indexes') {
  if (of === 'records') segment.dirty = false
  else segment.indexesDirty = false
}

/** Appends checked batches to the segment, as one write. */
export function appendToSegment(
  segment: Segment,
  files: OpenFiles,
  records: Buffer,
  indexIntervalBytes: number,
) {
  const first = baseOffset(records, 0)
  invariant(first >= segment.baseOffset, 'P15: a segment begins with its base offset', {
    first,
    baseOffset: segment.baseOffset,
  })
  segment.dirty = true
  segment.indexesDirty = true
  segment.log.disk.write(files.fd(segment.log), records, segment.sizeBytes)
  for (let at = 0; at < records.length; at += batchSize(records, at)) {
    indexBatch(segment, files, records, at, segment.sizeBytes + at, indexIntervalBytes)
  }
  segment.sizeBytes += records.length
}

/** Updates the indexes and timestamps of a segment for the batch at a position of its file. */
export function indexBatch(
  segment: Segment,
  files: OpenFiles,
  records: Buffer,
  at: number,
  position: number,
  indexIntervalBytes: number,
) {
  const last = lastOffset(records, at)
  const latest = latestTime(records, at)
  if (position === 0) segment.firstTimestamp = latest
  updateMaxTimestamp(segment, latest, last)
  if (segment.bytesSinceIndexed > indexIntervalBytes) {
    indexOffset(segment.offsets, files, last - segment.baseOffset, position)
    indexMaxTimestamp(segment, files)
    segment.bytesSinceIndexed = 0
  }
  segment.bytesSinceIndexed += batchSize(records, at)
}

/**
 * The largest timestamp of a batch. A batch that compaction has emptied gives -1, because a search
 * by timestamp would find no record in it.
 */
export const latestTime = (b: Buffer, at: number) => (isEmpty(b, at) ? NONE : maxTimestamp(b, at))

export function updateMaxTimestamp(segment: Segment, timestamp: number, offset: number) {
  if (timestamp > segment.maxTimestamp) {
    segment.maxTimestamp = timestamp
    segment.maxTimestampOffset = offset
  }
}

function indexMaxTimestamp(segment: Segment, files: OpenFiles) {
  if (segment.maxTimestamp === -1) return
  const relative = segment.maxTimestampOffset - segment.baseOffset
  indexTime(segment.times, files, segment.maxTimestamp, relative)
}

/** Adds an aborted transaction whose marker is in this segment. */
export function addAbortedTransaction(
  segment: Segment,
  disk: Disk,
  files: OpenFiles,
  of: AbortedTransaction,
) {
  const path = segment.log.path.slice(0, -LOG_SUFFIX.length) + ABORTED_INDEX_SUFFIX
  segment.aborted ??= entryFile(disk, path, ABORTED_ENTRY_BYTES, undefined)
  segment.indexesDirty = true
  indexAborted(segment.aborted, files, of)
}

/** The largest timestamp of its records, or the time of the last write if they have none. */
export const largestTimestamp = ({ maxTimestamp: latest, modifiedMs }: Segment) =>
  latest >= 0 ? latest : modifiedMs

/** Completes the indexes of a segment that gets no more records. */
export function closeIndexes(segment: Segment, files: OpenFiles) {
  indexMaxTimestamp(segment, files)
  writeIndexes(segment, files)
}

export function writeIndexes(segment: Segment, files: OpenFiles) {
  completeEntries(segment.offsets, files)
  completeEntries(segment.times, files)
  if (segment.aborted !== undefined) completeEntries(segment.aborted, files)
}

/** Whether an offset can be stored relative to the base offset of this segment. */
export const fitsSegment = (segment: Segment, offset: number) =>
  offset - segment.baseOffset <= RELATIVE_OFFSET_MAX

export function areIndexesFull(segment: Segment, indexBytesMax: number) {
  return (
    entryCount(segment.offsets) >= Math.floor(indexBytesMax / OFFSET_ENTRY_BYTES) ||
    entryCount(segment.times) >= Math.floor(indexBytesMax / TIME_ENTRY_BYTES) - 1
  )
}

/** Cuts the file at the start of a batch. `endOffset` is where the last remaining batch ends. */
export function truncateSegment(
  segment: Segment,
  files: OpenFiles,
  sizeBytes: number,
  endOffset: number,
  isOwn: IsOwn,
) {
  segment.dirty = true
  segment.indexesDirty = true
  segment.checksum = undefined
  segment.log.disk.truncate(files.fd(segment.log), sizeBytes)
  segment.sizeBytes = sizeBytes
  truncateOffsets(segment, files, sizeBytes)
  truncateTimes(segment.times, files, endOffset - segment.baseOffset)
  if (segment.aborted !== undefined) truncateAborted(segment.aborted, files, endOffset)
  restoreTimestamps(segment, files, isOwn)
}

/**
 * Restores the timestamps of a segment from its indexes, and from the batches after the last index
 * entry.
 *
 * @returns where the last whole batch ends, as offset and as position
 */
export function restoreTimestamps(segment: Segment, files: OpenFiles, isOwn: IsOwn) {
  const indexed = lastIndexedTime(segment.times, files)
  segment.firstTimestamp = -1
  segment.maxTimestamp = indexed?.timestamp ?? -1
  segment.maxTimestampOffset = (indexed?.relativeOffset ?? -1) + segment.baseOffset
  function visitFirst(b: Buffer, at: number): boolean {
    segment.firstTimestamp = maxTimestamp(b, at)
    return false
  }
  walkBatches(segment, files, 0, 'headers', visitFirst, isOwn)
  const from = lastIndexedOffset(segment.offsets, files)?.position ?? 0
  segment.bytesSinceIndexed = segment.sizeBytes - from
  let endOffset = segment.baseOffset
  function visit(b: Buffer, at: number): boolean {
    updateMaxTimestamp(segment, latestTime(b, at), lastOffset(b, at))
    endOffset = nextOffset(b, at)
    return true
  }
  const position = walkBatches(segment, files, from, 'headers', visit, isOwn)
  return { endOffset, position }
}

/** Empties the indexes of offsets and of timestamps, so that they can be rebuilt. */
export function clearIndexes(segment: Segment) {
  segment.indexesDirty = true
  segment.checksum = undefined
  clearEntries(segment.offsets)
  clearEntries(segment.times)
  segment.bytesSinceIndexed = 0
  segment.maxTimestamp = -1
  segment.maxTimestampOffset = -1
  segment.firstTimestamp = -1
}

/** The segment's files that exist on disk. The `.log` file comes first. */
export function segmentFiles({ log, offsets, times, aborted }: Segment): OpenFile[] {
  const indexes = [offsets, times, ...(aborted === undefined ? [] : [aborted])]
  return [log, ...indexes.filter(({ exists }) => exists).map(({ file }) => file)]
}

export function closeSegment(segment: Segment, files: OpenFiles) {
  for (const file of segmentFiles(segment)) files.close(file)
}
