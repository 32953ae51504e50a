/** Logs with messages of formats 0 and 1 work like any other (S17). */
import { readdirSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { filterBatch } from '../../../../runtime/storage/cleaner/filter-batch.ts'
import { KafkaError } from '../../../../transport/protocol/errors.ts'
import {
  baseOffset,
  batches,
  batchSize,
  checkBatch,
  codecIn,
  magic,
  nextOffset,
} from '../../../../transport/records/batch.ts'
import { oldMessages } from '../../../support/old-messages.ts'
import {
  append,
  type Bench,
  batchOf,
  logConfig,
  of,
  readAll,
  temporaryStorage,
  topicId,
} from '../../../support/storage.ts'
import { bytesOf, decoded, oldLog, recordsOf, type Written, writeSegments } from './old-log.ts'

const written = oldLog()
const all = recordsOf(written)
const segments = [written.slice(0, 4), written.slice(4, 9), written.slice(9)]
const indexed = { indexIntervalBytes: 100 }
const limits = {
  mapBytesMax: 1e6,
  mapLoadFactor: 0.9,
  mapSecret: Buffer.alloc(16),
  bytesPerSecondMax: Number.MAX_VALUE,
}

async function open({ folder, start }: Bench, config = {}): Promise<Log> {
  writeSegments(folder, segments)
  return (await start({ ...indexed, ...config })).get(of)!
}

function replicate(leader: Log, follower: Log, maxBytes: number) {
  while (follower.endOffset() < leader.endOffset()) {
    const fetched = leader.read(follower.endOffset(), maxBytes, leader.endOffset(), true)
    assert.ok(follower.appendAsFollower(fetched, 9))
  }
}

test('every format is served as it is stored, after a crash and after a clean stop', async () => {
  await using bench = temporaryStorage()
  let log = await open(bench)
  for (const end of [bench.crash, bench.stop, bench.crash]) {
    assert.equal([log.endOffset(), log.damage()], [all.length, undefined])
    assert.ok(readAll(log).equals(bytesOf(written)))
    assert.equal([log.epochAt(59), log.epochAt(60)], [undefined, 0])
    await end()
    log = (await bench.start(indexed)).get(of)!
  }
  assert.equal(decoded(readAll(log)), all)
})

test('a read at any offset begins with the message that holds it', async () => {
  await using bench = temporaryStorage()
  const log = await open(bench)
  for (const maxBytes of [1, 40, 70, 300]) {
    for (const record of all.toReversed()) {
      const bytes = log.read(record.offset, maxBytes, all.length, true)
      assert.ok(baseOffset(bytes, 0) <= record.offset && record.offset < nextOffset(bytes, 0))
      assert.equal(
        decoded(bytes).find(({ offset }) => offset === record.offset),
        record,
      )
    }
  }
})

test('offsets are found by time, also inside a wrapper', async () => {
  await using bench = temporaryStorage()
  const log = await open(bench)
  for (const time of new Set(all.map(({ timestamp }) => Math.max(0, timestamp)))) {
    const { offset, timestamp } = all.find((record) => record.timestamp >= time)!
    const leaderEpoch = offset < 60 ? -1 : 0
    assert.equal(log.offsetForTimestamp(time, all.length), { offset, timestamp, leaderEpoch })
  }
  assert.is(log.maxTimestamp(20), undefined, 'format 0 has no timestamps')
  assert.is(log.maxTimestamp(40)?.offset, 39)
  assert.is(log.maxTimestamp(60)?.offset, 55)
})

test('a follower copies the bytes, and keeps them through a crash', async () => {
  await using bench = temporaryStorage()
  writeSegments(bench.folder, segments)
  const store = await bench.start()
  const copies = [1, 100_000].map((maxBytes, index) => {
    const copy = { topic: 'copy', partition: index }
    const config = { ...logConfig, ...indexed, segmentBytes: 700 }
    replicate(store.get(of)!, store.create(copy, topicId, config), maxBytes)
    return copy
  })
  bench.crash()
  const again = await bench.start()
  for (const copy of copies) assert.ok(readAll(again.get(copy)!).equals(bytesOf(written)))
})

test('a truncation inside a wrapper removes all of it', async () => {
  await using bench = temporaryStorage()
  const log = await open(bench)
  for (const [offset, end] of [
    [57, 55],
    [42, 42],
    [27, 25],
    [17, 15],
    [3, 3],
  ] as const) {
    log.truncateTo(offset)
    assert.is(log.endOffset(), end)
    assert.equal(decoded(readAll(log)), all.slice(0, end))
  }
  assert.is(append(log, batchOf(['new']), 4).baseOffset, 3)
  bench.crash()
  assert.is((await bench.start()).get(of)!.endOffset(), 4)
})

test('old messages may follow batches, as after a change of message.format.version', async () => {
  await using bench = temporaryStorage()
  const { folder, start, stop, crash } = bench
  const late = [65, 66].map((offset) => ({ ...all[0]!, offset, timestamp: 5 }))
  const behind: Written = { bytes: oldMessages({ magic: 1, codec: 'gzip' }, late), records: late }
  writeSegments(folder, [[...written, behind]])
  append((await start()).get(of)!, batchOf(['new']), 3)
  crash()
  await start()
  await stop()
  const store = await start()
  const copy = store.create({ topic: 'copy', partition: 0 }, topicId, logConfig)
  replicate(store.get(of)!, copy, 1)
  assert.equal(decoded(readAll(copy)).slice(0, -1), [...all, ...late])
  assert.equal(copy.endOffsetFor(0), { epoch: 0, endOffset: 67 })
})

test('a log that ends at any byte is truncated to its last whole message', async () => {
  await using bench = temporaryStorage()
  const part = [written[0]!, written[6]!].map((each, index) => {
    const records = each.records.slice(0, 2).map((r, n) => ({ ...r, offset: 2 * index + n }))
    return {
      records,
      bytes: oldMessages(index ? { magic: 1, codec: 'snappy' } : { magic: 0 }, records),
    }
  })
  const bytes = bytesOf(part)
  for (let size = 0; size <= bytes.length; size += 3) {
    const path = writeSegments(bench.folder, [part])
    truncateSync(join(path, '00000000000000000000.log'), size)
    const log = (await bench.start()).get(of)!
    const ends = [...batches(bytes)].map((at) => at + batchSize(bytes, at))
    assert.equal(readAll(log), bytes.subarray(0, ends.findLast((end) => end <= size) ?? 0))
    assert.not.match(readdirSync(path).join(), 'set-aside')
    bench.crash()
  }
})

test('format 0 ages by the time of its file, format 1 by its timestamps', async () => {
  await using bench = temporaryStorage()
  const path = writeSegments(bench.folder, segments)
  const seconds = bench.clock.now() / 1000
  utimesSync(join(path, '00000000000000000000.log'), seconds - 500, seconds - 500)
  const log = (await bench.start()).get(of)!
  const startAfter = (retentionMs: number) => {
    log.reconfigure({ ...logConfig, retentionMs })
    return log.applyRetention(45, bench.clock.now()).startOffset
  }
  assert.is(startAfter(600_000), 0)
  assert.is(startAfter(400_000), 45)
})

test('compaction keeps the last value of each key, in batches of format 2', async () => {
  await using bench = temporaryStorage()
  const config = { cleanupPolicy: ['compact' as const] }
  const log = await open(bench, config)
  log.roll()
  await log.flush()
  await log.clean(all.length, bench.clock.now(), limits)
  const latest = all.filter(({ key }, at) => !all.slice(at + 1).some((r) => r.key!.equals(key!)))
  const bytes = Buffer.from(readAll(log))
  assert.equal(decoded(bytes), latest)
  assert.equal([...new Set([...batches(bytes)].map((at) => magic(bytes, at)))], [2])
  assert.is(new Set([...batches(bytes)].map((at) => codecIn(bytes, at))).size, 4)

  bench.crash()
  const store = await bench.start(config)
  const again = store.get(of)!
  const copy = store.create({ topic: 'copy', partition: 0 }, topicId, { ...logConfig, ...config })
  replicate(again, copy, 1)
  assert.ok(readAll(copy).equals(bytes))

  bench.clock.advance(logConfig.deleteRetentionMs)
  append(again, batchOf([], { records: [{ ...all[1]!, offset: 0, key: Buffer.from('z') }] }))
  again.roll()
  await again.flush()
  await again.clean(again.endOffset(), bench.clock.now(), limits)
  assert.equal(
    decoded(readAll(again)).slice(0, -1),
    latest.filter(({ value }) => value !== null),
  )
})

test('a plain message stays as it is if a segment has no room for its batch', () => {
  const bytes = oldMessages({ magic: 0 }, [all[1]!])
  const rule = { keepsHeader: false, isMarkerWithoutData: false, newHorizonMs: 0, isTight: true }
  assert.equal(filterBatch(bytes, 0, { ...rule, keeps: () => true }), bytes)
  assert.is(filterBatch(bytes, 0, { ...rule, keeps: () => false }), undefined)
})

test('a damaged message is not served', async () => {
  await using bench = temporaryStorage()
  await open(bench)
  await bench.stop()
  const bytes = bytesOf(segments[0]!)
  bytes[batchSize(bytes, 0) * 2 - 4]! ^= 1
  writeFileSync(join(bench.folder, 'orders-0', '00000000000000000000.log'), bytes)
  const log = (await bench.start()).get(of)!
  assert.equal(decoded(log.read(0, 1000, 65, true)), all.slice(0, 1))
  assert.throws(() => log.read(1, 1000, 65, true), /corrupt/)
})

test('changed bytes give records or an error of Kafka, nothing else', async () => {
  const small = written.filter(({ bytes }) => bytes.length < 1000).slice(0, -1)
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 3 })
  await fc.assert(
    fc.property(fc.constantFrom(...small), changes, (each, changed) => {
      const bytes = Buffer.from(each.bytes)
      for (const [at, byte] of changed) bytes[at % bytes.length] = byte
      for (const read of [() => decoded(bytes), () => checkBatch(bytes, 0)]) {
        try {
          read()
        } catch (error) {
          if (!(error instanceof KafkaError)) throw error
        }
      }
    }),
    { seed: 30, numRuns: 3000 },
  )
})

test('clients may not append old messages', async () => {
  await using bench = temporaryStorage()
  const log = await open(bench)
  for (const format of [0, 1] as const) {
    const attempt = () => append(log, oldMessages({ magic: format }, [all[0]!]))
    assert.throws(attempt, (error: KafkaError) => error.code === 'INVALID_RECORD')
  }
})

test.run()
