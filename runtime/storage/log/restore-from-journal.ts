/** During a recovery, writes the batches that a power cut has left only in the journal back to their segment (S32). */

import { baseOffset, crc } from '../../../transport/records/batch.ts'
import type { JournalEntry } from '../files/journal-format.ts'
import type { Segment } from '../segment/segment.ts'
import type { LogState } from './state.ts'

/** Where the intact batches of a segment end, and the CRC of the last one. */
export type IntactEnd = { segment: Segment; position: number; lastCrc: number | undefined }

/**
 * It never overwrites a batch that the recovery has accepted. It restores nothing to other batches than those which
 * the entries followed, as in a partition directory from a backup.
 *
 * @param fromOffset - batches below it may have been removed by the cleaner, and must not come back
 * @returns whether it has written batches
 */
export function restoreFromJournal(
  log: LogState,
  entries: readonly JournalEntry[],
  { segment, position, lastCrc }: IntactEnd,
  fromOffset: number,
): boolean {
  const batches: Buffer[] = []
  let [end, crcBefore] = [position, lastCrc]
  for (const entry of entries) {
    if (entry.segment !== segment.baseOffset || entry.position !== end) continue
    if (entry.crcBefore !== crcBefore || baseOffset(entry.batch, 0) < fromOffset) break
    batches.push(entry.batch)
    end += entry.batch.length
    crcBefore = crc(entry.batch, 0)
  }
  if (batches.length === 0) return false
  segment.log.disk.write(log.shared.files.fd(segment.log), Buffer.concat(batches), position)
  segment.sizeBytes = Math.max(segment.sizeBytes, end)
  return true
}
