/**
 * The summary of a closed log: enough to decide whether retention or the cleaner must open it. It is
 * stored as text in the log list (`samsa-logs-checkpoint`).
 */

import type { LogConfig } from '../../../actors/ports/partition-log.ts'
import { crc32c } from '../../../transport/records/crc32c.ts'
import type { EpochEntry } from '../files/checkpoints.ts'
import { largestTimestamp } from '../segment/segment.ts'
import { isCompacted } from '../validation/client-batch.ts'
import { activeSegment, firstSegment, segmentIndexAt } from './local-log.ts'
import { logSize } from './retention.ts'
import type { LogState } from './state.ts'

const FIELDS = [
  'startOffset',
  'endOffset',
  'sizeBytes',
  // The base offset, the size and the largest timestamp of the first segment.
  'firstOffset',
  'firstBytes',
  'firstMs',
  // The size of the active segment, and the time from which its age counts.
  'activeBytes',
  'activeMs',
  // The size of the rolled segments that were not compacted yet.
  'dirtyBytes',
] as const

const HOLE_FLAG = ',hole'

export type LogSummary = Readonly<Record<(typeof FIELDS)[number], number>>

function summaryFrom(values: readonly number[]): LogSummary {
  const summary: Record<string, number> = {}
  for (const [at, name] of FIELDS.entries()) summary[name] = values[at] ?? 0
  return summary as LogSummary
}

export const EMPTY_SUMMARY = summaryFrom([])

export function logSummaryOf(log: LogState): LogSummary {
  const { startOffset, endOffset, segments, cleanedTo = 0 } = log
  const [first, active] = [firstSegment(log), activeSegment(log)]
  const dirty = segments.filter((_, at) => (segments[at + 1]?.baseOffset ?? 0) > cleanedTo)
  return {
    startOffset,
    endOffset,
    sizeBytes: logSize(log),
    firstOffset: first.baseOffset,
    firstBytes: first.sizeBytes,
    firstMs: largestTimestamp(first),
    activeBytes: active.sizeBytes,
    activeMs: Math.max(active.firstTimestamp, active.createdMs),
    dirtyBytes: dirty.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  }
}

/** False if `applyRetention` certainly would not delete a segment. True if it might. */
export function isRetentionDue(
  of: LogSummary,
  config: LogConfig,
  nowMs: number,
  isFollower = false,
) {
  if (of.sizeBytes === 0 || !config.cleanupPolicy.includes('delete')) return false
  const { retentionMs, retentionBytes } = config
  const mayExpire = retentionMs >= 0 && (!isFollower || of.startOffset > of.firstOffset)
  if (mayExpire && nowMs - of.firstMs > retentionMs) return true
  return retentionBytes >= 0 && of.sizeBytes - retentionBytes >= of.firstBytes
}

/** Whether a cleaning may be due. If this is false, it certainly is not. */
export function mayNeedCleaning(of: LogSummary, config: LogConfig, nowMs: number): boolean {
  if (of.dirtyBytes === 0 || !isCompacted(config)) return false
  const dirtyRatio = of.dirtyBytes / (of.sizeBytes - of.activeBytes)
  return dirtyRatio > config.minCleanableDirtyRatio || config.maxCompactionLagMs < nowMs
}

type Listed = { topicId: string; summary: LogSummary; epochs: EpochEntry[] }

/**
 * Formats an entry of the log list: the topic id, the numbers of the summary, the epochs with their start offsets, and
 * a checksum, joined by commas. The checksum also covers `files`, a description of the log's files, so the entry is
 * valid only while those files are unchanged.
 */
export function formatListed({ topicId, epochs }: LogState, summary: LogSummary, files: string) {
  // Leave out epochs without records, because loading the log would drop them too.
  const written = epochs.entries.filter(({ startOffset }) => startOffset < summary.endOffset)
  const pairs = written.flatMap(({ epoch, startOffset }) => [epoch, startOffset])
  const values = [topicId, ...FIELDS.map((name) => summary[name]), ...pairs]
  return [...values, checksum(values.join(), files)].join()
}

/**
 * Returns an entry for the log list with an invalid checksum, to force the next startup to load the log.
 * Segments below the log start offset are left out, because loading drops them.
 */
export function listedAsOpen(log: LogState): string {
  const segments = log.segments.slice(Math.max(0, segmentIndexAt(log, log.startOffset)))
  return formatListed(log, logSummaryOf({ ...log, segments }), 'open')
}

/**
 * The summary is undefined if the text has only a topic id. Call `fitsFiles` before you trust a summary.
 */
export function parseListed(text: string): Listed | { topicId: string; summary: undefined } {
  const [topicId = '', ...rest] = text.split(',')
  if (rest.length <= FIELDS.length) return { topicId, summary: undefined }
  const values = rest.slice(0, -1).map(Number)
  const epochs: EpochEntry[] = []
  for (let at = FIELDS.length; at < values.length; at += 2) {
    epochs.push({ epoch: values[at] ?? 0, startOffset: values[at + 1] ?? 0 })
  }
  return { topicId, summary: summaryFrom(values), epochs }
}

/** Replaces the checksum by a flag: the log has lost records since this summary was written. */
export const withHoleFlag = (text: string): string => text.replace(/,[^,]*$/, HOLE_FLAG)

export const hasHoleFlag = (text: string | undefined): boolean => text?.endsWith(HOLE_FLAG) === true

/** A summary is trusted only while the files of its log are unchanged (S18). */
export function fitsFiles(text: string, files: string): boolean {
  const last = text.lastIndexOf(',')
  return text.slice(last + 1) === checksum(text.slice(0, last), files)
}

const checksum = (values: string, files: string) => String(crc32c(Buffer.from(values + files)))
