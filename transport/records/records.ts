/**
 * The records in a batch. They are decoded only where needed (control batches, coordinators,
 * validation), and encoded for batches that this node writes itself.
 *
 * Source: Kafka's message format v2. Keys, values and headers are subarrays of the batch or of its
 *         unpacked records, so they are valid only as long as that memory is not reused.
 */
import { reject } from '../protocol/errors.ts'
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  baseTimestamp,
  batchSize,
  compression,
  encodeAttributes,
  isLegacy,
  maxTimestamp,
  NONE,
  recordCount,
  type TimestampType,
  timestampType,
  writeHeader,
} from './batch.ts'
import { type Compression, compress, decompress, UNPACKED_BYTES_MAX } from './compression.ts'
import type { RecordEntry, RecordHeader } from './entry.ts'
import { messageRecords } from './legacy.ts'
import {
  type ByteCursor,
  readByte,
  readVarint,
  readVarlong,
  varintSize,
  writeVarint,
} from './varint.ts'

/**
 * The records of the batch at a position, in order.
 *
 * @param unpackedBytesMax - limit of its records once unpacked
 * @throws KafkaError INVALID_RECORD or CORRUPT_MESSAGE; records before the faulty one are valid
 */
export function* batchRecords(
  b: Buffer,
  at: number,
  unpackedBytesMax = UNPACKED_BYTES_MAX,
): Generator<RecordEntry, void> {
  if (isLegacy(b, at)) return yield* messageRecords(b, at, unpackedBytesMax)
  const packed = b.subarray(at + BATCH_HEADER_BYTES, at + batchSize(b, at))
  yield* unpackedRecords(b, at, decompress(compression(b, at), packed, unpackedBytesMax, true))
}

/** For callers that have the unpacked bytes. Throws as `batchRecords` does. */
export function* unpackedRecords(
  b: Buffer,
  at: number,
  bytes: Buffer,
): Generator<RecordEntry, void> {
  const cursor: ByteCursor = { bytes, at: 0, end: bytes.length }
  const base = { offset: baseOffset(b, at), timestamp: baseTimestamp(b, at) }
  const stamped = timestampType(b, at) === 'LogAppendTime' ? maxTimestamp(b, at) : undefined
  for (let left = recordCount(b, at); left > 0; left--) {
    const entry = readRecord(cursor, base)
    if (stamped !== undefined) entry.timestamp = stamped
    yield entry
  }
  if (cursor.at !== bytes.length) {
    reject('INVALID_RECORD', `${bytes.length - cursor.at} bytes follow the last record`)
  }
}

function readRecord(cursor: ByteCursor, base: { offset: number; timestamp: number }): RecordEntry {
  cursor.end = cursor.bytes.length
  const length = readVarint(cursor)
  if (length < 0 || length > cursor.bytes.length - cursor.at) {
    const left = cursor.bytes.length - cursor.at
    reject('INVALID_RECORD', `a record has ${length} bytes, but only ${left} are left`)
  }
  cursor.end = cursor.at + length
  readByte(cursor) // the attributes have no meaning yet
  const timestamp = base.timestamp + readVarlong(cursor)
  const offset = base.offset + readVarint(cursor)
  const key = readBytes(cursor)
  const value = readBytes(cursor)
  const headers = readHeaders(cursor)
  if (cursor.at !== cursor.end) reject('INVALID_RECORD', 'a record has bytes after its headers')
  return { offset, timestamp, key, value, headers }
}

function readBytes(cursor: ByteCursor): Buffer | null {
  const length = readVarint(cursor)
  if (length < 0) return null
  if (length > cursor.end - cursor.at)
    reject('INVALID_RECORD', `a field of ${length} bytes exceeds its record`)
  cursor.at += length
  return cursor.bytes.subarray(cursor.at - length, cursor.at)
}

function readHeaders(cursor: ByteCursor): RecordHeader[] {
  const count = readVarint(cursor)
  // A header has at least two bytes.
  if (count < 0 || count * 2 > cursor.end - cursor.at) {
    reject('INVALID_RECORD', `${count} headers do not fit into ${cursor.end - cursor.at} bytes`)
  }
  const headers: RecordHeader[] = []
  for (let left = count; left > 0; left--) {
    const key = readBytes(cursor) ?? reject('INVALID_RECORD', 'a record header has no key')
    headers.push({ key: key.toString('utf8'), value: readBytes(cursor) })
  }
  return headers
}

export type NewRecord = {
  key: Buffer | null
  value: Buffer | null
  headers?: RecordHeader[]
  timestamp: number
  /** Set this where compaction left gaps. If absent, it is the previous offset + 1. */
  offset?: number
}

export type NewBatch = {
  baseOffset: number
  leaderEpoch: number
  records: NewRecord[]
  compression?: Compression
  timestampType?: TimestampType
  isTransactional?: boolean
  isControl?: boolean
  producerId?: number
  producerEpoch?: number
  baseSequence?: number
}

/** Encodes one batch with its CRC. It must have at least one record. */
export function encodeBatch(batch: NewBatch): Buffer {
  const first =
    batch.records[0] ?? reject('INVALID_RECORD', 'a record batch needs at least one record')
  const { whole, lastOffsetDelta, maxTimestamp } = encodeRecords(batch, first.timestamp)
  const codec = batch.compression ?? 'none'
  const out = codec === 'none' ? whole : packed(codec, whole)
  writeHeader(out, 0, out.length, {
    baseOffset: batch.baseOffset,
    partitionLeaderEpoch: batch.leaderEpoch,
    attributes: encodeAttributes({
      compression: codec,
      timestampType: batch.timestampType ?? 'CreateTime',
      isTransactional: batch.isTransactional ?? false,
      isControl: batch.isControl ?? false,
      hasDeleteHorizon: false,
    }),
    lastOffsetDelta,
    baseTimestamp: first.timestamp,
    maxTimestamp,
    producerId: batch.producerId ?? NONE,
    producerEpoch: batch.producerEpoch ?? NONE,
    baseSequence: batch.baseSequence ?? NONE,
    recordCount: batch.records.length,
  })
  return out
}

function packed(codec: Compression, whole: Buffer): Buffer {
  const records = compress(codec, whole.subarray(BATCH_HEADER_BYTES))
  const out = Buffer.allocUnsafe(BATCH_HEADER_BYTES + records.length)
  records.copy(out, BATCH_HEADER_BYTES)
  return out
}

/** Leaves room for the header. It makes no object for a record, since a producer may encode millions. */
function encodeRecords({ records, baseOffset }: NewBatch, baseTimestamp: number) {
  const sizes: number[] = []
  let bytes: number = BATCH_HEADER_BYTES
  let offsetDelta = -1
  let maxTimestamp: number = NONE
  for (const record of records) {
    offsetDelta = record.offset === undefined ? offsetDelta + 1 : record.offset - baseOffset
    maxTimestamp = Math.max(maxTimestamp, record.timestamp)
    const size = bodySize(record, record.timestamp - baseTimestamp, offsetDelta)
    sizes.push(size)
    bytes += varintSize(size) + size
  }
  const whole = Buffer.allocUnsafe(bytes)
  let p: number = BATCH_HEADER_BYTES
  let index = 0
  offsetDelta = -1
  for (const record of records) {
    offsetDelta = record.offset === undefined ? offsetDelta + 1 : record.offset - baseOffset
    p = writeVarint(whole, p, sizes[index++] ?? 0)
    p = writeBody(whole, p, record, record.timestamp - baseTimestamp, offsetDelta)
  }
  return { whole, lastOffsetDelta: offsetDelta, maxTimestamp }
}

const bytesSize = (bytes: Buffer | null) =>
  bytes === null ? varintSize(NONE) : varintSize(bytes.length) + bytes.length

function bodySize(record: NewRecord, timestampDelta: number, offsetDelta: number): number {
  const headers = record.headers ?? []
  let size = 1 + varintSize(timestampDelta) + varintSize(offsetDelta)
  size += bytesSize(record.key) + bytesSize(record.value) + varintSize(headers.length)
  for (const { key, value } of headers) {
    const length = Buffer.byteLength(key)
    size += varintSize(length) + length + bytesSize(value)
  }
  return size
}

function writeBody(
  b: Buffer,
  at: number,
  record: NewRecord,
  timestampDelta: number,
  offsetDelta: number,
): number {
  const headers = record.headers ?? []
  let p = at
  b[p++] = 0
  p = writeVarint(b, p, timestampDelta)
  p = writeVarint(b, p, offsetDelta)
  p = writeBytes(b, p, record.key)
  p = writeBytes(b, p, record.value)
  p = writeVarint(b, p, headers.length)
  for (const { key, value } of headers) {
    p = writeVarint(b, p, Buffer.byteLength(key))
    p += b.write(key, p)
    p = writeBytes(b, p, value)
  }
  return p
}

function writeBytes(b: Buffer, at: number, bytes: Buffer | null): number {
  if (bytes === null) return writeVarint(b, at, NONE)
  const p = writeVarint(b, at, bytes.length)
  b.set(bytes, p)
  return p + bytes.length
}
