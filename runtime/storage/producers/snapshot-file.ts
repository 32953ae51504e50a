/**
 * Producer state on disk. `<offset>.snapshot` holds the state at that log end.
 *
 * The format is Kafka's, version 1: int16 version, CRC-32C of the rest, count, entries. Kafka keeps
 * one batch per producer, so after a restart it does not recognise a retry of an earlier batch.
 * Samsa writes an entry for each batch that it remembers, oldest first, so that such a retry gets
 * its original offset (I1). Kafka can read the file: it uses the last entry of each producer.
 */
import { crc32c } from '../../../transport/records/crc32c.ts'
import { type Disk, joinPath } from '../../system/disk/disk.ts'
import { MalformedFileError } from '../files/small-files.ts'
import { offsetName } from '../segment/segment.ts'
import { lastBatch, unpackBatches, withStored } from './batches.ts'
import type { ProducerEntry, Producers } from './state.ts'

export const SNAPSHOT_SUFFIX = '.snapshot'

const VERSION = 1
const HEADER_BYTES = 6 // version and CRC
const COUNT_BYTES = 4
const ENTRY_BYTES = 46
const NONE = -1

export const snapshotName = (offset: number) => offsetName(offset) + SNAPSHOT_SUFFIX

export function encodeSnapshot(producers: Producers): Buffer {
  const entries = [...producers.values()].flatMap((entry) => {
    const last = { ...lastBatch(entry.batches), timestamp: entry.lastTimestamp }
    return [...unpackBatches(entry.batches).slice(0, -1), last].map((batch) => ({ entry, batch }))
  })
  const bytes = Buffer.alloc(HEADER_BYTES + COUNT_BYTES + entries.length * ENTRY_BYTES)
  bytes.writeInt16BE(VERSION, 0)
  bytes.writeInt32BE(entries.length, HEADER_BYTES)
  entries.forEach(({ entry, batch }, index) => {
    const at = HEADER_BYTES + COUNT_BYTES + index * ENTRY_BYTES
    bytes.writeBigInt64BE(BigInt(entry.producerId), at)
    bytes.writeInt16BE(entry.epoch, at + 8)
    bytes.writeInt32BE(batch.lastSequence, at + 10)
    bytes.writeBigInt64BE(BigInt(batch.lastOffset), at + 14)
    bytes.writeInt32BE(batch.offsetDelta, at + 22)
    bytes.writeBigInt64BE(BigInt(batch.timestamp), at + 26)
    bytes.writeInt32BE(entry.coordinatorEpoch, at + 34)
    bytes.writeBigInt64BE(BigInt(entry.currentTxnFirstOffset ?? NONE), at + 38)
  })
  bytes.writeUInt32BE(crc32c(bytes, HEADER_BYTES), 2)
  return bytes
}

/** @throws MalformedFileError */
export function readProducerSnapshot(disk: Disk, dir: string, offset: number): Producers {
  const path = joinPath(dir, snapshotName(offset))
  const bytes = disk.readFile(path) ?? Buffer.alloc(0)
  if (bytes.length < HEADER_BYTES + COUNT_BYTES) throw new MalformedFileError(path, 'it is cut off')
  const version = bytes.readInt16BE(0)
  if (version !== VERSION) throw new MalformedFileError(path, `version ${version}`)
  if (bytes.readUInt32BE(2) !== crc32c(bytes, HEADER_BYTES)) {
    throw new MalformedFileError(path, 'its CRC is not that of its bytes')
  }
  const count = bytes.readInt32BE(HEADER_BYTES)
  if (bytes.length !== HEADER_BYTES + COUNT_BYTES + count * ENTRY_BYTES) {
    throw new MalformedFileError(path, `${bytes.length} bytes for ${count} entries`)
  }
  const producers: Producers = new Map()
  for (let index = 0; index < count; index++) {
    readEntry(producers, bytes, { at: HEADER_BYTES + COUNT_BYTES + index * ENTRY_BYTES, offset })
  }
  return producers
}

/**
 * @param offset - the offset of the snapshot. All transaction markers that it covers are below this
 *   offset.
 */
function readEntry(
  producers: Producers,
  bytes: Buffer,
  { at, offset }: { at: number; offset: number },
) {
  const firstOffset = Number(bytes.readBigInt64BE(at + 38))
  const lastOffset = Number(bytes.readBigInt64BE(at + 14))
  const coordinatorEpoch = bytes.readInt32BE(at + 34)
  const mayHaveMarker = coordinatorEpoch !== NONE || lastOffset === NONE
  const entry: ProducerEntry = {
    producerId: Number(bytes.readBigInt64BE(at)),
    epoch: bytes.readInt16BE(at + 8),
    coordinatorEpoch,
    lastTimestamp: Number(bytes.readBigInt64BE(at + 26)),
    currentTxnFirstOffset: firstOffset === NONE ? undefined : firstOffset,
    markerOffset: mayHaveMarker ? offset - 1 : NONE,
    batches: producers.get(Number(bytes.readBigInt64BE(at)))?.batches ?? [],
  }
  if (lastOffset !== NONE) {
    entry.batches = withStored(entry.batches, {
      lastSequence: bytes.readInt32BE(at + 10),
      lastOffset,
      offsetDelta: bytes.readInt32BE(at + 22),
      timestamp: entry.lastTimestamp,
    })
  }
  producers.set(entry.producerId, entry)
}
