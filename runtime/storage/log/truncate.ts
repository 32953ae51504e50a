/** Truncates a log at its end, together with its epochs, indexes, producers and cached records. */

import { baseOffset, batchSize, nextOffset } from '../../../transport/records/batch.ts'
import { invariant } from '../../../util/invariant.ts'
import type { Pause } from '../../../util/slices.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { LEADER_EPOCHS } from '../files/checkpoints.ts'
import { canRevertFrom } from '../producers/state.ts'
import { createSegment, type Segment, truncateSegment } from '../segment/segment.ts'
import { dropSegments } from './drop-segments.ts'
import { checkRecoveryPoint, lowerRecoveryPoint, oldestDropped } from './durability.ts'
import { canTruncateTimes } from './indexed-times.ts'
import {
  abortCleaning,
  damageAccepted,
  isSuspect,
  lowerCleanerOffset,
  mayHaveGaps,
} from './integrity.ts'
import { journaledRecordsTruncated } from './journaled.ts'
import { truncateEpochsFromEnd } from './leader-epochs.ts'
import { rebuildIndexes } from './load-indexes.ts'
import {
  activeSegment,
  logEmptied,
  segmentAt,
  segmentIndexAt,
  takeSegmentsAfter,
  truncationBegins,
  truncationEnded,
} from './local-log.ts'
import { makePartitionDir } from './partition-dir.ts'
import { prefetchBytes } from './prefetch.ts'
import { dropProducerSnapshots, producerSnapshotOffsets } from './producer-snapshots.ts'
import { replaceProducers, restoreProducers } from './producer-state.ts'
import { setAside, usedBytes } from './set-aside.ts'
import type { LogState } from './state.ts'
import { startLowered, startReached } from './stored-start.ts'
import { beginTruncation, syncTruncation } from './sync-truncation.ts'
import { findPosition, ownBatchCheck, walkLog } from './walk.ts'

/** If `offset` lies inside a batch, the whole batch is removed. */
export function truncateTo(log: LogState, offset: number) {
  if (offset >= log.endOffset) {
    truncateEpochsFromEnd(log.epochs, offset)
    return
  }
  const index = segmentIndexAt(log, offset)
  if (index < 0) {
    truncateFullyAndStartAt(log, offset)
    return
  }
  const segment = segmentAt(log, index)
  const position = findPosition(log, segment, offset)
  const end = Math.min(offset, offsetAt(log, segment, position))
  const areTimesRight = canTruncateTimes(log, segment, end)
  prepareTruncation(log, end)
  dropSegments(log, takeSegmentsAfter(log, segment), 0)
  cutSegment(log, segment, position, end)
  if (!areTimesRight) rebuildIndexes(log, segment)
  // Truncate the epochs only now. The steps above read batches, and need the epochs to validate them.
  truncationEnded(log, end)
  syncTruncation(log)?.catch(log.shared.halt)
  dropProducerSnapshots(log, (of) => of > end)
  restoreProducers(log)
  invariant(log.endOffset <= offset, 'a truncation leaves no record at or above its offset')
  invariant((log.cleanedTo ?? 0) <= end, 'cleaner offset <= log end')
  checkRecoveryPoint(log)
}

/**
 * To restore the producer state, a truncation reads up to this many bytes without a prefetch. That read may block the
 * event loop briefly, as a consumer's fetch does (S26).
 */
const REPLAY_BYTES_MAX = 2 * 1024 * 1024

/**
 * Prefetches the batches that `restoreProducers` will read after a truncation to this offset.
 *
 * @returns undefined if there is too little to prefetch
 */
export function prefetchTruncation(log: LogState, offset: number, isCurrent: () => boolean) {
  const last = segmentIndexAt(log, offset)
  if (last < 0 || log.directory.disk.prefetch === undefined) return undefined
  const cut = segmentAt(log, last)
  const position = findPosition(log, cut, offset)
  const end = Math.min(offset, offsetAt(log, cut, position))
  if (canRevertFrom(log.producers, log.producerChanges, end)) return undefined
  const snapshot = producerSnapshotOffsets(log).findLast((of) => of <= end) ?? 0
  const first = Math.max(0, segmentIndexAt(log, snapshot))
  const ranges = log.segments.slice(first, last + 1).map((segment) => ({
    segment,
    from: findPosition(log, segment, snapshot),
    to: segment === cut ? position : segment.sizeBytes,
  }))
  const bytes = ranges.reduce((sum, { from, to }) => sum + to - from, 0)
  async function prefetchAll() {
    for (const { segment, from, to } of ranges) {
      await prefetchBytes(log, segment, from, to, isCurrent)
    }
  }
  return bytes > REPLAY_BYTES_MAX ? prefetchAll() : undefined
}

/**
 * Removes the end of a segment if it overlaps the next segment. Otherwise reads would return old
 * records. A power cut can cause an overlap, because Kafka and older Samsa versions do not sync a
 * truncation.
 */
export async function cutOverlap(
  log: LogState,
  segment: Segment,
  nextSegment: Segment,
  pause: Pause,
) {
  const end = nextSegment.baseOffset
  const position = findPosition(log, segment, end)
  if (position === segment.sizeBytes) return
  const offset = offsetAt(log, segment, position)
  const isOverlap = offset !== NO_OFFSET && offset >= end
  // Also cut if the batches end exactly at `end`, and more bytes follow. Those bytes are left over from
  // a truncation, even if they are not a valid batch.
  if (!isOverlap && !endsAt(log, segment, position, end)) return
  if ((await usedBytes(log, segment, position, pause)) > 0) {
    const why = `${segment.log.path} goes on after offset ${end - 1}, although the next segment has begun`
    await setAside(log, why, { rest: { segment, position, offset: end }, files: [] }, pause)
  }
  cutSegment(log, segment, position, end)
}

/** Whether a batch ends at this position and with this offset. */
function endsAt(log: LogState, segment: Segment, position: number, offset: number): boolean {
  let isSo = false
  walkLog(log, segment, findPosition(log, segment, offset - 1), 'headers', (b, at, where) => {
    isSo = nextOffset(b, at) === offset && where + batchSize(b, at) === position
    return false
  })
  return isSo
}

/**
 * Whether the log end offset is above the end of the last batch. This happens after a truncation into a
 * gap. A restart could not restore such an end offset from the files.
 */
export function endsInGap(log: LogState): boolean {
  const active = activeSegment(log)
  if (!mayHaveGaps(log) || log.endOffset === active.baseOffset) return false
  return !endsAt(log, active, active.sizeBytes, log.endOffset)
}

function cutSegment(log: LogState, segment: Segment, position: number, end: number) {
  truncateSegment(segment, log.shared.files, position, end, ownBatchCheck(log, segment))
  segment.modifiedMs = log.shared.clock.now()
}

const NO_OFFSET = Number.MAX_SAFE_INTEGER

function offsetAt(log: LogState, segment: Segment, position: number): number {
  let offset = NO_OFFSET
  walkLog(log, segment, position, 'headers', (b, at) => {
    offset = baseOffset(b, at)
    return false
  })
  return offset
}

export function truncateFullyAndStartAt(log: LogState, offset: number) {
  if (log.hasDir || offset > 0) restartAt(log, offset, offset)
  else truncateEpochsFromEnd(log.epochs, 0)
}

/** Empties the log. Its next batch begins at `endOffset`. */
function restartAt(log: LogState, endOffset: number, startOffset: number) {
  const { directory, path, shared } = log
  if (!log.hasDir) makePartitionDir(log)
  prepareTruncation(log, Math.min(endOffset, log.endOffset))
  abortCleaning(log)
  startReached(log, true)
  // Also drop the segments that retention is still deleting, because the new segment may get the
  // name of one of them.
  dropSegments(log, [...log.deleting.flat(), ...log.segments], 0)
  oldestDropped(log)
  const segment = createSegment(shared.files, directory.disk, path, endOffset, shared.clock.now())
  logEmptied(log, segment, startOffset)
  replaceProducers(log)
  // New records may have a lower epoch than the old ones. If the file still had the old epochs, a recovery would
  // truncate those new records.
  const epochs = joinPath(path, LEADER_EPOCHS)
  if (directory.disk.stat(epochs) !== undefined) directory.disk.unlink(epochs)
  dropProducerSnapshots(log, () => true)
  syncTruncation(log)?.catch(log.shared.halt)
  // Records below the new log start offset are not needed, so they no longer count as lost.
  if (log.damage !== undefined && log.damage.recoveryPoint <= startOffset) damageAccepted(log)
}

/**
 * The offset at which fetched records are appended. After DeleteRecords, an empty follower may start in
 * the middle of the leader's first batch. It then begins at the base offset of that batch.
 */
export function appendBegin(log: LogState, records: Buffer): number {
  const isEmpty = log.startOffset === log.endOffset
  if (!isEmpty || records.length === 0) return log.endOffset
  const first = baseOffset(records, 0)
  const straddles = first < log.endOffset && nextOffset(records, 0) > log.endOffset
  return straddles ? first : log.endOffset
}

/** Makes an empty log begin at the offset from `appendBegin`. The log start stays. */
export function beginAt(log: LogState, offset: number) {
  const { startOffset, endOffset } = log
  if (offset === endOffset) return
  invariant(startOffset === endOffset, 'only an empty log begins anew', { startOffset, endOffset })
  restartAt(log, offset, startOffset)
  // `restartAt` has checkpointed a lower log start offset. Write the real one again after this
  // append.
  log.checkpoints.logStarts.writeSoon()
}

/** Tells all parts of the log, before any segment changes. */
function prepareTruncation(log: LogState, end: number) {
  const isBelowStart = end < log.startOffset
  beginTruncation(log)
  abortCleaning(log, end)
  // The lost records were fetched again. The log must not become suspect again with its lower recovery point.
  if (!isSuspect(log)) damageAccepted(log)
  lowerRecoveryPoint(log, end)
  journaledRecordsTruncated(log, end)
  truncationBegins(log, end)
  if (isBelowStart) startLowered(log)
  lowerCleanerOffset(log, end)
}
