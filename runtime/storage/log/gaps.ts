/**
 * Decides whether a gap between two segments comes from compaction, or from a power cut that removed the
 * end of the first segment. Kafka accepts every gap, and so may keep a replica with a hole. For Samsa's
 * logs, the checkpoints explain all gaps. If Kafka wrote the checkpoints, or they were deleted, the
 * segments are searched for signs of compaction.
 */

import { KafkaError } from '../../../transport/protocol/errors.ts'
import {
  baseOffset,
  isLegacy,
  isWrapper,
  lastOffsetDelta,
  nextOffset,
  recordCount,
  storedOffset,
} from '../../../transport/records/batch.ts'
import type { Pause } from '../../../util/slices.ts'
import { entryCount } from '../files/entry-file.ts'
import { lastIndexedOffset, OFFSET_ENTRY_BYTES } from '../segment/offset-index.ts'
import { isWhole } from '../segment/read-batches.ts'
import { GAP_MAX, type Segment } from '../segment/segment.ts'
import { walkBatches } from '../segment/walk.ts'
import { mayHaveGaps } from './integrity.ts'
import { activeSegment } from './local-log.ts'
import type { LogState } from './state.ts'

/**
 * An index that is at least this large and ends in zeros was preallocated by Kafka, whose default
 * size is 10 MiB.
 */
const PREALLOCATED_BYTES_MIN = 1024 * 1024

/**
 * Whether the gap from `end` to `next` comes from compaction. In a compacted log, that is true for every gap below the
 * recovery point or `cleanedTo`. Above both, a power cut can also cause a gap, so only a very large gap counts.
 */
export const isGapExplained = (log: LogState, recoveryPoint: number, end: number, next: number) =>
  mayHaveGaps(log) && (next <= Math.max(recoveryPoint, log.cleanedTo ?? 0) || next - end > GAP_MAX)

/**
 * Whether Kafka was killed while it had this log open. A running Kafka keeps the index of the active
 * segment preallocated at full size, and Samsa never does.
 */
export function isLeftByKilledKafka(log: LogState): boolean {
  const { offsets } = activeSegment(log)
  if (entryCount(offsets) * OFFSET_ENTRY_BYTES < PREALLOCATED_BYTES_MIN) return false
  return lastIndexedOffset(offsets, log.shared.files)?.position === 0
}

/**
 * Whether offsets are missing inside one of these segments. That proves compaction, because a power
 * cut removes only the end of a segment.
 */
export async function showsCompaction(log: LogState, segments: readonly Segment[], pause: Pause) {
  for (const segment of segments) {
    let end = segment.baseOffset
    let isCompacted = false
    walkBatches(segment, log.shared.files, 0, 'whole', (b, at, _, isChecked) => {
      if (!isWhole(b, at, isChecked)) return false
      isCompacted =
        firstOffsetOfBatch(b, at, end) > end ||
        (!isLegacy(b, at) && recordCount(b, at) <= lastOffsetDelta(b, at))
      end = nextOffset(b, at)
      return !isCompacted
    })
    if (isCompacted) return true
    await pause()
  }
  return false
}

/**
 * The base offset of a batch. A compressed message of format 0 or 1 must be unpacked to find it. If unpacking fails,
 * this returns a guess instead of throwing, because a message with a correct CRC must stay in the log, as in Kafka.
 */
export function firstOffsetOfBatch(bytes: Buffer, at: number, expected: number): number {
  try {
    return baseOffset(bytes, at)
  } catch (error) {
    if (!(error instanceof KafkaError) || !isWrapper(bytes, at)) throw error
    return Math.min(expected, storedOffset(bytes, at))
  }
}
