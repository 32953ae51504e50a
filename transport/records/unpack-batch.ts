/** The uncompressed records of a stored batch, whichever format it has. */
import {
  BATCH_HEADER_BYTES,
  batchSize,
  compression,
  isLegacy,
  NONE,
  timestampType,
} from './batch.ts'
import { type Compression, decompress, UNPACKED_BYTES_MAX } from './compression.ts'
import { messageRecords } from './legacy.ts'
import { encodeBatch } from './records.ts'

/** A message of format 0 or 1 as a batch. */
export function upConverted(b: Buffer, at: number, codec: Compression): Buffer {
  const records = messageRecords(b, at)
  return encodeBatch({
    baseOffset: records[0]?.offset ?? NONE,
    leaderEpoch: NONE,
    records,
    compression: codec,
    timestampType: timestampType(b, at),
  })
}

/**
 * @returns the bytes for `eachRawRecord`; for a message of format 0 or 1 they are a whole batch
 * @throws KafkaError INVALID_RECORD, CORRUPT_MESSAGE
 */
export function unpackBatch(b: Buffer, at: number): Buffer {
  if (isLegacy(b, at)) return upConverted(b, at, 'none')
  const packed = b.subarray(at + BATCH_HEADER_BYTES, at + batchSize(b, at))
  return decompress(compression(b, at), packed, UNPACKED_BYTES_MAX, true)
}
