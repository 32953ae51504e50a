/** Record batches: those that Kafka 4.3.0 wrote are read, changed and written as Kafka does it. */

import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { KafkaError } from '../../../../transport/protocol/errors.ts'
import * as batch from '../../../../transport/records/batch.ts'
import {
  type ControlRecord,
  decodeControlRecord,
  encodeControlRecord,
} from '../../../../transport/records/control.ts'
import { crc32c, crc32cPortable } from '../../../../transport/records/crc32c.ts'
import { loadNativeCrc } from '../../../../transport/records/crc32c-native.ts'
import { batchRecords, encodeBatch, type NewRecord } from '../../../../transport/records/records.ts'

const fixture = JSON.parse(
  readFileSync(new URL('./fixtures/batches.json', import.meta.url), 'utf8'),
) as Record<string, string>
const fromKafka = (name: string): Buffer => Buffer.from(fixture[name]!, 'base64')
const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const

const T = 1_700_000_000_000
const written: NewRecord[] = [
  {
    timestamp: T,
    key: Buffer.from('key-0'),
    value: Buffer.from('value-0'),
    headers: [
      { key: 'trace', value: Buffer.from('abc') },
      { key: 'empty', value: null },
    ],
  },
  { timestamp: T + 250, key: null, value: Buffer.from('größe 漢字') },
  { timestamp: T - 1_000, key: Buffer.from('key-2'), value: null },
  { timestamp: T + 1, key: Buffer.alloc(0), value: Buffer.alloc(0) },
]

const rejection = (code: string) => (error: unknown) =>
  error instanceof KafkaError && error.code === code

test('CRC-32C gives the published values, with and without the add-on', async () => {
  const vectors: [Buffer, number][] = [
    [Buffer.from('123456789'), 0xe3069283],
    [Buffer.alloc(32), 0x8a9136aa],
    [Buffer.alloc(32, 0xff), 0x62a8ab43],
    [Buffer.from(Array.from({ length: 32 }, (_, i) => i)), 0x46dd794e],
  ]
  for (const [bytes, sum] of vectors) {
    assert.is(crc32cPortable(bytes), sum)
    assert.is(crc32c(bytes), sum)
  }
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 10, maxLength: 600 }), (bytes) => {
      const sum = crc32cPortable(bytes, 3, bytes.length - 2)
      assert.is(crc32c(bytes, 3, bytes.length - 2), sum)
      const native = loadNativeCrc()
      if (native !== undefined) assert.is(native.crc32c(bytes.subarray(3, bytes.length - 2)), sum)
    }),
  )
})

for (const codec of codecs) {
  test(`a ${codec} batch that Kafka wrote is read: header and records`, () => {
    const b = fromKafka(codec)
    assert.is(batch.checkBatch(b, 0), b.length)
    batch.checkDense(b, 0)
    assert.is(batch.baseOffset(b, 0), 4_000_000_000)
    assert.is(batch.nextOffset(b, 0), 4_000_000_004)
    assert.is(batch.partitionLeaderEpoch(b, 0), 7)
    assert.is(batch.compression(b, 0), codec)
    assert.is(batch.baseTimestamp(b, 0), T)
    assert.is(batch.maxTimestamp(b, 0), T + 250)
    assert.is(batch.recordCount(b, 0), 4)
    assert.is(batch.producerId(b, 0), batch.NONE)
    const expected = written.map((record, index) => ({
      headers: [],
      ...record,
      offset: 4_000_000_000 + index,
    }))
    assert.equal([...batchRecords(b, 0)], expected)
  })
}

for (const codec of codecs.slice(1)) {
  test(`70,000 bytes that Kafka compressed with ${codec} are decompressed, but only within a limit`, () => {
    const b = fromKafka(`wide-${codec}`)
    const [record] = batchRecords(b, 0)
    assert.is(record!.value!.toString(), 'samsa'.repeat(14_000))
    assert.throws(() => [...batchRecords(b, 0, 60_000)], rejection('CORRUPT_MESSAGE'))
  })
}

test('the same records are encoded to the same bytes as by Kafka', () => {
  const ours = encodeBatch({ baseOffset: 4_000_000_000, leaderEpoch: 7, records: written })
  assert.is(ours.toString('base64'), fixture['none'])
})

test('in a transactional batch with LogAppendTime, all records have the time of the append', () => {
  const b = fromKafka('transactional')
  batch.checkBatch(b, 0)
  assert.ok(batch.isTransactional(b, 0))
  assert.not(batch.isControl(b, 0))
  assert.is(batch.timestampType(b, 0), 'LogAppendTime')
  assert.is(batch.producerId(b, 0), 9_000)
  assert.is(batch.producerEpoch(b, 0), 3)
  assert.is(batch.baseSequence(b, 0), 0x7fff_fffe)
  assert.is(batch.lastSequence(b, 0), 1, 'sequences wrap at 2^31')
  for (const { timestamp } of batchRecords(b, 0)) assert.is(timestamp, T + 9_999)
})

const directory = Buffer.from('00000000000000010000000000000002', 'hex').toString('base64url')
const NO_DIRECTORY = 'AAAAAAAAAAAAAAAAAAAAAA'
const voters = (...ids: number[]) =>
  ids.map((voterId) => ({ voterId, voterDirectoryId: NO_DIRECTORY }))
const control: Record<string, ControlRecord> = {
  commit: { type: 'commit', coordinatorEpoch: 11 },
  abort: { type: 'abort', coordinatorEpoch: 11 },
  leaderChange: {
    type: 'leaderChange',
    version: 0,
    leaderId: 1,
    voters: voters(1, 2),
    grantingVoters: voters(1),
  },
  snapshotHeader: {
    type: 'snapshotHeader',
    version: 0,
    lastContainedLogTimestamp: 1_600_000_000_000,
  },
  snapshotFooter: { type: 'snapshotFooter', version: 0 },
  kRaftVersion: { type: 'kRaftVersion', version: 0, kRaftVersion: 1 },
  kRaftVoters: {
    type: 'kRaftVoters',
    version: 0,
    voters: [
      {
        voterId: 1,
        voterDirectoryId: directory,
        endpoints: [{ name: 'CONTROLLER', host: 'localhost', port: 9093 }],
        kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
      },
    ],
  },
}

for (const [name, expected] of Object.entries(control)) {
  test(`the control record ${name} is read and written as Kafka does`, () => {
    const b = fromKafka(name)
    batch.checkBatch(b, 0)
    assert.ok(batch.isControl(b, 0))
    const [record] = batchRecords(b, 0)
    assert.equal(decodeControlRecord(record!.key, record!.value), expected)
    const { key, value } = encodeControlRecord(expected)
    assert.equal([key, value], [record!.key, record!.value])
  })
}

test('LeaderChange v1 contains directory ids, and v0 rejects them', () => {
  const voter = { voterId: 1, voterDirectoryId: directory }
  const change = { type: 'leaderChange', leaderId: 1, voters: [voter], grantingVoters: [] } as const
  const v1: ControlRecord = { ...change, voters: [voter], grantingVoters: [], version: 1 }
  const { key, value } = encodeControlRecord(v1)
  assert.equal(decodeControlRecord(key, value), v1)
  assert.throws(() => encodeControlRecord({ ...v1, version: 0 }), rejection('UNSUPPORTED_VERSION'))
})

test('a control record of an unknown future type is ignored', () => {
  assert.is(decodeControlRecord(Buffer.from([0, 0, 0, 77]), Buffer.from([0, 0])), undefined)
})

test('a record set yields its complete batches, without an incomplete last one', () => {
  const one = fromKafka('none')
  const set = Buffer.concat([one, fromKafka('gzip'), one])
  const second = one.length
  const third = second + fromKafka('gzip').length
  assert.equal([...batch.batches(set)], [0, second, third])
  assert.equal([...batch.batches(set, second)], [second, third])
  for (const cut of [1, 30, 61, one.length - 1]) {
    assert.equal([...batch.batches(set.subarray(0, third + cut))], [0, second], `${cut} bytes`)
  }
})

test('the base offset and leader epoch can be changed without a new CRC', () => {
  const b = fromKafka('zstd')
  batch.setBaseOffset(b, 0, 2 ** 52 + 3)
  batch.setPartitionLeaderEpoch(b, 0, 12)
  batch.checkBatch(b, 0)
  assert.is(batch.baseOffset(b, 0), 2 ** 52 + 3)
  assert.is(batch.partitionLeaderEpoch(b, 0), 12)
})

test('a batch that gets its append time gets a new CRC', () => {
  const b = Buffer.concat([Buffer.alloc(5), fromKafka('none')])
  batch.setMaxTimestamp(b, 5, 'LogAppendTime', T + 77)
  batch.checkBatch(b, 5)
  assert.is(batch.timestampType(b, 5), 'LogAppendTime')
  assert.is(batch.maxTimestamp(b, 5), T + 77)
  batch.setMaxTimestamp(b, 5, 'CreateTime', T + 250)
  assert.equal(b.subarray(5), fromKafka('none'))
})

test('a changed bit anywhere in a batch is detected', () => {
  const whole = fromKafka('none')
  for (let at = 8; at < whole.length; at++) {
    // The CRC does not cover the leader epoch, because each broker that stores the batch sets it.
    if (at >= batch.batchLayout.partitionLeaderEpoch && at < batch.batchLayout.magic) continue
    const b = Buffer.from(whole)
    b[at] = b[at]! ^ (1 << (at % 8))
    assert.throws(
      () => batch.checkBatch(b, 0),
      (error: unknown) => error instanceof KafkaError,
    )
  }
})

const resealed = (change: (b: Buffer) => void): Buffer => {
  const b = fromKafka('none')
  change(b)
  b.writeUInt32BE(crc32c(b, batch.batchLayout.attributes), batch.batchLayout.crc)
  return b
}

test('old formats, wrong counts and unknown codecs are rejected with Kafka’s error codes', () => {
  const magic = (value: number) => resealed((b) => b.writeInt8(value, batch.batchLayout.magic))
  assert.throws(() => batch.checkBytes(magic(1), 0), rejection('INVALID_RECORD'))
  assert.throws(() => batch.checkBatch(magic(1), 0), rejection('CORRUPT_MESSAGE'))
  assert.throws(() => batch.checkBatch(magic(3), 0), rejection('CORRUPT_MESSAGE'))
  const count = (value: number) =>
    resealed((b) => b.writeInt32BE(value, batch.batchLayout.recordCount))
  assert.throws(() => batch.checkBatch(count(5), 0), rejection('CORRUPT_MESSAGE'))
  assert.throws(() => batch.checkBatch(count(-1), 0), rejection('CORRUPT_MESSAGE'))
  batch.checkBatch(count(3), 0)
  assert.throws(() => batch.checkDense(count(3), 0), rejection('INVALID_RECORD'))
  assert.throws(() => [...batchRecords(count(3), 0)], rejection('INVALID_RECORD'))
  const codec = resealed((b) => b.writeInt16BE(6, batch.batchLayout.attributes))
  assert.throws(() => batch.checkBatch(codec, 0), rejection('UNSUPPORTED_COMPRESSION_TYPE'))
  const length = resealed((b) => b.writeInt32BE(20, batch.batchLayout.batchLength))
  assert.throws(() => batch.checkBatch(length, 0), rejection('CORRUPT_MESSAGE'))
  assert.throws(() => [...batch.batches(length)], rejection('CORRUPT_MESSAGE'))
})

test('an offset beyond 2^53 - 1 is rejected, and a timestamp is limited to that value', () => {
  const b = fromKafka('none')
  b.writeBigInt64BE(2n ** 53n, 0)
  assert.throws(() => batch.baseOffset(b, 0), rejection('CORRUPT_MESSAGE'))
  b.writeBigInt64BE(2n ** 63n - 1n, batch.batchLayout.maxTimestamp)
  assert.is(batch.maxTimestamp(b, 0), Number.MAX_SAFE_INTEGER)
})

const blob = fc.option(fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)))
const plainObject = { noNullPrototype: true }
const header = fc.record({ key: fc.string(), value: blob }, plainObject)
const record = fc.record(
  {
    key: blob,
    value: blob,
    timestamp: fc.integer({ min: 0, max: 2 ** 45 }),
    headers: fc.array(header, { maxLength: 3 }),
  },
  plainObject,
)

test('with every codec, decoded records equal the encoded ones', async () => {
  const sets = fc.array(record, { minLength: 1, maxLength: 8 })
  await fc.assert(
    fc.property(sets, fc.constantFrom(...codecs), (entries, compression) => {
      const b = encodeBatch({ baseOffset: 9, leaderEpoch: 1, records: entries, compression })
      assert.is(batch.checkBatch(b, 0), b.length)
      const expected = entries.map((entry, index) => ({ ...entry, offset: 9 + index }))
      assert.equal([...batchRecords(b, 0)], expected)
    }),
    { numRuns: 200 },
  )
})

test('offsets may have gaps, as after compaction', () => {
  const entries = [5, 8, 9].map((offset) => ({ key: null, value: null, timestamp: T, offset }))
  const b = encodeBatch({ baseOffset: 5, leaderEpoch: 1, records: entries })
  assert.is(batch.lastOffset(b, 0), 9)
  assert.equal(
    [...batchRecords(b, 0)].map(({ offset }) => offset),
    [5, 8, 9],
  )
})

test.run()
