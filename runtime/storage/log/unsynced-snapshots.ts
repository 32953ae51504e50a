/** Tracks the producer snapshots that a power cut may damage, and syncs them. Only this file changes these fields. */

import { joinPath } from '../../system/disk/disk.ts'
import { closedFile } from '../files/open-files.ts'
import { replaceFile } from '../files/small-files.ts'
import { snapshotName } from '../producers/snapshot-file.ts'
import { type SyncableLog, syncFile } from './file-syncs.ts'

type Fields = {
  /** The offsets of the snapshots whose sync has not begun. */
  unsyncedSnapshots: readonly number[]
  /** The producer snapshot whose sync is running. It is no longer in `unsyncedSnapshots`. */
  syncingSnapshot: number | undefined
}

export type LogWithSnapshots = SyncableLog & Readonly<Fields>
type Own = SyncableLog & Fields

export function snapshotUnsynced(log: Own, offset: number) {
  if (!log.unsyncedSnapshots.includes(offset))
    log.unsyncedSnapshots = [...log.unsyncedSnapshots, offset]
}

export function snapshotDeleted(log: Own, offset: number) {
  log.unsyncedSnapshots = log.unsyncedSnapshots.filter((each) => each !== offset)
}

export const isSnapshotDurable = (log: LogWithSnapshots, offset: number): boolean =>
  !log.unsyncedSnapshots.includes(offset) && log.syncingSnapshot !== offset

export async function syncSnapshots(log: Own, offsets: readonly number[]) {
  for (const offset of offsets) {
    const file = closedFile(log.directory.disk, joinPath(log.path, snapshotName(offset)))
    if (!log.unsyncedSnapshots.includes(offset)) continue
    snapshotDeleted(log, offset)
    // If the snapshot is rewritten during this sync, it returns to `unsyncedSnapshots` for the next
    // flush.
    log.syncingSnapshot = offset
    await syncFile(log, file, () => !log.isGone && log.directory.disk.stat(file.path) !== undefined)
    log.syncingSnapshot = undefined
    log.shared.files.close(file)
  }
}

/** Syncs a snapshot on the event loop, unless a flush has done so. */
export function syncSnapshotNow(log: Own, offset: number) {
  if (isSnapshotDurable(log, offset)) return
  const { directory, path } = log
  const content = directory.disk.readFile(joinPath(path, snapshotName(offset)))
  if (content === undefined) return
  replaceFile(directory.disk, path, snapshotName(offset), content)
  snapshotDeleted(log, offset)
  if (log.syncingSnapshot === offset) log.syncingSnapshot = undefined
}
