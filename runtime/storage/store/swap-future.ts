/**
 * Makes a future log the log of its partition. All steps happen in one turn of the event loop, so no
 * append comes between them, and each is durable before the next one begins (S19).
 *
 * Source: Kafka's LogManager.replaceCurrentWithFutureLog.
 */

import { invariant } from '../../../util/invariant.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import { flushNow, oldestDropped, syncNow } from '../log/durability.ts'
import { writeChecksums } from '../log/index-checksums.ts'
import { cleanedUpTo, damageFound, mayHaveGaps } from '../log/integrity.ts'
import { syncedEnd } from '../log/journaled.ts'
import { activeSegment, epochsFound } from '../log/local-log.ts'
import { replaceProducers } from '../log/producer-state.ts'
import { rollSegment } from '../log/roll.ts'
import { rescueSetAside } from '../log/set-aside.ts'
import type { LogState } from '../log/state.ts'
import { logSummaryOf } from '../log/summary.ts'
import { endsInGap } from '../log/truncate.ts'
import { encodeSnapshot } from '../producers/snapshot-file.ts'
import { closeIndexes } from '../segment/segment.ts'
import { type ClosedLog, closedLog, openIfClosed } from './closed-log.ts'
import { uniqueName } from './partition-dirs.ts'
import {
  abandonLog,
  addLog,
  renamePartitionDir,
  type StoredLog,
  type StoredLogs,
} from './stored-logs.ts'

/**
 * The object of the log stays the same, since replicas and requests hold it.
 *
 * @param copy - has all records of the log
 * @throws StorageError; `log.logDir` shows where the log is then
 */
export function replaceLog(logs: StoredLogs, log: StoredLog, copy: StoredLog) {
  const [old, next, source] = [openIfClosed(log), openIfClosed(copy), log.logDir]
  const { startOffset, endOffset } = old
  invariant(
    copy.isFuture && copy.logDir !== source,
    'S19: a copy in another directory replaces a log',
  )
  invariant(next.endOffset === endOffset, 'S19: the copy has all records', { endOffset })
  invariant(next.startOffset === startOffset, 'S19: the copy has no deleted records', {
    startOffset,
  })
  transferState(old, next)
  // Compaction may have removed the first records of an epoch, or all of them.
  epochsFound(next, old.epochs)
  seal(next)
  if (old.hasDir) rescueSetAside(old, () => uniqueName(log, logs.random.uuid(), 'stray'))
  // If the renaming fails, the old log stays, but the journal no longer keeps its records.
  if (syncedEnd(old) > old.recoveryPoint) syncNow(old)
  // The copy may have its new name even if the renaming fails. So the old log must not grow any more.
  abandonLog(log)
  Object.assign(log, { logDir: copy.logDir, directoryId: copy.directoryId })
  Object.assign(log, { future: undefined, listed: undefined })
  log.state = rename(copy)
  log.logDir.logs.add(log)
  const state = reopen(log)
  invariant(
    state.recoveryPoint === endOffset,
    'S19: a moved log is durable before the old one goes',
  )
  transferState(old, state)
  if (!old.hasDir) return
  // The high watermark may have risen since the copy last checkpointed it.
  log.logDir.checkpoints.highWatermarks.writeLater().catch(ignoreOffline).catch(logs.shared.halt)
  const { disk, path } = source.directory
  const aside = renamePartitionDir(source, old.path, uniqueName(log, logs.random.uuid(), 'delete'))
  // Kafka refuses to start if two log directories contain the same partition.
  disk.syncDirectory(path)
  logs.shared.deletions.later(disk, [aside], old.config.fileDeleteDelayMs)
}

/** Makes a future log the current log of a partition that has none. @throws StorageError */
export function promoteFutureLog(logs: StoredLogs, copy: StoredLog) {
  seal(openIfClosed(copy))
  const log = addLog(logs, copy.logDir, copy, rename(copy))
  log.highWatermark = copy.highWatermark
  if (copy.hasHole) Object.assign(log, { hasHole: true, listed: copy.listed })
  reopen(log)
}

/** Transfers the state that the copy's batches lack, such as producers of deleted records. */
function transferState(old: LogState, next: LogState) {
  replaceProducers(next, old)
  damageFound(next, old.damage)
  cleanedUpTo(next, old.cleanedTo)
  activeSegment(next).createdMs = activeSegment(old).createdMs
}

/** Leaves the files as a clean stop does. Most records were synced before, off the event loop. */
function seal(log: LogState) {
  if (!log.hasDir) return
  const { shared, checkpoints } = log
  if (endsInGap(log)) rollSegment(log, shared.clock.now())
  closeIndexes(activeSegment(log), shared.files)
  writeChecksums(log, [activeSegment(log)])
  flushNow(log, encodeSnapshot(log.producers))
  if (log.startOffset > 0) checkpoints.logStarts.write()
  // Without this checkpoint, a recovery would drop that snapshot, truncate at gaps, and trust a
  // suspect log.
  if (log.startOffset > 0 || mayHaveGaps(log) || log.damage) checkpoints.recoveryPoints.write()
}

/** Gives the sealed copy the name of its partition. */
function rename(copy: StoredLog): ClosedLog {
  const { logDir, name } = copy
  const state = openIfClosed(copy)
  const { config, epochs, cleanedTo, damage, hasDir } = state
  abandonLog(copy)
  if (hasDir) {
    const { disk, path } = logDir.directory
    logDir.journal.cancel(copy)
    disk.rename(state.path, joinPath(path, name))
    disk.syncDirectory(path)
  }
  const summary = hasDir ? logSummaryOf(state) : undefined
  return { ...closedLog(logDir, config, summary, epochs, cleanedTo), damage }
}

function reopen(log: StoredLog): LogState {
  const state = openIfClosed(log)
  // The load has removed the segments below the log start that the copy still had.
  if (state.startOffset > 0) oldestDropped(state)
  return state
}
