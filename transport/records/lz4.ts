/**
 * LZ4 frames, as Kafka reads and writes them: with independent blocks only.
 *
 * Source: LZ4's frame and block format descriptions. Frames that we write have blocks of 64 KiB and
 *         no checksum except the header's, like Kafka's own. Compressed bytes come from clients, so
 *         each step is checked against the available input and the size of a block.
 */
import { xxHash32 } from 'js-xxhash'
import { reject } from '../protocol/errors.ts'
import { copyFew, copyOutput, unpacked, viewWithSpace } from './unpacking.ts'

const MAGIC = 0x184d2204
const VERSION = 0x40
const INDEPENDENT = 0x20
const BLOCK_CHECKSUM = 0x10
const CONTENT_SIZE = 0x08
const CONTENT_CHECKSUM = 0x04
const RESERVED = 0x02
const DICTIONARY = 0x01
/** This bit in a block's length means that the block is not compressed. */
const PLAIN = 0x8000_0000

/** Block sizes by their number in the header. */
const blockSizes: Record<number, number> = { 4: 1 << 16, 5: 1 << 18, 6: 1 << 20, 7: 1 << 22 }
const BLOCK_SIZE_NUMBER = 4
const BLOCK_BYTES = 1 << 16

const MATCH_MIN = 4
const LENGTH_GOES_ON = 15
/** A block ends in literals: its last match begins at least this far from the end. */
const MATCH_START_LIMIT = 12
const LITERALS_LAST = 5
const HASH_BITS = 13
/**
 * Kafka's default. It selects the fast compressor, and is not a step between 8 and 10 of the
 * thorough one.
 */
const FAST_LEVEL = 9
/** Searching more than 4,096 earlier positions takes time and saves nothing. */
const LEVEL_MAX = 13

const corrupt = (what: string): never => reject('CORRUPT_MESSAGE', `lz4: ${what}`)
const hash = (bytes: Buffer, start: number, end: number): number =>
  xxHash32(bytes.subarray(start, end))

/**
 * @param level - except for 9, the search tries 2^(level-1) earlier positions for the longest match
 */
export function compressLz4(plain: Buffer, level = FAST_LEVEL): Buffer {
  const tries = level === FAST_LEVEL ? 1 : 2 ** (Math.min(level, LEVEL_MAX) - 1)
  const header = Buffer.alloc(7)
  header.writeUInt32LE(MAGIC)
  header[4] = VERSION | INDEPENDENT
  header[5] = BLOCK_SIZE_NUMBER << 4
  header[6] = hash(header, 4, 6) >> 8
  const chunks: Buffer[] = [header]
  for (let at = 0; at < plain.length; at += BLOCK_BYTES) {
    const block = plain.subarray(at, at + BLOCK_BYTES)
    const packed = packBlock(block, tries)
    const length = Buffer.allocUnsafe(4)
    length.writeUInt32LE(packed === undefined ? (PLAIN | block.length) >>> 0 : packed.length)
    chunks.push(length, packed ?? block)
  }
  chunks.push(Buffer.alloc(4))
  return Buffer.concat(chunks)
}

/**
 * The tables of positions have an entry for each index that is used here. Checking each entry would
 * slow down the search.
 *
 * @returns undefined if compression saves nothing
 */
function packBlock(plain: Buffer, triesMax: number): Buffer | undefined {
  const out = Buffer.allocUnsafe(plain.length)
  const view = new DataView(plain.buffer, plain.byteOffset, plain.length)
  // The last position + 1 for each hash of four bytes; 0 if there is none.
  const seen = new Uint32Array(1 << HASH_BITS)
  /** For each position, the previous one with the same hash. */
  const earlier = triesMax > 1 ? new Uint32Array(plain.length) : undefined
  const lastStart = plain.length - MATCH_START_LIMIT
  const matchEnd = plain.length - LITERALS_LAST
  let to = 0
  let anchor = 0
  for (let at = 0; at <= lastStart;) {
    const four = view.getInt32(at, true)
    let from = remember(seen, earlier, four, at) - 1
    let length = 0
    let distance = 0
    for (let tries = triesMax; from >= 0 && tries > 0; tries--) {
      if (plain[at + length] === plain[from + length] && view.getInt32(from, true) === four) {
        const found = matchLength(plain, from, at, matchEnd)
        if (found > length) {
          length = found
          distance = at - from
        }
      }
      from = earlier === undefined ? -1 : earlier[from]! - 1
    }
    if (length === 0) {
      at++
      continue
    }
    to = putSequence(out, to, plain, anchor, at, length, distance)
    if (to < 0) return undefined
    anchor = at + length
    if (earlier !== undefined) {
      const end = Math.min(anchor - 1, lastStart)
      while (at < end) remember(seen, earlier, view.getInt32(++at, true), at)
    }
    at = anchor
  }
  to = putSequence(out, to, plain, anchor, plain.length, 0, 0)
  return to < 0 ? undefined : out.subarray(0, to)
}

/**
 * @returns the previous position + 1 whose four bytes have the same hash. The hash is always an
 * index of `seen`.
 */
function remember(
  seen: Uint32Array,
  earlier: Uint32Array | undefined,
  four: number,
  at: number,
): number {
  const slot = Math.imul(four, 0x9e3779b1) >>> (32 - HASH_BITS)
  const before = seen[slot]!
  if (earlier !== undefined) earlier[at] = before
  seen[slot] = at + 1
  return before
}

/** For two positions whose first four bytes are equal. */
function matchLength(plain: Buffer, from: number, at: number, end: number): number {
  let length = MATCH_MIN
  while (at + length < end && plain[at + length] === plain[from + length]) length++
  return length
}

/**
 * Writes literals and, unless `length` is 0, the match after them.
 *
 * @returns the next position, or -1 if the output is full
 */
function putSequence(
  out: Buffer,
  at: number,
  plain: Buffer,
  from: number,
  until: number,
  length: number,
  distance: number,
): number {
  const literals = until - from
  const more = length === 0 ? 0 : length - MATCH_MIN
  const capacity = 1 + Math.floor(literals / 255) + 1 + literals + 2 + Math.floor(more / 255) + 1
  if (at + capacity > out.length) return -1
  let to = at
  out[to++] = (Math.min(literals, LENGTH_GOES_ON) << 4) | Math.min(more, LENGTH_GOES_ON)
  to = putLength(out, to, literals)
  // Most runs of literals are so short that a call of `copy` would cost more than a loop.
  if (literals > 64) plain.copy(out, to, from, until)
  else for (let i = 0; i < literals; i++) out[to + i] = plain[from + i]!
  to += literals
  if (length === 0) return to
  out[to++] = distance & 0xff
  out[to++] = distance >> 8
  return putLength(out, to, more)
}

function putLength(out: Buffer, at: number, length: number): number {
  if (length < LENGTH_GOES_ON) return at
  let to = at
  let rest = length - LENGTH_GOES_ON
  for (; rest >= 255; rest -= 255) out[to++] = 255
  out[to++] = rest
  return to
}

/**
 * @throws KafkaError CORRUPT_MESSAGE if it is not a frame that Kafka accepts, or exceeds `maxBytes`
 * unpacked
 */
export const decompressLz4 = (packed: Buffer, maxBytes: number, isStored: boolean): Buffer =>
  unpacked(packed, (start) => unpackFrame(packed, start, maxBytes, isStored))

/** @returns the end of the output */
function unpackFrame(packed: Buffer, start: number, maxBytes: number, isStored: boolean): number {
  const { at: first, blockBytes, flags } = readHeader(packed)
  if (!isStored) checkReserved(packed)
  const trailer = flags & BLOCK_CHECKSUM ? 4 : 0
  const blocksEnd = packed.length - (flags & CONTENT_CHECKSUM ? 4 : 0)
  let to = start
  let at = first
  let isAfterEmpty = false
  for (;;) {
    if (at + 4 > packed.length) corrupt('the frame has no end')
    const word = packed.readUInt32LE(at)
    at += 4
    const length = word & 0x7fff_ffff
    if (word === 0 || (length === 0 && (!isStored || at === blocksEnd))) break
    // Java's consumers take an empty block for the end of the records.
    if (isAfterEmpty && !isStored) corrupt('a block follows an empty one')
    const end = at + length
    if (length > blockBytes || end + trailer > packed.length) corrupt('a block is cut off')
    if (trailer > 0 && packed.readUInt32LE(end) !== hash(packed, at, end)) {
      corrupt('a block has a wrong checksum')
    }
    const capacity = word >= PLAIN ? length : Math.min(blockBytes, maxBytes)
    const view = viewWithSpace(to, capacity)
    const before = to
    if (word >= PLAIN) copyOutput(view, at, to, length)
    to = word >= PLAIN ? to + length : unpackBlock(view, at, end, to, to + capacity, isStored)
    isAfterEmpty = to === before
    if (to - start > maxBytes) corrupt(`the records have more than ${maxBytes} bytes`)
    at = end + trailer
  }
  if (at !== blocksEnd) corrupt(`${packed.length - at} bytes follow the last block`)
  return to
}

function checkReserved(packed: Buffer): void {
  if (packed.readUInt8(4) & RESERVED || packed.readUInt8(5) & 0x0f)
    corrupt('the header has reserved bits')
}

function readHeader(packed: Buffer): { at: number; blockBytes: number; flags: number } {
  if (packed.length < 7 || packed.readUInt32LE(0) !== MAGIC)
    corrupt('the records do not begin with a frame')
  const flags = packed.readUInt8(4)
  if ((flags & 0xc0) !== VERSION) corrupt('the version of the frame is unknown')
  if ((flags & INDEPENDENT) === 0) corrupt('blocks must not depend on each other')
  if ((flags & DICTIONARY) !== 0) corrupt('a frame must not need a dictionary')
  const blockBytes = blockSizes[packed.readUInt8(5) >> 4] ?? corrupt('the block size is unknown')
  const end = flags & CONTENT_SIZE ? 14 : 6
  if (packed.length <= end) corrupt('the header is cut off')
  if (packed[end] !== ((hash(packed, 4, end) >> 8) & 0xff))
    corrupt('the header has a wrong checksum')
  return { at: end + 1, blockBytes, flags }
}

/** Unpacks the bytes from `from` to `end`. @returns the end of the output, which is at most `limit` */
function unpackBlock(
  view: DataView,
  from: number,
  end: number,
  start: number,
  limit: number,
  isStored: boolean,
): number {
  // V8 is much faster if it knows that these are integers.
  let at = from | 0
  let to = start | 0
  while (at < end) {
    const token = view.getUint8(at++)
    let literals = token >> 4
    if (literals === LENGTH_GOES_ON) {
      literals = longLength(view, at, end)
      at += bytesOfLength(literals)
    }
    if (literals > end - at || literals > limit - to) corrupt('literals exceed their block')
    copyFew(view, at, to, literals)
    at += literals
    to += literals
    if (at === end) break
    if (end - at < 2) corrupt('a match is cut off')
    const distance = view.getUint16(at, true)
    at += 2
    let length = (token & 15) + MATCH_MIN
    if (length === LENGTH_GOES_ON + MATCH_MIN) {
      const more = longLength(view, at, end)
      at += bytesOfLength(more)
      length = more + MATCH_MIN
    }
    if (end - at <= LITERALS_LAST && !isStored) corrupt('a block must end with five literals')
    if (distance === 0 || distance > to - start || length > limit - to)
      corrupt('a match exceeds its block')
    copyOutput(view, to - distance, to, length)
    to += length
  }
  return to
}

/** Reads a length that does not fit into four bits: each byte of 255 is followed by another one. */
function longLength(view: DataView, from: number, end: number): number {
  let length = LENGTH_GOES_ON
  for (let at = from; at < end; at++) {
    const byte = view.getUint8(at)
    length += byte
    if (byte !== 255) return length
  }
  return corrupt('a length is cut off')
}

const bytesOfLength = (length: number): number => (((length - LENGTH_GOES_ON) / 255) | 0) + 1
