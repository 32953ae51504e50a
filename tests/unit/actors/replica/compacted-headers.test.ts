/** A consumer's fetch goes past the batch headers that compaction has left without records. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { StorageError } from '../../../../actors/ports/partition-log.ts'
import { readPartition } from '../../../../actors/replica/read-partition.ts'
import { BATCH_HEADER_BYTES, NONE, writeHeader } from '../../../../transport/records/batch.ts'

function headerAt(baseOffset: number): Buffer {
  const batch = Buffer.alloc(BATCH_HEADER_BYTES)
  const times = { baseTimestamp: NONE, maxTimestamp: NONE }
  const producer = { producerId: NONE, producerEpoch: NONE, baseSequence: NONE }
  const rest = { partitionLeaderEpoch: 0, attributes: 0, lastOffsetDelta: 0, recordCount: 0 }
  writeHeader(batch, 0, batch.length, { baseOffset, ...times, ...producer, ...rest })
  return batch
}

test('a consumer gets the error of a segment that follows such headers', () => {
  const log = {
    startOffset: () => 0,
    lastStableOffset: () => 2,
    read(from) {
      if (from > 0) throw new StorageError('/data', 'the segment cannot be read')
      return headerAt(0)
    },
  }
  const session = { replicaId: -1, reads: 'read_uncommitted' }
  const { error } = readPartition(
    { fetchOffset: 0, partitionMaxBytes: 1_000, session },
    { kind: 'readable', log, partition: { log, highWatermark: 2 }, upTo: 2 },
    { options: { maxBytes: 1_000 }, bytesLeft: 1_000, isEmpty: true },
  )
  assert.is(error, 'KAFKA_STORAGE_ERROR')
})

test.run()
