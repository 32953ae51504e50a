/** Which records compaction keeps, and which it removes and when (S9). */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { filterBatch } from '../../../../runtime/storage/cleaner/filter-batch.ts'
import {
  BATCH_HEADER_BYTES,
  batches,
  checkBatch,
  compression,
  deleteHorizon,
  isTransactional,
  nextOffset,
  producerId,
} from '../../../../transport/records/batch.ts'
import type { Compression } from '../../../../transport/records/compression.ts'
import { crc32c } from '../../../../transport/records/crc32c.ts'
import { batchRecords } from '../../../../transport/records/records.ts'
import { writeVarint } from '../../../../transport/records/varint.ts'
import { producedBatch } from '../../../support/bytes.ts'
import { batchOf, of, readAll, temporaryStorage } from '../../../support/storage.ts'
import {
  compact,
  compacted,
  compactedLog,
  HOUR,
  limits,
  mark,
  named,
  put,
  rowsOf,
  show,
} from './compacted.ts'

test('the last value of each key stays at its offset, the log end stays, and small segments are merged', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  put(log, { a: '1', b: '1', c: '1' })
  log.roll()
  put(log, { a: '2', d: '1' })
  log.roll()
  put(log, { b: '2', d: '2' })
  const end = log.endOffset()
  assert.equal(await compact(log, bench), {
    cleanedTo: 7,
    bytesBefore: 3 * 61 + 7 * 15,
    bytesAfter: 3 * 61 + 4 * 15,
  })
  assert.equal(show(log), ['2 c=1', '3 a=2', '5 b=2', '6 d=2'])
  assert.is(log.endOffset(), end)
  assert.equal(named(bench, '.log').length, 2, 'the merged one and the active one')
  assert.equal(named(bench, '.snapshot'), [`${'0'.repeat(19)}7.snapshot`], 'none inside a segment')
  put(log, { c: null, a: '3' })
  await compact(log, bench)
  assert.equal(show(log), ['5 b=2', '6 d=2', '7 c=', '8 a=3'])
  for (const ending of ['stop', 'crash'] as const) {
    await bench[ending]()
    const again = (await bench.start()).get(of)!
    assert.equal(show(again), ['5 b=2', '6 d=2', '7 c=', '8 a=3'], ending)
    assert.is(again.damage(), undefined)
    assert.is(again.endOffset(), 9)
  }
})

test('a committed value stays until the newer one is committed (KAFKA-13194)', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  put(log, { a: 'committed' })
  log.roll()
  put(log, { a: 'not yet' })
  log.roll()
  await log.flush()
  assert.is(log.cleanable(0, bench.clock.now()), undefined)
  await log.clean(1, bench.clock.now(), limits)
  assert.equal(show(log), ['0 a=committed', '1 a=not yet'])
  log.truncateTo(1)
  assert.equal(show(log), ['0 a=committed'])
})

test('the active segment and unsynced records are not cleaned', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  put(log, { a: '1' })
  put(log, { a: '2' })
  await log.flush()
  assert.is(await log.clean(2, bench.clock.now(), limits), undefined)
  log.roll()
  await log.flush()
  assert.ok(await log.clean(2, bench.clock.now(), limits))
  assert.equal(show(log), ['1 a=2'])
})

test('a tombstone is removed delete.retention.ms after its first cleaning', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  put(log, { a: '1', b: '1' })
  put(log, { a: null })
  put(log, { x: '1' })
  await compact(log, bench)
  const horizons = () => {
    const bytes = readAll(log)
    return [...batches(bytes)].map((at) => deleteHorizon(bytes, at))
  }
  const at = bench.clock.now() + HOUR
  assert.equal(horizons(), [undefined, at, undefined])
  bench.clock.advance(HOUR - 1)
  put(log, { x: '2' })
  await compact(log, bench)
  assert.equal(show(log), ['1 b=1', '2 a=', '4 x=2'])
  assert.equal(horizons(), [undefined, at, undefined], 'it is set once')
  bench.clock.advance(1)
  put(log, { x: '3' })
  await compact(log, bench)
  assert.equal(show(log), ['1 b=1', '5 x=3'])
})

test('a delete horizon does not change timestamps, and records are found by them', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  put(log, { a: null, b: '1' }, { time: 1000 })
  put(log, { a: null, c: '1' }, { time: 2000 })
  await compact(log, bench)
  const bytes = readAll(log)
  const times = [...batches(bytes)].flatMap((at) =>
    [...batchRecords(bytes, at)].map(({ offset, timestamp }) => [offset, timestamp]),
  )
  assert.equal(times, [
    [1, 1000],
    [2, 2000],
    [3, 2000],
  ])
  const found = (time: number) => log.offsetForTimestamp(time, 4)
  assert.equal(found(500), { offset: 1, timestamp: 1000, leaderEpoch: 0 })
  assert.equal(found(1500), { offset: 2, timestamp: 2000, leaderEpoch: 0 })
  assert.equal(log.maxTimestamp(4), { offset: 2, timestamp: 2000, leaderEpoch: 0 })
})

test('of the last batch of each producer, at least the header stays', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  const producer = { producerId: 5, producerEpoch: 3 }
  put(log, { a: '1' }, { ...producer, baseSequence: 0 })
  put(log, { a: '2', b: '1' }, { ...producer, baseSequence: 1 })
  put(log, { a: '3', b: '2' })
  await compact(log, bench)
  assert.equal(show(log), ['1-2', '3 a=3', '4 b=2'])
  const [before] = log.producers()
  bench.crash()
  for (const name of named(bench, '.snapshot')) rmSync(join(bench.folder, 'orders-0', name))
  const again = (await bench.start()).get(of)!
  assert.equal(again.producers(), [before])
  again.reconfigure(compacted)
  put(again, { a: '4' }, { ...producer, baseSequence: 3 })
  await compact(again, bench)
  assert.equal(show(again), ['4 b=2', '5 a=4'], 'until there is a later one')
})

test('a batch without records is not copied again', () => {
  const rule = { keepsHeader: true, isMarkerWithoutData: false, newHorizonMs: 0, isTight: false }
  const header = filterBatch(batchOf(['old']), 0, { ...rule, keeps: () => false })!
  const again = filterBatch(header, 0, { ...rule, keeps: () => true })!
  assert.is(again.buffer, header.buffer)
  assert.equal(again, header)
  assert.is(filterBatch(header, 0, { ...rule, keepsHeader: false, keeps: () => true }), undefined)
})

test('a header that only marks the begin of an epoch belongs to no producer or transaction', () => {
  const rule = { keepsHeader: false, isMarkerWithoutData: false, newHorizonMs: 0, isTight: false }
  const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true }
  const batch = batchOf(['old', 'older'], producer)
  const header = filterBatch(batch, 0, { ...rule, beginsEpoch: true, keeps: () => false })!
  assert.is(checkBatch(header, 0), BATCH_HEADER_BYTES)
  assert.equal([producerId(header, 0), isTransactional(header, 0)], [-1, false])
  assert.is(nextOffset(header, 0), 2)
})

test('a committed value replaces older ones, an aborted one is removed', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  const txn = { producerId: 5, producerEpoch: 0, isTransactional: true }
  put(log, { a: '1', b: '1' })
  put(log, { a: 'aborted' }, { ...txn, baseSequence: 0 })
  mark(log, 5, 'abort')
  put(log, { b: 'committed' }, { ...txn, baseSequence: 1 })
  mark(log, 5, 'commit')
  put(log, { x: '1' })
  await compact(log, bench)
  assert.equal(show(log), ['0 a=1', '3 !', '4 b=committed', '5 !', '6 x=1'])
})

test('a marker is removed delete.retention.ms after its data', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  const txn = { producerId: 5, producerEpoch: 0, isTransactional: true }
  put(log, { a: '1' }, { ...txn, baseSequence: 0 })
  mark(log, 5, 'commit')
  put(log, { b: '1' }, { ...txn, baseSequence: 1 })
  mark(log, 5, 'commit')
  const step = async (expected: string[]) => {
    put(log, { a: 'next' })
    await compact(log, bench)
    const rest = show(log).filter((row) => !row.includes('next'))
    assert.equal(rest, expected)
  }
  await step(['1 !', '2 b=1', '3 !'])
  await step(['1 !', '2 b=1', '3 !'])
  bench.clock.advance(HOUR)
  await step(['2 b=1', '3 !'])
  bench.clock.advance(10 * HOUR)
  await step(['2 b=1', '3 !'])
})

test('records from the start of an open transaction on are not cleaned', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  put(log, { a: '1' })
  put(log, { a: '2' })
  log.roll()
  put(
    log,
    { a: 'open' },
    { producerId: 5, producerEpoch: 0, isTransactional: true, baseSequence: 0 },
  )
  put(log, { a: '3' })
  assert.is((await compact(log, bench))?.cleanedTo, 2)
  assert.equal(show(log), ['1 a=2', '2 a=open', '3 a=3'])
  mark(log, 5, 'commit')
  await compact(log, bench)
  assert.equal(show(log), ['2-2', '3 a=3', '4 !'])
})

test('a transaction across a roll is cleaned once its marker in the active segment is on disk', async () => {
  const results = {
    commit: ['1 a=new', '2 b=new', '3 !'],
    abort: ['0 a=old', '1-1', '2 b=new', '3 !'],
  }
  for (const end of ['commit', 'abort'] as const) {
    await using bench = temporaryStorage()
    const { clock } = bench
    const log = await compactedLog(bench)
    const producer = { producerId: 5, producerEpoch: 0, isTransactional: true }
    put(log, { a: 'old' })
    put(log, { a: 'new' }, { ...producer, baseSequence: 0 })
    log.roll()
    await log.flush()
    put(log, { b: 'new' }, { ...producer, baseSequence: 1 })
    mark(log, 5, end)
    const stable = log.lastStableOffset(log.endOffset())
    assert.is((await log.clean(stable, clock.now(), limits))?.cleanedTo, 2)
    assert.equal(show(log), results[end])
    assert.is(log.recoveryPoint(), 4, 'a power cut cannot undo the marker any more')
    assert.is(log.abortedTransactions(0, 4).length, end === 'abort' ? 1 : 0)
    assert.is(log.cleanable(stable, clock.now()), undefined)
  }
})

test('after a crash, segments above the stored recovery point are cleaned without a further roll', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  put(log, { a: '1' })
  put(log, { a: '2' })
  log.roll()
  await log.flush()
  bench.crash()
  const again = (await bench.start()).get(of)!
  again.reconfigure(compacted)
  assert.ok(again.cleanable(2, bench.clock.now())?.isDue)
  await again.clean(2, bench.clock.now(), limits)
  assert.equal(show(again), ['1 a=2'])
  assert.is(again.recoveryPoint(), 2)
})

test('a running cleaning ends when the topic is no longer compacted', async () => {
  await using bench = temporaryStorage()
  const { clock } = bench
  const log = await compactedLog(bench)
  put(log, { a: '1' })
  put(log, { a: '2' })
  log.roll()
  await log.flush()
  const cleaning = log.clean(2, clock.now(), limits)
  log.reconfigure({ ...compacted, cleanupPolicy: ['delete'] })
  assert.is(await cleaning, undefined)
  assert.equal(show(log), ['0 a=1', '1 a=2'])
})

test('a truncation of the marker ends the cleaning that relies on it', async () => {
  await using bench = temporaryStorage()
  const { clock } = bench
  const log = await compactedLog(bench)
  put(log, { a: 'old' })
  put(log, { a: 'new' }, { producerId: 5, producerEpoch: 0, isTransactional: true })
  log.roll()
  await log.flush()
  put(log, { b: 'other' })
  mark(log, 5, 'commit')
  const cleaning = log.clean(log.lastStableOffset(log.endOffset()), clock.now(), limits)
  log.truncateTo(3)
  assert.is(await cleaning, undefined)
  assert.equal(show(log), ['0 a=old', '1 a=new', '2 b=other'])
})

test('compressed batches keep their codec and the headers of their records', async () => {
  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
    await using bench = temporaryStorage()
    const log = await compactedLog(bench)
    put(log, { a: '1', b: '1'.repeat(500), c: '1' }, { compression: codec })
    put(log, { a: '2' })
    await compact(log, bench)
    const bytes = readAll(log)
    assert.is(compression(bytes, 0), codec)
    const kept = [...batchRecords(bytes, 0)]
    assert.equal(
      kept.map(({ offset, key }) => `${offset} ${key}`),
      ['1 b', '2 c'],
    )
    assert.equal(kept[0]?.headers, [{ key: 'for', value: Buffer.from('b') }])
  }
})

test('a cleaning is due by the dirty ratio, or by the age of the oldest dirty record', async () => {
  await using bench = temporaryStorage()
  const { clock } = bench
  const log = await compactedLog(bench, { maxCompactionLagMs: HOUR })
  put(log, { a: '1', b: '1' }, { time: clock.now() })
  log.roll()
  await log.flush()
  assert.equal(log.cleanable(2, clock.now()), { dirtyRatio: 1, isDue: true })
  await log.clean(2, clock.now(), limits)
  assert.is(log.cleanable(2, clock.now()), undefined)
  put(log, { a: '2' }, { time: clock.now() })
  log.roll()
  await log.flush()
  const found = log.cleanable(3, clock.now())!
  assert.ok(found.dirtyRatio > 0.4 && found.dirtyRatio < 0.5)
  assert.not(found.isDue)
  clock.advance(2 * HOUR)
  assert.ok(log.cleanable(3, clock.now())?.isDue)
})

test('records younger than min.compaction.lag.ms are not cleaned', async () => {
  await using bench = temporaryStorage()
  const { clock } = bench
  const log = await compactedLog(bench, { minCompactionLagMs: HOUR })
  for (let i = 0; i < 3; i++) {
    put(log, { a: String(i) }, { time: clock.now() })
    log.roll()
    clock.advance(HOUR / 2)
  }
  await log.flush()
  await log.clean(3, clock.now(), limits)
  assert.equal(show(log), ['1 a=1', '2 a=2'], 'the first two are an hour old')
})

test('more keys than the map holds take several cleanings', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  const keys = (value: string) =>
    Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`key ${i}`, value]))
  put(log, keys('old'))
  put(log, keys('new'))
  const small = { mapBytesMax: 9 * 24 }
  let cleanings = 0
  for (let done = await compact(log, bench, small); done; cleanings++) {
    done = await log.clean(log.endOffset(), bench.clock.now(), { ...limits, ...small })
  }
  assert.ok(cleanings > 3)
  assert.equal(
    show(log),
    Object.keys(keys('')).map((key, i) => `${20 + i} ${key}=new`),
  )
})

test('more offsets than the map has bits for need only one cleaning', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench)
  put(log, { first: 'stays' })
  for (let value = 1; value <= 200; value++) put(log, { key: `${value}` })
  const small = { mapBytesMax: 4 * 24 }
  assert.is((await compact(log, bench, small))?.cleanedTo, 201)
  assert.equal(show(log), ['0 first=stays', '200 key=200'])
})

for (const deltas of [
  [0, 0, 0],
  [63, -5, 1],
]) {
  test(`a batch with the offset deltas ${deltas} loses no key, and delays no other`, async () => {
    await using bench = temporaryStorage()
    const log = await compactedLog(bench)
    put(log, { x: 'old' })
    const records = ['a', 'b', 'c'].map((key) => ({
      key: Buffer.from(key),
      value: Buffer.from('1'),
    }))
    const bytes = producedBatch({ records: records.map((each) => ({ ...each, timestamp: 1 })) })
    // Each record has nine bytes, and the fourth is its offset delta.
    for (const [i, delta] of deltas.entries())
      writeVarint(bytes, BATCH_HEADER_BYTES + 9 * i + 3, delta)
    bytes.writeUInt32BE(crc32c(bytes, 21), 17)
    log.appendAsLeader(bytes, { leaderEpoch: 0, nowMs: 1, origin: 'client' })
    put(log, { a: '2', x: 'new' })
    await compact(log, bench)
    assert.equal(
      rowsOf(log).map(({ key, value }) => `${key}=${value}`),
      ['b=1', 'c=1', 'a=2', 'x=new'],
    )
  })
}

test('with compact,delete, old segments are removed as well', async () => {
  await using bench = temporaryStorage()
  const log = await compactedLog(bench, { cleanupPolicy: ['compact', 'delete'], retentionMs: HOUR })
  put(log, { a: '1' }, { time: bench.clock.now() })
  log.roll()
  put(log, { b: '1' }, { time: bench.clock.now() + HOUR })
  await compact(log, bench)
  assert.equal(show(log), ['0 a=1', '1 b=1'])
  bench.clock.advance(3 * HOUR)
  log.applyRetention(2, bench.clock.now())
  assert.is(log.startOffset(), 2)
  assert.equal(show(log), [])
})

test('compressed records take at least as many slices as plain ones', async () => {
  async function slicesWith(codec: Compression) {
    await using bench = temporaryStorage()
    const log = await compactedLog(bench, { segmentBytes: 10_000_000 })
    for (let key = 0; key < 40; key++)
      put(log, { [key]: 'a'.repeat(50_000) }, { compression: codec })
    const { setTimeout } = bench.clock
    let pauses = 0
    bench.clock.setTimeout = (...args) => {
      pauses++
      return setTimeout(...args)
    }
    await compact(log, bench)
    return pauses
  }
  const plain = await slicesWith('none')
  assert.ok(plain > 20, `${plain} slices`)
  for (const codec of ['gzip', 'snappy', 'lz4', 'zstd'] as const)
    assert.ok((await slicesWith(codec)) >= plain, codec)
})

test.run()
