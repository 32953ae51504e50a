/** The batches that a log directory has only in its journal (S32). */
import {
  isJournalName,
  type JournalContent,
  journalKey,
  parseJournal,
} from '../../../runtime/storage/files/journal-format.ts'
import {
  batchLayout,
  batchSize,
  crc,
  holdsHeader,
  MAGIC,
} from '../../../transport/records/batch.ts'
import type { SimDisk } from '../world/disk.ts'
import type { Entry } from './log-entries.ts'
import { baseOf, folderOf, topicIdAt } from './log-files.ts'

const journalOf = (disk: SimDisk, segment: string) => {
  const directory = folderOf(folderOf(segment))
  return disk
    .names(directory)
    .filter(isJournalName)
    .map((name) => disk.file(`${directory}/${name}`)!)
}

/** It looks for the batch's header up to its CRC, because parsing the journal for each batch would be slow. */
export function isInSyncedJournal(disk: SimDisk, entry: Entry): boolean {
  const header = Buffer.alloc(batchLayout.attributes)
  header.writeBigInt64BE(BigInt(entry.base))
  header.writeInt32BE(entry.size - 12, 8)
  header.writeInt32BE(entry.epoch, 12)
  header.writeUInt8(MAGIC, batchLayout.magic)
  header.writeUInt32BE(entry.crc, batchLayout.crc)
  return journalOf(disk, entry.file).some(
    ({ durable }) => (durable?.lastIndexOf(header) ?? -1) >= 0,
  )
}

/**
 * The content that a segment will have after the recovery.
 *
 * @param isIntact - whether a whole batch with the right CRC begins at this position
 */
export function withJournal(
  disk: SimDisk,
  segment: string,
  isIntact: (content: Buffer, at: number) => boolean,
): Buffer {
  let content = disk.file(segment)?.data ?? Buffer.alloc(0)
  const files = journalOf(disk, segment).map(({ data }) => data)
  const dir = folderOf(segment)
  const topicId = files.length === 0 ? undefined : topicIdAt(disk, dir)
  if (topicId === undefined) return content
  const partition = Number(dir.slice(dir.lastIndexOf('-') + 1))
  const journal: JournalContent = new Map()
  for (const file of files) parseJournal(file, journal)
  const entries = journal.get(journalKey({ topicId, partition })) ?? []
  for (let at = 0, before = -1; ; at += batchSize(content, at)) {
    if (!holdsHeader(content, at) || !isIntact(content, at)) {
      const batch = entries.find(
        (each) =>
          each.segment === baseOf(segment) && each.position === at && each.crcBefore === before,
      )?.batch
      if (batch === undefined) return content
      content = Buffer.concat([content.subarray(0, at), batch, content.subarray(at + batch.length)])
    }
    before = crc(content, at)
  }
}
