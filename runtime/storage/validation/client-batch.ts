/**
 * Checks the header and each record of a producer's batch, after its CRC was checked.
 *
 * Source: Kafka's LogValidator and UnifiedLog of 4.3.0.
 *
 * The records are read once, and in place if they are not compressed. There are two differences from
 * Kafka. A compressed record with a wrong length is rejected, while Kafka stores it although no
 * consumer can read it. A batch that decompresses to more than Samsa ever holds is rejected, too.
 */
import {
  InflateLimitError,
  type LeaderAppend,
  type LogConfig,
  type RecordError,
  RecordValidationError,
} from '../../../actors/ports/partition-log.ts'
import { freeBuffer } from '../../../transport/buffer-pool.ts'
import { KafkaError, reject } from '../../../transport/protocol/errors.ts'
import {
  attributes,
  BATCH_HEADER_BYTES,
  baseSequence,
  baseTimestamp,
  batchSize,
  checkDense,
  compression,
  hasProducerId,
  isControl,
  maxTimestamp,
  NONE,
  recordCount,
  storedOffset,
  timestampType,
} from '../../../transport/records/batch.ts'
import {
  type Compression,
  decompress,
  expectedBytes,
  UNPACKED_BYTES_MAX,
} from '../../../transport/records/compression.ts'
import { type ScanResult, scanRecords } from '../../../transport/records/scan.ts'
import { type ByteCursor, readVarint } from '../../../transport/records/varint.ts'
import { storedCodec } from './recompress.ts'
import { findHead } from './record-heads.ts'

/** Kafka lists all rejected records, but a small compressed batch can have millions. */
const RECORD_ERRORS_MAX = 20_000

/**
 * @returns the largest timestamp of the records, since the one in the header may be wrong
 * @throws KafkaError if the batch must not be stored; RecordValidationError if some records are the
 * reason; InflateLimitError
 */
export function checkClientBatch(
  b: Buffer,
  at: number,
  config: LogConfig,
  { nowMs, inflatedBytesMax }: Pick<LeaderAppend, 'nowMs' | 'inflatedBytesMax'>,
): number {
  checkHeader(b, at)
  const codec = codecOf(b, at)
  const body = b.subarray(at + BATCH_HEADER_BYTES, at + batchSize(b, at))
  const isLimited =
    inflatedBytesMax !== undefined && (codec !== 'none' || storedCodec(config, codec) !== 'none')
  const plain = isLimited ? unpackWithin(codec, body, inflatedBytesMax) : unpack(codec, body)
  try {
    return checkRecords({ b, at, plain, nowMs }, codec, config)
  } finally {
    if (plain.buffer !== b.buffer) freeBuffer(plain)
  }
}

function checkRecords(
  { b, at, plain, nowMs }: Omit<Batch, 'scanned'>,
  codec: Compression,
  config: LogConfig,
): number {
  const scanned = scanRecords(plain, 0, plain.length, recordCount(b, at))
  // Kafka assigns new offset deltas only when it compresses the records again.
  if (codec !== 'none' && !scanned.isDense && storedCodec(config, codec) === codec) {
    reject('UNKNOWN_SERVER_ERROR', 'the offset deltas of compressed records do not count up by one')
  }
  const { maxDecompressedMessageBytes: bytesMax = plain.length } = config
  if (codec !== 'none' && bytesMax < plain.length) checkSizes(plain, bytesMax)
  const batch: Batch = { b, at, plain, scanned, nowMs }
  const isKeyless = isCompacted(config) && scanned.hasRecordWithoutKey
  if (isKeyless || !areTimestampsValid(batch, config)) rejectRecords(batch, config)
  return largestTime(batch)
}

type Batch = { b: Buffer; at: number; plain: Buffer; scanned: ScanResult; nowMs: number }

function checkHeader(b: Buffer, at: number) {
  checkDense(b, at)
  if (isControl(b, at)) reject('INVALID_RECORD', 'clients are not allowed to write control records')
  if (hasProducerId(b, at) && baseSequence(b, at) < 0) {
    reject(
      'INVALID_RECORD',
      `Invalid sequence number ${baseSequence(b, at)} in a batch of an idempotent producer`,
    )
  }
}

/** Kafka reports an unknown codec or bad compressed data as UNKNOWN_SERVER_ERROR. */
function codecOf(b: Buffer, at: number): Compression {
  try {
    return compression(b, at)
  } catch (error) {
    throw unknownError(
      error,
      `the attributes ${attributes(b, at)} name an unknown compression type`,
    )
  }
}

/**
 * A codec reports an exceeded limit and damaged bytes with the same error. The caller's retry without this
 * limit distinguishes them.
 */
function unpackWithin(codec: Compression, packed: Buffer, bytesMax: number): Buffer {
  if (packed.length === 0) return unpack(codec, packed)
  if (expectedBytes(codec, packed) > bytesMax) throw new InflateLimitError()
  try {
    return decompress(codec, packed, bytesMax)
  } catch (error) {
    throw error instanceof KafkaError ? new InflateLimitError() : error
  }
}

function unpack(codec: Compression, packed: Buffer): Buffer {
  if (codec === 'none') return packed
  if (packed.length === 0 && codec === 'zstd') return packed // to zstd, this means no records
  if (packed.length === 0)
    reject('UNKNOWN_SERVER_ERROR', `a batch with compression type ${codec} has no data`)
  try {
    return decompress(codec, packed, UNPACKED_BYTES_MAX)
  } catch (error) {
    const why = `they are damaged, or exceed the limit of ${UNPACKED_BYTES_MAX / 2 ** 20} MiB`
    throw unknownError(error, `the records cannot be decompressed with ${codec}: ${why}`)
  }
}

/** A small batch can decompress to a huge record, which consumers would have to hold in memory. */
function checkSizes(plain: Buffer, bytesMax: number) {
  const cursor: ByteCursor = { bytes: plain, at: 0, end: plain.length }
  while (cursor.at < cursor.end) {
    const size = readVarint(cursor)
    if (size > bytesMax) {
      reject(
        'INVALID_RECORD',
        `a record has ${size} bytes after decompression, but max.decompressed.message.bytes is ${bytesMax}`,
      )
    }
    cursor.at += size
  }
}

const unknownError = (error: unknown, what: string) =>
  error instanceof KafkaError ? new KafkaError('UNKNOWN_SERVER_ERROR', what, error) : error

const isStamped = ({ b, at }: Batch) => timestampType(b, at) === 'LogAppendTime'

function largestTime(batch: Batch): number {
  const { b, at, scanned } = batch
  return isStamped(batch) ? maxTimestamp(b, at) : baseTimestamp(b, at) + scanned.maxTimestampDelta
}

/** Whether all timestamps are accepted. Checking the smallest and the largest is enough. */
function areTimestampsValid(batch: Batch, config: LogConfig): boolean {
  const { b, at, scanned } = batch
  if (isStamped(batch)) return isTimestampValid(maxTimestamp(b, at), batch, config)
  const base = baseTimestamp(b, at)
  const smallest = base + scanned.minTimestampDelta
  // A record without a timestamp is accepted, but as the smallest value it may hide one that is too
  // old. Then each record has to be checked.
  return (
    smallest !== NONE &&
    isTimestampValid(smallest, batch, config) &&
    isTimestampValid(base + scanned.maxTimestampDelta, batch, config)
  )
}

/**
 * A producer's batch may claim LogAppendTime. It is rejected if the topic uses LogAppendTime.
 * Otherwise its timestamp must be within the limits.
 */
function isTimestampValid(time: number, batch: Batch, config: LogConfig): boolean {
  const { messageTimestampType, messageTimestampBeforeMaxMs, messageTimestampAfterMaxMs } = config
  if (messageTimestampType === 'LogAppendTime' || time === NONE) return !isStamped(batch)
  const age = batch.nowMs - time
  return (
    (age <= messageTimestampBeforeMaxMs ||
      messageTimestampBeforeMaxMs === Number.MAX_SAFE_INTEGER) &&
    -age <= messageTimestampAfterMaxMs
  )
}

function explainTime(time: number, { nowMs }: Batch, config: LogConfig): string {
  const rejection = `timestamp ${time} is out of range`
  if (config.messageTimestampType === 'LogAppendTime' || time === NONE) return rejection
  return time > nowMs
    ? `${rejection}: the topic has message.timestamp.after.max.ms=${config.messageTimestampAfterMaxMs}`
    : `${rejection}: the topic has message.timestamp.before.max.ms=${config.messageTimestampBeforeMaxMs}`
}

/** If records are rejected, throws an error that lists them. */
function rejectRecords(batch: Batch, config: LogConfig) {
  const { b, at, plain } = batch
  const keysCount = isCompacted(config)
  const errors: RecordError[] = []
  let isOfTime = false
  const stopped = findHead(b, at, plain, ({ index: batchIndex, hasKey, timestamp }) => {
    if (keysCount && !hasKey) {
      errors.push({ batchIndex, message: 'Compacted topic cannot accept message without key' })
    } else if (!isTimestampValid(timestamp, batch, config)) {
      errors.push({ batchIndex, message: explainTime(timestamp, batch, config) })
      isOfTime = true
    }
    return errors.length === RECORD_ERRORS_MAX
  })
  const [first] = errors
  if (first === undefined) return
  if (isOfTime) {
    const message = 'One or more records have been rejected due to invalid timestamp'
    throw new RecordValidationError('INVALID_TIMESTAMP', message, errors)
  }
  throw new RecordValidationError(
    'INVALID_RECORD',
    `${stopped ? 'at least ' : ''}${errors.length} records of ${recordCount(b, at)} are rejected, the first: ` +
      `record ${first.batchIndex}, ${first.message}`,
    errors,
  )
}

export const isCompacted = (config: LogConfig) => config.cleanupPolicy.includes('compact')

/** Kafka checks the base offset before everything else in a batch. */
export function checkBaseOffset(b: Buffer, at: number) {
  const offset = storedOffset(b, at)
  if (offset !== 0)
    reject('INVALID_RECORD', `the base offset is ${offset}, but producers must send 0`)
}
