/**
 * Idempotent producers: which batches are stored once, which are rejected, and what is known after a
 * restart.
 */
import { readFileSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { endMarker } from '../../../../actors/coordinators/transaction/end-marker.ts'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import {
  canRevertFrom,
  findDuplicate,
  type ProducerChange,
  type Producers,
  revertFrom,
  updateProducers,
} from '../../../../runtime/storage/producers/state.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { setBaseOffset, setPartitionLeaderEpoch } from '../../../../transport/records/batch.ts'
import { withFaults } from '../../../support/disk.ts'
import { sleep } from '../../../support/hang.ts'
import {
  append,
  batchOf,
  logConfig,
  logIn,
  of,
  readAll,
  startedAt,
  temporaryStorage,
  topicId,
} from '../../../support/storage.ts'
import { forgetfulDisk } from './forgetful-disk.ts'

const from = (baseSequence: number, producerEpoch = 0, count = 2, producerId = 9) =>
  batchOf(
    Array.from({ length: count }, (_, i) => `${baseSequence + i}`),
    {
      producerId,
      producerEpoch,
      baseSequence,
    },
  )
const rejection = (code: string) => (error: { code?: string }) => error.code === code
const small = { segmentBytes: 600 }

function offsets(log: Log, records: Buffer) {
  const { baseOffset, lastOffset, duplicate } = append(log, records)
  return [baseOffset, lastOffset, duplicate]
}

test('a retry of any of the last five batches gets its original offset', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, { ...logConfig, ...small })
  for (let i = 0; i < 8; i++) append(log, from(i * 2))
  const check = (which: Log) => {
    for (let i = 3; i < 8; i++) assert.equal(offsets(which, from(i * 2)), [i * 2, i * 2 + 1, true])
    assert.throws(() => append(which, from(4)), rejection('OUT_OF_ORDER_SEQUENCE_NUMBER'))
    assert.is(which.endOffset(), 16)
  }
  check(log)
  await bench.stop()
  check((await bench.start(small)).get(of)!)
  bench.crash()
  check((await bench.start(small)).get(of)!)
})

test('the last five batches of two former leaders are recognised behind any number of others', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, { ...logConfig, ...small })
  for (let i = 0; i < 40; i++) append(log, from(i, 0, 1), Math.floor(i / 10))
  const check = (which: Log) => {
    for (let i = 0; i < 40; i++) {
      const retry = () => append(which, from(i, 0, 1), 3)
      if (i >= 10 && i % 10 >= 5) assert.is(retry().baseOffset, i)
      else assert.throws(retry, rejection('OUT_OF_ORDER_SEQUENCE_NUMBER'), `batch ${i}`)
    }
  }
  check(log)
  bench.crash()
  check((await bench.start(small)).get(of)!)
  await bench.stop()
  check((await bench.start(small)).get(of)!)
})

const first = (value: string, time = startedAt) =>
  batchOf([value], { producerId: 9, producerEpoch: 0, baseSequence: 0, time })
const isOutOfOrder = rejection('OUT_OF_ORDER_SEQUENCE_NUMBER')

const topics = [{}, { messageTimestampType: 'LogAppendTime' }, { compressionType: 'gzip' }] as const
for (const config of topics) {
  test(`a producer that begins its sequences anew is refused: ${JSON.stringify(config)}`, async () => {
    await using bench = temporaryStorage()
    const log = (await bench.start()).create(of, topicId, { ...logConfig, ...config })
    append(log, first('old', 7))
    for (let i = 1; i <= 5; i++) append(log, from(i, 0, 1), 1)
    assert.throws(() => append(log, first('new', 7), 1), isOutOfOrder)
    assert.throws(() => append(log, first('old', 8), 1), isOutOfOrder)
    assert.ok(append(log, first('old', 7), 1).duplicate)
  })
}

test('sequences alone show a retry only among the batches that Kafka would know', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  append(log, first('old'))
  append(log, from(1, 0, 1))
  // KafkaJS gives each attempt new timestamps.
  assert.ok(append(log, first('old', startedAt + 1)).duplicate)
  await bench.stop()
  const again = (await bench.start()).get(of)!
  assert.throws(() => append(again, first('new')), isOutOfOrder)
  assert.ok(append(again, first('old')).duplicate)
  const last = batchOf(['1'], { producerId: 9, producerEpoch: 0, baseSequence: 1, time: 7 })
  assert.ok(append(again, last).duplicate)
})

test('once an old batch is deleted, its timestamp shows a retry', async () => {
  await using bench = temporaryStorage()
  const config = { ...logConfig, segmentBytes: 100, retentionBytes: 100 }
  const log = (await bench.start()).create(of, topicId, config)
  append(log, first('old'))
  for (let i = 1; i <= 5; i++) append(log, from(i, 0, 1), 1)
  await log.flush()
  log.applyRetention(6, startedAt)
  assert.ok(log.startOffset() > 0)
  assert.throws(() => append(log, first('new', startedAt + 1), 1), isOutOfOrder)
  assert.ok(append(log, first('old'), 1).duplicate)
})

test("after sequences wrap around, the next batch is no retry of a former leader's", () => {
  const producers = new Map()
  for (const [leaderEpoch, sequence] of [0, 2 ** 31 - 1].entries()) {
    const batch = from(sequence, 0, 1)
    setPartitionLeaderEpoch(batch, 0, leaderEpoch)
    updateProducers(producers, [], batch, 0)
  }
  assert.is(
    findDuplicate({ producers }, from(0, 0, 1), 0, () => true),
    undefined,
  )
})

test('a truncation reverts the state of producers without reading the whole segment', async () => {
  let bytesRead = 0
  const disk = withFaults(nodeDisk, {
    alter(bytes) {
      bytesRead += bytes.length
    },
  })
  await using bench = temporaryStorage({ disk })
  const log = (await bench.start()).create(of, topicId, logConfig)
  const large = 'x'.repeat(10_000)
  const record = (baseSequence: number, producerId = 9) =>
    batchOf([large], { producerId, producerEpoch: 0, baseSequence })
  for (let i = 0; i < 50; i++) append(log, record(i))
  bench.crash()
  const again = (await bench.start()).get(of)!
  append(again, record(0, 10))
  bytesRead = 0
  again.truncateTo(46)
  assert.ok(bytesRead < 100_000, `${bytesRead} bytes`)
  assert.equal(offsets(again, record(41)), [41, 41, true])
  assert.equal(offsets(again, record(46)), [46, 46, false])
  assert.equal(offsets(again, record(0, 10)), [47, 47, false])
})

const marker = (producerEpoch: number, producerId = 9) =>
  endMarker({ producerId, producerEpoch, transactionResult: true, coordinatorEpoch: 0 }, 0)
const mark = (log: Log, records: Buffer) =>
  log.appendAsLeader(records, { leaderEpoch: 0, nowMs: 0, origin: 'coordinator' })

test('each truncation gives the producers exactly their earlier state', () => {
  const producers: Producers = new Map()
  const changes: ProducerChange[] = []
  const states: string[] = []
  const state = () => JSON.stringify([producers.get(0), producers.get(1)])
  function store(offset: number) {
    const [producerId, producerEpoch] = [offset % 2, Math.floor(offset / 170)]
    const more = { baseSequence: offset >> 1, time: offset, isTransactional: producerId === 1 }
    const batch =
      offset % 22 === 21
        ? marker(producerEpoch, 1)
        : batchOf(['x'], { producerId, producerEpoch, ...more })
    setBaseOffset(batch, 0, offset)
    setPartitionLeaderEpoch(batch, 0, Math.floor(offset / 50))
    updateProducers(producers, changes, batch, 0)
  }
  for (let end = 1; end < 250; end++) {
    states.push(state())
    store(end - 1)
    const [whole, cut] = [state(), end - (end % 31)]
    assert.ok(canRevertFrom(producers, changes, cut))
    assert.is(canRevertFrom(producers, changes, 0), end <= 32)
    assert.is(state(), whole)
    assert.ok(revertFrom(producers, changes, cut))
    assert.is(state(), states[cut] ?? whole)
    for (let offset = cut; offset < end; offset++) store(offset)
    assert.is(state(), whole)
  }
})

for (const isTransactional of [false, true]) {
  test(`a start after a kill reads a segment once (transactions: ${isTransactional})`, async () => {
    let bytesRead = 0
    const disk = withFaults(nodeDisk, {
      alter(bytes) {
        bytesRead += bytes.length
      },
    })
    await using bench = temporaryStorage({ disk })
    const record = (baseSequence: number, producerId = 9) =>
      batchOf(['x'.repeat(1_000)], { producerId, producerEpoch: 0, baseSequence, isTransactional })
    append(logIn(await bench.start()), record(0, 10))
    // This leaves a snapshot of the producers inside the segment.
    await bench.stop()
    const log = logIn(await bench.start())
    for (let i = 0; i < 300; i++) append(log, record(i))
    const sizeBytes = readAll(log).length
    bench.crash()
    bytesRead = 0
    const again = logIn(await bench.start())
    assert.ok(bytesRead < 1.2 * sizeBytes, `${bytesRead} bytes of ${sizeBytes}`)
    assert.equal(offsets(again, record(0, 10)), [0, 0, true])
    assert.equal(offsets(again, record(299)), [300, 300, true])
    assert.is(again.lastStableOffset(301), isTransactional ? 0 : 301)
  })
}

test('a plain batch in an open transaction is rejected, first of all for a wrong sequence', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  const producer = { producerId: 9, producerEpoch: 0, baseSequence: 0 }
  append(log, batchOf(['a'], { ...producer, isTransactional: true }))
  assert.throws(() => append(log, from(1)), rejection('INVALID_TXN_STATE'))
  assert.throws(() => append(log, from(5)), rejection('OUT_OF_ORDER_SEQUENCE_NUMBER'))
})

test('a truncation takes back a marker, however many batches followed it', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  const producer = { producerId: 9, producerEpoch: 0, baseSequence: 0 }
  append(log, batchOf(['a'], { ...producer, isTransactional: true }))
  mark(log, marker(0))
  for (let i = 0; i < 32; i++) append(log, from(i * 2, 0, 2, 10))
  assert.is(log.lastStableOffset(log.endOffset()), log.endOffset())
  log.truncateTo(1)
  assert.is(log.lastStableOffset(1), 0, 'the transaction is open again')
})

test('from transaction.version 2 on, a marker with the epoch of an open transaction is late, except for the last epoch', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  const end = (producerEpoch: number) =>
    log.appendAsLeader(marker(producerEpoch), {
      leaderEpoch: 0,
      nowMs: 0,
      origin: 'coordinator',
      transactionVersion: 2,
    })
  const begin = (producerEpoch: number) => {
    const producer = { producerId: 9, producerEpoch, baseSequence: 0 }
    append(log, batchOf(['a'], { ...producer, isTransactional: true }))
  }
  begin(32_766)
  assert.throws(() => end(32_766), rejection('INVALID_PRODUCER_EPOCH'))
  begin(32_767)
  end(32_767)
  assert.is(log.lastStableOffset(log.endOffset()), 3)
  assert.throws(() => end(32_766), rejection('INVALID_PRODUCER_EPOCH'))
})

test('a truncation above the last markers does not read the segment', async () => {
  let bytesRead = 0
  const disk = withFaults(nodeDisk, {
    alter(bytes) {
      bytesRead += bytes.length
    },
  })
  await using bench = temporaryStorage({ disk })
  const log = (await bench.start()).create(of, topicId, logConfig)
  const producer = { producerId: 9, producerEpoch: 0, baseSequence: 0 }
  append(log, batchOf(['a'], { ...producer, isTransactional: true }))
  mark(log, marker(1))
  for (let i = 0; i < 300; i++) append(log, batchOf(['x'.repeat(2_000)]))
  append(log, batchOf(['end']))
  bytesRead = 0
  log.truncateTo(302)
  assert.ok(bytesRead < 100_000, `${bytesRead} bytes`)
  append(log, batchOf(['end']))
  await bench.stop()
  const again = (await bench.start()).get(of)!
  append(again, batchOf(['end']))
  bytesRead = 0
  again.truncateTo(303)
  assert.ok(bytesRead < 100_000, `${bytesRead} bytes after a restart`)
})

test('producers whose batches retention removed are still known after two crashes', async () => {
  await using bench = temporaryStorage()
  const { start, crash, clock } = bench
  const aged = { segmentMs: 1_000, retentionMs: 10_000 }
  const log = (await start()).create(of, topicId, { ...logConfig, ...aged })
  append(log, from(0))
  // Nothing can be removed yet, but the segment is rolled. The new one is empty, and not durable
  // yet.
  clock.advance(2_000)
  log.applyRetention(2, clock.now())
  crash()
  const again = (await start(aged)).get(of)!
  clock.advance(20_000)
  assert.is(again.applyRetention(2, clock.now()).deletedSegments, 1)
  assert.is(again.startOffset(), 2)
  crash()
  assert.equal(offsets((await start(aged)).get(of)!, from(0)), [0, 1, true])
})

test('producers whose batches retention removed are still known after a power cut at any moment', async () => {
  for (const waitMs of [0, 5, 50]) {
    const { disk, powerCut } = forgetfulDisk()
    await using bench = temporaryStorage({ disk })
    const aged = { retentionMs: 10_000 }
    const log = (await bench.start()).create(of, topicId, { ...logConfig, ...aged })
    append(log, from(0))
    await log.flush()
    bench.clock.advance(20_000)
    log.applyRetention(2, bench.clock.now())
    assert.is(log.startOffset(), 2)
    await sleep(waitMs)
    bench.crash()
    powerCut()
    const again = (await bench.start(aged)).get(of)!
    assert.equal(offsets(again, from(0)), [0, 1, true], `${waitMs} ms later`)
  }
})

test('a producer snapshot of a killed run is synced before retention relies on it', async () => {
  const { disk, powerCut } = forgetfulDisk()
  await using bench = temporaryStorage({ disk })
  const { start, crash, clock } = bench
  const aged = { retentionMs: 10_000 }
  const store = await start()
  const log = store.create(of, topicId, { ...logConfig, ...aged })
  append(log, from(0))
  await log.flush()
  await store.checkpointRecoveryPoints()
  log.roll()
  crash()
  const again = (await start(aged)).get(of)!
  clock.advance(20_000)
  assert.is(again.applyRetention(2, clock.now()).deletedSegments, 1)
  await sleep(50)
  crash()
  powerCut()
  assert.equal(offsets((await start(aged)).get(of)!, from(0)), [0, 1, true])
})

test('after a power cut, producers are still known if the log was rolled at its start offset', async () => {
  const { disk, powerCut } = forgetfulDisk()
  await using bench = temporaryStorage({ disk })
  const store = await bench.start()
  const log = store.create(of, topicId, logConfig)
  append(log, from(0))
  await log.flush()
  log.advanceStartOffset(2)
  await store.checkpointLogStarts()
  log.roll()
  bench.crash()
  powerCut()
  assert.equal(offsets((await bench.start()).get(of)!, from(0)), [0, 1, true])
})

test('the checkpoint does not raise a log start before the producers below it are durable', async () => {
  const { disk, powerCut } = forgetfulDisk()
  let isSlow = false
  const slow = withFaults(disk, {
    before({ what, path }) {
      const isOfLog = what === 'datasync' && path.includes('/orders-0/')
      return isSlow && isOfLog ? new Promise(() => {}) : undefined
    },
  })
  await using bench = temporaryStorage({ disk: slow })
  const aged = { retentionMs: 10_000 }
  const store = await bench.start()
  const log = store.create(of, topicId, { ...logConfig, ...aged })
  append(log, from(0))
  await log.flush()
  bench.clock.advance(20_000)
  isSlow = true
  log.applyRetention(2, bench.clock.now())
  assert.is(log.startOffset(), 2)
  await store.checkpointLogStarts()
  bench.crash()
  powerCut()
  assert.equal(offsets((await bench.start(aged)).get(of)!, from(0)), [0, 1, true])
})

test('a producer snapshot that comes back after the log was emptied is ignored', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  append(log, from(0))
  log.roll()
  const snapshot = join(bench.folder, 'orders-0', `${'0'.repeat(19)}2.snapshot`)
  const bytes = readFileSync(snapshot)
  log.truncateFullyAndStartAt(50)
  bench.crash()
  writeFileSync(snapshot, bytes)
  const again = (await bench.start()).get(of)!
  assert.equal(again.producers(), [])
  assert.equal(offsets(again, from(8)), [50, 51, false])
})

test('producer state that a damaged log lost does not come back when the log grows again', async () => {
  await using bench = temporaryStorage()
  const { start, stop, crash, folder } = bench
  const log = (await start()).create(of, topicId, logConfig)
  for (let i = 0; i < 4; i++) append(log, from(i * 2))
  const sizeBytes = log.sizeBytes()
  await stop()
  truncateSync(join(folder, 'orders-0', `${'0'.repeat(20)}.log`), sizeBytes - 1)
  const cut = (await start()).get(of)!
  assert.is(cut.endOffset(), 6)
  append(cut, from(0, 0, 2, 10))
  for (const end of [async () => crash(), stop]) {
    await end()
    const again = (await start()).get(of)!
    assert.equal(offsets(again, from(0, 0, 2, 10)), [6, 7, true])
    assert.is(again.producers().find(({ producerId }) => producerId === 9)?.lastSequence, 5)
  }
})

test('a batch after a gap in the sequence is not stored', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  append(log, from(0))
  assert.throws(() => append(log, from(4)), rejection('OUT_OF_ORDER_SEQUENCE_NUMBER'))
  assert.is(log.endOffset(), 2)
  append(log, from(2))
})

test('an older producer epoch is rejected, and a newer one begins with sequence 0', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  append(log, from(0, 3))
  assert.throws(() => append(log, from(2, 2)), rejection('INVALID_PRODUCER_EPOCH'))
  assert.throws(() => append(log, from(2, 4)), rejection('OUT_OF_ORDER_SEQUENCE_NUMBER'))
  append(log, from(0, 4))
  assert.is(log.producers()[0]?.epoch, 4)
  assert.is(log.endOffset(), 4)
})

test('sequences count modulo 2^31', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  append(log, from(2 ** 31 - 3, 0, 2)) // an unknown producer may begin anywhere
  append(log, from(2 ** 31 - 1, 0, 2))
  assert.is(log.producers()[0]?.lastSequence, 0)
  assert.equal(offsets(log, from(1)), [4, 5, false])
  assert.equal(offsets(log, from(2 ** 31 - 1, 0, 2)), [2, 3, true])
})

test('from transaction.version 2 on, an unknown producer begins a transaction with sequence 0', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  const send = (baseSequence: number, transactionVersion: number, isTransactional = true) => {
    const producer = { producerId: 9 + transactionVersion, producerEpoch: 0, baseSequence }
    const nowMs = bench.clock.now()
    const how = { leaderEpoch: 0, nowMs, origin: 'client' as const, transactionVersion }
    return log.appendAsLeader(batchOf(['a'], { ...producer, isTransactional }), how).baseOffset
  }
  // The batch with sequence 0 was rejected, and its producer sends it again.
  assert.throws(() => send(1, 2), rejection('OUT_OF_ORDER_SEQUENCE_NUMBER'))
  assert.is(send(0, 2), 0)
  assert.is(send(1, 2), 1)
  log.expireProducers(bench.clock.now() + logConfig.producerIdExpirationMs)
  assert.is(send(2, 2), 2, 'a producer with an open transaction does not expire')
  assert.is(send(5, 1), 3, 'up to version 1, sequences go on in the next transaction')
  assert.is(send(5, 0, false), 4, 'without transactions, too')
})

test('inactive producers expire', async () => {
  await using bench = temporaryStorage()
  const log = (await bench.start()).create(of, topicId, logConfig)
  append(log, from(0))
  log.expireProducers(bench.clock.now() + logConfig.producerIdExpirationMs)
  assert.equal(log.producers(), [])
  append(log, from(10))
})

test('producer state equals a replay of the log, whatever truncations and restarts there were (I4)', async () => {
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.record({ kind: fc.constant('append'), id: fc.nat(2) }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('cut'), by: fc.nat(20) }) },
    { weight: 1, arbitrary: fc.constant({ kind: 'roll' }) },
    { weight: 1, arbitrary: fc.constant({ kind: 'stop' }) },
    { weight: 1, arbitrary: fc.constant({ kind: 'crash' }) },
  )
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), async (steps) => {
      await using bench = temporaryStorage()
      let store = await bench.start()
      let log = store.create(of, topicId, { ...logConfig, ...small })
      for (const step of steps) {
        if (step.kind === 'append') {
          const { id } = step as { id: number }
          const last = log.producers().find(({ producerId }) => producerId === id)
          append(log, from((last?.lastSequence ?? -1) + 1, 0, 2, id))
        }
        if (step.kind === 'cut')
          log.truncateTo(Math.max(0, log.endOffset() - (step as { by: number }).by))
        if (step.kind === 'roll') log.roll()
        if (step.kind === 'stop' || step.kind === 'crash') {
          if (step.kind === 'stop') await bench.stop()
          else bench.crash()
          store = await bench.start(small)
          log = logIn(store, small)
        }
      }
      const replica = store.create({ topic: 'copy', partition: 0 }, topicId, logConfig)
      const records = readAll(log)
      if (records.length > 0) replica.appendAsFollower(records, 0)
      const sorted = (which: Log) => which.producers().sort((a, b) => a.producerId - b.producerId)
      assert.equal(sorted(log), sorted(replica))
      assert.is(log.endOffset(), replica.endOffset())
    }),
    { numRuns: 60 },
  )
})

test.run()
