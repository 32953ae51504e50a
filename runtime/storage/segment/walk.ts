/**
 * Reads the batches of a segment's file in order, several at a time.
 *
 * The walk ends at the end of the file, and also at bytes that cannot be a batch. To distinguish
 * the two, compare the returned position with the size.
 */
import {
  BATCH_HEADER_BYTES,
  batchLayout,
  batchSize,
  headerBytes,
  isWrapper,
  MAGIC,
} from '../../../transport/records/batch.ts'
import { MESSAGE_BYTES_MIN } from '../../../transport/records/legacy.ts'
import type { OpenFiles } from '../files/open-files.ts'
import { type BatchFile, type IsOwn, readBatches } from './read-batches.ts'

/**
 * The size of one read when only headers are wanted. It covers many small batches, and wastes little
 * on a large batch.
 */
const HEADER_READ_BYTES = 16 * 1024
const WHOLE_READ_BYTES = 512 * 1024

/**
 * @param isChecked - the batch's CRC was already checked, provided that the whole batch is in `bytes`
 */
export type BatchVisitor = (
  bytes: Buffer,
  at: number,
  position: number,
  isChecked: boolean,
) => boolean

/**
 * @param want - how much of each batch `visit` needs. With 'headers', it may get only the start of a
 *   large batch. A compressed message of format 0 or 1 is always read whole, because only its content
 *   shows its base offset.
 * @param visit - receives a buffer, the batch's start in the buffer, and its position in the file. The
 *   buffer is valid only during the call. Return false to end the walk before this batch.
 * @returns the position where the walk ended
 */
export function walkBatches(
  segment: BatchFile,
  files: OpenFiles,
  from: number,
  want: 'headers' | 'whole',
  visit: BatchVisitor,
  isOwn?: IsOwn,
): number {
  return startWalk(segment, files, from, want, isOwn)(visit)
}

/** Like `walkBatches`, in parts: each call continues where the last one ended, with the bytes that it has read. */
export function startWalk(
  segment: BatchFile,
  files: OpenFiles,
  from: number,
  want: 'headers' | 'whole',
  isOwn?: IsOwn,
): (visit: BatchVisitor) => number {
  const readBytes = want === 'whole' ? WHOLE_READ_BYTES : HEADER_READ_BYTES
  let bytes = Buffer.allocUnsafeSlow(Math.max(0, Math.min(readBytes, segment.sizeBytes - from)))
  let start = from // the file position of `bytes[0]`
  let held = 0 // how many bytes of `bytes` are filled
  let isChecked = false
  let position = from

  /** Reads until the `needed` bytes from `position` on are in memory. Returns false if the file is too short. */
  function reach(needed: number): boolean {
    if (position + needed <= start + held) return true
    if (position + needed > segment.sizeBytes) return false
    // With the next header, a further large batch is read only once.
    const wanted = Math.max(needed + BATCH_HEADER_BYTES, readBytes)
    const ahead = Math.min(wanted, segment.sizeBytes - position)
    if (ahead > bytes.length) bytes = Buffer.allocUnsafeSlow(ahead)
    const read = readBatches(segment, files, bytes, ahead, position, isOwn)
    held = read.held
    isChecked = read.isSound
    start = position
    return held >= needed
  }

  return (visit) => {
    while (reach(MESSAGE_BYTES_MIN) && reach(headerBytes(bytes, position - start))) {
      const at = position - start
      const size = batchSize(bytes, at)
      if (bytes.readUInt8(at + batchLayout.magic) > MAGIC) return position
      if (size < headerBytes(bytes, at) || position + size > segment.sizeBytes) return position
      const isReadWhole = want === 'whole' || size <= readBytes || isWrapper(bytes, at)
      if (isReadWhole && !reach(size)) return position
      if (!visit(bytes, position - start, position, isChecked)) return position
      position += size
    }
    return position
  }
}
