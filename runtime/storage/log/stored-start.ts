/**
 * The log start offset that survives a crash (P23). Only this file changes these fields.
 *
 * - `formerStart <= startOffset`.
 * - The checkpoint names a log start only when the producer snapshot at its segment is durable (I1).
 *
 * The leader's retention raises the offset often. If a follower synced each change on the event loop, a
 * hanging disk would soon block the whole broker (L9). Until the checkpoint is written, the follower's
 * fetches report `formerStart`, so DeleteRecords keeps waiting.
 */

import { invariant } from '../../../util/invariant.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import { type DurableLog, flushLog } from './durability.ts'
import { firstSegment, segmentAt, segmentIndexAt } from './local-log.ts'
import { isSnapshotDurable, syncSnapshotNow } from './unsynced-snapshots.ts'

/**
 * A follower's background write of the log start checkpoint. `offset` is the value being written. A
 * truncation below the log start clears `offset`, so that the write is repeated.
 */
type StartWrite = { offset?: number | undefined; done?: Promise<void> }

type Fields = {
  /** The previous log start offset, until the new one is checkpointed. After a crash, the log would start here again. */
  formerStart: number | undefined
  startWrite: StartWrite | undefined
}

export type LogWithStoredStart = DurableLog & Readonly<Fields>
type Own = DurableLog & Fields

/** Call this before the log start rises, unless `storeStartOffset` follows at once. */
export function startWillRise(log: Own) {
  log.formerStart ??= log.startOffset
}

/** After a crash, the old offset would delete or hide the records that are appended next. So this writes at once. */
export function startLowered(log: Own) {
  log.formerStart &&= Math.min(log.formerStart, log.startOffset)
  if (log.startWrite !== undefined) log.startWrite.offset = undefined
  log.checkpoints.logStarts.write()
}

/** The files below the log start are gone. @param isEmptied - all other files too, so that no write matters */
export function startReached(log: Own, isEmptied = false) {
  const isStored = log.deleting.length === 0 && log.startWrite === undefined
  if (isStored || isEmptied) log.formerStart = undefined
}

/**
 * Checkpoints a log start offset that DeleteRecords has raised (KIP-107). Kafka writes this file once a
 * minute, so deleted records may come back after a crash.
 */
export function storeStartOffset(log: Own) {
  if (log.deleting.length > 0) syncSnapshotNow(log, firstSegment(log).baseOffset)
  // During a cleaning, segments below the log start stay. But the next start of the node drops them.
  const first = segmentIndexAt(log, log.startOffset)
  if (first > 0) syncSnapshotNow(log, segmentAt(log, first).baseOffset)
  log.checkpoints.logStarts.writeSoon()
  log.formerStart = undefined
}

/** Like `storeStartOffset`, but in the background. */
export function storeStartLater(log: Own) {
  if (log.startWrite !== undefined) return
  const write: StartWrite = {}
  log.startWrite = write
  write.done = checkpointStart(log, write).catch(ignoreOffline).catch(log.shared.halt)
}

/** Repeats the write if the offset has changed meanwhile. */
async function checkpointStart(log: Own, write: StartWrite) {
  while (write.offset !== log.startOffset) {
    write.offset = log.startOffset
    const areProducersDurable =
      log.deleting.length === 0 || isSnapshotDurable(log, firstSegment(log).baseOffset)
    // Await even if no flush is needed. The other partitions of the fetch response then run first,
    // and all share one checkpoint write.
    await (areProducersDurable ? undefined : flushLog(log))
    if (!log.isGone) await log.checkpoints.logStarts.writeLater()
    if (log.isGone) return
  }
  log.formerStart = undefined
  log.startWrite = undefined
}

/**
 * As in Kafka, the checkpoint lists only logs whose log start offset is above the base offset of their
 * first segment. It also lists a log while a power cut may bring deleted segments back.
 */
export function startToCheckpoint(log: LogWithStoredStart) {
  const { startOffset, deleting: leaving, dropsUnsynced, formerStart = 0 } = log
  invariant(formerStart <= startOffset, 'P23: the stored log start is not ahead', { formerStart })
  // The former log start offset may lie inside a segment that is being deleted. Do not go below it (P23).
  if (leaving.length > 0) return Math.min(startOffset, Math.max(formerStart, highestSafeStart(log)))
  return dropsUnsynced || startOffset > firstSegment(log).baseOffset ? startOffset : undefined
}

/**
 * The highest log start offset that may be checkpointed. The next startup drops the segments below it,
 * so the producer snapshot after them must be durable (I1).
 */
function highestSafeStart(log: LogWithStoredStart): number {
  const remaining = firstSegment(log)
  const begins = [...log.deleting.flatMap((dropped) => dropped.slice(0, 1)), remaining]
  const known = begins.findLast(({ baseOffset }) => isSnapshotDurable(log, baseOffset))
  if (known === remaining) return Number.MAX_SAFE_INTEGER
  const [oldest = remaining] = begins
  return (known ?? oldest).baseOffset
}
