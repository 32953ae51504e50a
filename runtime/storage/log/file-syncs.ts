/** Syncs the files of a log in the background: one by one, or together with those of many other logs. */

import type { OpenFile } from '../files/open-files.ts'
import { type Segment, syncBegins, writeIndexes } from '../segment/segment.ts'
import type { LocalLog } from './local-log.ts'

type Fields = {
  /** Syncs the whole volume instead of single files, and resolves with false if it could not. */
  sharedSync: (() => Promise<boolean>) | undefined
}

export type SyncableLog = LocalLog & Readonly<Fields>
type Own = LocalLog & Fields

/** Syncs the segment's indexes. An index that never held entries is skipped, because a load can rebuild it. */
export async function syncIndexes(log: SyncableLog, segment: Segment, isWanted: () => boolean) {
  syncBegins(segment, 'indexes')
  writeIndexes(segment, log.shared.files)
  for (const index of [segment.offsets, segment.times, segment.aborted]) {
    if (index?.mayHold) await syncFile(log, index.file, isWanted)
  }
}

/** @param isWanted - called just before the sync, since the segment may be gone by then */
export async function syncFile(log: SyncableLog, file: OpenFile, isWanted: () => boolean) {
  const { files, syncs } = log.shared
  if (log.sharedSync !== undefined && (await log.sharedSync())) return
  await syncs.run(log.directory, async () => {
    if (isWanted()) await files.whilePinned(file, (fd) => log.directory.disk.datasync(fd))
  })
}

/** The flushes of `work` share syncs of the whole volume with other logs. */
export async function withSharedSync(
  log: Own,
  sync: () => Promise<boolean>,
  work: () => Promise<void>,
) {
  log.sharedSync = sync
  await work()
  log.sharedSync = undefined
}
