/** A consumer's fetch goes past the batch headers that compaction has left without records. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { StorageError } from '../../../../actors/ports/partition-log.ts'
import { readPartition } from '../../../../actors/replica/reading/read-partition.ts'
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batches,
  NONE,
  setBaseOffset,
  writeHeader,
} from '../../../../transport/records/batch.ts'
import { batchOf } from './rig.ts'

function headerAt(offset: number): Buffer {
  const batch = Buffer.alloc(BATCH_HEADER_BYTES)
  const times = { baseTimestamp: NONE, maxTimestamp: NONE }
  const producer = { producerId: NONE, producerEpoch: NONE, baseSequence: NONE }
  const rest = { partitionLeaderEpoch: 0, attributes: 0, lastOffsetDelta: 0, recordCount: 0 }
  writeHeader(batch, 0, batch.length, { baseOffset: offset, ...times, ...producer, ...rest })
  return batch
}

function recordAt(offset: number): Buffer {
  const batch = batchOf(['a'])
  setBaseOffset(batch, 0, offset)
  return batch
}

/** Fetches from offset 0 of a log whose reads return one of these segments each. */
function fetchFrom(segments: (Buffer[] | Error)[], hidesHeaders = true) {
  const read = () => {
    const segment = segments.shift() ?? []
    if (segment instanceof Error) throw segment
    return Buffer.concat(segment)
  }
  const log = { startOffset: () => 0, lastStableOffset: () => 9, read }
  const session = { replicaId: -1, reads: 'read_uncommitted' }
  const { error, records } = readPartition(
    { fetchOffset: 0, partitionMaxBytes: 1_000, session } as never,
    { kind: 'readable', log, replica: { log, highWatermark: 9 }, upTo: 9 } as never,
    { options: { maxBytes: 1_000, hidesHeaders }, bytesLeft: 1_000, isEmpty: true } as never,
  )
  return { error, offsets: Array.from(batches(records), (at) => baseOffset(records, at)) }
}

const mixed = () => [
  [headerAt(0)],
  [headerAt(1), recordAt(2), headerAt(3), headerAt(4), recordAt(5)],
]

test('an old client gets only the batches with records, and a new one gets all', () => {
  assert.equal(fetchFrom(mixed()).offsets, [2, 5])
  assert.equal(fetchFrom(mixed().slice(1), false).offsets, [1, 2, 3, 4, 5])
})

test('at the end of the log, it gets the last header', () => {
  assert.equal(fetchFrom([[headerAt(0)], [headerAt(1), headerAt(2)]]).offsets, [2])
})

test('it gets the error of a segment that follows such headers', () => {
  const unreadable = new StorageError('/data', 'the segment cannot be read')
  assert.is(fetchFrom([[headerAt(0)], unreadable]).error, 'KAFKA_STORAGE_ERROR')
})

test.run()
