/**
 * Walks through the batches of an open log. Unlike a walk of a single segment, it uses the leader
 * epoch cache to detect stale batches from before a truncation.
 */
import {
  batchSize,
  isLegacy,
  nextOffset,
  partitionLeaderEpoch,
  recordCount,
  storedOffset,
} from '../../../transport/records/batch.ts'
import { confirmedPosition } from '../segment/offset-index.ts'
import type { IsOwn } from '../segment/read-batches.ts'
import { RELATIVE_OFFSET_MAX, type Segment } from '../segment/segment.ts'
import { type BatchVisitor, walkBatches } from '../segment/walk.ts'
import { type CheckedLog, mayHaveGaps } from './integrity.ts'
import { epochAt } from './leader-epochs.ts'
import { segmentIndexAt } from './local-log.ts'

/**
 * Returns a function that checks whether a batch belongs to the segment:
 *
 * - Its leader epoch must match the leader epoch cache. A stale batch from before a truncation fails this.
 *   Messages of formats 0 and 1 pass, because they are older than all cached epochs.
 * - Its base offset must lie within the segment and follow the previous batch. No CRC covers that field.
 */
export function ownBatchCheck(log: CheckedLog, { baseOffset }: Segment): IsOwn {
  const endOffset = log.segments[segmentIndexAt(log, baseOffset) + 1]?.baseOffset ?? log.endOffset
  const isDense = !mayHaveGaps(log)
  let nextPosition = 0
  let expected = baseOffset
  return (bytes, at, position) => {
    const offset = storedOffset(bytes, at)
    if (offset < baseOffset + (position === 0 ? 0 : 1) || offset >= endOffset) return false
    // A compressed message of format 0 or 1 stores its last offset, not its base offset.
    const continues = isDense && !isLegacy(bytes, at) ? offset === expected : offset >= expected
    if (position === nextPosition && !continues) return false
    const epoch = epochAt(log.epochs, offset)
    if (epoch !== undefined && epoch !== partitionLeaderEpoch(bytes, at)) return false
    nextPosition = position + batchSize(bytes, at)
    expected = nextOffset(bytes, at)
    return true
  }
}

export const walkLog = (
  log: CheckedLog,
  segment: Segment,
  from: number,
  want: 'headers' | 'whole',
  visit: BatchVisitor,
): number => walkBatches(segment, log.shared.files, from, want, visit, ownBatchCheck(log, segment))

const endsBefore = (bytes: Buffer, at: number, offset: number): boolean =>
  nextOffset(bytes, at) <= offset

/**
 * Whether this batch ends before `offset`, so that a reader can skip it. A skipped batch gets no CRC check, so a
 * damaged last offset could make the reader miss records. Therefore the record count must also show that the batch ends
 * before `offset`.
 */
export const isBeforeReader = (bytes: Buffer, at: number, offset: number): boolean =>
  endsBefore(bytes, at, offset) &&
  (isLegacy(bytes, at) || storedOffset(bytes, at) + recordCount(bytes, at) <= offset)

/** The position of the first batch that reaches `offset`, or else the size of the segment. */
export function findPosition(
  log: CheckedLog,
  segment: Segment,
  offset: number,
  isBefore = endsBefore,
): number {
  const relative = Math.min(offset - segment.baseOffset, RELATIVE_OFFSET_MAX)
  if (relative <= 0) return 0
  const from = confirmedPosition(segment, log.shared.files, relative)
  return walkLog(log, segment, from, 'headers', (b, at) => isBefore(b, at, offset))
}
