/**
 * For topics with a compression type of their own. Batches with another codec are decompressed and
 * compressed again before they are stored, and their records get new offset deltas. With the
 * default, `producer`, batches stay as they are.
 */
import type { LeaderAppend, LogConfig } from '../../../actors/ports/partition-log.ts'
import { freeBuffer } from '../../../transport/buffer-pool.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import {
  attributes,
  BATCH_HEADER_BYTES,
  baseOffset,
  baseSequence,
  baseTimestamp,
  batchSize,
  compression,
  isControl,
  lastOffsetDelta,
  maxTimestamp,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  recordCount,
  writeHeader,
} from '../../../transport/records/batch.ts'
import {
  type Compression,
  compress,
  countAsInflated,
  decompress,
  UNPACKED_BYTES_MAX,
} from '../../../transport/records/compression.ts'
import { scanRecords } from '../../../transport/records/scan.ts'
import {
  type ByteCursor,
  readVarint,
  readVarlong,
  varintSize,
  writeVarint,
} from '../../../transport/records/varint.ts'
import { concatBuffers } from '../../../util/concat-buffers.ts'

/**
 * Millions of equal records fit into a few kilobytes. With their new offsets they take many seconds to compress, and
 * exceed the default of `max.message.bytes`.
 */
const RENUMBERED_MAX = 1_000_000
const COMPRESSION_MASK = 0x07
const codes: readonly Compression[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

/** The codec that a topic stores a batch in. */
export const storedCodec = ({ compressionType }: LogConfig, sent: Compression): Compression =>
  compressionType === 'producer'
    ? sent
    : compressionType === 'uncompressed'
      ? 'none'
      : compressionType

export function recompress(
  records: Buffer,
  config: LogConfig,
  origin: LeaderAppend['origin'],
): Buffer {
  const { compressionLevel: level } = config
  if (config.compressionType === 'producer' || origin === 'raft') return records
  const batches: Buffer[] = []
  let changed = false
  for (let at = 0; at < records.length; at += batchSize(records, at)) {
    const codec = storedCodec(config, compression(records, at))
    const fits = compression(records, at) === codec || isControl(records, at)
    batches.push(
      fits ? records.subarray(at, at + batchSize(records, at)) : pack(records, at, codec, level),
    )
    changed ||= !fits
  }
  return changed ? concatBuffers(batches) : records
}

function pack(records: Buffer, at: number, codec: Compression, level?: number): Buffer {
  const packed = records.subarray(at + BATCH_HEADER_BYTES, at + batchSize(records, at))
  const plain = decompress(compression(records, at), packed, UNPACKED_BYTES_MAX)
  if (plain === packed) countAsInflated(plain.length)
  const body = compress(codec, numbered(records, at, plain), level)
  const batch = Buffer.allocUnsafeSlow(BATCH_HEADER_BYTES + body.length)
  body.copy(batch, BATCH_HEADER_BYTES)
  if (plain.buffer !== records.buffer) freeBuffer(plain)
  writeHeader(batch, 0, batch.length, {
    baseOffset: baseOffset(records, at),
    partitionLeaderEpoch: partitionLeaderEpoch(records, at),
    attributes: (attributes(records, at) & ~COMPRESSION_MASK) | codes.indexOf(codec),
    lastOffsetDelta: lastOffsetDelta(records, at),
    baseTimestamp: baseTimestamp(records, at),
    maxTimestamp: maxTimestamp(records, at),
    producerId: producerId(records, at),
    producerEpoch: producerEpoch(records, at),
    baseSequence: baseSequence(records, at),
    recordCount: recordCount(records, at),
  })
  return batch
}

/** Clients may leave gaps between the offsets of their records, which no consumer expects. */
function numbered(b: Buffer, at: number, plain: Buffer): Buffer {
  if (scanRecords(plain, 0, plain.length, recordCount(b, at)).isDense) return plain
  const count = recordCount(b, at)
  if (count > RENUMBERED_MAX) {
    reject('MESSAGE_TOO_LARGE', `${count} records need new offsets, the limit is ${RENUMBERED_MAX}`)
  }
  // A new delta is longer by at most four bytes, and the length of its record by one.
  const out = Buffer.allocUnsafeSlow(plain.length + 5 * count)
  const cursor: ByteCursor = { bytes: plain, at: 0, end: plain.length }
  let to = 0
  for (let delta = 0; delta < count; delta++) {
    const end = readVarint(cursor) + cursor.at
    const front = cursor.at++ // attributes and timestamp
    readVarlong(cursor)
    const frontEnd = cursor.at
    readVarint(cursor)
    to = writeVarint(out, to, frontEnd - front + varintSize(delta) + end - cursor.at)
    copyBytes(plain, front, out, to, frontEnd - front)
    to = writeVarint(out, to + frontEnd - front, delta)
    copyBytes(plain, cursor.at, out, to, end - cursor.at)
    to += end - cursor.at
    cursor.at = end
  }
  return out.subarray(0, to)
}

/** Up to this many bytes, a loop is faster than a native copy. */
const LOOP_MAX = 32

function copyBytes(source: Buffer, from: number, out: Buffer, to: number, length: number): void {
  if (length > LOOP_MAX) source.copy(out, to, from, from + length)
  else for (let i = 0; i < length; i++) out[to + i] = source[from + i] ?? 0
}
