/**
 * Recovers a log after an unclean stop: reads every batch from the segment of the recovery point
 * on, removes damaged ones at the end, and rebuilds indexes and epochs (S1, S2, S7). Compacted
 * batches no longer show where their epochs began. But they had been synced, so the epoch table is
 * right for them.
 *
 * Only records that were never known to be durable may be missing. If a log ends below its recovery
 * point, or if an intact batch follows a damaged one, more is lost than an unfinished last write.
 */

import {
  baseOffset,
  NONE,
  nextOffset,
  partitionLeaderEpoch,
} from '../../../transport/records/batch.ts'
import { isWhole } from '../segment/read-batches.ts'
import {
  clearIndexes,
  closeIndexes,
  GAP_MAX,
  indexBatch,
  type Segment,
} from '../segment/segment.ts'
import { walkBatches } from '../segment/walk.ts'
import { dropSegments } from './drop-segments.ts'
import { heldEndBehind } from './held-end.ts'
import { assignEpoch, epochAt, latestEpoch, truncateEpochsFromEnd } from './leader-epochs.ts'
import { type LogState, mayHaveGaps, segmentAt, segmentIndexAt } from './state.ts'
import { noteTransactional } from './transactions.ts'

/** The event loop runs between slices. */
const SLICE_BYTES = 4 * 1024 * 1024

export type Pause = () => Promise<void>

/**
 * Sets the log's end and epochs. @returns where the log once ended, as far as its bytes still show
 * it
 */
export async function recover(log: LogState, pause: Pause): Promise<number> {
  const first = Math.max(0, segmentIndexAt(log, log.recoveryPoint))
  let end = segmentAt(log, first).baseOffset
  let epoch = epochAt(log.epochs, end - 1) ?? -1
  truncateEpochsFromEnd(log.epochs, Math.max(end, log.cleanedTo ?? 0))
  for (let index = first; index < log.segments.length; index++) {
    const segment = segmentAt(log, index)
    if (segment.baseOffset < end || (segment.baseOffset > end && !mayBeGap(log, end, segment))) {
      return cutSegments(log, index, end, 0)
    }
    const found = await recoverSegment(log, segment, epoch, pause)
    end = found.end
    epoch = found.epoch
    if (found.position < segment.sizeBytes) {
      const heldEnd = heldEndBehind(segment, log.shared.files, found.position)
      cutFile(log, segment, found.position)
      return cutSegments(log, index + 1, end, heldEnd)
    }
    if (index < log.segments.length - 1) closeIndexes(segment, log.shared.files)
  }
  log.endOffset = end
  return end
}

/**
 * Whether the gap before a segment can come from compaction. Records that were not synced were not
 * compacted either, so a gap there means that a power cut removed the end of the segment before.
 * Only a gap that is too large for that comes from a leader that compacted its log.
 */
const mayBeGap = (log: LogState, end: number, { baseOffset: next }: Segment): boolean =>
  mayHaveGaps(log) &&
  (next <= Math.max(log.recoveryPoint, log.cleanedTo ?? 0) || next - end > GAP_MAX)

function cutSegments(log: LogState, from: number, end: number, heldEnd: number): number {
  const dropped = log.segments.splice(from)
  const last = dropped.findLast(({ sizeBytes }) => sizeBytes > 0)
  const heldThere = last === undefined ? 0 : heldEndBehind(last, log.shared.files, 0)
  dropSegments(log, dropped, 0)
  log.endOffset = end
  return Math.max(end, heldEnd, last?.baseOffset ?? 0, heldThere)
}

function cutFile(log: LogState, segment: Segment, sizeBytes: number) {
  segment.log.disk.truncate(log.shared.files.fd(segment.log), sizeBytes)
  segment.sizeBytes = sizeBytes
  segment.modifiedMs = log.shared.clock.now()
}

async function recoverSegment(log: LogState, segment: Segment, epochBefore: number, pause: Pause) {
  const { files } = log.shared
  clearIndexes(segment)
  segment.dirty = true // the bytes that were read may only be in the page cache
  let end = segment.baseOffset
  let epoch = epochBefore
  let position = 0
  for (;;) {
    const sliceEnd = position + SLICE_BYTES
    let isSliceDone = false
    position = walkBatches(segment, files, position, 'whole', (bytes, at, where, isChecked) => {
      isSliceDone = where >= sliceEnd
      if (isSliceDone || !isWhole(bytes, at, isChecked)) return false
      if (!isNext(log, bytes, at, end, epoch)) return false
      epoch = Math.max(epoch, partitionLeaderEpoch(bytes, at))
      noteTransactional(log, bytes, at)
      if (epoch > (latestEpoch(log.epochs) ?? -1))
        assignEpoch(log.epochs, epoch, baseOffset(bytes, at))
      indexBatch(segment, files, bytes, at, where, log.config.indexIntervalBytes)
      end = nextOffset(bytes, at)
      return true
    })
    if (!isSliceDone) return { end, epoch, position }
    await pause()
  }
}

function isNext(
  log: LogState,
  bytes: Buffer,
  at: number,
  expected: number,
  epoch: number,
): boolean {
  const offset = baseOffset(bytes, at)
  if (offset < expected || (offset > expected && !mayHaveGaps(log))) return false
  const own = partitionLeaderEpoch(bytes, at)
  return own >= epoch || own === NONE
}
