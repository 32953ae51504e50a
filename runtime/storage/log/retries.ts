/** Distinguishes a duplicate from a new batch that has the same sequence numbers (I1). */

import {
  baseTimestamp,
  deleteHorizon,
  lastOffset,
  maxTimestamp,
  recordCount,
} from '../../../transport/records/batch.ts'
import { unpackBatch } from '../../../transport/records/unpack-batch.ts'
import type { ProducerBatch } from '../producers/batches.ts'
import { segmentIndexAt } from './local-log.ts'
import type { LogState } from './state.ts'
import { findPosition, walkLog } from './walk.ts'

/**
 * Whether the new batch has the same keys, values, headers and timestamps as the stored one. The CRCs cannot be
 * compared, because the broker may have set LogAppendTime or recompressed the stored batch. If retention or compaction
 * has removed records, only the largest timestamp is compared.
 */
export function hasSameRecords(log: LogState, kept: ProducerBatch, b: Buffer, at: number): boolean {
  let isSame = kept.timestamp === maxTimestamp(b, at)
  const segment = log.segments[segmentIndexAt(log, kept.lastOffset)]
  if (segment === undefined) return isSame
  walkLog(log, segment, findPosition(log, segment, kept.lastOffset), 'whole', (stored, from) => {
    const isUnchanged =
      lastOffset(stored, from) === kept.lastOffset &&
      recordCount(stored, from) === recordCount(b, at) &&
      deleteHorizon(stored, from) === undefined
    if (!isUnchanged) return false
    isSame =
      baseTimestamp(stored, from) === baseTimestamp(b, at) &&
      // Copy the first result, because the second `unpackBatch` may reuse its memory.
      Buffer.from(unpackBatch(stored, from)).equals(unpackBatch(b, at))
    return false
  })
  return isSame
}
