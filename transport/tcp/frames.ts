/**
 * Cuts a stream into Kafka's frames: an int32 length, followed by that many bytes.
 *
 * A large frame is read directly into its final Buffer. Memory is reserved for received bytes, not for the
 * announced length (W1; KAFKA-14063). Small frames are copied from a shared scratch buffer. A frame's memory is
 * reused only after all its users have released it (S12; KAFKA-19012).
 */
import { allocatePooled, releaseBuffer, retainBuffer } from '../buffer-pool.ts'
import { LARGE_BYTES, type LargeFrame } from './socket.ts'

const scratch = Buffer.allocUnsafeSlow(64 * 1024)
const LENGTH_BYTES = 4
/** Do not read directly into less space than this, since more bytes may have arrived. */
const DIRECT_FROM = 8 * 1024
/** How much memory to reserve for a frame, as a multiple of its received bytes, and the minimum. */
const RESERVED_TIMES = 4
const RESERVED_MIN = 1024

/** The announced length is negative or above the limit. */
export class FrameError extends Error {}

/** How much memory to reserve for a frame after `received` bytes of it. */
const bytesToReserve = (declared: number, received: number): number =>
  Math.min(declared, Math.max(RESERVED_MIN, received * RESERVED_TIMES))

export type FrameReader = ReturnType<typeof frameReader>

/**
 * @param limit - called for each frame, since it may rise after authentication
 * @param isResponse - reserves the whole length at once, which saves a copy
 */
export function frameReader(limit: number | (() => number), isResponse = false) {
  const frameBytesMax = typeof limit === 'number' ? () => limit : limit
  const whole: Buffer[] = []
  /** The frame that is being received, as far as memory is reserved for it. */
  let frame: Buffer | undefined
  /** Collects the length prefix while `frame` is undefined. */
  const prefix = Buffer.allocUnsafe(LENGTH_BYTES)
  let declared = 0
  let arrived = 0
  let completed = 0
  /** The value of `completed` when `begunLarge` last returned a frame. */
  let announced = -1
  let rejection: FrameError | undefined

  function checked(length: number): number {
    if (length >= 0 && length <= frameBytesMax()) return length
    rejection = new FrameError(
      `invalid receive: a frame of ${length} bytes, the limit is ${frameBytesMax()}`,
    )
    return -1
  }

  function reserve(bytes: number): void {
    moveTo(allocatePooled(isResponse ? declared : bytesToReserve(declared, bytes)))
  }

  function moveTo(memory: Buffer): void {
    if (frame !== undefined) {
      frame.copy(memory, 0, 0, arrived)
      releaseBuffer(frame)
    }
    frame = memory
  }

  function arrive(bytes: number): void {
    arrived += bytes
    if (frame === undefined || arrived < declared) return
    whole.push(frame)
    completed++
    frame = undefined
    arrived = 0
  }

  /** The end of the last complete frame within the bytes. */
  function endOfWhole(bytes: Buffer, from: number): number {
    let at = from
    while (bytes.length - at >= LENGTH_BYTES) {
      const length = checked(bytes.readInt32BE(at))
      if (length < 0 || length > bytes.length - at - LENGTH_BYTES) return at
      at += LENGTH_BYTES + length
    }
    return at
  }

  /** Frames that arrived together share one Buffer. */
  function takeWhole(bytes: Buffer, from: number, to: number): void {
    const own = allocatePooled(to - from)
    bytes.copy(own, 0, from, to)
    for (let at = 0; at < own.length;) {
      const begin = at + LENGTH_BYTES
      at = begin + own.readInt32BE(at)
      whole.push(own.subarray(begin, at))
      if (at < own.length) retainBuffer(own)
    }
  }

  function begin(bytes: Buffer, from: number): number {
    const copied = bytes.copy(prefix, arrived, from)
    arrived += copied
    if (arrived < LENGTH_BYTES) return from + copied
    declared = checked(prefix.readInt32BE(0))
    arrived = 0
    if (declared === 0) whole.push(Buffer.alloc(0))
    else if (declared > 0) reserve(Math.min(declared, bytes.length - from - copied))
    return from + copied
  }

  function take(bytes: Buffer): void {
    let at = 0
    while (at < bytes.length && rejection === undefined) {
      if (frame !== undefined) {
        if (arrived === frame.length) reserve(arrived + bytes.length - at)
        const copied = bytes.copy(frame, arrived, at)
        at += copied
        arrive(copied)
        continue
      }
      const end = arrived === 0 ? endOfWhole(bytes, at) : at
      if (end > at) takeWhole(bytes, at, end)
      at = end < bytes.length && rejection === undefined ? begin(bytes, end) : end
    }
  }

  return {
    /** The memory for the next bytes. Fill it before any other reader runs. */
    freeSpace(): Buffer {
      if (frame === undefined || frame.length - arrived < DIRECT_FROM) return scratch
      return frame.subarray(arrived)
    },
    /** Call this after reading into the last `freeSpace`. */
    filled(space: Uint8Array, bytes: number): void {
      if (space === scratch) take(scratch.subarray(0, bytes))
      else arrive(bytes)
    },
    /** Releases the unused memory of a paused frame. The last `freeSpace` becomes invalid. */
    shrink(): void {
      if (frame !== undefined && frame.length > scratch.length && arrived <= scratch.length)
        moveTo(allocatePooled(arrived))
    },
    /** Adds bytes that were read elsewhere. */
    push: take,
    /**
     * The next complete frame, if any. @throws FrameError after all earlier frames were returned
     */
    next(): Buffer | undefined {
      const next = whole.shift()
      if (next === undefined && rejection !== undefined) throw rejection
      return next
    },
    hasNext: (): boolean => whole.length > 0,
    /** The length of the frame that is being received, and how much of it is there. */
    progress: () => (frame === undefined ? undefined : { declared, arrived }),
    /** Returns each large request once, when its first kilobytes have arrived. */
    begunLarge(): LargeFrame | undefined {
      if (frame === undefined || declared <= LARGE_BYTES) return undefined
      if (arrived < DIRECT_FROM || announced === completed) return undefined
      announced = completed
      return { apiKey: frame.readInt16BE(0), bytes: declared }
    },
    /** The number of frames that arrived in several parts and are complete. */
    completed: (): number => completed,
    isWithinFrame: (): boolean => frame !== undefined || arrived > 0,
  }
}
