/** Which records a consumer sees of a log with transactions. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { visibleBatches, visibleRecords } from '../../../../runtime/client/visible-records.ts'
import { encodeControlRecord } from '../../../../transport/records/control.ts'
import { encodeBatch } from '../../../../transport/records/records.ts'

const test = suite('visible records')

const batch = (baseOffset: number, values: string[], producerId?: number): Buffer =>
  encodeBatch({
    baseOffset,
    leaderEpoch: 0,
    records: values.map((value) => ({ key: null, value: Buffer.from(value), timestamp: 0 })),
    ...(producerId === undefined ? {} : { producerId, isTransactional: true, producerEpoch: 0 }),
  })

const marker = (baseOffset: number, type: 'abort' | 'commit', producerId: number): Buffer =>
  encodeBatch({
    baseOffset,
    leaderEpoch: 0,
    records: [{ ...encodeControlRecord({ type, coordinatorEpoch: 0 }), timestamp: 0 }],
    producerId,
    producerEpoch: 0,
    isTransactional: true,
    isControl: true,
  })

const log = Buffer.concat([
  batch(0, ['plain']),
  batch(1, ['aborted 1', 'aborted 2'], 7),
  batch(3, ['committed'], 8),
  marker(4, 'abort', 7),
  marker(5, 'commit', 8),
  batch(6, ['later'], 7),
  marker(7, 'commit', 7),
])

function valuesOf(...[bytes, from, aborted]: Parameters<typeof visibleBatches>): string[] {
  const { found, next } = visibleBatches(bytes, from, aborted)
  const entries = found.flatMap((each) => visibleRecords(bytes, each, { from, next }))
  return entries.filter((each) => !each.transaction).map(({ value }) => String(value))
}

test('markers are hidden, and aborted records are seen unless the fetch names them', () => {
  assert.equal(valuesOf(log, 0, null), ['plain', 'aborted 1', 'aborted 2', 'committed', 'later'])
  assert.is(visibleBatches(log, 0, null).next, 8)
})

test('a transaction is aborted only up to its marker', () => {
  const aborted = [{ producerId: 7, firstOffset: 1 }]
  assert.equal(valuesOf(log, 0, aborted), ['plain', 'committed', 'later'])
})

test('a fetch from the middle of a batch, and an incomplete last batch', () => {
  assert.equal(valuesOf(log, 2, null), ['aborted 2', 'committed', 'later'])
  const torn = visibleBatches(log.subarray(0, log.length - 1), 0, null)
  assert.is(torn.next, 7)
})

test('a damaged batch gives no records, because a copy would give them a valid checksum', () => {
  const damaged = batch(0, ['100 euros'])
  damaged.write('9', damaged.indexOf('100'))
  assert.throws(() => valuesOf(damaged, 0, null), /corrupt/)
})

test.run()
