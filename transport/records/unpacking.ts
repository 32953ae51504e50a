/**
 * The memory in which LZ4 unpacks: a copy of the packed bytes, and the output behind it.
 *
 * With one view for both, and spare bytes after each, every copy can move whole words without a look at
 * its end. That takes half the time of exact copies.
 */
import { allocatePooled, freeBuffer } from '../buffer-pool.ts'

const WORD = 4
/** Most copies are shorter. A copy may read and write this much too far. */
const STEP = 4 * WORD
/** Up to this many bytes, a loop is faster than a native copy. */
const LOOP_MAX = 256
/** Clients may announce blocks of 4 MiB for any content, so the memory is kept for the next batch. */
const KEPT_BYTES = 8 * 1024 * 1024

let memory = Buffer.alloc(0)
let view = new DataView(memory.buffer, 0, 0)

function replaceMemory(bytes: number, keptBytes: number, isGivenAway = false): void {
  const next = Buffer.allocUnsafeSlow(bytes)
  memory.copy(next, 0, 0, keptBytes)
  if (!isGivenAway) freeBuffer(memory)
  memory = next
  view = new DataView(next.buffer, 0, bytes)
}

/** @returns the view, with at least `bytes` free after `used` */
export function viewWithSpace(used: number, bytes: number): DataView {
  // A step needs the old memory and its copy, while pages that are never written cost nothing.
  const growth = used > 2 * KEPT_BYTES ? 10 : 2
  if (memory.length < used + bytes + STEP)
    replaceMemory(Math.max(used + bytes + STEP, growth * used), used)
  return view
}

/** @param unpack - gets the position at which the output begins, and returns its end */
export function unpacked(packed: Buffer, unpack: (start: number) => number): Buffer {
  const start = packed.length + STEP
  viewWithSpace(0, start)
  memory.set(packed)
  try {
    const end = unpack(start)
    if (end > KEPT_BYTES) {
      // This memory is not kept, so it needs no copy.
      const large = memory.subarray(start, end)
      replaceMemory(0, 0, true)
      return large
    }
    const plain = allocatePooled(end - start)
    memory.copy(plain, 0, start, end)
    return plain
  } finally {
    if (memory.length > KEPT_BYTES) replaceMemory(0, 0)
  }
}

/**
 * Copies literals or earlier output. A copy that overlaps itself repeats the bytes that it has just written.
 * It runs for each few bytes, so only the caller checks the positions.
 */
export function copyOutput(within: DataView, from: number, to: number, length: number): void {
  if (length > LOOP_MAX || to - from < WORD) {
    copyExactly(from, to, length)
    return
  }
  let i = 0
  do {
    within.setInt32(to + i, within.getInt32(from + i, true), true)
    within.setInt32(to + i + 4, within.getInt32(from + i + 4, true), true)
    within.setInt32(to + i + 8, within.getInt32(from + i + 8, true), true)
    within.setInt32(to + i + 12, within.getInt32(from + i + 12, true), true)
    i += STEP
  } while (i < length)
}

/** The same for bytes that do not overlap, and are usually very few. */
export function copyFew(within: DataView, from: number, to: number, length: number): void {
  if (length > 2 * WORD) copyOutput(within, from, to, length)
  else {
    within.setInt32(to, within.getInt32(from, true), true)
    within.setInt32(to + 4, within.getInt32(from + 4, true), true)
  }
}

function copyExactly(from: number, to: number, length: number): void {
  if (length <= LOOP_MAX) for (let i = 0; i < length; i++) memory[to + i] = memory[from + i]!
  else if (from + length <= to) memory.copyWithin(to, from, from + length)
  else memory.fill(memory.subarray(from, to), to, to + length)
}

const CHUNK_BYTES_MIN = 1024
const CHUNK_BYTES_MAX = 1024 * 1024
const CHUNK_RATIO_MAX = 64

/** Node's zlib writes chunks of 16 KiB and then joins them, unless the first is large enough. The guess comes from a client. */
export const chunkFor = (packed: Buffer, guess: number): number =>
  Math.max(CHUNK_BYTES_MIN, Math.min(guess, CHUNK_RATIO_MAX * packed.length, CHUNK_BYTES_MAX))
