/** When a log is loaded, checks the indexes of the segments that need no recovery, and rebuilds wrong ones (S7). */

import { reject } from '../../../transport/protocol/errors.ts'
import { isTransactional } from '../../../transport/records/batch.ts'
import { entryCount } from '../files/entry-file.ts'
import { areAbortedInOrder, isAbortedIndexSound } from '../segment/aborted-index.ts'
import { lastIndexedOffset } from '../segment/offset-index.ts'
import {
  clearIndexes,
  closeIndexes,
  indexBatch,
  restoreTimestamps,
  type Segment,
  segmentFiles,
  writeIndexes,
} from '../segment/segment.ts'
import { endsInOrder, lastIndexedTime } from '../segment/time-index.ts'
import { invalidateChecksums, matchesChecksum } from './index-checksums.ts'
import { activeSegment } from './local-log.ts'
import { rebuildAborted } from './producer-state.ts'
import type { LogState } from './state.ts'
import { ownBatchCheck, walkLog } from './walk.ts'

/**
 * @param unsynced - a segment whose indexes were possibly not synced
 * @param hadChecksums - true if every segment must have a checksum. Indexes without a checksum are then
 *   rebuilt.
 * @throws KafkaError if only a recovery of the whole log can rebuild the indexes
 */
export function loadIndexes(
  log: LogState,
  segments: readonly Segment[],
  unsynced?: Segment,
  hadChecksums = false,
) {
  const wrong = segments.filter(
    (segment) =>
      !loadIfSound(log, segment) ||
      (hadChecksums && segment.checksum === undefined) ||
      (segment === unsynced && !areIndexesComplete(log, segment)),
  )
  // Invalidate the checksums, so that the next startup repeats the rebuild if a crash interrupts it. The active segment
  // does not need this, because its indexes are rebuilt after every crash.
  const rolled = wrong.filter((segment) => segment !== activeSegment(log))
  invalidateChecksums(log, rolled)
  const withTransactions: Segment[] = []
  for (const segment of wrong) {
    const { hasTransactions, isWhole } = rebuildIndexes(log, segment)
    // The markers after a damaged batch cannot be read, so keep the old `.txnindex`.
    if (!isWhole && segment.aborted !== undefined) continue
    if (hasTransactions || segment.aborted !== undefined) withTransactions.push(segment)
  }
  rebuildAborted(log, withTransactions)
  for (const segment of withTransactions) writeIndexes(segment, log.shared.files)
  if (rolled.length > 0) syncRebuilt(log, rolled)
}

/**
 * Syncs rebuilt indexes now. Otherwise a power cut could leave them incomplete and also lose the checksum file. The
 * next load would then trust the incomplete indexes, because they have no checksum.
 */
function syncRebuilt({ directory: { disk }, shared, path }: LogState, segments: Segment[]) {
  const indexes = segments.flatMap((segment) => segmentFiles(segment).slice(1))
  for (const index of indexes) disk.sync(shared.files.fd(index))
  disk.syncDirectory(path)
}

/**
 * Loads the segment's largest timestamp from its existing indexes.
 *
 * @returns false if the indexes do not match the segment
 */
function loadIfSound(log: LogState, segment: Segment): boolean {
  const { files } = log.shared
  if (segment.aborted !== undefined && !isAbortedIndexSound(segment.aborted, files)) {
    reject('CORRUPT_MESSAGE', `${segment.aborted.file.path} has an unknown format`)
  }
  if (!areIndexesSound(log, segment)) return false
  const indexed = lastIndexedTime(segment.times, files)
  segment.maxTimestamp = indexed?.timestamp ?? -1
  segment.maxTimestampOffset = segment.baseOffset + (indexed?.relativeOffset ?? -1)
  const { checksum, times, aborted } = segment
  if (aborted !== undefined && !areAbortedInOrder(aborted, files)) return false
  return checksum === undefined ? endsInOrder(times, files) : matchesChecksum(segment, files)
}

/**
 * Whether the indexes cover the whole segment. A power cut can leave them incomplete, because they are synced only
 * after the roll. Indexes without a checksum count as incomplete, because only the checksum can show that the
 * `.txnindex` is complete.
 */
function areIndexesComplete(log: LogState, segment: Segment): boolean {
  if (segment.checksum === undefined) return false
  const indexedMax = segment.maxTimestamp
  const { position } = restoreTimestamps(segment, log.shared.files, ownBatchCheck(log, segment))
  return position === segment.sizeBytes && segment.maxTimestamp === indexedMax
}

function areIndexesSound(log: LogState, segment: Segment): boolean {
  const { files } = log.shared
  const { offsets, times, sizeBytes } = segment
  if (!offsets.exists || !times.exists) return false
  const isNeeded = sizeBytes > 0
  const offset = lastIndexedOffset(offsets, files)
  const time = lastIndexedTime(times, files)
  if (offset === undefined) return !isNeeded || (time !== undefined && entryCount(times) <= 1)
  if (offset.relativeOffset <= 0 && entryCount(offsets) > 1) return false
  return offset.position < sizeBytes && (time === undefined || time.relativeOffset >= 0)
}

export function rebuildIndexes(log: LogState, segment: Segment) {
  const { files } = log.shared
  let hasTransactions = false
  clearIndexes(segment)
  const end = walkLog(log, segment, 0, 'headers', (bytes, at, position) => {
    indexBatch(segment, files, bytes, at, position, log.config.indexIntervalBytes)
    hasTransactions ||= isTransactional(bytes, at)
    return true
  })
  if (segment !== activeSegment(log)) closeIndexes(segment, files)
  return { hasTransactions, isWhole: end === segment.sizeBytes }
}
