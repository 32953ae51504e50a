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
import { pushTo } from '../../../util/lists.ts'
import type { Client } from '../client.ts'
import { type BatchChunk, readBatches, readChunks } from '../fetcher.ts'
import type { Where } from '../filter/where.ts'
import { offsetsOf } from '../offsets.ts'
import { type ReadRange, type ReceivedRecord, received } from '../records.ts'
import { visibleRecords } from '../visible-records.ts'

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
  compression: Compression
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
  const pieceOf = (batches: typeof found, next: number): Piece => ({
    partition,
    next: Math.min(next, chunk.next),
    compression: batches[0] ? compression(bytes, batches[0].at) : 'none',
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
    const records = await piece.records()
    if (records.length === 0) continue
    ends.set(piece.partition, 0)
    yield { ...piece, records: async () => records }
  }
}

/** Markers, aborted records and compaction take offsets, too. This moves the start back until `count` records follow. */
export async function moveToLast(
  client: Client,
  topic: string,
  range: ReadRange,
  count: number,
): Promise<void> {
  const begins = await offsetsOf(client, topic, {
    at: 'earliest',
    partitions: [...range.ends.keys()],
  })
  const missing = new Map([...range.ends.keys()].map((partition) => [partition, count]))
  let ends = range.ends
  for (let step = count; missing.size > 0; step *= 2) {
    const starts = new Map(
      [...missing.keys()].map((each) => [
        each,
        Math.max(begins.get(each) ?? 0, (ends.get(each) ?? 0) - step),
      ]),
    )
    const found = new Map<number, number[]>()
    const reading = {
      ...range,
      topic,
      positions: new Map(starts),
      ends,
      isolation: 'read_committed',
    } as const
    for await (const { partition, entries } of readChunks(client, reading)) {
      for (const { offset } of entries) pushTo(found, partition, offset)
    }
    for (const [partition, start] of starts) {
      const [offsets = [], wanted = 0] = [found.get(partition), missing.get(partition)]
      range.positions.set(partition, offsets.at(-wanted) ?? start)
      if (offsets.length >= wanted || start === begins.get(partition)) missing.delete(partition)
      else missing.set(partition, wanted - offsets.length)
    }
    ends = starts
  }
}
