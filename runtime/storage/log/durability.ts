/**
 * Tracks the unsynced changes of one log, and flushes them. Only this file changes these fields.
 *
 * - `recoveryPoint <= endOffset`. It rises only when all below it is durable, with the names of the files.
 * - One flush runs at a time, and callers that arrive meanwhile share the next one (group commit).
 * - A flush covers the records that were there when its sync began, except those that were truncated since
 *   (S14; etcd #1690).
 * - The checkpoint file never has a recovery point above a truncation.
 */

import { invariant, rethrowIfBroken } from '../../../util/invariant.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { formatEpochs, LEADER_EPOCHS } from '../files/checkpoints.ts'
import { closedFile } from '../files/open-files.ts'
import { PARTITION_METADATA } from '../files/partition-metadata.ts'
import { replaceFile, replaceFileBy, replaceFileLater } from '../files/small-files.ts'
import { snapshotName } from '../producers/snapshot-file.ts'
import { type Segment, segmentFiles, syncBegins } from '../segment/segment.ts'
import { syncFile, syncIndexes } from './file-syncs.ts'
import { activeSegment, firstSegment, segmentIndexAt } from './local-log.ts'
import {
  type LogWithSnapshots,
  snapshotUnsynced,
  syncSnapshotNow,
  syncSnapshots,
} from './unsynced-snapshots.ts'

type Fields = {
  /** All records below it are flushed. Recovery after a crash begins at its segment. */
  recoveryPoint: number
  /** An upper bound for the recovery point in the checkpoint file. */
  checkpointedRecoveryPoint: number
  /** A power cut may still remove the partition directory, or its first segment. */
  isDirNew: boolean
  /** The partition directory needs a sync, because files were created, renamed or deleted. */
  namesChanged: boolean
  /** Segments were removed at the start of the log, and a power cut may bring back some of them. */
  dropsUnsynced: boolean
  /** The lowest log end offset since the running flush began. */
  lowestEnd: number
  /** The running flush, and the next one, which all later callers share. */
  flushing: Promise<number> | undefined
  flushingNext: Promise<number> | undefined
  /** By the monotonic clock. */
  lastFlushMs: number
}

/** `sync-truncation.ts` owns it. `syncing` is set while its sync runs. */
export type UnsyncedTruncation = { syncing: Promise<void> | undefined }

type Base = LogWithSnapshots & { readonly truncation: UnsyncedTruncation | undefined }
export type DurableLog = Base & Readonly<Fields>
type Own = Base & Fields

export function checkRecoveryPoint({ recoveryPoint, endOffset }: DurableLog) {
  invariant(recoveryPoint <= endOffset, 'recovery point <= log end', { recoveryPoint, endOffset })
}

/** While a log is loaded: as far as is known, the last run has flushed it up to this offset. */
export function foundFlushed(log: Own, offset: number) {
  invariant(log.flushing === undefined, 'only a flush raises the recovery point of a log in use')
  log.recoveryPoint = offset
}

/** The last run has crashed, so the names of all files, and these snapshots, may be only in the page cache. */
export function foundUnsynced(log: Own, snapshots: readonly number[], isDirNew: boolean) {
  for (const offset of snapshots) snapshotUnsynced(log, offset)
  log.isDirNew = isDirNew
  log.namesChanged = true
}

export function dirCreated(log: Own) {
  log.isDirNew = true
  log.namesChanged = true
}

/** A file of the partition directory was created, renamed or removed. */
export function filesChanged(log: Own) {
  log.namesChanged = true
}

/** The files of all segments before the first one are gone. They need no flush any more up to `end`. */
export function oldestDropped(log: Own, end = 0) {
  invariant(end <= firstSegment(log).baseOffset, 'retention deletes only files below the log')
  log.recoveryPoint = Math.max(log.recoveryPoint, end)
  log.dropsUnsynced = true
  log.namesChanged = true
}

export function snapshotWritten(log: Own, offset: number) {
  snapshotUnsynced(log, offset)
  log.namesChanged = true
}

/** Call this before the files change. After a crash, a recovery point above the log end would look like damage. */
export function lowerRecoveryPoint(log: Own, end: number) {
  log.recoveryPoint = Math.min(log.recoveryPoint, end)
  log.lowestEnd = Math.min(log.lowestEnd, end)
  if (log.recoveryPoint >= log.checkpointedRecoveryPoint) return
  log.checkpointedRecoveryPoint = log.recoveryPoint
  log.checkpoints.recoveryPoints.write()
}

/** The checkpoint file has this recovery point, or is about to get it. */
export function recoveryPointCheckpointed(log: Own, offset: number) {
  log.checkpointedRecoveryPoint = Math.max(log.checkpointedRecoveryPoint, offset)
}

/** @returns the offset below which all records are durable */
export function flushLog(log: Own): Promise<number> {
  if (log.flushingNext !== undefined) return log.flushingNext
  if (log.flushing === undefined) return startFlush(log)
  const next = () => {
    log.flushingNext = undefined
    return startFlush(log)
  }
  log.flushingNext = log.flushing.then(next, next)
  return log.flushingNext
}

/** If the flush fails, the directory goes offline, and its listeners handle that. */
export function flushInBackground(log: Own) {
  flushLog(log).catch(rethrowIfBroken).catch(log.shared.halt)
}

function startFlush(log: Own): Promise<number> {
  invariant(log.flushing === undefined, 'one flush of a log runs at a time')
  const flushing = syncAll(log).finally(() => {
    log.flushing = undefined
  })
  log.flushing = flushing
  return flushing
}

async function syncAll(log: Own): Promise<number> {
  let { endOffset } = log
  // Include segments that are being removed: a power cut may still bring them back.
  const segments = [...log.deleting.flat(), ...log.segments.slice(firstUnsynced(log))]
  log.lowestEnd = endOffset
  log.lastFlushMs = log.shared.clock.monotonic()
  // Wait for a truncation to be synced. Otherwise the log could be closed while the file
  // `truncation.unsynced` still exists.
  if (log.truncation !== undefined) await log.truncation.syncing
  // Take only the snapshots that exist now. A later snapshot is left to the next flush, which also
  // syncs its directory entry.
  const snapshots = log.unsyncedSnapshots
  if (log.namesChanged) await syncNames(log)
  if (snapshots.length > 0) await syncSnapshots(log, snapshots)
  // Write the leader epoch checkpoint before the recovery point rises. A recovery does not read the
  // batches below that point, so it needs their epochs from the file.
  if (log.epochs.changed && log.hasDir) await syncEpochs(log)
  // A busy log grows while its sync waits for a thread. Writes that wait for those records need no further sync.
  function coverLaterRecords(segment: Segment) {
    if (!log.config.flushesBeforeCommit || segment !== activeSegment(log)) return
    if (!areOnlyRecordsUnsynced(log, endOffset)) return
    syncBegins(segment, 'records')
    endOffset = log.endOffset
    log.lowestEnd = endOffset
  }
  for (const segment of segments) await syncSegment(log, segment, coverLaterRecords)
  if (log.isGone) return log.recoveryPoint
  // Check for an earlier disk failure. The steps above may have had nothing to sync, but data whose
  // sync failed before is not durable (S6).
  const failure = log.directory.disk.failure()
  if (failure !== undefined) throw failure
  const durable = durableEnd(log, endOffset)
  log.recoveryPoint = Math.max(log.recoveryPoint, durable)
  checkRecoveryPoint(log)
  return durable
}

/**
 * The offset below which this flush has made the records durable. If the log was truncated during
 * the flush, the records appended after that truncation may not be synced (S14).
 */
const durableEnd = ({ lowestEnd }: Own, endAtBegin: number): number =>
  Math.min(endAtBegin, lowestEnd)

/**
 * The index of the first segment to sync. This is the segment of the recovery point, unless an earlier segment
 * has unsynced changes.
 */
function firstUnsynced(log: Own): number {
  const first = Math.max(0, segmentIndexAt(log, log.recoveryPoint))
  return log.segments.findIndex((segment, at) => at === first || isUnsynced(segment))
}

/** Whether the log has only grown since the running flush began at this log end. */
const areOnlyRecordsUnsynced = (log: Own, endAtBegin: number): boolean =>
  log.lowestEnd === endAtBegin &&
  log.truncation === undefined &&
  !log.namesChanged &&
  !log.epochs.changed

const isUnsynced = ({ dirty, indexesDirty }: Segment) => dirty || indexesDirty

async function syncNames(log: Own) {
  log.namesChanged = false
  await syncPartitionDir(log)
  // The removal of segments is durable now, unless more files were changed during this sync.
  if (!log.namesChanged) log.dropsUnsynced = false
}

/** Syncs the partition directory: its name, `partition.metadata`, and the names of its files. */
export async function syncPartitionDir(log: Own) {
  if (log.sharedSync === undefined || !(await log.sharedSync())) {
    const metadata = closedFile(log.directory.disk, joinPath(log.path, PARTITION_METADATA))
    await syncFile(log, metadata, () => !log.isGone)
    log.shared.files.close(metadata)
    await log.shared.syncs.run(log.directory, async () => {
      if (!log.isGone) await log.directory.disk.datasyncDirectory(log.path)
    })
    await log.directory.syncNames()
  }
  log.isDirNew = false
}

async function syncEpochs(log: Own) {
  const { directory, path, sharedSync, shared } = log
  const { disk } = directory
  function nextContent() {
    const { epochs } = log
    epochs.changed = false
    // Skip the write if the log was emptied meanwhile. It then has a new leader epoch cache, and
    // this content is out of date.
    const isWanted = () => !log.isGone && log.epochs === epochs
    return [formatEpochs(epochs.entries), isWanted] as const
  }
  if (sharedSync !== undefined && !log.isGone) {
    if (await replaceFileBy(sharedSync, disk, joinPath(path, LEADER_EPOCHS), ...nextContent()))
      return
  }
  await shared.syncs.run(log.directory, async () => {
    if (!log.isGone) await replaceFileLater(disk, path, LEADER_EPOCHS, ...nextContent())
  })
}

/** The indexes of the active segment need no sync, because recovery rebuilds them. */
async function syncSegment(log: Own, segment: Segment, onBegin: (segment: Segment) => void) {
  const isWanted = () => !log.isGone && !segment.isDropped
  if (segment.dirty) {
    syncBegins(segment, 'records')
    await syncFile(log, segment.log, () => {
      if (isWanted()) onBegin(segment)
      return isWanted()
    })
  }
  if (!segment.indexesDirty || segment === activeSegment(log) || !isWanted()) return
  await syncIndexes(log, segment, isWanted)
}

/** A flush on the event loop, for a caller that lets no append come in between. It also syncs the active indexes. */
export function flushNow(log: Own, lastSnapshot: Buffer) {
  const { directory, path, endOffset, epochs } = log
  syncNow(log)
  replaceFile(directory.disk, path, snapshotName(endOffset), lastSnapshot)
  replaceFile(directory.disk, path, LEADER_EPOCHS, formatEpochs(epochs.entries))
  log.recoveryPoint = endOffset
}

/** Syncs the segments and producer snapshots on the event loop. */
export function syncNow(log: Own) {
  const { directory, path, shared, syncingSnapshot, unsyncedSnapshots } = log
  const first = Math.max(0, segmentIndexAt(log, log.recoveryPoint - 1))
  const metadata = closedFile(directory.disk, joinPath(path, PARTITION_METADATA))
  for (const file of [metadata, ...log.segments.slice(first).flatMap(segmentFiles)]) {
    directory.disk.sync(shared.files.fd(file))
  }
  shared.files.close(metadata)
  if (syncingSnapshot !== undefined) syncSnapshotNow(log, syncingSnapshot)
  for (const offset of unsyncedSnapshots) syncSnapshotNow(log, offset)
}
