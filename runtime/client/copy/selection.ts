/** Reads the committed records that a copy takes from one topic. */

import {
  baseOffset,
  batchSize,
  compression,
  deleteHorizon,
  isLegacy,
  lastOffsetDelta,
  nextOffset,
  recordCount,
  timestampType,
} from '../../../transport/records/batch.ts'
import type { Compression } from '../../../transport/records/compression.ts'
import { unpackBatch } from '../../../transport/records/unpack-batch.ts'
import { readVarint, readVarlong } from '../../../transport/records/varint.ts'
import type { Client } from '../client.ts'
import { type BatchChunk, readBatches } from '../fetcher.ts'
import type { Where } from '../filter/where.ts'
import { type ReadRange, type ReceivedRecord, received } from '../records.ts'
import { visibleRecords } from '../visible-records.ts'
import { parts, schemaHeaderNames } from '../wire-format.ts'

export type Selection = {
  client: Client
  topic: string
  range: ReadRange
  where: Where | undefined
  /** Gives the records again, those with a schema with `decoded`. */
  decode(records: readonly ReceivedRecord[]): Promise<readonly ReceivedRecord[]>
  isStopped(): boolean
}

/** Adjacent records of one partition. A copy that has them continues at `next`. */
export type Piece = {
  partition: number
  next: number
  /** That of the first compressed batch, because a large record may fit only when it is compressed. */
  compression: Compression
  /** The mean size of a record, as the source stores it. */
  recordBytes: number
  /** Set if the piece is one batch that may be written as it is. */
  batch?: Buffer
  /** How many records the filter has rejected, once `records` has run. */
  leftOut: number
  /** Decodes them, and applies the filter. */
  records(): Promise<ReceivedRecord[]>
}

/** A request takes only one batch of a partition, so smaller batches are joined. */
const [WHOLE_FROM_RECORDS, WHOLE_FROM_BYTES] = [100, 64 * 1024]
const [PIECE_RECORDS, PIECE_BYTES] = [2_000, 512 * 1024]
const USUAL_COMPRESSION = 8

/** Whether a producer could have sent this batch, and all its records are wanted. */
function isWhole({ bytes, from, next }: BatchChunk, at: number): boolean {
  if (isLegacy(bytes, at) || baseOffset(bytes, at) < from || nextOffset(bytes, at) > next)
    return false
  const count = recordCount(bytes, at)
  return (
    (count >= WHOLE_FROM_RECORDS || batchSize(bytes, at) >= WHOLE_FROM_BYTES) &&
    count === lastOffsetDelta(bytes, at) + 1 &&
    timestampType(bytes, at) === 'CreateTime' &&
    deleteHorizon(bytes, at) === undefined
  )
}

function* piecesIn(chunk: BatchChunk, { where, decode }: Selection): Generator<Piece, void> {
  const { partition, bytes, found } = chunk
  const sumOf = (batches: typeof found, measure: typeof batchSize) =>
    batches.reduce((sum, { at }) => sum + measure(bytes, at), 0)
  const pieceOf = (batches: typeof found, next: number): Piece => ({
    partition,
    next: Math.min(next, chunk.next),
    compression:
      batches.map(({ at }) => compression(bytes, at)).find((each) => each !== 'none') ?? 'none',
    recordBytes: sumOf(batches, batchSize) / sumOf(batches, recordCount),
    leftOut: 0,
    async records() {
      const entries = batches.flatMap((batch) => visibleRecords(bytes, batch, chunk))
      const records = entries.map((entry) => received(partition, entry))
      if (where === undefined) return records
      const passed = (await decode(records)).filter(where)
      this.leftOut = records.length - passed.length
      return passed
    },
  })
  let [first, count, size] = [0, 0, 0]
  for (const [index, { at }] of found.entries()) {
    const passes = where === undefined && isWhole(chunk, at)
    const isFull = count >= PIECE_RECORDS || size >= PIECE_BYTES
    if (index > first && (passes || isFull)) {
      yield pieceOf(found.slice(first, index), baseOffset(bytes, at))
      ;[first, count, size] = [index, 0, 0]
    }
    if (passes) {
      const next = index + 1 === found.length ? chunk.next : nextOffset(bytes, at)
      yield {
        ...pieceOf(found.slice(index, ++first), next),
        batch: bytes.subarray(at, at + batchSize(bytes, at)),
      }
    } else {
      count += recordCount(bytes, at)
      size += batchSize(bytes, at) * (compression(bytes, at) === 'none' ? 1 : USUAL_COMPRESSION)
    }
  }
  // Markers and aborted records move a group on, too.
  if (first < found.length || found.length === 0) yield pieceOf(found.slice(first), chunk.next)
}

/** False if no record names a schema. This is far quicker than building the records. */
export function mayHaveSchemas({ batch }: Piece): boolean {
  if (batch === undefined) return true
  const bytes = unpackBatch(batch, 0)
  if (parts.some((part) => bytes.includes(schemaHeaderNames[part]))) return true
  const cursor = { bytes, at: 0, end: bytes.length }
  while (cursor.at < bytes.length) {
    const end = Math.max(0, readVarint(cursor)) + cursor.at
    // The attributes, the timestamp and the offset.
    cursor.at++
    readVarlong(cursor)
    readVarlong(cursor)
    const keyBytes = Math.max(0, readVarint(cursor))
    if (keyBytes > 0 && bytes[cursor.at] === 0) return true
    cursor.at += keyBytes
    if (readVarint(cursor) > 0 && bytes[cursor.at] === 0) return true
    cursor.at = end
  }
  return false
}

/** @param partitionBytes - how much one fetch gets of a partition */
export async function* piecesOf(
  selection: Selection,
  partitionBytes?: number,
): AsyncGenerator<Piece, void> {
  const { client, topic, range, isStopped } = selection
  const reading = {
    ...range,
    topic,
    positions: new Map(range.positions),
    isStopped,
    partitionBytes,
  }
  for await (const chunk of readBatches(client, { ...reading, isolation: 'read_committed' })) {
    for (const piece of piecesIn(chunk, selection)) {
      if (isStopped()) return
      yield piece
    }
  }
}

/** The first selected records of each partition. They are the oldest, and show most problems before any write. */
export async function* firstPiecesOf(selection: Selection): AsyncGenerator<Piece, void> {
  const ends = new Map(selection.range.ends)
  for await (const piece of piecesOf(
    { ...selection, range: { ...selection.range, ends } },
    16 * 1024,
  )) {
    if (ends.get(piece.partition) === 0) continue
    const records = piece.batch ? undefined : await piece.records()
    if (records?.length === 0) continue
    ends.set(piece.partition, 0)
    yield records ? { ...piece, records: async () => records } : piece
  }
}
