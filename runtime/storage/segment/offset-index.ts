/**
 * The sparse offset index of a segment. An entry holds the last offset of a batch, relative to the
 * segment, and the position of that batch in the file. Kafka's `.index`: int32 offset, int32
 * position.
 */
import { invariant } from '../../../actors/common/invariant.ts'
import {
  type EntryFile,
  entryCount,
  nextEntry,
  readEntry,
  searchEntries,
  truncateEntries,
} from '../files/entry-file.ts'
import type { OpenFiles } from '../files/open-files.ts'

export const OFFSET_ENTRY_BYTES = 8

export type IndexedOffset = { relativeOffset: number; position: number }

const decode = (bytes: Buffer, at: number): IndexedOffset => ({
  relativeOffset: bytes.readInt32BE(at),
  position: bytes.readInt32BE(at + 4),
})

export function indexOffset(
  index: EntryFile,
  files: OpenFiles,
  relativeOffset: number,
  position: number,
) {
  const at = nextEntry(index, files)
  // Searches rely on the order. An entry in the file is not compared, since that takes a read.
  const isAfterLast = at === 0 || index.pending.readInt32BE(at - OFFSET_ENTRY_BYTES + 4) < position
  invariant(isAfterLast, 'S7: index entries follow the order of the batches', { position })
  index.pending.writeInt32BE(relativeOffset, at)
  index.pending.writeInt32BE(position, at + 4)
}

/** The position where a search for an offset begins: no batch before it holds that offset. */
export function positionBefore(index: EntryFile, files: OpenFiles, relativeOffset: number): number {
  const found = searchEntries(index, files, (b, at) => b.readInt32BE(at) <= relativeOffset)
  return found < 0 ? 0 : readEntry(index, files, found, decode).position
}

/** The position of the second to last entry below an offset, or 0. */
export function positionTwoBefore(index: EntryFile, files: OpenFiles, relativeOffset: number) {
  const found = searchEntries(index, files, (b, at) => b.readInt32BE(at) < relativeOffset) - 1
  return found < 0 ? 0 : readEntry(index, files, found, decode).position
}

export function lastIndexedOffset(index: EntryFile, files: OpenFiles): IndexedOffset | undefined {
  const count = entryCount(index)
  return count === 0 ? undefined : readEntry(index, files, count - 1, decode)
}

/** Drops the entries of batches that begin at or after a position. */
export function truncateOffsets(index: EntryFile, files: OpenFiles, sizeBytes: number) {
  const last = searchEntries(index, files, (b, at) => b.readInt32BE(at + 4) < sizeBytes)
  truncateEntries(index, files, last + 1)
}
