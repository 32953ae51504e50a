/**
 * Zstandard, with Node's own implementation. The same library as WebAssembly decompresses batches of many
 * frames, and stored batches that Node rejects. It is loaded for the first such batch.
 *
 * Kafka's frames do not announce their unpacked size, so the output grows up to the limit.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { concatBuffers } from '../../util/concat-buffers.ts'
import { allocatePooled } from '../buffer-pool.ts'
import { KafkaError, reject } from '../protocol/errors.ts'
import { chunkFor } from './unpacking.ts'
import { type DecompressFrame, reusedZstdDecoder, SINGLE_SEGMENT } from './zstd-decoder.ts'

/** The exports of the WebAssembly module. Addresses and sizes are numbers. */
type Wasm = {
  HEAPU8: Uint8Array
  _malloc(bytes: number): number
  _free(address: number): void
  _ZSTD_decompress(to: number, capacity: number, from: number, bytes: number): number
  _ZSTD_isError(code: number): number
}
type Loader = Wasm & {
  instantiateWasm?: (imports: object, receive: (instance: object) => unknown) => unknown
  init(bytes: Buffer): void
}

/** Node has WebAssembly, but its types do not. Only what is used here is declared. */
declare const WebAssembly: {
  Module: new (bytes: Buffer) => object
  Instance: new (module: object, imports: object) => object
}

/** The default level of Kafka and of the library. */
const LEVEL = 3
/** ZSTD_error_dstSize_tooSmall. The library returns it as a negative number. */
const OUTPUT_TOO_SMALL = -70
/** Few batches shrink more. */
const USUAL_RATIO = 8
const FIRST_OUTPUT_BYTES = 64 * 1024
/** Each frame costs a call and memory. Clients send one frame, but a batch could hold 100,000. */
const FRAMES_MAX = 16

let decompressFrame: DecompressFrame | undefined

/** Takes the frames one by one, because each must have a window that Java's consumers accept. */
function decompressFrames(packed: Buffer, maxBytes: number): Buffer {
  const frames = framesOf(packed)
  if (frames.length > FRAMES_MAX) return decompressUnchecked(packed, maxBytes)
  decompressFrame ??= reusedZstdDecoder() ?? zstdDecompressSync
  const parts: Buffer[] = []
  let left = maxBytes
  for (const frame of frames) {
    const chunkSize = chunkFor(frame, (announcedSize(frame) ?? USUAL_RATIO * frame.length) + 1)
    const plain = decompressFrame(frame, { chunkSize, maxOutputLength: Math.max(1, left) })
    left -= plain.length
    if (left < 0) throw new RangeError(`the records have more than ${maxBytes} bytes`)
    parts.push(plain)
  }
  return concatBuffers(parts)
}

let loadedWasm: Wasm | undefined

/** The WebAssembly library accepts more than consumers do. */
function decompressUnchecked(packed: Buffer, maxBytes: number): Buffer {
  loadedWasm ??= loadWasm()
  for (let capacity = Math.max(FIRST_OUTPUT_BYTES, USUAL_RATIO * packed.length); ; capacity *= 4) {
    const plain = decompressWithin(loadedWasm, packed, Math.min(capacity, maxBytes))
    if (plain !== undefined) return plain
    if (capacity >= maxBytes) throw new RangeError(`the records have more than ${maxBytes} bytes`)
  }
}

/** @returns undefined if the output does not fit */
function decompressWithin(wasm: Wasm, packed: Buffer, capacity: number): Buffer | undefined {
  const from = wasm._malloc(packed.length)
  const to = wasm._malloc(capacity)
  try {
    if (from === 0 || to === 0) throw new RangeError(`no memory for ${capacity} bytes`)
    wasm.HEAPU8.set(packed, from)
    const size = wasm._ZSTD_decompress(to, capacity, from, packed.length)
    if (size === OUTPUT_TOO_SMALL) return undefined
    if (wasm._ZSTD_isError(size) !== 0) throw new RangeError(`zstd error ${size}`)
    const output = allocatePooled(size)
    output.set(wasm.HEAPU8.subarray(to, to + size))
    return output
  } finally {
    wasm._free(from)
    wasm._free(to)
  }
}

function loadWasm(): Wasm {
  const require = createRequire(import.meta.url)
  const dir = dirname(require.resolve('@bokuweb/zstd-wasm'))
  const { Module } = require(join(dir, 'module.js')) as { Module: Loader }
  // Instantiate synchronously, because the validation of a batch cannot wait for a promise.
  Module.instantiateWasm = (imports, receive) => {
    const bytes = readFileSync(join(dir, 'zstd.wasm'))
    return receive(new WebAssembly.Instance(new WebAssembly.Module(bytes), imports))
  }
  Module.init(Buffer.alloc(0))
  return Module
}

export const compressZstd = (plain: Buffer, level = LEVEL): Buffer =>
  zstdCompressSync(plain, { params: { [constants.ZSTD_c_compressionLevel]: level } })

/** On Node 20, earlier releases accepted every batch that the WebAssembly library can read. */
function decompressStored(packed: Buffer, maxBytes: number): Buffer {
  try {
    return decompressFrames(packed, maxBytes)
  } catch (error) {
    // WebAssembly would keep the memory of a second attempt that reaches the limit.
    if ((error as NodeJS.ErrnoException).code === 'ERR_BUFFER_TOO_LARGE') throw error
  }
  return decompressUnchecked(packed, maxBytes)
}

/** @throws KafkaError CORRUPT_MESSAGE if it is not zstd, or exceeds `maxBytes` unpacked */
export function decompressZstd(packed: Buffer, maxBytes: number, isStored: boolean): Buffer {
  const announced = announcedSize(packed)
  if (announced !== undefined && announced > maxBytes) {
    reject('CORRUPT_MESSAGE', `zstd: the records have ${announced} bytes, the limit is ${maxBytes}`)
  }
  try {
    return isStored ? decompressStored(packed, maxBytes) : decompressFrames(packed, maxBytes)
  } catch (cause) {
    throw new KafkaError('CORRUPT_MESSAGE', 'zstd cannot decompress the records', cause)
  }
}

const MAGIC = 0xfd2fb528
/** The last four bits may have any value. */
const SKIPPABLE_MAGIC = 0x184d2a50
const CHECKSUM = 0x04
/** Java's consumers unpack as a stream, which rejects a larger window. */
const WINDOW_BYTES_MAX = 2 ** 27
const BLOCK_BYTES_MAX = 128 * 1024

/** The frames that have content. @throws RangeError if a consumer could not read them */
function framesOf(packed: Buffer): Buffer[] {
  const frames: Buffer[] = []
  for (let at = 0, end = 0; at < packed.length; at = end) {
    const magic = packed.readUInt32LE(at)
    const isSkippable = (magic & ~0x0f) === SKIPPABLE_MAGIC
    if (!isSkippable && magic !== MAGIC) throw new RangeError('the bytes are no frame')
    end = isSkippable ? at + 8 + packed.readUInt32LE(at + 4) : frameEnd(packed, at)
    if (end > packed.length) throw new RangeError('a frame is cut off')
    if (!isSkippable) frames.push(packed.subarray(at, end))
  }
  return frames
}

function blockBytesMax(packed: Buffer, start: number): number {
  if (packed.readUInt8(start + 4) & SINGLE_SEGMENT) return BLOCK_BYTES_MAX
  const descriptor = packed.readUInt8(start + 5)
  const windowBytes = 2 ** (10 + (descriptor >> 3)) * (1 + (descriptor & 7) / 8)
  if (windowBytes > WINDOW_BYTES_MAX) throw new RangeError(`a window of ${windowBytes} bytes`)
  return Math.min(windowBytes, BLOCK_BYTES_MAX)
}

/** The position and the length of a frame's content-size field. */
function sizeField(packed: Buffer, start: number): { at: number; width: number } {
  const descriptor = packed.readUInt8(start + 4)
  const isSingleSegment = (descriptor & SINGLE_SEGMENT) !== 0
  const flag = descriptor >> 6
  const dictionaryIdBytes = (1 << (descriptor & 3)) >> 1
  const at = start + 5 + (isSingleSegment ? 0 : 1) + dictionaryIdBytes
  // A field of one byte exists only in single-segment frames.
  return { at, width: flag === 0 && !isSingleSegment ? 0 : 1 << flag }
}

/** The position after the last block and the optional checksum. */
function frameEnd(packed: Buffer, start: number): number {
  const { at: sizeAt, width } = sizeField(packed, start)
  const bytesMax = blockBytesMax(packed, start)
  let at = sizeAt + width
  for (let isLast = false; !isLast;) {
    const header = packed.readUIntLE(at, 3)
    isLast = (header & 1) !== 0
    if (header >>> 3 > bytesMax) throw new RangeError('a block exceeds the window')
    const isRepeatedByte = (header & 6) === 2
    at += 3 + (isRepeatedByte ? 1 : header >>> 3)
  }
  if (packed.readUInt8(start + 4) & CHECKSUM) at += 4
  return at
}

/** The unpacked size that the first frame announces, if any. */
function announcedSize(packed: Buffer): number | undefined {
  if (packed.length < 6 || packed.readUInt32LE(0) !== MAGIC) return undefined
  const { at, width } = sizeField(packed, 0)
  if (width === 0 || at + width > packed.length) return undefined
  if (width === 8) return Number(packed.readBigUInt64LE(at))
  return packed.readUIntLE(at, width) + (width === 2 ? 256 : 0)
}
