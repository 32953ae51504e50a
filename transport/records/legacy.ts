/**
 * Messages of formats 0 and 1, which Kafka wrote before 0.11, or later if `message.format.version`
 * said so (S17). Logs may still hold them, but nobody may produce them any more.
 *
 * Source: Kafka's LegacyRecord and AbstractLegacyRecordBatch; KIP-31 (relative offsets), KIP-32
 *         (timestamps), KIP-57 (LZ4), KIP-724.
 *
 * A message is: int64 offset, int32 length, CRC-32 of the rest, magic, attributes, in format 1 an
 * int64 timestamp, then key and value with an int32 length each. Offset, length and magic are where
 * a batch has them. A compressed message is a wrapper: its value holds other messages, and its
 * offset is that of the last one.
 */
import { xxHash32 } from 'js-xxhash'
import { reject } from '../protocol/errors.ts'
import { type Compression, decompress, UNPACKED_BYTES_MAX } from './compression.ts'
import type { RecordEntry } from './entry.ts'

export const legacyLayout = {
  length: 8,
  crc: 12,
  magic: 16,
  attributes: 17,
  timestamp: 18,
} as const

/** The size of a message without key and value, by its format. */
const V0_BYTES = 26
const V1_BYTES = 34
export const MESSAGE_BYTES_MIN = V0_BYTES
const LENGTH_BYTES = 4
const NO_TIMESTAMP = -1

const COMPRESSION = 0x07
const LOG_APPEND_TIME = 0x08
/** zstd came with format 2. */
const codecs: readonly Compression[] = ['none', 'gzip', 'snappy', 'lz4']

const corrupt = (what: string): never => reject('CORRUPT_MESSAGE', `a message ${what}`)
const isV0 = (b: Buffer, at: number) => b[at + legacyLayout.magic] === 0
const sizeOf = (b: Buffer, at: number) => legacyLayout.crc + b.readInt32BE(at + legacyLayout.length)

export const messageHeaderBytes = (b: Buffer, at: number) => (isV0(b, at) ? V0_BYTES : V1_BYTES)

/** The codec and the timestamp type, in the same bits as in a batch. */
export const messageAttributes = (b: Buffer, at: number): number =>
  (b[at + legacyLayout.attributes] ?? 0) &
  (isV0(b, at) ? COMPRESSION : COMPRESSION | LOG_APPEND_TIME)

export function messageTimestamp(b: Buffer, at: number): number {
  if (isV0(b, at)) return NO_TIMESTAMP
  const ms = Number(b.readBigInt64BE(at + legacyLayout.timestamp))
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, ms))
}

const keyAt = (b: Buffer, at: number) => at + messageHeaderBytes(b, at) - 2 * LENGTH_BYTES
const valueAt = (b: Buffer, at: number) => behind(b, keyAt(b, at))
const behind = (b: Buffer, field: number) =>
  field + LENGTH_BYTES + Math.max(0, b.readInt32BE(field))

/**
 * Whether key and value fill the message exactly. If the bytes end inside the key, it only has to
 * fit.
 *
 * @param end - of the bytes that were read; they hold the header
 */
export function areLengthsRight(b: Buffer, at: number, end: number): boolean {
  const value = valueAt(b, at)
  const next = at + sizeOf(b, at)
  if (value + LENGTH_BYTES > next) return false
  return value + LENGTH_BYTES > end || behind(b, value) === next
}

/** Checks a complete message. @throws KafkaError CORRUPT_MESSAGE */
export function checkMessage(b: Buffer, at: number) {
  const end = at + sizeOf(b, at)
  const stored = b.readUInt32BE(at + legacyLayout.crc)
  const sum = crc32(b, at + legacyLayout.magic, end)
  if (sum !== stored) corrupt(`is corrupt (stored crc = ${stored}, computed crc = ${sum})`)
  if (!areLengthsRight(b, at, end)) corrupt('has another length than its key and value')
}

/**
 * The record of a plain message, or those in a wrapper. There is at least one.
 *
 * @throws KafkaError CORRUPT_MESSAGE
 */
export function messageRecords(
  b: Buffer,
  at: number,
  unpackedBytesMax = UNPACKED_BYTES_MAX,
): RecordEntry[] {
  const outer = readMessage(b, at)
  const attributes = messageAttributes(b, at)
  const code = attributes & COMPRESSION
  if (code === 0) return [outer]
  const codec = codecs[code] ?? corrupt(`has the unknown compression type id ${code}`)
  const value = outer.value ?? corrupt('is compressed, but has no value')
  const packed = codec === 'lz4' && isV0(b, at) ? withRightChecksum(value) : value
  const inner = readMessages(decompress(codec, packed, unpackedBytesMax, true))
  const last = inner.at(-1) ?? corrupt('is compressed, but holds no messages')
  if (isV0(b, at)) return inner
  // The offsets count from the wrapper's first record. Compaction may have left gaps.
  const base = outer.offset - last.offset
  if (base < 0) corrupt(`at offset ${outer.offset} holds one at offset ${last.offset}`)
  for (const entry of inner) {
    entry.offset += base
    if (attributes & LOG_APPEND_TIME) entry.timestamp = outer.timestamp
  }
  return inner
}

function readMessages(plain: Buffer): RecordEntry[] {
  const entries: RecordEntry[] = []
  for (let at = 0; at < plain.length; at += sizeOf(plain, at)) {
    entries.push(readMessage(plain, at))
    if (messageAttributes(plain, at) & COMPRESSION) corrupt('inside a wrapper is compressed')
  }
  return entries
}

function readMessage(b: Buffer, at: number): RecordEntry {
  const left = b.length - at
  if (left < messageHeaderBytes(b, at) || sizeOf(b, at) > left) corrupt('is cut off')
  if (!areLengthsRight(b, at, b.length)) corrupt('has another length than its key and value')
  const offset = Number(b.readBigInt64BE(at))
  if (!Number.isSafeInteger(offset)) corrupt(`has the offset ${offset}, beyond 2^53 - 1`)
  const field = (from: number) =>
    b.readInt32BE(from) < 0 ? null : b.subarray(from + LENGTH_BYTES, behind(b, from))
  const timestamp = messageTimestamp(b, at)
  return { offset, timestamp, key: field(keyAt(b, at)), value: field(valueAt(b, at)), headers: [] }
}

const LZ4_FLAGS = 4
const LZ4_CONTENT_SIZE = 0x08

/** In format 0, Kafka computed the LZ4 header checksum over the wrong bytes, so readers ignore it. */
function withRightChecksum(frame: Buffer): Buffer {
  const end = (frame[LZ4_FLAGS] ?? 0) & LZ4_CONTENT_SIZE ? 14 : 6
  if (frame.length <= end) return frame
  const copy = Buffer.from(frame)
  copy[end] = xxHash32(copy.subarray(LZ4_FLAGS, end)) >> 8
  return copy
}

/** Built on first use, since most nodes never meet such a message. */
let crcTable: Int32Array | undefined

/** The CRC-32 of IEEE 802.3. The playground bundles this file, so it cannot take that of node:zlib. */
function crc32(b: Buffer, start: number, end: number): number {
  crcTable ??= Int32Array.from({ length: 256 }, (_, byte) => {
    let crc = byte
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0xedb88320 : crc >>> 1
    return crc
  })
  let crc = -1
  for (let p = start; p < end; p++) crc = (crc >>> 8) ^ crcTable[(crc ^ b[p]!) & 0xff]!
  return ~crc >>> 0
}
