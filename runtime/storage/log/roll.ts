/** Decides when to roll a new segment, and rolls it. */

import type { LogConfig } from '../../../actors/ports/partition-log.ts'
import { invariant } from '../../../util/invariant.ts'
import {
  areIndexesFull,
  closeIndexes,
  createSegment,
  fitsSegment,
  GAP_MAX,
} from '../segment/segment.ts'
import { isCompacted } from '../validation/client-batch.ts'
import { filesChanged, flushInBackground } from './durability.ts'
import { writeChecksums } from './index-checksums.ts'
import { activeSegment, segmentRolled } from './local-log.ts'
import { replaceProducerSnapshot, writeProducerSnapshot } from './producer-snapshots.ts'
import type { LogState } from './state.ts'
import { syncTruncationNow } from './sync-truncation.ts'

/** Like Kafka's LogSegment.shouldRoll: by size, record age, a full index or offset overflow. */
export function shouldRoll(
  log: LogState,
  bytes: number,
  lastOffset: number,
  latestTime: number,
  nowMs: number,
): boolean {
  const segment = activeSegment(log)
  const { segmentBytes, segmentIndexBytes } = log.config
  if (awaitsFlush(log, segment.sizeBytes + bytes)) return false
  if (segment.sizeBytes > 0 && segment.sizeBytes + bytes > segmentBytes) return true
  if (!fitsSegment(segment, lastOffset)) return true
  if (segment.sizeBytes === 0) return false
  const age =
    segment.firstTimestamp >= 0 ? latestTime - segment.firstTimestamp : nowMs - segment.createdMs
  return (
    age > segmentMsOf(log.config) - log.rollJitterMs || areIndexesFull(segment, segmentIndexBytes)
  )
}

/** Delays a roll until the segment is durable (R24), as long as its positions fit into an int32. */
const awaitsFlush = (log: LogState, sizeBytes: number) =>
  log.config.rollsOnlyWhenFlushed && log.recoveryPoint < log.endOffset && sizeBytes < 2 ** 31

/** Records of a compacted topic must not stay in the active segment for too long (KIP-354). */
const segmentMsOf = (config: LogConfig) =>
  isCompacted(config) ? Math.min(config.segmentMs, config.maxCompactionLagMs) : config.segmentMs

/**
 * Rolls a new segment. The old one and the state of the producers at its end are synced in the
 * background, as in Kafka.
 *
 * @param next - the offset of the next batch
 */
export function rollSegment(log: LogState, nowMs: number, next = log.endOffset) {
  const { directory, endOffset, path, shared } = log
  invariant(next >= endOffset, 'P15: a new segment begins at or above the log end')
  const full = activeSegment(log)
  const baseOffset = next - endOffset > GAP_MAX ? next : endOffset
  if (full.baseOffset === baseOffset) return
  invariant(log.hasDir, 'only a log with a directory rolls', { path })
  syncTruncationNow(log)
  // Make the first segment's file durable before the second is created. If a power cut kept only
  // the second, the log would seem to start there.
  if (log.isDirNew && log.segments.length === 1) directory.disk.syncDirectory(path)
  closeIndexes(full, shared.files)
  invariant(full.offsets.pendingCount === 0, 'S7: a rolled segment has its whole index in the file')
  writeChecksums(log, [full])
  // Sync the snapshot at once if all older segments are below the log start offset. The next startup
  // drops those segments, so the snapshot is the only source of their producer state.
  const write = baseOffset <= log.startOffset ? replaceProducerSnapshot : writeProducerSnapshot
  write(log, baseOffset, log.producers)
  segmentRolled(log, createSegment(shared.files, directory.disk, path, baseOffset, nowMs))
  filesChanged(log)
  flushInBackground(log)
}
