/**
 * Memory for messages that arrive, are read from disk, or are unpacked. New memory costs more than
 * the bytes that are copied into it: the operating system zeroes its pages, and V8 marks its whole
 * heap for every 16 to 64 MB. So code that has read a message and keeps no part of it gives the
 * memory back for the next message.
 *
 * The caller holds the memory that it gets, and so must all code that reads or keeps a part of it. It is
 * reused after all holders have given it back. Memory that is not given back is garbage-collected
 * like any other.
 */
const FREE_BYTES_MAX = 8 * 1024 * 1024
/** Smaller messages cost little. */
const BYTES_MIN = 4 * 1024
const DROPPED_OF_SIZE_MAX = 256

/** Free memory by size, for the whole process. The least recently used size comes first. */
const free = new Map<number, ArrayBufferLike[]>()
let freeBytes = 0
/**
 * Free memory beyond the limit, by size. It stays in the process until a full garbage collection,
 * so messages use it until then. Otherwise malloc would grow by new memory, and never shrink.
 */
const dropped = new Map<number, WeakRef<ArrayBufferLike>[]>()
/** The number of holders of each pooled memory; 0 if it is free. */
const holders = new WeakMap<ArrayBufferLike, number>()

export const allocatePooled = (bytes: number): Buffer => allocateFrom(takeFree, bytes)

/** May return memory of twice the size, since large responses vary. Do not keep it for a long time. */
export const allocateAtLeast = (bytes: number): Buffer => allocateFrom(takeAtLeast, bytes)

function allocateFrom(take: typeof takeFree, bytes: number): Buffer {
  if (bytes < BYTES_MIN || bytes > FREE_BYTES_MAX) return Buffer.allocUnsafeSlow(bytes)
  const size = roundedUp(bytes)
  const memory = take(size) ?? Buffer.allocUnsafeSlow(size).buffer
  holders.set(memory, 1)
  return Buffer.from(memory, 0, bytes)
}

function takeFree(size: number): ArrayBufferLike | undefined {
  const known = free.get(size)?.pop()
  if (known !== undefined) freeBytes -= size
  return known ?? takeDropped(size)
}

function takeAtLeast(size: number): ArrayBufferLike | undefined {
  for (let larger = size; larger <= 2 * size; larger = roundedUp(larger + 1)) {
    const memory = takeFree(larger)
    if (memory !== undefined) return memory
  }
  return undefined
}

/** @returns a function that cuts parts out of shared memory. Its caller must hold a part before it asks for the next. */
export function createCutter(sharedBytes: number) {
  let shared: Buffer = Buffer.alloc(0)
  let end = 0
  return (bytes: number): Buffer => {
    if (end + bytes > shared.length) {
      releaseBuffer(shared)
      shared = allocatePooled(Math.max(sharedBytes, bytes))
      end = 0
    }
    end += bytes
    return shared.subarray(end - bytes, end)
  }
}

/** Four sizes for each power of two, so at most a quarter is unused. */
function roundedUp(bytes: number): number {
  const step = 1 << (29 - Math.clz32(bytes))
  return Math.ceil(bytes / step) * step
}

/** Whether this memory serves other messages after it was given back. */
export const isPooled = ({ buffer }: Uint8Array): boolean => holders.has(buffer)

/** @param part - any part of a message. For other memory, this does nothing. */
export function retainBuffer({ buffer }: Uint8Array): void {
  const count = holders.get(buffer)
  if (count !== undefined) holders.set(buffer, count + 1)
}

/** @param part - any part of a message. This holder must not read it afterwards. */
export function releaseBuffer({ buffer }: Uint8Array): void {
  const count = holders.get(buffer)
  if (count === undefined || count === 0) return
  holders.set(buffer, count - 1)
  if (count === 1) keep(buffer)
}

/**
 * Like `releaseBuffer`, for the only holder of any memory. Memory that is too large for the pool is freed at
 * once. The garbage collector would let several such buffers pile up.
 */
export function freeBuffer(whole: Uint8Array): void {
  releaseBuffer(whole)
  if (whole.length <= FREE_BYTES_MAX) return
  // JavaScript has no call for this, but a closed port drops the memory that is transferred to it.
  const { port1 } = new MessageChannel()
  port1.close()
  port1.postMessage(undefined, [whole.buffer as ArrayBuffer])
}

function keep(memory: ArrayBufferLike): void {
  const size = memory.byteLength
  const ofSize = free.get(size) ?? []
  ofSize.push(memory)
  free.delete(size)
  free.set(size, ofSize)
  freeBytes += size
  if (freeBytes <= FREE_BYTES_MAX) return
  // Memory of sizes that no message needs any more makes space for others.
  for (const [oldest, memories] of free) {
    for (const each of memories.splice(0, Math.ceil((freeBytes - FREE_BYTES_MAX) / oldest)))
      drop(each)
    if (freeBytes <= FREE_BYTES_MAX) return
    free.delete(oldest)
  }
}

function drop(memory: ArrayBufferLike): void {
  const size = memory.byteLength
  freeBytes -= size
  const ofSize = dropped.get(size) ?? []
  dropped.set(size, ofSize)
  if (ofSize.push(new WeakRef(memory)) > DROPPED_OF_SIZE_MAX) ofSize.shift()
}

function takeDropped(size: number): ArrayBufferLike | undefined {
  const memory = dropped.get(size)?.pop()?.deref()
  // If the latest one was collected, the earlier ones were, too.
  if (memory === undefined) dropped.delete(size)
  return memory
}
