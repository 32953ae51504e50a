/**
 * Finds out how far a log reached before its bytes were damaged. A crash damages only the last
 * write. If intact batches follow damaged ones, the disk has lost data, and these batches show
 * where the log ended (S2).
 */
import {
  batchSize,
  headerBytes,
  isLegacy,
  MAGIC,
  magic,
  nextOffset,
  storedOffset,
} from '../../../transport/records/batch.ts'
import { areLengthsRight, MESSAGE_BYTES_MIN } from '../../../transport/records/legacy.ts'
import type { OpenFiles } from '../files/open-files.ts'
import { isWhole } from '../segment/read-batches.ts'
import type { Segment } from '../segment/segment.ts'
import { walkBatches } from '../segment/walk.ts'

/** How far to search for the next batch if the length of a batch is wrong. */
export const SEARCH_BYTES_MAX = 16 * 1024 * 1024

/** @returns the end offset of the last intact batch from position `from` on; 0 if there is none */
export function lastIntactEnd(segment: Segment, files: OpenFiles, from: number): number {
  let heldEnd = 0
  for (let position: number | undefined = from; position !== undefined;) {
    const stopped: number = walkBatches(segment, files, position, 'whole', (bytes, at) => {
      if (isOwn(segment, bytes, at)) heldEnd = Math.max(heldEnd, nextOffset(bytes, at))
      return true
    })
    position = nextBatch(segment, files, stopped + 1)
  }
  return heldEnd
}

const isOwn = ({ baseOffset: first }: Segment, bytes: Buffer, at: number): boolean =>
  isWhole(bytes.subarray(at, at + batchSize(bytes, at)), 0) && storedOffset(bytes, at) >= first

/**
 * Searches for the next intact batch byte by byte. This is needed when the length of a batch is
 * damaged.
 */
function nextBatch(segment: Segment, files: OpenFiles, from: number): number | undefined {
  const { log, sizeBytes } = segment
  const size = Math.min(sizeBytes - from, SEARCH_BYTES_MAX)
  if (size < MESSAGE_BYTES_MIN) return undefined
  const bytes = Buffer.allocUnsafeSlow(size)
  const read = log.disk.read(files.fd(log), bytes, 0, size, from)
  for (let at = 0; at + MESSAGE_BYTES_MIN <= read; at++) {
    // A batch begins with its offset, whose two highest bytes are always zero.
    if (bytes[at] !== 0 || bytes[at + 1] !== 0) continue
    const end = at + batchSize(bytes, at)
    if (end < at + headerBytes(bytes, at) || end > read) continue
    // Random bytes often look like the header of a message of format 0 or 1. Check its length fields first,
    // which is cheaper than the CRC.
    if (isLegacy(bytes, at) ? !areLengthsRight(bytes, at, end) : magic(bytes, at) !== MAGIC)
      continue
    if (isOwn(segment, bytes, at)) return from + at
  }
  return undefined
}
