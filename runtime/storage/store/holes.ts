/**
 * Finds logs with a hole: records are missing in the middle, because somebody has deleted or shortened a
 * rolled segment (S22). Kafka serves such a log as it is. Samsa replaces it by the log of another
 * replica, and keeps it only if there is none.
 */

import { nextOffset } from '../../../transport/records/batch.ts'
import type { Pause } from '../../../util/slices.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import type { EpochEntry } from '../files/checkpoints.ts'
import { showsCompaction } from '../log/gaps.ts'
import { damageFound, expectGaps, gapsFound, mayHaveGaps } from '../log/integrity.ts'
import { epochAt } from '../log/leader-epochs.ts'
import { firstSegment, segmentAt } from '../log/local-log.ts'
import { logSize } from '../log/retention.ts'
import type { LogState } from '../log/state.ts'
import {
  formatListed,
  hasHoleFlag,
  type LogSummary,
  logSummaryOf,
  withHoleFlag,
} from '../log/summary.ts'
import { lastIndexedOffset } from '../segment/offset-index.ts'
import { READS_MAX } from '../segment/read-batches.ts'
import type { Segment } from '../segment/segment.ts'
import { walkBatches } from '../segment/walk.ts'
import { openIfClosed } from './closed-log.ts'
import type { LoadedLog } from './load-log.ts'
import { CHECKPOINTS } from './store-checkpoints.ts'
import { addEmptyLog, removeLog, type StoredLog, type StoredLogs } from './stored-logs.ts'

/**
 * If a gap comes from compaction, this sets `cleanedTo`, since the next startup may find no sign of that.
 *
 * @param stored - the summary from a clean shutdown. Only this reveals a hole in a compacted log.
 */
export async function hasHole(
  { log, isForeign }: LoadedLog,
  stored: LogSummary | undefined,
  pause: Pause,
) {
  if (stored?.endOffset === log.endOffset && stored.firstOffset === firstSegment(log).baseOffset) {
    return stored.sizeBytes !== logSize(log)
  }
  if (isForeign ? log.cleanedTo !== undefined : mayHaveGaps(log)) return false
  if (!hasGapBetweenSegments(log)) return false
  // Kafka's cleaner checkpoint omits logs that are no longer compacted, and logs whose gaps came from the
  // leader.
  if (!isForeign && !(await showsCompaction(log, log.segments, pause))) return true
  gapsFound(log)
  return false
}

/**
 * A future log needs no summary: it is never cleaned, so each segment begins where the previous one
 * ends. This is not true of Kafka's future logs.
 */
export const futureHasHole = async (copy: LoadedLog, pause: Pause) =>
  copy.isForeign ? hasHole(copy, undefined, pause) : hasGapBetweenSegments(copy.log)

/** Stores the hole in the log list, because gaps no longer prove it after the promotion. */
export function checkpointHole(copy: StoredLog) {
  const state = openIfClosed(copy)
  // The former size is unknown. Any size that differs from the current one indicates the hole.
  copy.listed = withHoleFlag(formatListed(state, { ...logSummaryOf(state), sizeBytes: 0 }, ''))
  copy.logDir.checkpoints.list.write()
}

const hasGapBetweenSegments = (log: LogState): boolean =>
  log.segments.some(
    ({ baseOffset }, at) => at > 0 && !reaches(log, segmentAt(log, at - 1), baseOffset),
  )

/** Whether the batches reach this offset. It retries, since the index or a read may be wrong. */
function reaches({ shared: { files } }: LogState, segment: Segment, offset: number): boolean {
  let from = lastIndexedOffset(segment.offsets, files)?.position ?? 0
  for (let reads = 0; reads < READS_MAX; reads++, from = 0) {
    let end = segment.baseOffset
    walkBatches(segment, files, from, 'headers', (bytes, at) => {
      end = nextOffset(bytes, at)
      return true
    })
    if (end >= offset) return true
  }
  return false
}

/** Detects a restored old copy that has the same end offset and size, as after a producer's retry. */
export function endsInOtherEpoch(log: LogState, { endOffset }: LogSummary, entries: EpochEntry[]) {
  const stored = epochAt({ entries, changed: false }, endOffset - 1)
  const found = epochAt(log.epochs, endOffset - 1)
  return (
    endOffset === log.endOffset && stored !== undefined && found !== undefined && stored !== found
  )
}

/** Renames the partition directory to `*-stray`, and treats the log as lost (S18). */
export function replaceByEmpty(logs: StoredLogs, log: StoredLog) {
  const { logDir, topic, partition, topicId, name, highWatermark = 0 } = log
  const damage = {
    endOffset: 0,
    recoveryPoint: Math.max(1, highWatermark),
    heldEnd: log.endOffset(),
  }
  removeLog(logs, log, 'stray')
  addEmptyLog(logs, logDir, { topic, partition, topicId }, log.config(), damage)
  for (const each of CHECKPOINTS) logDir.checkpoints[each].writeSoon()
  logs.logger.error(
    { log: name, directory: logDir.directory.path },
    'records are missing in the middle of a log; its directory is renamed to *-stray, and another replica restores it',
  )
}

export async function expectEnd(log: StoredLog | undefined, endOffset: number) {
  const damage = log?.state.damage
  if (!log?.isSuspect() || damage === undefined || damage.recoveryPoint >= endOffset) return
  damageFound(log.state, { ...damage, recoveryPoint: endOffset })
  await log.logDir.checkpoints.recoveryPoints.writeLater().catch(ignoreOffline)
}

export function keepWithHole({ logger }: StoredLogs, log: StoredLog) {
  const state = openIfClosed(log)
  log.hasHole = false
  if (hasHoleFlag(log.listed)) {
    log.listed = log.topicId
    log.logDir.checkpoints.list.writeSoon()
  }
  if (state.cleanedTo === undefined) expectGaps(state)
  logger.warn(
    { log: log.name, directory: log.logDir.directory.path },
    'records are missing in the middle of a log, and no other replica has offered a whole log; readers skip them. If another replica has these records, wait until it is in sync, stop this broker, move the directory of this log away, and start it again',
  )
}
