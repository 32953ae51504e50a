/**
 * Finds the part of a log that compaction may clean now: whole segments below the last stable offset,
 * but never the active segment.
 *
 * Source: Kafka's LogCleanerManager; KIP-58 (min.compaction.lag.ms), KIP-354 (max.compaction.lag.ms).
 */

import type { CleanableRange } from '../../../actors/ports/partition-log.ts'
import { maxTimestamp } from '../../../transport/records/batch.ts'
import { segmentAt } from '../log/local-log.ts'
import type { LogState } from '../log/state.ts'
import { walkLog } from '../log/walk.ts'
import { largestTimestamp, type Segment } from '../segment/segment.ts'
import { isCompacted } from '../validation/client-batch.ts'

export type CleanRange = {
  /** Where the dirty part begins. The clean part before it holds each key at most once. */
  firstDirtyOffset: number
  /** How many segments the range has. It always begins with the log's first segment. */
  segments: number
  /** The end of the range, exclusive. */
  endOffset: number
}

/** @returns undefined if there is nothing to clean */
export function cleanRange(log: LogState, upTo: number, nowMs: number): CleanRange | undefined {
  if (!isCompacted(log.config) || log.segments.length < 2) return undefined
  const firstDirtyOffset = firstDirty(log)
  const lag = log.config.minCompactionLagMs
  let segments = 0
  for (const segment of log.segments) {
    const end = log.segments[segments + 1]?.baseOffset
    if (end === undefined || end > upTo) break
    if (lag > 0 && end > firstDirtyOffset && largestTimestamp(segment) > nowMs - lag) break
    segments++
  }
  const endOffset = segmentAt(log, segments).baseOffset
  return endOffset > firstDirtyOffset ? { firstDirtyOffset, segments, endOffset } : undefined
}

/** The share of dirty bytes in the range that may be cleaned, and whether a cleaning is due. */
export function cleanableRange(
  log: LogState,
  upTo: number,
  nowMs: number,
): CleanableRange | undefined {
  const range = cleanRange(log, upTo, nowMs)
  if (range === undefined) return undefined
  let cleanBytes = 0
  let dirtyBytes = 0
  for (let i = 0; i < range.segments; i++) {
    const { sizeBytes } = segmentAt(log, i)
    if (isDirty(log, i, range)) dirtyBytes += sizeBytes
    else cleanBytes += sizeBytes
  }
  if (dirtyBytes === 0) return undefined
  const dirtyRatio = dirtyBytes / (cleanBytes + dirtyBytes)
  const isDue = dirtyRatio > log.config.minCleanableDirtyRatio || isOverdue(log, range, nowMs)
  return { dirtyRatio, isDue }
}

export const isDirty = (log: LogState, index: number, { firstDirtyOffset }: CleanRange) =>
  segmentAt(log, index + 1).baseOffset > firstDirtyOffset

/** If the checkpointed offset is outside the log, the whole log is dirty. */
function firstDirty({ cleanedTo, startOffset, endOffset }: LogState): number {
  if (cleanedTo === undefined || cleanedTo < startOffset || cleanedTo > endOffset) {
    return startOffset
  }
  return cleanedTo
}

function isOverdue(log: LogState, range: CleanRange, nowMs: number): boolean {
  const latest = nowMs - log.config.maxCompactionLagMs
  if (latest <= 0) return false
  return log.segments.slice(0, range.segments).some((segment, index) => {
    if (!isDirty(log, index, range)) return false
    const first = firstTime(log, segment)
    return first > 0 && first < latest
  })
}

/**
 * The timestamp of the segment's first batch. After a restart it is not in memory, and is read from the
 * file.
 */
function firstTime(log: LogState, segment: Segment): number {
  if (segment.firstTimestamp >= 0) return segment.firstTimestamp
  walkLog(log, segment, 0, 'headers', (b, at) => {
    segment.firstTimestamp = maxTimestamp(b, at)
    return false
  })
  return segment.firstTimestamp
}
