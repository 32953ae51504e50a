/** Batches of metadata records have the same bytes and faults as records that are handled singly. */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { METADATA_VERSION } from '../../../../actors/metadata/metadata-version.ts'
import { decodeDataBatch, encodeDataBatch } from '../../../../actors/quorum/data-records.ts'
import { BATCH_HEADER_BYTES } from '../../../../transport/records/batch.ts'
import {
  decodeMetadataRecord,
  type MetadataRecord,
} from '../../../../transport/records/metadata.ts'
import { decodeUsualBatch } from '../../../../transport/records/metadata-batch.ts'
import {
  batchRecords,
  encodeBatch,
  type NewBatch,
  type NewRecord,
} from '../../../../transport/records/records.ts'
import { encodeForLevel } from '../../../support/metadata-bytes.ts'
import { choices, history } from '../metadata/histories.ts'
import { leaderChange, topicRecords } from '../metadata/wide-topics.ts'

const place = { baseOffset: 70, leaderEpoch: 3, timestampMs: 1_700_000_000_000 }

const encodedSingly = (
  all: MetadataRecord[],
  batch?: Partial<NewBatch>,
  more?: Partial<NewRecord>,
) =>
  encodeBatch({
    ...place,
    ...batch,
    records: all.map((record) => ({
      key: null,
      value: encodeForLevel(record, METADATA_VERSION),
      timestamp: place.timestampMs,
      ...more,
    })),
  })

const decodedSingly = (bytes: Buffer) =>
  Array.from(batchRecords(bytes, 0), ({ value }) => decodeMetadataRecord(value!))

function checkBothWays(all: MetadataRecord[]): void {
  const bytes = encodeDataBatch({ ...place, records: all })
  assert.ok(bytes.equals(encodedSingly(all)))
  assert.equal(
    decodeUsualBatch(Buffer.concat([Buffer.alloc(5), bytes, bytes]), 5),
    decodedSingly(bytes),
  )
}

test('a batch of any records is the same as one of singly encoded records', async () => {
  await fc.assert(
    fc.property(choices(40), (of) =>
      checkBothWays([{ type: 'NoOpRecord' }, ...history(of).flat()]),
    ),
    { numRuns: 30 },
  )
})

test('records may cross the slabs of the writer, also within tagged fields and large bytes', () => {
  const changes = Array.from({ length: 9_000 }, (_, index) => ({
    ...leaderChange(0, index, 2),
    isr: Array.from({ length: index % 40 }, (_, id) => id),
  }))
  const credential: MetadataRecord = {
    type: 'UserScramCredentialRecord',
    name: 'alice',
    mechanism: 1,
    salt: Buffer.alloc(5_000, 1),
    storedKey: Buffer.alloc(32, 2),
    serverKey: Buffer.alloc(32, 3),
    iterations: 4096,
  }
  checkBothWays([...topicRecords(0, 1_000), credential, ...changes])
})

test('batches with compression, keys or headers are read as well', () => {
  const all = topicRecords(0, 3)
  const unusual = [
    encodedSingly(all, { compression: 'gzip' }),
    encodedSingly(all, {}, { key: Buffer.from('key') }),
    encodedSingly(all, {}, { headers: [{ key: 'a', value: null }] }),
  ]
  for (const bytes of unusual) assert.equal(decodeDataBatch(bytes, 0), all)
})

test('after any change of a byte, a batch is accepted only if its single records are', () => {
  const sound = encodedSingly([...topicRecords(0, 1), leaderChange(0, 0, 2)])
  for (let at = BATCH_HEADER_BYTES - 4; at < sound.length; at++) {
    for (const flipped of [0x01, 0x02, 0x10, 0x80]) {
      const bytes = Buffer.from(sound)
      bytes[at]! ^= flipped
      const accepted = decodeUsualBatch(bytes, 0)
      if (accepted !== undefined) assert.equal(accepted, decodedSingly(bytes))
    }
  }
})

test.run()
