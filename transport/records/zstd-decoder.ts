/**
 * Reuses Node's zstd decoders. `zstdDecompressSync` allocates a decoder and an output for each
 * call, and that much external memory causes full garbage collections.
 *
 * Only private fields of Node's stream let it work synchronously, so callers need a fallback.
 */
import { createZstdDecompress, type ZstdDecompress } from 'node:zlib'
import { concatBuffers } from '../../util/concat-buffers.ts'
import { allocatePooled } from '../buffer-pool.ts'

type Range = [bytes: Buffer, from: number, length: number]

type Decoder = ZstdDecompress & {
  _handle: { writeSync(flush: number, ...inputAndOutput: [...Range, ...Range]): void }
  /** The bytes that the last call has left of its output, and of its input. */
  _writeState: [number, number]
}

/**
 * The signature of `zstdDecompressSync`.
 *
 * @param frame - exactly one whole frame. A part of one would be continued by the next call.
 */
export type DecompressFrame = (
  frame: Buffer,
  options: { chunkSize: number; maxOutputLength: number },
) => Buffer

/** ZSTD_e_continue. */
const NO_FLUSH = 0
/** A decoder keeps the window of its last frame, so it is replaced after a larger output. */
const KEPT_BYTES_MAX = 4 * 1024 * 1024
const DECODERS_MAX = 8
/** A frame with the content "a". */
const SAMPLE_FRAME = '28b52ffd200109000061'

export const SINGLE_SEGMENT = 0x20

/**
 * Each size of window has its own decoder. With the larger buffer of an earlier frame, a decoder would accept
 * matches beyond the window, which consumers reject.
 */
const windowDescriptor = (frame: Buffer): number =>
  frame.readUInt8(4) & SINGLE_SEGMENT ? -1 : frame.readUInt8(5)

function decode(decoder: Decoder, ...[frame, options]: Parameters<DecompressFrame>): Buffer {
  const { chunkSize, maxOutputLength } = options
  const parts: Buffer[] = []
  let [outputLeft, inputLeft, bytes] = [0, frame.length, 0]
  while (outputLeft === 0) {
    const output = allocatePooled(chunkSize)
    const from = frame.length - inputLeft
    decoder._handle.writeSync(NO_FLUSH, frame, from, inputLeft, output, 0, chunkSize)
    if (decoder.destroyed) throw decoder.errored
    outputLeft = decoder._writeState[0]
    inputLeft = decoder._writeState[1]
    parts.push(output.subarray(0, chunkSize - outputLeft))
    bytes += chunkSize - outputLeft
    if (bytes > maxOutputLength) {
      const error = new RangeError(`the records have more than ${maxOutputLength} bytes`)
      throw Object.assign(error, { code: 'ERR_BUFFER_TOO_LARGE' })
    }
  }
  if (inputLeft > 0) throw new RangeError('bytes follow the end of a frame')
  return concatBuffers(parts)
}

/** @returns undefined if this runtime's stream works differently */
export function reusedZstdDecoder(): DecompressFrame | undefined {
  const kept = new Map<number, Decoder>()

  const decompress: DecompressFrame = (frame, options) => {
    const window = windowDescriptor(frame)
    // `decode` throws the error that the stream emits later.
    const decoder = kept.get(window) ?? (createZstdDecompress().on('error', () => {}) as Decoder)
    kept.delete(window)
    try {
      const plain = decode(decoder, frame, options)
      if (plain.length <= KEPT_BYTES_MAX) keep(window, decoder)
      return plain
    } finally {
      if (!kept.has(window)) decoder.destroy()
    }
  }

  /** The map is in the order of last use, so the least recently used decoder is evicted. */
  function keep(window: number, decoder: Decoder): void {
    const [oldest] = kept.set(window, decoder)
    if (oldest === undefined || kept.size <= DECODERS_MAX) return
    kept.delete(oldest[0])
    oldest[1].destroy()
  }

  const sample = () =>
    decompress(Buffer.from(SAMPLE_FRAME, 'hex'), { chunkSize: 2, maxOutputLength: 1 })
  try {
    return `${sample()}${sample()}` === 'aa' ? decompress : undefined
  } catch {
    return undefined
  }
}
