/**
 * Snappy: single blocks, as librdkafka sends them, and the framed stream of Java's clients.
 *
 * Source: snappy's format description, and xerial's SnappyOutputStream for the frames. Frames that
 *         we write have blocks of 32 KiB, like Kafka's own. Compressed bytes come from clients, so
 *         each step is checked against the available input and the announced size.
 */
import { snappyCompressor } from 'hysnappy'
import { refuse } from '../protocol/errors.ts'
import { copy, unpacked, viewWithRoom } from './unpacking.ts'

const FRAME_MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0])
/** The magic bytes, and two int32: the version and the lowest compatible version. */
const FRAME_HEADER_BYTES = 16
const FRAME_VERSION = 1
const BLOCK_BYTES = 32 * 1024
/** Three bytes can repeat 64 earlier bytes, so a block grows at most by this factor. */
const EXPANSION_MAX = 22

const LITERAL = 0
const SHORT_COPY = 1
const FAR_COPY = 3

const corrupt = (what: string): never => refuse('CORRUPT_MESSAGE', `snappy: ${what}`)

let compressBlock: ((plain: Uint8Array) => Uint8Array) | undefined

export function compressSnappy(plain: Buffer): Buffer {
  const header = Buffer.alloc(FRAME_HEADER_BYTES)
  FRAME_MAGIC.copy(header)
  header.writeInt32BE(FRAME_VERSION, 8)
  header.writeInt32BE(FRAME_VERSION, 12)
  const chunks: Uint8Array[] = [header]
  compressBlock ??= snappyCompressor()
  for (let at = 0; at < plain.length; at += BLOCK_BYTES) {
    const block = compressBlock(plain.subarray(at, at + BLOCK_BYTES))
    const length = Buffer.allocUnsafe(4)
    length.writeInt32BE(block.length)
    chunks.push(length, block)
  }
  return Buffer.concat(chunks)
}

/** @throws KafkaError CORRUPT_MESSAGE if it is not snappy, or exceeds `maxBytes` unpacked */
export function decompressSnappy(packed: Buffer, maxBytes: number): Buffer {
  const isFramed = packed.length >= FRAME_HEADER_BYTES && packed.subarray(0, 8).equals(FRAME_MAGIC)
  const blocks = isFramed ? framedBlocks(packed) : [blockAt(packed, 0, packed.length)]
  const total = blocks.reduce((sum, { size }) => sum + size, 0)
  if (total > maxBytes) corrupt(`the records have ${total} bytes, the limit is ${maxBytes}`)
  return unpacked(packed, (start) => {
    const view = viewWithRoom(start, total)
    return blocks.reduce((to, block) => unpackBlock(view, block, to), start)
  })
}

/** The positions of a block's elements, and its announced unpacked size. */
type Block = { from: number; end: number; size: number }

function framedBlocks(packed: Buffer): Block[] {
  const blocks: Block[] = []
  for (let at = FRAME_HEADER_BYTES; at < packed.length; ) {
    if (at + 4 > packed.length) corrupt('a frame is cut off')
    const length = packed.readUInt32BE(at)
    at += 4
    if (length > packed.length - at) corrupt(`a block of ${length} bytes is cut off`)
    blocks.push(blockAt(packed, at, at + length))
    at += length
  }
  return blocks
}

function blockAt(bytes: Buffer, from: number, end: number): Block {
  const block = bytes.subarray(from, end)
  const [size, start] = plainSize(block)
  if (size > block.length * EXPANSION_MAX)
    corrupt(`${block.length} bytes cannot hold the announced ${size}`)
  return { from: from + start, end, size }
}

/** Reads beyond the block's end are harmless, and are refused before they are used. @returns the end of the output */
function unpackBlock(view: DataView, { from, end, size }: Block, start: number): number {
  // V8 is much faster if it knows that these are integers.
  const limit = (start + size) | 0
  let at = from | 0
  let to = start | 0
  while (at < end) {
    const tag = view.getUint8(at++)
    const kind = tag & 3
    let length = (tag >> 2) + 1
    let source = at
    if (kind === LITERAL) {
      if (length > 60) {
        const width = length - 60
        length = ((view.getInt32(at, true) & (-1 >>> (32 - 8 * width))) + 1) | 0
        at += width
      }
      if (length <= 0 || length > end - at || length > limit - to)
        corrupt('a literal exceeds its block')
      source = at
      at += length
    } else {
      let distance = view.getUint16(at, true)
      if (kind === SHORT_COPY) {
        length = ((tag >> 2) & 7) + 4
        distance = (distance & 0xff) | ((tag >> 5) << 8)
      } else if (kind === FAR_COPY) distance = view.getInt32(at, true)
      at += kind === FAR_COPY ? 4 : kind
      if (at > end || distance <= 0 || distance > to - start || length > limit - to)
        corrupt('a copy exceeds its block')
      source = to - distance
    }
    copy(view, source, to, length)
    to += length
  }
  if (to !== limit) corrupt(`a block has ${to - start} bytes, but announces ${size}`)
  return to
}

/** @returns the announced unpacked size of a block, and the position of its elements */
function plainSize(packed: Buffer): [size: number, start: number] {
  let size = 0
  for (let at = 0, unit = 1; at < 5; at++, unit *= 128) {
    const byte = packed[at] ?? corrupt('a block has no length')
    size += (byte & 0x7f) * unit
    if (byte < 0x80) return [size, at + 1]
  }
  return corrupt('a length is beyond 32 bits')
}
