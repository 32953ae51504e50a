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
import type { Client } from '../client.ts'
import { type BatchChunk, readBatches } from '../fetcher.ts'
import type { Where } from '../filter/where.ts'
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
  /** Decodes them, and applies the filter. */
  records(): Promise<ReceivedRecord[]>
}

/** A request takes only one batch of a partition, so smaller batches are joined. */
const [WHOLE_FROM_RECORDS, WHOLE_FROM_BYTES] = [100, 64 * 1024]
const [PIECE_RECORDS, PIECE_BYTES] = [2_000, 512 * 1024]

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
    async records() {
      const entries = batches.flatMap((batch) => visibleRecords(bytes, batch, chunk))
      const records = entries.map((entry) => received(partition, entry))
      if (where === undefined) return records
      return (await decode(records)).filter(where)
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
    } else [count, size] = [count + recordCount(bytes, at), size + batchSize(bytes, at)]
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
