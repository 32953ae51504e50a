/**
 * The bytes of a disk in memory. A *blob* is a sequence of bytes that changes only at its end, so
 * several files can share it. Its beginning may lie in a real file, and its *tail* is in memory.
 *
 * If a real file fails, the call throws, and all blobs keep their bytes.
 */
import type { BlobFiles } from './blob-files.ts'

export type Blob = {
  /** The name of its real file; 0 as long as it has none. */
  id: number
  size: number
  /** So many bytes are in the real file. The others are at the start of `tail`. */
  stored: number
  tail: Buffer
}

/** The place for the bytes that exceed the memory. */
export type Spill = {
  files: BlobFiles
  /** The memory for all tails. */
  bytesMax: number
  /** A longer tail is written to its file. */
  tailBytesMax: number
}

export type Blobs = ReturnType<typeof createBlobs>

/** The memory that a Buffer takes besides its bytes. */
const BUFFER_BYTES = 256
/** Real files are compared in parts that stay in the processor's cache. */
const COMPARED_BYTES = 128 * 1024

export const noBytes = Buffer.alloc(0)

const costOf = (tail: Buffer) => (tail === noBytes ? 0 : tail.length + BUFFER_BYTES)

/** Deno refuses ranges of `Buffer.compare` that Node accepts. */
const areEqual = (a: Buffer, fromA: number, b: Buffer, fromB: number, length: number): boolean =>
  a.subarray(fromA, fromA + length).equals(b.subarray(fromB, fromB + length))

/** The memory of the tails, and their way into real files. */
function createTails(spill: Spill | undefined) {
  /** The blobs that have a tail. The one that has not grown for the longest time comes first. */
  const holders = new Set<Blob>()
  let heldBytes = 0
  let lastId = 0

  function setTail(blob: Blob, tail: Buffer): void {
    heldBytes += costOf(tail) - costOf(blob.tail)
    blob.tail = tail
    holders.delete(blob)
    if (tail !== noBytes) holders.add(blob)
  }

  function store({ files }: Spill, blob: Blob, more: Buffer): void {
    const parts = [blob.tail.subarray(0, blob.size - blob.stored), more]
    blob.id ||= ++lastId
    files.write(blob.id, parts, blob.stored)
    blob.size += more.length
    blob.stored = blob.size
  }

  function makeRoom(within: Spill, bytes: number, growing: Blob): void {
    for (const blob of holders) {
      if (heldBytes + bytes <= within.bytesMax) return
      if (blob === growing) continue
      if (blob.size > blob.stored) store(within, blob, noBytes)
      setTail(blob, noBytes)
    }
  }

  function grow(blob: Blob, needed: number): void {
    const size = Math.min(Math.max(needed, blob.tail.length * 2), spill?.tailBytesMax ?? Infinity)
    if (spill) makeRoom(spill, size + BUFFER_BYTES - costOf(blob.tail), blob)
    // A slice of Node's pool would keep the whole pool in memory.
    const larger = Buffer.allocUnsafeSlow(size)
    larger.set(blob.tail)
    setTail(blob, larger)
  }

  return {
    append(blob: Blob, bytes: Buffer): void {
      const held = blob.size - blob.stored
      const needed = held + bytes.length
      if (spill && needed > spill.tailBytesMax) {
        store(spill, blob, bytes)
        return
      }
      if (needed > blob.tail.length) grow(blob, needed)
      blob.tail.set(bytes, held)
      blob.size += bytes.length
    },
    /** Frees the bytes behind `size`. A blob of size 0 must not be used again. It never throws. */
    shorten(blob: Blob, size: number): void {
      const hasUnusedBytes = size < blob.stored || (size === 0 && blob.id !== 0)
      if (hasUnusedBytes) spill?.files.shorten(blob.id, blob.stored, size)
      blob.size = size
      blob.stored = Math.min(blob.stored, size)
      if (size === 0) setTail(blob, noBytes)
    },
  }
}

/** @param spill absent: all bytes stay in memory */
export function createBlobs(spill: Spill | undefined) {
  let compared = noBytes

  /** How many of these bytes are in the real file. */
  const storedOf = (blob: Blob, position: number, length: number) =>
    Math.max(0, Math.min(length, blob.stored - position))

  return {
    ...createTails(spill),
    read(blob: Blob, into: Buffer, at: number, length: number, position: number): void {
      const stored = storedOf(blob, position, length)
      if (stored > 0) spill?.files.read(blob.id, into, at, stored, position)
      const start = position - blob.stored
      if (stored < length) blob.tail.copy(into, at + stored, start + stored, start + length)
    },
    /** Whether the blob has the first `length` of these bytes at a position. */
    holds(blob: Blob, bytes: Buffer, length: number, position: number): boolean {
      const stored = storedOf(blob, position, length)
      for (let at = 0; at < stored; at += COMPARED_BYTES) {
        const count = Math.min(COMPARED_BYTES, stored - at)
        if (compared === noBytes) compared = Buffer.allocUnsafeSlow(COMPARED_BYTES)
        spill?.files.read(blob.id, compared, 0, count, position + at)
        if (!areEqual(bytes, at, compared, 0, count)) return false
      }
      if (stored === length) return true
      return areEqual(bytes, stored, blob.tail, position - blob.stored + stored, length - stored)
    },
  }
}
