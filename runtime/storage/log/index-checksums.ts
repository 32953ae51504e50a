/**
 * Kafka's indexes have no checksums, and nothing shows that a `.txnindex` is missing. Therefore each partition
 * directory has a file with one checksum for each segment whose indexes are complete (S7). Kafka ignores it.
 *
 * The file is synced only before indexes are rebuilt. At other times, damage to it is harmless: a wrong
 * checksum only causes a rebuild, and indexes without a checksum are trusted, as in Kafka.
 */

import { METADATA_TOPIC } from '../../../actors/metadata/topic-names.ts'
import { crc32c } from '../../../transport/records/crc32c.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { type EntryFile, writtenParts } from '../files/entry-file.ts'
import type { OpenFiles } from '../files/open-files.ts'
import { replaceFile } from '../files/small-files.ts'
import { type Segment, writeIndexes } from '../segment/segment.ts'
import type { LogState } from './state.ts'

export const INDEX_CHECKSUMS = 'samsa-index-checkpoint'

/**
 * The checksum covers only this many bytes at the end of the offset index and the time index. That
 * is enough, because each lookup checks its entry against the batch.
 */
const SPARSE_BYTES_MAX = 4096
/** Before version 0.6, a checksum covered only this much of a `.txnindex`. */
const ABORTED_BYTES_MAX = 64 * 1024
const NEVER_MATCHES = 2 ** 32

export const matchesChecksum = (segment: Segment, files: OpenFiles): boolean =>
  segment.checksum === checksumOfEnds(segment, files) ||
  segment.checksum === checksumOf(segment, files)

/**
 * Like `checksumOfEnds`, but covers the whole `.txnindex`, because no lookup would notice a missing
 * transaction in it.
 */
function checksumOf(segment: Segment, files: OpenFiles): number {
  const { aborted } = segment
  const ofEnds = checksumOfEnds(segment, files)
  if (!aborted || aborted.written * aborted.entryBytes <= ABORTED_BYTES_MAX) return ofEnds
  const ofParts = Array.from(writtenParts(aborted, files), (part) => crc32c(part))
  return crc32c(Buffer.from([ofEnds, ...ofParts].join()))
}

/** Covers the size of the segment, and the size and the last entries of each index. */
function checksumOfEnds({ sizeBytes, offsets, times, aborted }: Segment, files: OpenFiles) {
  function describe({ file, written, entryBytes }: EntryFile, bytesMax: number) {
    if (written === 0) return ''
    const size = written * entryBytes
    const bytes = Buffer.alloc(Math.min(size, bytesMax))
    file.disk.read(files.fd(file), bytes, 0, bytes.length, size - bytes.length)
    return `${size} ${crc32c(bytes)}`
  }
  const sparse = [offsets, times].map((index) => describe(index, SPARSE_BYTES_MAX))
  const parts = [sizeBytes, ...sparse, aborted ? describe(aborted, ABORTED_BYTES_MAX) : '']
  return crc32c(Buffer.from(parts.join()))
}

export function readChecksums({ directory, path }: LogState, segments: readonly Segment[]) {
  const text = directory.disk.readFile(joinPath(path, INDEX_CHECKSUMS))?.toString('latin1') ?? ''
  const lines = text.matchAll(/^(\d+) (\d+)\n/gm)
  const found = new Map(Array.from(lines, ([, offset, sum]) => [Number(offset), Number(sum)]))
  for (const segment of segments) segment.checksum = found.get(segment.baseOffset)
}

/** @param completed - the segments whose indexes now match their batches */
export function writeChecksums(log: LogState, completed: readonly Segment[]) {
  // The metadata log needs no checksums, because each startup rebuilds all its indexes.
  if (log.topic === METADATA_TOPIC) return
  let isChanged = false
  for (const segment of completed) {
    writeIndexes(segment, log.shared.files)
    const checksum = checksumOf(segment, log.shared.files)
    isChanged ||= checksum !== segment.checksum
    segment.checksum = checksum
  }
  if (!isChanged) return
  const { disk } = log.directory
  const path = joinPath(log.path, INDEX_CHECKSUMS)
  // Unlink the old file first. Overwriting would truncate it, and that blocks while the disk is
  // still writing the old content.
  if (disk.stat(path) !== undefined) disk.unlink(path)
  disk.writeFile(path, Buffer.from(log.segments.map(lineOf).join('')))
}

/**
 * Call this before rebuilding the indexes of these segments. It stores a checksum that never matches, so that the next
 * load repeats an interrupted rebuild.
 */
export function invalidateChecksums(log: LogState, segments: readonly Segment[]) {
  if (log.topic === METADATA_TOPIC || segments.length === 0) return
  for (const segment of segments) segment.checksum = NEVER_MATCHES
  replaceFile(log.directory.disk, log.path, INDEX_CHECKSUMS, log.segments.map(lineOf).join(''))
}

const lineOf = ({ baseOffset, checksum }: Segment) =>
  checksum === undefined ? '' : `${baseOffset} ${checksum}\n`
