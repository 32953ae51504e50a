/**
 * Makes a truncation durable before anything is written after it (S20). A power cut may keep a later write
 * and lose the truncation. The truncated batches would still have valid CRCs, so a recovery would accept a
 * mixture of old and new batches. Kafka does not sync here.
 *
 * The sync runs off the event loop, and followers fetch again only after it. Code that cannot wait calls
 * `syncTruncationNow` before it writes.
 */

import { joinPath } from '../../system/disk/disk.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import type { DurableLog, UnsyncedTruncation } from './durability.ts'
import { syncFile } from './file-syncs.ts'
import { activeSegment } from './local-log.ts'

type Fields = {
  /** Nothing is appended while it is set. Only this file changes it. */
  truncation: UnsyncedTruncation | undefined
}

type Own = Omit<DurableLog, 'truncation'> & Fields

/**
 * An empty file that exists until the truncation is synced. If the process is killed before that,
 * the file shows at the next startup that the truncation may be only in the page cache.
 */
export const TRUNCATION_MARKER = 'truncation.unsynced'

const markerOf = (log: Own) => joinPath(log.path, TRUNCATION_MARKER)

/** Call this before a segment is cut or dropped at the log's end, and `syncTruncation` after it. */
export function beginTruncation(log: Own) {
  if (log.truncation === undefined) log.directory.disk.writeFile(markerOf(log), Buffer.alloc(0))
  log.truncation = { syncing: undefined }
}

/** The last run was killed before it had synced a truncation. */
export function truncationFound(log: Own) {
  log.truncation = { syncing: undefined }
}

/**
 * Starts the sync unless it is already running. The promise also resolves if the log directory
 * fails.
 */
export function syncTruncation(log: Own): Promise<void> | undefined {
  const { truncation } = log
  if (truncation === undefined) return undefined
  truncation.syncing ??= syncLater(log, truncation).catch(ignoreOffline)
  return truncation.syncing
}

/** @returns the journal, if it needs a sync. A recovery would otherwise restore the truncated batches from it. */
function truncateJournal(log: Own) {
  if (log.journal?.heldOf(log) === undefined) return undefined
  const { baseOffset, sizeBytes } = activeSegment(log)
  log.journal.truncate(log, baseOffset, sizeBytes)
  return log.journal
}

async function syncLater(log: Own, truncation: UnsyncedTruncation): Promise<void> {
  const isWanted = () => !log.isGone && log.truncation === truncation
  await Promise.all([
    truncateJournal(log)?.sync(),
    syncFile(log, activeSegment(log).log, isWanted),
    log.shared.syncs.run(log.directory, async () => {
      if (isWanted()) await log.directory.disk.datasyncDirectory(log.path)
    }),
  ])
  if (isWanted()) endTruncation(log)
  // The log may have been truncated again meanwhile.
  else if (!log.isGone) await syncTruncation(log)
}

/** Syncs a pending truncation on the event loop. */
export function syncTruncationNow(log: Own) {
  if (log.truncation === undefined) return
  const { disk } = log.directory
  disk.sync(log.shared.files.fd(activeSegment(log).log))
  disk.syncDirectory(log.path)
  truncateJournal(log)?.syncNow()
  endTruncation(log)
}

function endTruncation(log: Own) {
  log.directory.disk.unlink(markerOf(log))
  log.truncation = undefined
}
