/**
 * Removes records from one batch, for compaction (Kafka's MemoryRecords.filterTo; KIP-534). The batch keeps its
 * offsets, sequences and epochs, so the producer state does not change.
 *
 * A tombstone, or a marker whose data is gone, is not removed at once. Its batch first gets a delete horizon, which
 * replaces the base timestamp.
 *
 * Messages of formats 0 and 1 become batches (KIP-724), with two differences from Kafka. First, their tombstones
 * always get a delete horizon. Second, a batch that is made from a compressed message keeps that message's first and
 * last offset, so that batches begin at the same offsets on all replicas.
 */
import { allocatePooled, releaseBuffer } from '../../../transport/buffer-pool.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  baseSequence,
  baseTimestamp,
  batchSize,
  compression,
  deleteHorizon,
  encodeAttributes,
  isControl,
  isLegacy,
  isTransactional,
  isWrapper,
  lastOffsetDelta,
  maxTimestamp,
  NONE,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  recordCount,
  timestampType,
  writeHeader,
} from '../../../transport/records/batch.ts'
import { compress } from '../../../transport/records/compression.ts'
import { isOtherControl } from '../../../transport/records/control.ts'
import { unpackBatch, upConverted } from '../../../transport/records/unpack-batch.ts'
import {
  type ByteCursor,
  readByte,
  readVarint,
  readVarlong,
  varintSize,
  writeVarint,
} from '../../../transport/records/varint.ts'

/** A record and its position in the decompressed bytes. */
export type RawRecord = {
  /** It rises within the range of the batch, even if a client has written wrong offset deltas. */
  offset: number
  bytes: Buffer
  keyAt: number
  /** Negative if the record has no key. */
  keyBytes: number
  isTombstone: boolean
  start: number
  /**
   * The position of the record's offset delta field. The bytes from here on are copied unchanged.
   */
  rest: number
  end: number
  timestampDelta: number
}

export type BatchRule = {
  keeps: (record: RawRecord) => boolean
  /** Keep the header if no record remains: this is the last batch of the range or of a producer. */
  keepsHeader: boolean
  /**
   * The batch is the first of its leader epoch. If no record remains, a header with its offsets and
   * leader epoch is kept.
   */
  beginsEpoch?: boolean
  /** This batch is a marker whose data is gone. */
  isMarkerWithoutData: boolean
  /** The delete horizon for a batch that has none yet. */
  newHorizonMs: number
  /**
   * The cleaned segment is close to its size limit. Uncompressed messages of format 0 or 1 then keep their format,
   * because a batch header would make them larger.
   */
  isTight: boolean
  /** Called with the size of the decompressed records, which measures the work. */
  onUnpacked?: (bytes: number) => void
}

/**
 * It takes a callback and gives positions, because a generator and a Buffer for each key would double the time.
 *
 * @throws KafkaError INVALID_RECORD. The records that were visited before are valid.
 */
export function eachRawRecord(
  b: Buffer,
  at: number,
  plain: Buffer,
  visit: (record: RawRecord) => void,
): void {
  if (isLegacy(b, at)) {
    eachRawRecord(plain, 0, unpackBatch(plain, 0), visit)
    return
  }
  const base = baseOffset(b, at)
  const lastDelta = lastOffsetDelta(b, at)
  let delta = -1
  const cursor: ByteCursor = { bytes: plain, at: 0, end: plain.length }
  for (let left = recordCount(b, at); left > 0; left--) {
    const start = cursor.at
    cursor.end = plain.length
    const length = readVarint(cursor)
    if (length < 0 || length > plain.length - cursor.at) {
      reject('INVALID_RECORD', `a record of ${length} bytes, ${plain.length - cursor.at} left`)
    }
    cursor.end = cursor.at + length
    readByte(cursor)
    const timestampDelta = readVarlong(cursor)
    const rest = cursor.at
    delta = Math.min(Math.max(readVarint(cursor), delta + 1), lastDelta - left + 1)
    const offset = base + delta
    const keyBytes = readVarint(cursor)
    if (keyBytes > cursor.end - cursor.at) reject('INVALID_RECORD', `a key of ${keyBytes} bytes`)
    const keyAt = cursor.at
    cursor.at += Math.max(0, keyBytes)
    const isTombstone = readVarint(cursor) < 0
    const { end } = cursor
    cursor.at = end
    visit({ offset, bytes: plain, keyAt, keyBytes, isTombstone, start, rest, end, timestampDelta })
  }
  if (cursor.at !== plain.length) {
    reject('INVALID_RECORD', `${plain.length - cursor.at} bytes behind the last record`)
  }
}

/**
 * @returns a part of `b` if nothing changes, a new batch, or undefined if nothing of it remains
 * @throws KafkaError INVALID_RECORD, CORRUPT_MESSAGE
 */
export function filterBatch(b: Buffer, at: number, rule: BatchRule): Buffer | undefined {
  if (isLegacy(b, at)) return filterMessage(b, at, rule)
  if (isOtherControl(b, at)) return b.subarray(at, at + batchSize(b, at))
  return withUnpacked(b, at, (plain) => filterRecords(b, at, plain, rule))
}

/** Gives the memory of decompressed records back afterwards, so `use` must keep no part of it. */
export function withUnpacked<T>(b: Buffer, at: number, use: (plain: Buffer) => T): T {
  const plain = unpackBatch(b, at)
  const result = use(plain)
  if (plain.buffer !== b.buffer) releaseBuffer(plain)
  return result
}

function filterRecords(b: Buffer, at: number, plain: Buffer, rule: BatchRule): Buffer | undefined {
  rule.onUnpacked?.(plain.length)
  const kept = select(b, at, plain, rule)
  if (kept.count === 0 && rule.keepsHeader) return headerOnly(b, at)
  if (kept.count === 0) return rule.beginsEpoch ? epochOnly(b, at) : undefined
  const expires = rule.isMarkerWithoutData || kept.hasTombstone
  const known = deleteHorizon(b, at)
  const isChanged = kept.count < recordCount(b, at) || (expires && known === undefined)
  if (!isChanged) return b.subarray(at, at + batchSize(b, at))
  return rewritten(b, at, plain, kept, known ?? (expires ? rule.newHorizonMs : undefined))
}

/**
 * Which records of a batch stay. `flags` has only one byte per record, because a small compressed
 * batch may hold millions of records.
 */
type Kept = { flags: Uint8Array; count: number; hasTombstone: boolean }

function select(b: Buffer, at: number, plain: Buffer, { keeps }: BatchRule): Kept {
  const flags = new Uint8Array(Math.min(recordCount(b, at), plain.length))
  const kept = { flags, count: 0, hasTombstone: false }
  let index = 0
  eachRawRecord(b, at, plain, (record) => {
    if (keeps(record)) {
      flags[index] = 1
      kept.count++
      kept.hasTombstone ||= record.isTombstone
    }
    index++
  })
  return kept
}

function filterMessage(b: Buffer, at: number, rule: BatchRule): Buffer | undefined {
  const batch = filterBatch(upConverted(b, at, compression(b, at)), 0, rule)
  const staysAsItIs = rule.isTight && !isWrapper(b, at) && batch && recordCount(batch, 0) === 1
  return staysAsItIs ? b.subarray(at, at + batchSize(b, at)) : batch
}

function rewritten(
  b: Buffer,
  at: number,
  plain: Buffer,
  kept: Kept,
  horizonMs: number | undefined,
): Buffer {
  const before = baseTimestamp(b, at)
  const base = horizonMs ?? before
  const codec = compression(b, at)
  const by = before - base
  const records = allocatePooled(plain.length + (by === 0 ? 0 : kept.count * GROWTH_BYTES_MAX))
  let end = 0
  let index = 0
  let latest = NONE
  eachRawRecord(b, at, plain, (record) => {
    if (kept.flags[index++] === 0) return
    end = writeMoved(records, end, plain, record, by)
    latest = Math.max(latest, before + record.timestampDelta)
  })
  const body = compress(codec, records.subarray(0, end))
  const type = timestampType(b, at)
  const out = Buffer.allocUnsafeSlow(BATCH_HEADER_BYTES + body.length)
  body.copy(out, BATCH_HEADER_BYTES)
  releaseBuffer(records)
  writeHeader(out, 0, out.length, {
    ...unchanged(b, at),
    attributes: encodeAttributes({
      compression: codec,
      timestampType: type,
      isTransactional: isTransactional(b, at),
      isControl: isControl(b, at),
      hasDeleteHorizon: horizonMs !== undefined,
    }),
    baseTimestamp: base,
    maxTimestamp: type === 'LogAppendTime' ? maxTimestamp(b, at) : latest,
    recordCount: kept.count,
  })
  return out
}

/**
 * How much a record can grow when the base timestamp changes: 9 bytes for its timestamp delta, and
 * 1 for its length field.
 */
const GROWTH_BYTES_MAX = 10

/**
 * Writes the record with a timestamp delta that counts from another base timestamp.
 *
 * @returns the position after it
 */
function writeMoved(out: Buffer, at: number, plain: Buffer, record: RawRecord, by: number): number {
  if (by === 0) return at + plain.copy(out, at, record.start, record.end)
  const delta = record.timestampDelta + by
  let p = writeVarint(out, at, 1 + varintSize(delta) + record.end - record.rest)
  out[p++] = 0
  p = writeVarint(out, p, delta)
  return p + plain.copy(out, p, record.rest, record.end)
}

function headerOnly(b: Buffer, at: number): Buffer {
  if (recordCount(b, at) === 0) return b.subarray(at, at + batchSize(b, at))
  const out = Buffer.allocUnsafeSlow(BATCH_HEADER_BYTES)
  writeHeader(out, 0, out.length, {
    ...unchanged(b, at),
    attributes: encodeAttributes({
      compression: 'none',
      timestampType: timestampType(b, at),
      isTransactional: isTransactional(b, at),
      isControl: isControl(b, at),
      hasDeleteHorizon: false,
    }),
    baseTimestamp: NONE,
    maxTimestamp: maxTimestamp(b, at),
    recordCount: 0,
  })
  return out
}

/**
 * Returns an empty batch that only shows where a leader epoch begins. It is never removed, so it must
 * not belong to a transaction. Otherwise, once the marker is removed, a new replica might see that
 * transaction as open for ever.
 */
function epochOnly(b: Buffer, at: number): Buffer {
  if (producerId(b, at) === NONE) return headerOnly(b, at)
  const out = Buffer.allocUnsafeSlow(BATCH_HEADER_BYTES)
  writeHeader(out, 0, out.length, {
    ...unchanged(b, at),
    producerId: NONE,
    producerEpoch: NONE,
    baseSequence: NONE,
    attributes: 0,
    baseTimestamp: NONE,
    maxTimestamp: maxTimestamp(b, at),
    recordCount: 0,
  })
  return out
}

const unchanged = (b: Buffer, at: number) => ({
  baseOffset: baseOffset(b, at),
  partitionLeaderEpoch: partitionLeaderEpoch(b, at),
  lastOffsetDelta: lastOffsetDelta(b, at),
  producerId: producerId(b, at),
  producerEpoch: producerEpoch(b, at),
  baseSequence: baseSequence(b, at),
})
