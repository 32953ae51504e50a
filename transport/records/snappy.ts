/**
 * Snappy: single blocks, as librdkafka sends them, and the framed stream of Java's clients.
 *
 * Source: snappy's format description, and xerial's SnappyOutputStream for the frames. Frames that
 *         we write have blocks of 32 KiB, like Kafka's own. Compressed bytes come from clients, so
 *         the announced sizes are checked before the library reserves memory for them.
 */
import { snappyCompressor, snappyUncompressor } from 'hysnappy'
import { allocatePooled } from '../buffer-pool.ts'
import { reject } from '../protocol/errors.ts'

const FRAME_MAGIC = Buffer.from([0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0])
/** The magic bytes, and two int32: the version and the lowest compatible version. */
const FRAME_HEADER_BYTES = 16
const FRAME_VERSION = 1
const BLOCK_BYTES = 32 * 1024
/** Three bytes can repeat 64 earlier bytes, so a block grows at most by this factor. */
const EXPANSION_MAX = 22
/** The memory of WebAssembly never shrinks, so an instance is dropped after a larger block. */
const KEPT_BYTES = 8 * 1024 * 1024

const corrupt = (what: string): never => reject('CORRUPT_MESSAGE', `snappy: ${what}`)

let compressBlock: ((plain: Uint8Array) => Uint8Array) | undefined
let uncompressBlock: ReturnType<typeof snappyUncompressor> | undefined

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
  const blocks = hasHeaderAt(packed, 0) ? framedBlocks(packed) : [blockOf(packed)]
  const total = blocks.reduce((sum, { size }) => sum + size, 0)
  if (total > maxBytes) corrupt(`the records have ${total} bytes, the limit is ${maxBytes}`)
  const plain = allocatePooled(total)
  let at = 0
  for (const block of blocks) {
    plain.set(unpackBlock(block), at)
    at += block.size
  }
  return plain
}

type Block = { bytes: Buffer; size: number }

const hasHeaderAt = (packed: Buffer, at: number): boolean =>
  packed[at] === FRAME_MAGIC[0] &&
  at + FRAME_HEADER_BYTES <= packed.length &&
  FRAME_MAGIC.equals(packed.subarray(at, at + FRAME_MAGIC.length))

/** As in Java, several streams may follow each other. */
function framedBlocks(packed: Buffer): Block[] {
  const blocks: Block[] = []
  for (let at = 0; at < packed.length;) {
    if (hasHeaderAt(packed, at)) {
      at += FRAME_HEADER_BYTES
      continue
    }
    if (at + 4 > packed.length) corrupt('a frame is cut off')
    const length = packed.readUInt32BE(at)
    at += 4
    if (length > packed.length - at) corrupt(`a block of ${length} bytes is cut off`)
    const isEmpty = length === 1 && packed[at] === 0
    if (!isEmpty) blocks.push(blockOf(packed.subarray(at, at + length)))
    at += length
  }
  return blocks
}

function blockOf(bytes: Buffer): Block {
  const size = plainSize(bytes)
  if (size > bytes.length * EXPANSION_MAX)
    corrupt(`${bytes.length} bytes cannot hold the announced ${size}`)
  return { bytes, size }
}

function unpackBlock({ bytes, size }: Block): Uint8Array {
  const uncompress = uncompressBlock ?? snappyUncompressor()
  uncompressBlock = bytes.length + size > KEPT_BYTES ? undefined : uncompress
  try {
    return uncompress(bytes, size)
  } catch (why) {
    // After a trap, the state of the instance is unknown.
    if (why instanceof Error && why.name === 'RuntimeError') uncompressBlock = undefined
    return corrupt(`a block is damaged, or does not have the announced ${size} bytes`)
  }
}

function plainSize(packed: Buffer): number {
  let size = 0
  for (let at = 0, unit = 1; at < 5; at++, unit *= 128) {
    const byte = packed[at] ?? corrupt('a block has no length')
    size += (byte & 0x7f) * unit
    if (byte < 0x80) return size
  }
  return corrupt('a length is beyond 32 bits')
}
