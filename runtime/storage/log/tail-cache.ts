/**
 * The newest records of all logs, in memory. Followers and consumers that keep up get the Buffers
 * that were written, without a read from disk. The cache is limited in bytes, and the oldest
 * entries go first.
 *
 * The Buffers are shared with answers that are being sent. So nobody writes to them before all
 * users have given them back (S12). A slice keeps the whole network frame in memory that it was cut
 * from. So the first slice of a frame counts with the size of the frame, and later ones count
 * nothing. Only the records of small frames are copied, into memory that they share.
 */
import { invariant, present } from '../../../actors/common/invariant.ts'
import { giveBack, hold, roomFor } from '../../../transport/message-memory.ts'

/** The memory that an entry takes besides its bytes. */
const ENTRY_BYTES = 256
/** V8 lets its heap grow to several times the size of the entries, so their number is limited, too. */
const ENTRIES_MAX = 4096
/**
 * Each frame costs V8 and malloc 500 bytes besides its own. If the cache kept small frames, only a
 * full garbage collection would free these.
 */
const COPIED_BYTES_MAX = 1024
const SHARED_BYTES = 16 * 1024

export type TailEntry = {
  nextOffset: number
  bytes: Buffer
  /** The size that counts for the limit of the cache. */
  sizeBytes: number
  /** undefined after the log has dropped the entry. */
  owner: LogTail | undefined
}

/**
 * The newest appends of one log, in order and without gaps. `head` is the index of the oldest one.
 */
export type LogTail = { entries: TailEntry[]; head: number; firstOffset: number }

export type TailCache = {
  push(tail: LogTail, baseOffset: number, nextOffset: number, bytes: Buffer): void
}

const gone = Buffer.alloc(0)
const past: TailEntry = { nextOffset: -1, bytes: gone, sizeBytes: 0, owner: undefined }

export const emptyTail = (): LogTail => ({ entries: [], head: 0, firstOffset: 0 })

/** Moving the remaining entries pays only if most have gone. */
const isMostlyPast = (head: number, length: number) => head > 64 && head * 2 > length

function dropOldest(tail: LogTail, firstOffset: number) {
  tail.entries[tail.head] = past
  tail.head++
  tail.firstOffset = firstOffset
  if (tail.head < tail.entries.length && !isMostlyPast(tail.head, tail.entries.length)) return
  tail.entries.splice(0, tail.head)
  tail.head = 0
}

export function createTailCache(bytesMax: number): TailCache {
  const queue: TailEntry[] = []
  let head = 0
  let bytesHeld = 0
  /** The newest entry that counts with the memory of its frame, as long as it is in the cache. */
  let charged: TailEntry | undefined

  let shared: Buffer = gone
  let sharedEnd = 0

  function copied(bytes: Buffer): Buffer {
    if (sharedEnd + bytes.length > shared.length) {
      const size = Math.min(SHARED_BYTES, Math.floor(bytesMax / 16))
      giveBack(shared)
      shared = roomFor(Math.max(size, bytes.length))
      sharedEnd = 0
    }
    shared.set(bytes, sharedEnd)
    sharedEnd += bytes.length
    return shared.subarray(sharedEnd - bytes.length, sharedEnd)
  }

  function evict() {
    while (bytesHeld > bytesMax || queue.length - head > ENTRIES_MAX) {
      const entry = present(queue[head++], 'the tail cache counts only the entries that it holds')
      giveBack(entry.bytes)
      bytesHeld -= entry.sizeBytes
      if (entry === charged) charged = undefined
      // The oldest entry of the cache is also the oldest one of its log.
      if (entry.owner !== undefined) dropOldest(entry.owner, entry.nextOffset)
    }
    if (isMostlyPast(head, queue.length)) {
      queue.splice(0, head)
      head = 0
    }
  }

  return {
    push(tail, baseOffset, nextOffset, given) {
      const bytes = given.buffer.byteLength > COPIED_BYTES_MAX ? given : copied(given)
      const isCharged = charged?.bytes.buffer === bytes.buffer
      const sizeBytes = ENTRY_BYTES + (isCharged ? 0 : bytes.buffer.byteLength)
      const last = tail.entries.at(-1)
      if (last === undefined) tail.firstOffset = baseOffset
      else invariant(last.nextOffset <= baseOffset, 'the tail cache has batches in their order')
      const entry = { nextOffset, bytes, sizeBytes, owner: tail }
      if (!isCharged) charged = entry
      hold(bytes)
      tail.entries.push(entry)
      queue.push(entry)
      bytesHeld += sizeBytes
      evict()
    },
  }
}

/**
 * Empties the tail, since nothing of it may be served after a truncation. The entries leave the
 * queue when their turn comes.
 */
export function dropTail(tail: LogTail) {
  for (const entry of tail.entries) {
    giveBack(entry.bytes)
    entry.owner = undefined
    entry.bytes = gone
  }
  tail.entries = []
  tail.head = 0
}

/** @param offset below the log end, where a tail always ends */
export const isInTail = (tail: LogTail, offset: number): boolean =>
  tail.entries.length > 0 && offset >= tail.firstOffset

/** The entry that holds an offset, or -1. */
export function findInTail(tail: LogTail, offset: number): number {
  const { entries } = tail
  if (!isInTail(tail, offset)) return -1
  let low = tail.head
  let high = entries.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (present(entries[middle], 'a search stays inside the tail').nextOffset <= offset)
      low = middle + 1
    else high = middle
  }
  return low < entries.length ? low : -1
}
