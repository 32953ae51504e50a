/**
 * Retention: deletes whole segments at the start of a log, by `retention.ms`, by `retention.bytes`,
 * and below the log start offset.
 *
 * Source: Kafka's UnifiedLog.deleteOldSegments.
 *
 * Records at or above the high watermark stay. If all segments have to go, a new one is rolled
 * first, so that the log keeps its end offset.
 */

import type { LogConfig } from '../../../actors/ports/partition-log.ts'
import { invariant } from '../../../util/invariant.ts'
import { warnLimited } from '../../../util/warnings.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import { largestTimestamp, type Segment } from '../segment/segment.ts'
import { dropSegments } from './drop-segments.ts'
import { flushLog, oldestDropped } from './durability.ts'
import { firstSegment, oldestDeleted, raiseStart, takeOldest } from './local-log.ts'
import { dropProducerSnapshots } from './producer-snapshots.ts'
import { forgetCommitted } from './producer-state.ts'
import { rollSegment } from './roll.ts'
import type { LogState } from './state.ts'
import { startReached, startWillRise, storeStartLater } from './stored-start.ts'

/**
 * The offset up to which `retention.ms` may delete. A follower waits until its leader has moved the log
 * start. If its own clock ran ahead, it would otherwise stay in the ISR without the records (S30).
 *
 * `retention.bytes` has no such limit. It needs no clock, and must protect a follower's smaller disk.
 */
const expiryLimit = (log: LogState, highWatermark: number, isFollower: boolean): number =>
  isFollower ? Math.min(log.startOffset, highWatermark) : highWatermark

export function applyRetention(
  log: LogState,
  highWatermark: number,
  nowMs: number,
  isFollower = false,
) {
  const { config } = log
  forgetCommitted(log, highWatermark)
  const expirable = expiryLimit(log, highWatermark, isFollower)
  const count = Math.max(
    deletableSegments(log, highWatermark, logStartOffsetBreach(log)),
    config.cleanupPolicy.includes('delete')
      ? Math.max(
          deletableSegments(log, expirable, retentionMsBreach(config, nowMs)),
          deletableSegments(log, highWatermark, retentionSizeBreach(config, logSize(log))),
        )
      : 0,
  )
  if (count > 0) {
    startWillRise(log)
    deleteOldestSegments(log, count, nowMs)
    const { baseOffset } = firstSegment(log)
    invariant(baseOffset <= highWatermark, 'S10: retention removes only committed records', {
      baseOffset,
      highWatermark,
    })
  }
  return { deletedSegments: count, startOffset: log.startOffset }
}

/** The default of message.timestamp.after.max.ms. A smaller lead hardly delays a deletion. */
const FUTURE_MS_MIN = 3_600_000

/** @param oldestMs - the largest timestamp of the first segment, which holds back all later ones */
export function warnOfFutureSegment(
  { topic, partition, config, shared }: Pick<LogState, 'topic' | 'partition' | 'config' | 'shared'>,
  oldestMs: number,
  nowMs: number,
): void {
  const isTimed = config.retentionMs >= 0 && config.cleanupPolicy.includes('delete')
  if (!isTimed || oldestMs - nowMs <= FUTURE_MS_MIN) return
  warnLimited(
    { log: shared.logger, clock: shared.clock },
    { topic, partition, timestamp: oldestMs },
    'retention.ms deletes nothing in this log, because its oldest segment has a timestamp in the future; check the clocks of the producer and of this node, and set retention.bytes to free the space',
    topic,
  )
}

export const logSize = (log: LogState) =>
  log.segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)

type DeletionRule = (segment: Segment, next: Segment | undefined) => boolean

/**
 * How many of the oldest segments the rule deletes. Returns 0 during a cleaning, because a deletion
 * would abort it. With frequent deletions, as in a windowed changelog, a long cleaning would never
 * finish.
 */
function deletableSegments(log: LogState, highWatermark: number, rule: DeletionRule): number {
  if (log.cleaning !== undefined) return 0
  let count = 0
  for (const segment of log.segments) {
    const next = log.segments[count + 1]
    const end = next?.baseOffset ?? log.endOffset
    const isLastAndEmpty = next === undefined && segment.sizeBytes === 0
    if (end > highWatermark || isLastAndEmpty || !rule(segment, next)) break
    count++
  }
  return count
}

const logStartOffsetBreach =
  (log: LogState): DeletionRule =>
  (_, next) =>
    next !== undefined && next.baseOffset <= log.startOffset

function retentionMsBreach({ retentionMs }: LogConfig, nowMs: number): DeletionRule {
  return (segment) => retentionMs >= 0 && nowMs - largestTimestamp(segment) > retentionMs
}

function retentionSizeBreach({ retentionBytes }: LogConfig, sizeBytes: number): DeletionRule {
  let excess = sizeBytes - retentionBytes
  return (segment) => {
    if (retentionBytes < 0 || excess < segment.sizeBytes) return false
    excess -= segment.sizeBytes
    return true
  }
}

function deleteOldestSegments(log: LogState, count: number, nowMs: number) {
  invariant(log.cleaning === undefined, 'a log keeps its segments while it is cleaned')
  if (count === log.segments.length) rollSegment(log, nowMs)
  const dropped = takeOldest(log, count)
  const end = firstSegment(log).baseOffset
  removeFiles(log, dropped, end).catch(ignoreOffline).catch(log.shared.halt)
}

/**
 * Deletes the files of the dropped segments, but only after two things are durable:
 *
 * - The producer snapshot at `end`, because nothing else will hold the state of their producers (I1).
 * - The log start offset. A power cut may bring back only some of the deleted segments, which would look like a hole.
 *   With this offset, the next startup drops them again.
 */
async function removeFiles(log: LogState, dropped: readonly Segment[], end: number) {
  const isSnapshotDurable = log.flushing === undefined && log.unsyncedSnapshots.length === 0
  // Await even if no flush is needed. The other logs of this retention check then run first, and
  // all share one checkpoint write.
  await (isSnapshotDurable ? undefined : flushLog(log))
  if (!log.isGone) await log.checkpoints.logStarts.writeLater()
  if (log.isGone || !log.deleting.includes(dropped)) return
  oldestDeleted(log, dropped)
  oldestDropped(log, end)
  startReached(log)
  dropSegments(log, dropped, log.config.fileDeleteDelayMs)
  dropProducerSnapshots(log, (offset) => offset < end)
}

/** Raises the log start offset, and removes whole segments below it except the active one. */
export function advanceStartOffset(log: LogState, offset: number, nowMs: number) {
  if (offset <= log.startOffset) return
  raiseStart(log, offset)
  const count = deletableSegments(log, log.endOffset, logStartOffsetBreach(log))
  if (count > 0) deleteOldestSegments(log, count, nowMs)
}

/** Adopts the leader's log start offset, and checkpoints it in the background. @param offset - at most the high watermark */
export function followStartOffset(log: LogState, offset: number, nowMs: number) {
  // During a cleaning, the segments below the new log start offset are not deleted yet. The checkpoint would then
  // get that offset before the producer state of those segments is in a durable snapshot (I1).
  invariant(log.cleaning === undefined, 'a log that is being cleaned stores its start at once')
  if (offset > log.startOffset) {
    startWillRise(log)
    // If all records will be deleted, run retention first, which rolls the active segment. If the roll came
    // after the new start offset, it would have to sync the producer snapshot, and block the event loop.
    if (offset === log.endOffset) applyRetention(log, offset, nowMs)
    advanceStartOffset(log, offset, nowMs)
  }
  storeStartLater(log)
}
