/**
 * Record batches of format v2 in a Buffer: reads header fields in place, checks them, and changes
 * the few fields that a broker sets. Nothing here allocates memory for a batch.
 *
 * Source: KIP-98 and Kafka's message format. A record set is a sequence of batches. Each function
 *         takes a record set and the position of one batch in it. The CRC covers everything from
 *         the attributes on, so base offset and leader epoch can change without it.
 *
 * A message of format 0 or 1 (`legacy.ts`) reads like a batch without producer and leader epoch. A
 * compressed one has only its last offset in its header: for its base offset and its count, it must
 * be complete, and it is unpacked.
 */
import { reject } from '../protocol/errors.ts'
import type { Compression } from './compression.ts'
import { crc32c } from './crc32c.ts'
import {
  checkMessage,
  legacyLayout,
  MESSAGE_BYTES_MIN,
  messageAttributes,
  messageHeaderBytes,
  messageRecords,
  messageTimestamp,
} from './legacy.ts'

/** The positions of the header fields, in bytes from the start of the batch. */
export const batchLayout = {
  baseOffset: 0,
  batchLength: 8,
  partitionLeaderEpoch: 12,
  magic: 16,
  crc: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  recordCount: 57,
  records: 61,
} as const

/** The size of base offset and length, from which the position of the next batch follows. */
export const LOG_OVERHEAD = 12
export const BATCH_HEADER_BYTES = batchLayout.records
export const MAGIC = 2
/** Means "no timestamp", "no producer" or "no sequence". */
export const NONE = -1
/** The shortest record: the attributes and six varints of one byte. */
const RECORD_BYTES_MIN = 7

const COMPRESSION = 0x07
const LOG_APPEND_TIME = 0x08
const TRANSACTIONAL = 0x10
const CONTROL = 0x20
const DELETE_HORIZON = 0x40

export type TimestampType = 'CreateTime' | 'LogAppendTime'
/** Codecs at the index of their code, for batches and configurations. */
export const compressions: readonly Compression[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

export type AttributeFlags = {
  compression: Compression
  timestampType: TimestampType
  isTransactional: boolean
  isControl: boolean
  hasDeleteHorizon: boolean
}

export const encodeAttributes = (flags: AttributeFlags): number =>
  compressions.indexOf(flags.compression) |
  (flags.timestampType === 'LogAppendTime' ? LOG_APPEND_TIME : 0) |
  (flags.isTransactional ? TRANSACTIONAL : 0) |
  (flags.isControl ? CONTROL : 0) |
  (flags.hasDeleteHorizon ? DELETE_HORIZON : 0)

// The header fields of each batch are read many times. Reading them by index takes half as long as
// with the methods of Buffer. The callers have checked that the header is complete.
const int8 = (b: Buffer, p: number) => (b[p]! << 24) >> 24
const int16 = (b: Buffer, p: number) => (int8(b, p) << 8) | b[p + 1]!
const int32 = (b: Buffer, p: number) =>
  (b[p]! << 24) | (b[p + 1]! << 16) | (b[p + 2]! << 8) | b[p + 3]!
const int64 = (b: Buffer, p: number) => int32(b, p) * 0x1_0000_0000 + (int32(b, p + 4) >>> 0)

function writeInt32(b: Buffer, p: number, value: number) {
  b[p] = value >>> 24
  b[p + 1] = value >>> 16
  b[p + 2] = value >>> 8
  b[p + 3] = value
}
function writeInt64(b: Buffer, p: number, value: number) {
  writeInt32(b, p, Math.floor(value / 0x1_0000_0000))
  writeInt32(b, p + 4, value >>> 0)
}

function identifier(b: Buffer, p: number, what: string): number {
  const value = int64(b, p)
  if (!Number.isSafeInteger(value)) reject('CORRUPT_MESSAGE', `${what} ${value} is beyond 2^53 - 1`)
  return value
}
/** Timestamps are limited to the safe integers, so Kafka's "forever" stays the latest time. */
function time(b: Buffer, p: number): number {
  const value = int64(b, p)
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, value))
}

/** Whether this is a message of format 0 or 1. */
export const isLegacy = (b: Buffer, at: number) => b[at + batchLayout.magic]! < MAGIC
/** Whether this is a compressed message of format 0 or 1, which holds other messages. */
export const isWrapper = (b: Buffer, at: number) =>
  isLegacy(b, at) && (messageAttributes(b, at) & COMPRESSION) !== 0
/** The size of the header, which is also the smallest size in this format. */
export const headerBytes = (b: Buffer, at: number) =>
  isLegacy(b, at) ? messageHeaderBytes(b, at) : BATCH_HEADER_BYTES
/** Whether a complete header lies between a position and `end`. */
export const holdsHeader = (b: Buffer, at: number, end = b.length): boolean =>
  end - at >= BATCH_HEADER_BYTES ||
  (end - at >= MESSAGE_BYTES_MIN && end - at >= headerBytes(b, at))

/** The offset in the header: the base offset of a batch, the last offset of a wrapper. */
export const storedOffset = (b: Buffer, at: number) => identifier(b, at, 'base offset')
export const baseOffset = (b: Buffer, at: number): number =>
  isWrapper(b, at) ? messageRecords(b, at)[0]!.offset : storedOffset(b, at)
/** The number of bytes after the length field. */
export const batchLength = (b: Buffer, at: number) => int32(b, at + batchLayout.batchLength)
/** The size of the whole batch, including base offset and length. */
export const batchSize = (b: Buffer, at: number) => LOG_OVERHEAD + batchLength(b, at)
export const partitionLeaderEpoch = (b: Buffer, at: number) =>
  isLegacy(b, at) ? NONE : int32(b, at + batchLayout.partitionLeaderEpoch)
export const magic = (b: Buffer, at: number) => int8(b, at + batchLayout.magic)
export const crc = (b: Buffer, at: number) =>
  int32(b, at + (isLegacy(b, at) ? legacyLayout.crc : batchLayout.crc)) >>> 0
export const attributes = (b: Buffer, at: number) =>
  isLegacy(b, at) ? messageAttributes(b, at) : int16(b, at + batchLayout.attributes)
export const lastOffsetDelta = (b: Buffer, at: number) =>
  isLegacy(b, at)
    ? storedOffset(b, at) - baseOffset(b, at)
    : int32(b, at + batchLayout.lastOffsetDelta)
export const lastOffset = (b: Buffer, at: number) =>
  storedOffset(b, at) + (isLegacy(b, at) ? 0 : int32(b, at + batchLayout.lastOffsetDelta))
export const nextOffset = (b: Buffer, at: number) => lastOffset(b, at) + 1
export const baseTimestamp = (b: Buffer, at: number) =>
  isLegacy(b, at) ? messageTimestamp(b, at) : time(b, at + batchLayout.baseTimestamp)
export const maxTimestamp = (b: Buffer, at: number) =>
  isLegacy(b, at) ? messageTimestamp(b, at) : time(b, at + batchLayout.maxTimestamp)
export const producerId = (b: Buffer, at: number) =>
  isLegacy(b, at) ? NONE : identifier(b, at + batchLayout.producerId, 'producer id')
export const producerEpoch = (b: Buffer, at: number) =>
  isLegacy(b, at) ? NONE : int16(b, at + batchLayout.producerEpoch)
export const baseSequence = (b: Buffer, at: number) =>
  isLegacy(b, at) ? NONE : int32(b, at + batchLayout.baseSequence)
/** Sequences wrap around at 2^31. The result is -1 if the batch has none. */
export function lastSequence(b: Buffer, at: number): number {
  const first = baseSequence(b, at)
  return first === NONE ? NONE : (first + lastOffsetDelta(b, at)) % 0x8000_0000
}
export const recordCount = (b: Buffer, at: number) =>
  isLegacy(b, at) ? messageRecords(b, at).length : int32(b, at + batchLayout.recordCount)
/** Whether compaction has left only the header. */
export const isEmpty = (b: Buffer, at: number) => !isLegacy(b, at) && recordCount(b, at) === 0

export const isControl = (b: Buffer, at: number) => (attributes(b, at) & CONTROL) !== 0
export const isTransactional = (b: Buffer, at: number) => (attributes(b, at) & TRANSACTIONAL) !== 0
export const hasProducerId = (b: Buffer, at: number) => producerId(b, at) !== NONE
export const timestampType = (b: Buffer, at: number): TimestampType =>
  attributes(b, at) & LOG_APPEND_TIME ? 'LogAppendTime' : 'CreateTime'
/** @throws KafkaError UNSUPPORTED_COMPRESSION_TYPE for the three codes without a codec */
export const compression = (b: Buffer, at: number): Compression =>
  codecIn(b, at) ??
  reject(
    'UNSUPPORTED_COMPRESSION_TYPE',
    `unknown compression type id: ${attributes(b, at) & COMPRESSION}`,
  )
/** undefined for codes without a codec. */
export const codecIn = (b: Buffer, at: number): Compression | undefined =>
  compressions[attributes(b, at) & COMPRESSION]
/**
 * When the cleaner may drop this batch's tombstones and markers (KIP-534). Stored in the base
 * timestamp.
 */
export const deleteHorizon = (b: Buffer, at: number): number | undefined =>
  attributes(b, at) & DELETE_HORIZON ? baseTimestamp(b, at) : undefined

/**
 * The positions of all complete batches in a record set, in order. An incomplete last batch is left
 * out.
 *
 * @throws KafkaError CORRUPT_MESSAGE if a length is impossible
 */
export function* batches(b: Buffer, from = 0): Generator<number, void> {
  for (let at = from; ;) {
    const size = wholeBatch(b, at)
    if (size === 0) return
    yield at
    at += size
  }
}

/** The size of a batch, or 0 if it is incomplete. @throws KafkaError CORRUPT_MESSAGE */
export function wholeBatch(b: Buffer, at: number): number {
  if (!holdsHeader(b, at)) return 0
  const size = batchSize(b, at)
  if (size < BATCH_HEADER_BYTES && size < headerBytes(b, at)) {
    reject('CORRUPT_MESSAGE', `a record batch of ${size} bytes is smaller than its header`)
  }
  return size <= b.length - at ? size : 0
}

/**
 * Checks that must pass before the header is trusted: the batch is complete, has format v2, and its
 * CRC is right.
 *
 * @returns the size of the batch
 * @throws KafkaError CORRUPT_MESSAGE, or INVALID_RECORD for formats before v2
 */
export function checkBytes(b: Buffer, at: number): number {
  const size = wholeBatch(b, at)
  if (size === 0)
    reject('CORRUPT_MESSAGE', `a record batch is cut off: only ${b.length - at} bytes are left`)
  const version = magic(b, at)
  if (version === 0 || version === 1) {
    reject('INVALID_RECORD', `a record batch has magic ${version}; only magic 2 is supported`)
  }
  if (version !== MAGIC)
    reject('CORRUPT_MESSAGE', `a record batch has the unknown magic ${version}`)
  const sum = crc32c(b, at + batchLayout.attributes, at + size)
  if (sum !== crc(b, at)) {
    reject(
      'CORRUPT_MESSAGE',
      `a record batch is corrupt (stored crc = ${crc(b, at)}, computed crc = ${sum})`,
    )
  }
  return size
}

/**
 * Checks for every batch that is stored, whoever sent it: `checkBytes`, and consistent counts.
 * Messages of formats 0 and 1 pass, too, since logs may hold them.
 *
 * @returns its size in bytes
 * @throws KafkaError as `checkBytes`
 */
export function checkBatch(b: Buffer, at: number): number {
  if (isLegacy(b, at) && wholeBatch(b, at) > 0) {
    checkMessage(b, at)
    return batchSize(b, at)
  }
  const size = checkBytes(b, at)
  const delta = lastOffsetDelta(b, at)
  const count = recordCount(b, at)
  if (delta < 0 || count < 0 || count > delta + 1) {
    reject(
      'CORRUPT_MESSAGE',
      `a batch cannot have ${count} records and the last offset delta ${delta}`,
    )
  }
  if (compression(b, at) === 'none' && count * RECORD_BYTES_MIN > size - BATCH_HEADER_BYTES) {
    reject('CORRUPT_MESSAGE', `${count} records do not fit into ${size} bytes`)
  }
  return size
}

/** A producer's batch must have no offset gaps. @throws KafkaError INVALID_RECORD */
export function checkDense(b: Buffer, at: number) {
  const count = recordCount(b, at)
  const delta = lastOffsetDelta(b, at)
  if (count < 1) reject('INVALID_RECORD', 'a record batch has no records')
  if (count !== delta + 1) {
    reject('INVALID_RECORD', `a batch has ${count} records, but its last offset delta is ${delta}`)
  }
}

export const setBaseOffset = (b: Buffer, at: number, offset: number) => writeInt64(b, at, offset)
export const setPartitionLeaderEpoch = (b: Buffer, at: number, epoch: number) =>
  writeInt32(b, at + batchLayout.partitionLeaderEpoch, epoch)

/** Sets the largest timestamp and the timestamp type of a batch, and updates its CRC. */
export function setMaxTimestamp(b: Buffer, at: number, type: TimestampType, ms: number) {
  const others = attributes(b, at) & ~LOG_APPEND_TIME
  const own = type === 'LogAppendTime' ? LOG_APPEND_TIME : 0
  b.writeInt16BE(others | own, at + batchLayout.attributes)
  writeInt64(b, at + batchLayout.maxTimestamp, ms)
  writeCrc(b, at)
}

export type BatchHeader = {
  baseOffset: number
  partitionLeaderEpoch: number
  attributes: number
  lastOffsetDelta: number
  baseTimestamp: number
  maxTimestamp: number
  producerId: number
  producerEpoch: number
  baseSequence: number
  recordCount: number
}

/** Writes the header of a batch of `size` bytes in front of its records. The CRC comes last. */
export function writeHeader(b: Buffer, at: number, size: number, header: BatchHeader) {
  writeInt64(b, at, header.baseOffset)
  writeInt32(b, at + batchLayout.batchLength, size - LOG_OVERHEAD)
  writeInt32(b, at + batchLayout.partitionLeaderEpoch, header.partitionLeaderEpoch)
  b[at + batchLayout.magic] = MAGIC
  b.writeInt16BE(header.attributes, at + batchLayout.attributes)
  writeInt32(b, at + batchLayout.lastOffsetDelta, header.lastOffsetDelta)
  writeInt64(b, at + batchLayout.baseTimestamp, header.baseTimestamp)
  writeInt64(b, at + batchLayout.maxTimestamp, header.maxTimestamp)
  writeInt64(b, at + batchLayout.producerId, header.producerId)
  b.writeInt16BE(header.producerEpoch, at + batchLayout.producerEpoch)
  writeInt32(b, at + batchLayout.baseSequence, header.baseSequence)
  writeInt32(b, at + batchLayout.recordCount, header.recordCount)
  writeCrc(b, at)
}

/** A copy with another first sequence. @throws KafkaError if the batch is damaged, which a new CRC would hide */
export function withSequence(batch: Buffer, sequence: number): Buffer {
  checkBytes(batch, 0)
  const copy = Buffer.from(batch)
  writeInt32(copy, batchLayout.baseSequence, sequence)
  writeCrc(copy, 0)
  return copy
}

type Producer = Pick<BatchHeader, 'producerId' | 'producerEpoch' | 'baseSequence'>

/** Changes a fetched batch to what this producer would send outside a transaction. @throws as `withSequence` */
export function rewriteAsProduced(batch: Buffer, producer: Producer): Buffer {
  checkBytes(batch, 0)
  writeHeader(batch, 0, batch.length, {
    ...producer,
    baseOffset: 0,
    partitionLeaderEpoch: NONE,
    attributes: attributes(batch, 0) & COMPRESSION,
    lastOffsetDelta: lastOffsetDelta(batch, 0),
    baseTimestamp: baseTimestamp(batch, 0),
    maxTimestamp: maxTimestamp(batch, 0),
    recordCount: recordCount(batch, 0),
  })
  return batch
}

function writeCrc(b: Buffer, at: number) {
  const sum = crc32c(b, at + batchLayout.attributes, at + batchSize(b, at))
  writeInt32(b, at + batchLayout.crc, sum)
}
