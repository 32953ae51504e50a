/**
 * Recovers a log after an unclean shutdown: reads every batch from the segment of the recovery point on,
 * truncates at the first damaged one, and rebuilds indexes, leader epochs and producers (S1, S2, S7;
 * KIP-966, Kafka's LogLoader). The epochs of compacted batches come from the checkpoint file, which was
 * synced before the cleaning.
 *
 * Batches that were synced only in the journal are restored (S32). Normally only an unfinished last write is
 * lost, and it is discarded. If the log ends below its recovery point, or if an intact batch follows a damaged
 * one, more was lost. The truncated bytes are then set aside (S16).
 */

import {
  batchSize,
  lastOffset,
  NONE,
  nextOffset,
  partitionLeaderEpoch,
} from '../../../transport/records/batch.ts'
import type { Pause } from '../../../util/slices.ts'
import { clearEntries } from '../files/entry-file.ts'
import type { JournalEntry } from '../files/journal-format.ts'
import { isWhole } from '../segment/read-batches.ts'
import {
  clearIndexes,
  closeIndexes,
  fitsSegment,
  foundUnsyncedSegment,
  indexBatch,
  type Segment,
  segmentFiles,
} from '../segment/segment.ts'
import { walkBatches } from '../segment/walk.ts'
import { dropSegments } from './drop-segments.ts'
import { firstOffsetOfBatch, isGapExplained, showsCompaction } from './gaps.ts'
import { lastIntactEnd, SEARCH_BYTES_MAX } from './intact-end.ts'
import { gapsFound, mayHaveGaps } from './integrity.ts'
import { assignEpoch, epochAt, latestEpoch, truncateEpochsFromEnd } from './leader-epochs.ts'
import { endFound, segmentAt, segmentIndexAt, takeSegmentsAfter } from './local-log.ts'
import { producerSnapshotOffsets } from './producer-snapshots.ts'
import { applyBatch, continueFromSnapshot, seekProducers } from './producer-state.ts'
import { createRestorer } from './restore-from-journal.ts'
import { isUnfinishedBatch, type SegmentRest, setAside, usedBytes } from './set-aside.ts'
import type { LogState } from './state.ts'
import { beginTruncation } from './sync-truncation.ts'

/** How many bytes are recovered before the event loop runs again. */
const SLICE_BYTES = 4 * 1024 * 1024

type Recovery = {
  /** The records below this offset were durable. */
  recoveryPoint: number
  /** The log is never compacted, so a gap between its offsets is damage. */
  isDense: boolean
  /** Kafka was killed while it had the log open. */
  isKafkas: boolean
  journaled: readonly JournalEntry[]
  pause: Pause
}

type Recovered = {
  /** Where the log once ended, as far as its bytes still show it. */
  heldEnd: number
  /** A gap between segments was accepted, although no checkpoint explains it. */
  hasForeignGap: boolean
  /**
   * The offset of the snapshot from which the producer state was built. The batches after it were
   * then applied.
   */
  readFrom: number
}

/** Sets the log's end, epochs and producers. */
export async function recoverLog(log: LogState, how: Recovery): Promise<Recovered> {
  const first = Math.max(0, segmentIndexAt(log, log.recoveryPoint))
  // Check this now, because the recovery may set `cleanedTo`.
  const isUnrecorded = log.cleanedTo === undefined
  let hasForeignGap = false
  async function mayBeGap(end: number, next: number) {
    if (how.isDense) return false
    if (hasForeignGap || isGapExplained(log, how.recoveryPoint, end, next)) return true
    hasForeignGap =
      how.isKafkas ||
      (isUnrecorded && (await showsCompaction(log, log.segments.slice(first), how.pause)))
    return hasForeignGap
  }
  seekProducers(log, segmentAt(log, first))
  let readFrom = segmentAt(log, first).baseOffset
  const inner = innerSnapshot(log, readFrom)
  function beforeBatch(offset: number) {
    if (offset === inner && continueFromSnapshot(log, offset)) readFrom = offset
  }
  const endAt = (heldEnd: number) => ({ heldEnd, hasForeignGap, readFrom })
  const endBefore = async (rest: SegmentRest) => endAt(await truncateAtDamage(log, rest, how))

  let end = segmentAt(log, first).baseOffset
  let epoch = epochAt(log.epochs, end - 1) ?? -1
  truncateEpochsFromEnd(log.epochs, Math.max(end, log.cleanedTo ?? 0))
  for (let index = first; index < log.segments.length; index++) {
    const segment = segmentAt(log, index)
    const next = segment.baseOffset
    if (next < end || (next > end && !(await mayBeGap(end, next)))) {
      const before = segmentAt(log, index - 1)
      return endBefore({ segment: before, position: before.sizeBytes, offset: end })
    }
    const found = await recoverSegment(log, segment, epoch, { ...how, beforeBatch })
    end = found.end
    epoch = found.epoch
    if (found.position < segment.sizeBytes) {
      return endBefore({ segment, position: found.position, offset: end })
    }
    if (index < log.segments.length - 1) closeIndexes(segment, log.shared.files)
  }
  endFound(log, end)
  return endAt(end)
}

/**
 * The newest producer snapshot between this base offset and the recovery point. Snapshots above the
 * recovery point may be wrong.
 */
const innerSnapshot = (log: LogState, baseOffset: number): number | undefined =>
  log.recoveryPoint > baseOffset
    ? producerSnapshotOffsets(log).findLast((at) => baseOffset < at && at <= log.recoveryPoint)
    : undefined

/** Truncates the log before `rest`. @returns the end offset that the log once had */
async function truncateAtDamage(
  log: LogState,
  rest: SegmentRest,
  { recoveryPoint, pause }: Recovery,
): Promise<number> {
  const { files } = log.shared
  const { segment, position, offset } = rest
  const later = takeSegmentsAfter(log, segment)
  const last = later.findLast(({ sizeBytes }) => sizeBytes > 0)
  const heldHere = lastIntactEnd(segment, files, position)
  const heldThere = last === undefined ? 0 : lastIntactEnd(last, files, 0)

  const kept: Segment[] = []
  for (const each of later) if ((await usedBytes(log, each, 0, pause)) > 0) kept.push(each)
  const used = await usedBytes(log, segment, position, pause)
  const isLast = heldHere === 0 && used <= SEARCH_BYTES_MAX && kept.length === 0
  const isTorn = isLast && offset >= recoveryPoint && isUnfinishedBatch(log, rest, used)
  const copied = used === 0 || isTorn ? undefined : rest
  beginTruncation(log)
  if (copied !== undefined || kept.length > 0) await setRestAside(log, rest, copied, kept, pause)

  if (position < segment.sizeBytes) cutFile(log, segment, position)
  dropSegments(
    log,
    later.filter((each) => !kept.includes(each)),
    0,
  )
  endFound(log, offset)
  return Math.max(offset, heldHere, last?.baseOffset ?? 0, heldThere)
}

/** Sets aside the rest of a segment and all later segments. Their indexes are deleted. */
async function setRestAside(
  log: LogState,
  { segment, position, offset }: SegmentRest,
  rest: SegmentRest | undefined,
  later: Segment[],
  pause: Pause,
) {
  const why =
    position === segment.sizeBytes
      ? `no segment continues ${segment.log.path} at offset ${offset}`
      : `${segment.log.path} has no intact batch with offset ${offset} at position ${position}`
  const files = later.map(({ log: { path }, baseOffset: offset }) => ({ path, offset }))
  for (const file of later.flatMap(segmentFiles)) log.shared.files.close(file)
  for (const { path } of later.flatMap((each) => segmentFiles(each).slice(1))) {
    log.directory.disk.unlink(path)
  }
  await setAside(log, why, { rest, files }, pause)
}

function cutFile(log: LogState, segment: Segment, sizeBytes: number) {
  segment.log.disk.truncate(log.shared.files.fd(segment.log), sizeBytes)
  segment.sizeBytes = sizeBytes
  segment.modifiedMs = log.shared.clock.now()
}

async function recoverSegment(
  log: LogState,
  segment: Segment,
  epochBefore: number,
  how: Recovery & { beforeBatch(offset: number): void },
) {
  const { files } = log.shared
  clearIndexes(segment)
  // Rebuild the `.txnindex`. The old one may list transactions whose records were lost in the
  // crash.
  if (segment.aborted !== undefined) clearEntries(segment.aborted)
  foundUnsyncedSegment(segment)
  let end = segment.baseOffset
  let epoch = epochBefore
  let position = 0
  // The cleaner checkpoints the recovery point before it removes batches, and its own offset afterwards.
  const cleanedBelow = mayHaveGaps(log) ? Math.max(how.recoveryPoint, log.cleanedTo ?? 0) : 0
  const restorer = createRestorer(log, segment, how.journaled, cleanedBelow)
  for (;;) {
    const sliceEnd = position + SLICE_BYTES
    let isSliceDone = false
    position = walkBatches(segment, files, position, 'whole', (bytes, at, where, isChecked) => {
      isSliceDone = where >= sliceEnd
      if (isSliceDone || !isWhole(bytes, at, isChecked)) return false
      const first = firstOffsetOfBatch(bytes, at, end)
      const own = partitionLeaderEpoch(bytes, at)
      if (first < end || !fitsSegment(segment, lastOffset(bytes, at))) return false
      if (own < epoch && own !== NONE) return false
      if (first > end && !mayHaveGaps(log)) {
        const next = {
          segment,
          position: where + batchSize(bytes, at),
          offset: nextOffset(bytes, at),
        }
        if (how.isDense || !continuesAfterGap(log, next)) return false
        gapsFound(log)
      }
      epoch = Math.max(epoch, own)
      how.beforeBatch(end)
      applyBatch(log, bytes, at, segment)
      if (epoch > (latestEpoch(log.epochs) ?? -1)) assignEpoch(log.epochs, epoch, first)
      indexBatch(segment, files, bytes, at, where, log.config.indexIntervalBytes)
      end = nextOffset(bytes, at)
      restorer.accepted(bytes, at, where)
      return true
    })
    if (!isSliceDone && !restorer.restore(position)) return { end, epoch, position }
    await how.pause()
  }
}

/**
 * Checks a gap in a log that Kafka's cleaner checkpoint does not list. Either the log was compacted once, or the base
 * offset of the batch after the gap is damaged, which no CRC detects. Returns true, for compaction, if that batch is
 * followed by another one with higher offsets.
 */
function continuesAfterGap(log: LogState, { segment, position, offset }: SegmentRest): boolean {
  if (position === segment.sizeBytes) {
    return (log.segments[log.segments.indexOf(segment) + 1]?.baseOffset ?? NONE) >= offset
  }
  let isInOrder = false
  walkBatches(segment, log.shared.files, position, 'whole', (bytes, at, _, isChecked) => {
    isInOrder = isWhole(bytes, at, isChecked) && firstOffsetOfBatch(bytes, at, offset) >= offset
    return false
  })
  return isInOrder
}
