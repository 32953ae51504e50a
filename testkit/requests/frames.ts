/**
 * Keeps small requests as the bytes in which they arrived. As objects, they would live long enough
 * to reach V8's old generation, and the heap would grow to four times its live size.
 */
import { allocatePooled, releaseBuffer } from '../../transport/buffer-pool.ts'

export const FRAME_BYTES_MAX = 1024
const BYTES = 32 * 1024
/** The time, the node and the length of the frame come before each frame. */
const [TIME_AT, NODE_AT, LENGTH_AT, FRAME_AT] = [0, 8, 12, 16]

export type Frames = ReturnType<typeof createFrames>

export function createFrames() {
  let bytes: Buffer | undefined
  let end = 0
  return {
    hasSpace: (): boolean => end + FRAME_AT + FRAME_BYTES_MAX <= BYTES,
    add(frame: Buffer, node: number, atMs: number): void {
      bytes ??= allocatePooled(BYTES)
      bytes.writeDoubleLE(atMs, end + TIME_AT)
      bytes.writeInt32LE(node, end + NODE_AT)
      bytes.writeInt32LE(frame.length, end + LENGTH_AT)
      bytes.set(frame, end + FRAME_AT)
      end += FRAME_AT + frame.length
    },
    /** The frames are valid until `drop` is called. */
    *[Symbol.iterator]() {
      for (let at = 0; bytes !== undefined && at < end;) {
        const next = at + FRAME_AT + bytes.readInt32LE(at + LENGTH_AT)
        yield {
          frame: bytes.subarray(at + FRAME_AT, next),
          node: bytes.readInt32LE(at + NODE_AT),
          atMs: bytes.readDoubleLE(at + TIME_AT),
        }
        at = next
      }
    },
    drop(): void {
      if (bytes !== undefined) releaseBuffer(bytes)
      bytes = undefined
    },
  }
}
