/**
 * Which records of a log are in the journal of its log directory (S32). Only this file changes these fields.
 *
 * - All records from `journaledFrom` to the log end have entries.
 * - All records below `syncedEnd` survive a power cut, either in the log's files or in the journal.
 * - The first append to a segment, or after the log was opened, has no entries. So the journal counts only after a
 *   flush has made the segment's name durable, and has outdated the summary of a closed log.
 */

import { batchSize, crc } from '../../../transport/records/batch.ts'
import { invariant } from '../../../util/invariant.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import { JOURNALED_BYTES_MAX } from '../files/journal.ts'
import { type DurableLog, flushLog } from './durability.ts'
import { activeSegment } from './local-log.ts'

type Fields = {
  /** Infinity if the last append has no entries. */
  journaledFrom: number
  /** The log end at the last sync of the journal that counted. */
  journalSyncedEnd: number
  /** The CRC of the last batch, if this run has appended it. An entry names it, so that it continues no other log. */
  lastCrc: number | undefined
  /** The bytes that were appended since the last sync began, and between the last two syncs. */
  bytesOfRound: number
  bytesOfLastRound: number
  truncations: number
}

export type JournaledLog = DurableLog & Readonly<Fields>
type Own = DurableLog & Fields

export const syncedEnd = (log: JournaledLog): number =>
  Math.max(log.recoveryPoint, log.journalSyncedEnd)

/** Call this when the batches are in the active segment, before the log end moves. */
export function journalBatches(log: Own, records: Buffer) {
  const { journal, config, lastCrc } = log
  if (journal === undefined || !config.flushesBeforeCommit) return endEntries(log)
  const { baseOffset: segment, sizeBytes } = activeSegment(log)
  const start = sizeBytes - records.length
  log.bytesOfRound += records.length
  const isJournaled =
    lastCrc !== undefined &&
    start > 0 &&
    Math.max(log.bytesOfRound, log.bytesOfLastRound) <= JOURNALED_BYTES_MAX &&
    config.flushMessages > 1 &&
    journal.hasRoom()
  let crcBefore = lastCrc ?? 0
  for (let at = 0, end = 0; at < records.length; at = end) {
    end = at + batchSize(records, at)
    if (isJournaled) {
      const batch = end - at === records.length ? records : records.subarray(at, end)
      journal.add(log, { segment, position: start + at, crcBefore, batch })
    }
    crcBefore = crc(records, at)
  }
  log.lastCrc = crcBefore
  log.journaledFrom = isJournaled
    ? Math.min(log.journaledFrom, log.endOffset)
    : Number.POSITIVE_INFINITY
}

/** The next append gets no entry, and the next sync is a flush. */
function endEntries(log: Own) {
  log.journaledFrom = Number.POSITIVE_INFINITY
  log.lastCrc = undefined
}

/** Makes all appended records durable, in the journal if it has them, and otherwise by a flush. */
export async function syncLog(log: Own): Promise<void> {
  const { journal, endOffset, truncations } = log
  log.bytesOfLastRound = log.bytesOfRound
  log.bytesOfRound = 0
  // A recovery begins at the checkpoint, which stays above the log end for a moment after a loss was accepted.
  const isCheckpointAhead = log.checkpointedRecoveryPoint > log.recoveryPoint
  if (journal === undefined || log.journaledFrom > log.recoveryPoint || isCheckpointAhead) {
    await flushLog(log)
    return
  }
  await journal.sync()
  // Records that were appended after a truncation are not covered (S14).
  if (log.isGone || log.truncations !== truncations) return
  invariant(endOffset <= log.endOffset, 'S32: only a truncation lowers the log end')
  log.journalSyncedEnd = Math.max(log.journalSyncedEnd, endOffset)
}

/** Call this before the files change. */
export function journaledRecordsTruncated(log: Own, end: number) {
  log.journalSyncedEnd = Math.min(log.journalSyncedEnd, end)
  log.truncations++
  endEntries(log)
}

/** A new replica begins. The earlier one may have been in any log directory, and its directory may have failed. */
export function cancelEarlierEntries(log: DurableLog) {
  if (log.journal === undefined) return
  for (const journal of log.shared.journals) {
    try {
      journal.cancel(log)
    } catch (error) {
      ignoreOffline(error)
    }
  }
}
