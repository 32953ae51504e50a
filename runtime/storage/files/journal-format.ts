/**
 * The files of a journal, `samsa-<number>.journal`. Kafka ignores them.
 *
 * A file is a series of frames: the size of the entries (int32), their CRC-32C (uint32), and the entries.
 *
 * | an entry       | type      |                                                                  |
 * | -------------- | --------- | ---------------------------------------------------------------- |
 * | topic id       | 22 bytes  | in ASCII, as in `partition.metadata`                             |
 * | partition      | int32     |                                                                  |
 * | segment        | float64   | its base offset                                                  |
 * | position       | uint32    | in the segment's file                                            |
 * | CRC before     | uint32    | that of the batch which ends at this position                    |
 * | size           | uint32    | of the batch; 0 if the log was truncated at this position        |
 * | batch          | bytes     | as in the segment                                                |
 */

import type { Logger } from '../../../actors/ports/logger.ts'
import { crc32c } from '../../../transport/records/crc32c.ts'
import { type Disk, joinPath } from '../../system/disk/disk.ts'

export const FRAME_BYTES = 256 * 1024
export const FRAME_HEADER_BYTES = 8
export const ENTRY_HEADER_BYTES = 46
const layout = { partition: 22, segment: 26, position: 34, crcBefore: 38, size: 42 }

const DAMAGED =
  'the journal is damaged: the newest records of this log directory may be lost here, other replicas may have them'

const OUTDATED =
  'the journal is outdated: Kafka or an earlier release has used this log directory since a crash. If that was a power cut, the newest records before it are lost here, other replicas may have them'

export type LogIdentity = { readonly topicId: string; readonly partition: number }
export type JournalEntry = { segment: number; position: number; crcBefore: number; batch: Buffer }
/** The batches of each log, by `journalKey`, in the order of the log. Truncated ones are left out. */
export type JournalContent = Map<string, JournalEntry[]>

export const journalKey = ({ topicId, partition }: LogIdentity) => `${topicId}-${partition}`

export const journalName = (number: number) => `samsa-${String(number).padStart(10, '0')}.journal`
export const isJournalName = (name: string) => /^samsa-\d{10}\.journal$/.test(name)

/** @returns where the entry ends */
export function writeEntry(frame: Buffer, at: number, log: LogIdentity, entry: JournalEntry) {
  frame.write(log.topicId, at, layout.partition, 'latin1')
  frame.writeInt32BE(log.partition, at + layout.partition)
  frame.writeDoubleBE(entry.segment, at + layout.segment)
  frame.writeUInt32BE(entry.position, at + layout.position)
  frame.writeUInt32BE(entry.crcBefore, at + layout.crcBefore)
  frame.writeUInt32BE(entry.batch.length, at + layout.size)
  frame.set(entry.batch, at + ENTRY_HEADER_BYTES)
  return at + ENTRY_HEADER_BYTES + entry.batch.length
}

/** Completes a frame whose entries end at `end`. */
export function sealFrame(frame: Buffer, end: number): Buffer {
  frame.writeInt32BE(end - FRAME_HEADER_BYTES, 0)
  frame.writeUInt32BE(crc32c(frame, FRAME_HEADER_BYTES, end), 4)
  return frame.subarray(0, end)
}

/** The journal that a crash has left in a log directory. */
export type LeftJournal = {
  /** `keptAs` is set for a file that the operator may still need. */
  files: { path: string; keptAs?: string }[]
  content: JournalContent
}

export const isDamaged = ({ files }: LeftJournal) =>
  files.some(({ keptAs }) => keptAs !== undefined)

/** @param isOutdated - another program has stopped cleanly since the crash, so no recovery will use the journal */
export function readJournal(
  { disk, path: directory }: { disk: Disk; path: string },
  isOutdated: boolean,
  logger: Logger,
): LeftJournal {
  const names = disk.readdir(directory).filter(isJournalName)
  const content: JournalContent = new Map()
  const files = names.map((name) => {
    const path = joinPath(directory, name)
    const bytes = disk.readFile(path) ?? Buffer.alloc(0)
    if (isOutdated ? bytes.length === 0 : parseJournal(bytes, content)) return { path }
    let keptAs = `${path}.damaged`
    // Each run numbers its files from 0.
    for (let count = 2; disk.stat(keptAs); count++)
      keptAs = path.replace(/journal$/, `${count}.journal.damaged`)
    if (isOutdated) logger.warn({ keptAs }, OUTDATED)
    else logger.error({ keptAs }, DAMAGED)
    return { path, keptAs }
  })
  if (content.size > 0)
    logger.info({ directory, logs: content.size }, 'recovering from the journal')
  return { files, content }
}

/** The oldest file goes first, because a later one may cancel its entries. */
export function deleteJournal(disk: Disk, directory: string, { files, content }: LeftJournal) {
  content.clear()
  for (const { path, keptAs } of files) {
    if (keptAs === undefined) disk.unlink(path)
    else disk.rename(path, keptAs)
    disk.syncDirectory(directory)
  }
}

/**
 * Adds the entries of a file to those of the older files. It finds frames only by their sizes, because the value of a
 * record could look like a frame.
 *
 * @returns false if more than the last write is damaged
 */
export function parseJournal(file: Buffer, content: JournalContent): boolean {
  let isSound = true
  for (let at = 0; at + FRAME_HEADER_BYTES < file.length;) {
    const start = at + FRAME_HEADER_BYTES
    const end = start + file.readInt32BE(at)
    if (end <= start || end > at + FRAME_BYTES)
      return isSound && file.subarray(at).every((byte) => byte === 0)
    if (end <= file.length && crc32c(file, start, end) === file.readUInt32BE(at + 4)) {
      for (at = start; at < end;) at = readEntry(file, at, content)
    } else if (end < file.length) isSound = false
    at = end
  }
  return isSound
}

function readEntry(file: Buffer, at: number, content: JournalContent): number {
  const topicId = file.toString('latin1', at, at + layout.partition)
  const key = journalKey({ topicId, partition: file.readInt32BE(at + layout.partition) })
  const start = at + ENTRY_HEADER_BYTES
  const end = start + file.readUInt32BE(at + layout.size)
  const entry = {
    segment: file.readDoubleBE(at + layout.segment),
    position: file.readUInt32BE(at + layout.position),
    crcBefore: file.readUInt32BE(at + layout.crcBefore),
    batch: file.subarray(start, end),
  }
  const entries = content.get(key) ?? []
  content.set(key, entries)
  dropFrom(entries, entry)
  if (end > start) entries.push(entry)
  return end
}

function dropFrom(entries: JournalEntry[], { segment, position }: JournalEntry) {
  const isBefore = (each: JournalEntry) =>
    each.segment < segment || (each.segment === segment && each.position < position)
  entries.length = entries.findLastIndex(isBefore) + 1
}
