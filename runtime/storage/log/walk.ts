/**
 * Walks through a log in use. The log knows which epoch wrote at which offset. So it can
 * distinguish its batches from those that were there before a truncation, which a segment alone
 * cannot.
 */
import {
  NONE,
  nextOffset,
  partitionLeaderEpoch,
  storedOffset,
} from '../../../transport/records/batch.ts'
import { positionBefore } from '../segment/offset-index.ts'
import type { IsOwn } from '../segment/read-batches.ts'
import { RELATIVE_OFFSET_MAX, type Segment } from '../segment/segment.ts'
import { type Visit, walkBatches } from '../segment/walk.ts'
import { epochAt } from './leader-epochs.ts'
import { type LogState, segmentIndexAt } from './state.ts'

/**
 * Distinguishes the batches of a segment from old ones that were there before a truncation: another
 * epoch has written at their offsets since. The offset itself is checked, too, because no CRC
 * covers it. It must lie within the segment, and only the first batch may have the base offset.
 *
 * Messages of formats 0 and 1 have no epoch, and neither have the batches that compaction makes of
 * them.
 */
export function isOwnOf(log: LogState, { baseOffset }: Segment): IsOwn {
  const endOffset = log.segments[segmentIndexAt(log, baseOffset) + 1]?.baseOffset ?? log.endOffset
  return (bytes, at, position) => {
    const offset = storedOffset(bytes, at)
    const isInPlace = offset >= baseOffset + (position === 0 ? 0 : 1) && offset < endOffset
    const epoch = partitionLeaderEpoch(bytes, at)
    return isInPlace && (epoch === NONE || epoch === epochAt(log.epochs, offset))
  }
}

/** Like `walkBatches`. */
export const walkLog = (
  log: LogState,
  segment: Segment,
  from: number,
  want: 'headers' | 'whole',
  visit: Visit,
): number => walkBatches(segment, log.shared.files, from, want, visit, isOwnOf(log, segment))

/**
 * The position of the first batch whose last offset is at or above `offset`; the segment's size if
 * there is none.
 */
export function findPosition(log: LogState, segment: Segment, offset: number): number {
  const relative = Math.min(offset - segment.baseOffset, RELATIVE_OFFSET_MAX)
  if (relative <= 0) return 0
  const from = positionBefore(segment.offsets, log.shared.files, relative)
  return walkLog(log, segment, from, 'headers', (b, at) => nextOffset(b, at) <= offset)
}
