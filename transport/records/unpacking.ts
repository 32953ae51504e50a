/**
 * Shared by LZ4 and Snappy: copies literals, and repeats earlier output.
 *
 * These functions run for each few bytes of compressed records. The callers check that input and
 * output are large enough, so nothing is checked here again.
 */

/** Up to this many bytes, a loop is faster than a native copy. */
const LOOP_MAX = 32
/** The same for a copy that overlaps itself. */
const FILL_FROM = 256

/** Reads two bytes, the lower one first. `Buffer.readUInt16LE` takes longer. */
export const uint16 = (packed: Buffer, at: number): number => packed[at]! | (packed[at + 1]! << 8)

export function takeLiterals(
  packed: Buffer,
  at: number,
  out: Buffer,
  to: number,
  length: number,
): void {
  if (length > LOOP_MAX) packed.copy(out, to, at, at + length)
  else for (let i = 0; i < length; i++) out[to + i] = packed[at + i]!
}

/**
 * @param distance back from `to`; an overlapping copy repeats the bytes that it has just written
 */
export function takeEarlier(out: Buffer, to: number, distance: number, length: number): void {
  const from = to - distance
  if (length > LOOP_MAX && length <= distance) out.copyWithin(to, from, from + length)
  else if (length > FILL_FROM) out.fill(out.subarray(from, to), to, to + length)
  else for (let i = 0; i < length; i++) out[to + i] = out[from + i]!
}
