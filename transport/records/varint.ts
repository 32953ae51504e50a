/** Zigzag varints, as records use them. Values beyond 2^52 are rejected, in reading and writing. */
import { reject } from '../protocol/errors.ts'

const VARLONG_MAX = 2 ** 52
/** 64 bits need ten groups of seven bits. */
const VARLONG_BYTES_MAX = 10

export type ByteCursor = { bytes: Buffer; at: number; end: number }

/**
 * A hot path, so it checks the position only once. @throws KafkaError INVALID_RECORD past the end
 */
export function readByte(cursor: ByteCursor): number {
  if (cursor.at >= cursor.end) reject('INVALID_RECORD', 'a record ends too early')
  return cursor.bytes[cursor.at++]!
}

/** @throws KafkaError INVALID_RECORD past the end, wider than 64 bits or beyond 2^52 */
export function readVarlong(cursor: ByteCursor): number {
  let value = 0
  // Nearly all values fit into four bytes, for which integer operations are exact and quicker.
  for (let shift = 0; shift < 28; shift += 7) {
    const byte = readByte(cursor)
    value |= (byte & 0x7f) << shift
    if (byte < 0x80) return (value >>> 1) ^ -(value & 1)
  }
  let unit = 2 ** 28
  for (let count = 5; ; count++) {
    const byte = readByte(cursor)
    value += (byte & 0x7f) * unit
    if (byte < 0x80) break
    if (count === VARLONG_BYTES_MAX) reject('INVALID_RECORD', 'a varint has more than ten bytes')
    unit *= 128
  }
  if (value > 2 * VARLONG_MAX) reject('INVALID_RECORD', 'a varint is beyond 2^52')
  return value % 2 === 0 ? value / 2 : -(value + 1) / 2
}

/** @throws KafkaError INVALID_RECORD past the end or beyond 32 bits */
export function readVarint(cursor: ByteCursor): number {
  const value = readVarlong(cursor)
  if (value !== (value | 0)) reject('INVALID_RECORD', `${value} does not fit into an int32`)
  return value
}

const zigzag = (value: number) => (value < 0 ? -2 * value - 1 : 2 * value)

export function varintSize(value: number): number {
  if (value >= -64 && value < 64) return 1
  let size = 1
  for (let rest = zigzag(value); rest >= 128; rest = Math.floor(rest / 128)) size++
  return size
}

/** @returns the position after the value */
export function writeVarint(bytes: Buffer, at: number, value: number): number {
  if (Math.abs(value) > VARLONG_MAX) reject('INVALID_RECORD', `${value} is beyond 2^52`)
  let rest = zigzag(value)
  let p = at
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes[p++] = (rest & 0x7f) | 0x80
  bytes[p++] = rest
  return p
}
