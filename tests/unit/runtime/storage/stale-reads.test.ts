/** A disk that sometimes returns wrong bytes, but the right ones when it is read again. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { batchSize } from '../../../../transport/records/batch.ts'
import { staleReads } from '../../../simulation/faults/stale-reads.ts'
import { calmAlter } from '../../../simulation/world/disk.ts'
import { withFaults } from '../../../support/disk.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'
import { seededRandom } from '../../../support/random.ts'
import {
  append,
  batchOf,
  logConfig,
  of,
  readAll,
  temporaryStorage,
  topicId,
} from '../../../support/storage.ts'
import { bytesOf, oldLog } from './old-log.ts'
import { simulatedStorage } from './simulated-storage.ts'

/** Every second read of a segment goes through `alter`, if it is set. */
function staleDisk() {
  const stale = {
    alter: undefined as ((bytes: Buffer, position: number) => void) | undefined,
    count: 0,
  }
  let isNext = true
  const disk = withFaults(nodeDisk, {
    alter(bytes, path, position) {
      if (stale.alter === undefined || !path.endsWith('.log')) return
      if (isNext) {
        stale.alter(bytes, position)
        stale.count++
      }
      isNext = !isNext
    },
  })
  return { disk, stale }
}

const config = { ...logConfig, segmentBytes: 6_000, indexIntervalBytes: 500 }
const perBatch = 3

function fill(log: Log): void {
  for (let i = 0; i < 60; i++) {
    const values = Array.from({ length: perBatch }, (_, k) => `${i}.${k}-${'x'.repeat(i * 3)}`)
    const producer = { producerId: 7, producerEpoch: 0, baseSequence: i * perBatch }
    append(log, batchOf(values, { ...producer, time: 1_000 + i * 10 }), Math.floor(i / 20))
  }
}

const responds = (log: Log) => ({
  bytes: readAll(log),
  one: log.read(100, 1, log.endOffset(), true),
  byTime: [1_000, 1_255, 1_590].map((time) => log.offsetForTimestamp(time, log.endOffset())),
  latest: log.maxTimestamp(120),
  between: log.bytesBetween(31, 150),
})

for (const [what, from, to] of [
  ['the beginning', 0, 512],
  ['the middle', 700, 1_212],
  ['all', 0, Number.POSITIVE_INFINITY],
] as const) {
  test(`zeros in ${what} of a read change neither answers nor truncations`, async () => {
    const { disk, stale } = staleDisk()
    const played = async (alter: typeof stale.alter) => {
      await using bench = temporaryStorage({ disk, tailBytesMax: 0 })
      const log = (await bench.start()).create(of, topicId, config)
      fill(log)
      stale.alter = alter
      const whole = responds(log)
      log.truncateTo(130)
      const found = { whole, cut: responds(log), end: log.endOffset(), producers: log.producers() }
      stale.alter = undefined
      assert.equal(readAll(log), responds(log).bytes)
      return found
    }
    const right = await played(undefined)
    assert.equal(await played((bytes) => void bytes.subarray(from, to).fill(0)), right)
    assert.ok(stale.count > 10)
  })
}

test('truncated records are not returned instead of the newer ones at their offsets', async () => {
  const { disk, stale } = staleDisk()
  await using bench = temporaryStorage({ disk, tailBytesMax: 0 })
  const log = (await bench.start()).create(of, topicId, logConfig)
  append(log, batchOf(['kept']), 0)
  append(log, batchOf(['lost', 'lost', 'lost']), 1)
  const former = readFileSync(join(bench.folder, 'orders-0', '00000000000000000000.log'))
  log.truncateTo(1)
  for (const value of ['came', 'stays', 'goes']) append(log, batchOf([value]), 2)
  const whole = readAll(log)
  stale.alter = (bytes, position) => void former.subarray(position).copy(bytes)
  assert.equal(readAll(log), whole)
  log.truncateTo(3)
  assert.is(log.endOffset(), 3)
  stale.alter = undefined
  assert.equal(readAll(log), whole.subarray(0, whole.length - batchOf(['goes']).length))
})

test('one wrong read does not harm a truncation if the log start is inside a segment', async () => {
  for (let wrong = 0; wrong < 6; wrong++) {
    const { disk, stale } = staleDisk()
    await using bench = temporaryStorage({ disk, tailBytesMax: 0 })
    const log = (await bench.start()).create(of, topicId, logConfig)
    for (let epoch = 0; epoch < 5; epoch++) {
      const producer = { producerId: epoch, producerEpoch: 0, baseSequence: 0 }
      append(log, batchOf(['a'], producer), epoch)
    }
    log.advanceStartOffset(3)
    stale.alter = (bytes) => void (stale.count === wrong && bytes.fill(0))
    log.truncateTo(4)
    const known = log.producers().map(({ producerId }) => producerId)
    assert.equal([log.endOffset(), known], [4, [0, 1, 2, 3]], `read ${wrong}`)
  }
})

test('a base offset that is read as zeros does not empty the log, although no CRC covers it', async () => {
  for (const readsBefore of [0, 1]) {
    const { disk, stale } = staleDisk()
    await using bench = temporaryStorage({ disk, tailBytesMax: 0 })
    const log = (await bench.start()).create(of, topicId, logConfig)
    for (const value of ['a', 'b', 'c']) append(log, batchOf([value]))
    stale.alter = (bytes, position) => void (position > 0 && bytes.subarray(0, 8).fill(0))
    for (let i = 0; i < readsBefore; i++) log.read(0, 1, 3, true)
    log.truncateTo(2)
    assert.is(log.endOffset(), 2)
  }
})

test('a base offset that is read as zeros in a later segment does not empty the log', async () => {
  for (const readsBefore of [0, 1]) {
    const { disk, stale } = staleDisk()
    await using bench = temporaryStorage({ disk, tailBytesMax: 0 })
    const log = (await bench.start()).create(of, topicId, { ...logConfig, segmentBytes: 150 })
    for (const value of ['a', 'b', 'c', 'd']) append(log, batchOf([value]))
    stale.alter = (bytes) => void bytes.subarray(0, 8).fill(0)
    for (let i = 0; i < readsBefore; i++) log.read(0, 1, 4, true)
    log.truncateTo(2)
    assert.is(log.endOffset(), 2)
  }
})

/** Truncates and refills a log in new epochs, and closes it after each step. @returns its responses */
async function refillAndReopen(seed: number, isStale: boolean) {
  const random = seededRandom(seed)
  const chosen = { ...config, segmentBytes: random.pick([2_000, 100_000]) }
  const storage = simulatedStorage(seededRandom(seed), chosen)
  const store = await storage.start()
  const log = store.create(of, topicId, chosen)
  if (isStale) storage.disk.faults.alter = staleReads(storage.disk, seed, () => {})
  // Old and new batches of one size begin at the same positions, so the old ones look intact.
  const sizes = random.pick([[65], [65, 193], [1, 30, 300]])
  const found: unknown[] = []
  for (let epoch = 0; epoch < 6; epoch++) {
    log.truncateTo(random.below(log.endOffset() + 1))
    for (let count = 1 + random.below(12); count > 0; count--) {
      const values = Array(1 + random.below(2)).fill('x'.repeat(random.pick(sizes)))
      const producer = { producerId: epoch * 100 + count, producerEpoch: 0, baseSequence: 0 }
      append(log, batchOf(values, { ...producer, time: 1_000 + random.below(1_000) }), epoch)
    }
    const latest = log.maxTimestamp(log.endOffset())
    for (const _ of [1, 2]) await storage.until(store.closeIdle())
    assert.not.ok(log.isOpen())
    const producers = log.producers().map(({ producerId }) => producerId)
    found.push([latest, log.maxTimestamp(log.endOffset()), producers, readAll(log).toString('hex')])
  }
  return found
}

test('older bytes change nothing in a log that is truncated, closed and opened again', async () => {
  for (let seed = 1; seed <= 100; seed++) {
    const right = await refillAndReopen(seed, false)
    assert.equal(await refillAndReopen(seed, true), right, `seed ${seed}`)
  }
})

/** A batch of exactly this size. */
function sized(size: number, records = 1): Buffer {
  for (let length = 0; ; length++) {
    const batch = batchOf([...Array(records - 1).fill(''), 'x'.repeat(length)])
    if (batch.length >= size) return batch
  }
}

/** Each fills a log. @returns where a sector begins, and the bytes that it had before */
const closedLogs: Record<string, (log: Log) => [number, Buffer]> = {
  'zeros in a log without a file of epochs'(log) {
    for (const value of ['a', 'b']) append(log, batchOf([value]))
    return [0, Buffer.alloc(0)]
  },
  'older epochs in a log without a file of epochs'(log) {
    for (const value of ['a', 'b', 'c']) append(log, batchOf([value]))
    const older = readAll(log)
    log.truncateTo(1)
    for (const epoch of [1, 2]) append(log, batchOf(['d']), epoch)
    return [0, older]
  },
  'an older end of the header of a large batch'(log) {
    append(log, sized(512 - 16))
    append(log, batchOf(['x'.repeat(20_000), 'y']))
    const older = readAll(log)
    log.truncateTo(1)
    append(log, batchOf(['z'.repeat(20_000)]), 1)
    return [512, older]
  },
  'zeros in all bytes of an offset but the last'(log) {
    append(log, sized(5_120 - 7, 300))
    append(log, batchOf(['last']))
    return [5_120 - 512, Buffer.alloc(0)]
  },
  'truncated messages of an old format'(log) {
    log.appendAsFollower(bytesOf(oldLog()), 0, true)
    const older = readAll(log)
    let size = 0
    while (size < 100) size += batchSize(older, size)
    log.truncateTo(0)
    append(log, sized(size, 5), 1)
    return [0, older]
  },
}

for (const [what, prepare] of Object.entries(closedLogs)) {
  test(`no single wrong read changes a log that is opened again: ${what}`, async () => {
    for (let wrong = 1, reads = 1; wrong <= reads; wrong++) {
      const storage = simulatedStorage(seededRandom(1), logConfig)
      const store = await storage.start()
      const log = store.create(of, topicId, logConfig)
      // A tiny log that is closed among many others gets no indexes and no file of epochs.
      for (let partition = 1; partition < 70; partition++) {
        append(store.create({ ...of, partition }, topicId, logConfig), batchOf(['other']))
      }
      const [sector, older] = prepare(log)
      const facts = () => [readAll(log), [0, 1].map((epoch) => log.endOffsetFor(epoch))]
      const before = facts()
      for (const _ of [1, 2]) await storage.until(store.closeIdle())
      reads = 0
      storage.disk.faults.alter = (bytes, path, position) => {
        if (!path.endsWith('.log') || ++reads !== wrong) return
        for (let at = Math.max(position, sector); at < sector + 512; at++) {
          bytes[at - position] = older[at] ?? 0
        }
      }
      log.producers()
      storage.disk.faults.alter = calmAlter
      assert.equal(facts(), before, `read ${wrong}`)
    }
  })
}

test('older batches that end just before the end of the file do not stop a cleaning', async () => {
  const compacted = { ...logConfig, cleanupPolicy: ['compact' as const] }
  const storage = simulatedStorage(seededRandom(1), compacted)
  const log = (await storage.start()).create(of, topicId, compacted)
  const keyed = (value: string) => {
    const record = { key: Buffer.from('k'), value: Buffer.from(value), timestamp: 1_000 }
    return batchOf([], { records: [record] })
  }
  append(log, keyed('short'))
  const older = readAll(log)
  log.truncateTo(0)
  append(log, keyed('a little longer'))
  log.roll()
  let reads = 0
  storage.disk.faults.alter = (bytes, path) => {
    if (path.endsWith('.log') && reads++ % 2 === 0) older.copy(bytes.fill(0))
  }
  const limits = {
    mapBytesMax: 1_000,
    mapLoadFactor: 0.9,
    mapSecret: Buffer.alloc(16),
    bytesPerSecondMax: 1e12,
  }
  assert.is((await storage.until(log.clean(1, 2_000, limits)))?.cleanedTo, 1)
})

test('permanently damaged batches are rejected, and the batches before them are served', async () => {
  await using bench = temporaryStorage({ tailBytesMax: 0 })
  const log = (await bench.start()).create(of, topicId, logConfig)
  for (const value of ['a', 'b', 'c']) append(log, batchOf([value]))
  const path = join(bench.folder, 'orders-0', '00000000000000000000.log')
  const whole = readFileSync(path)
  const size = whole.length / 3
  for (const damage of [
    (bytes: Buffer) => bytes.fill(0, size, size * 2),
    (bytes: Buffer) => bytes.fill(255, size, size * 2),
    (bytes: Buffer) => bytes.writeUInt8(bytes[size * 2 - 2]! ^ 1, size * 2 - 2),
  ]) {
    const damaged = Buffer.from(whole)
    damage(damaged)
    writeFileSync(path, damaged)
    assert.equal(log.read(0, 10_000, 3, true), whole.subarray(0, size))
    assert.throws(
      () => log.read(1, 10_000, 3, true),
      (error: { code: string }) => error.code === 'CORRUPT_MESSAGE',
    )
  }
})

test('a batch whose base offset lies beyond the log end is reported, once a minute', async () => {
  const lines: LogLine[] = []
  await using bench = temporaryStorage({ tailBytesMax: 0, logger: loggedTo(lines) })
  const log = (await bench.start()).create(of, topicId, logConfig)
  for (const value of ['a', 'b']) append(log, batchOf([value]))
  const file = join(bench.folder, 'orders-0', '00000000000000000000.log')
  const bytes = readFileSync(file)
  bytes.writeBigInt64BE(1000n, bytes.length / 2)
  writeFileSync(file, bytes)
  const reportsAfter = (ms: number) => {
    bench.clock.advance(ms)
    assert.throws(() => log.read(1, 1000, 2, true), /beyond the log end/)
    return lines.filter(({ message }) => message.startsWith('a stored batch is damaged')).length
  }
  assert.equal([0, 59_999, 1].map(reportsAfter), [1, 1, 2])
})

test('whichever byte of a batch has changed, a report names the start of that batch', async () => {
  const lines: LogLine[] = []
  await using bench = temporaryStorage({ tailBytesMax: 0, logger: loggedTo(lines) })
  const log = (await bench.start()).create(of, topicId, logConfig)
  for (const value of ['a', 'b', 'c']) append(log, batchOf([value]))
  const path = `${bench.folder}/orders-0/00000000000000000000.log`
  const intact = readFileSync(path)
  const position = intact.length / 3
  // No CRC covers the leader epoch in bytes 12 to 15.
  for (let at = 0; at < position; at += at === 11 ? 5 : 1) {
    writeFileSync(path, intact.with(position + at, intact[position + at]! ^ 0x40))
    bench.clock.advance(60_000)
    assert.throws(() => log.read(1, 1000, 3, true), `byte ${at}`)
    const { fields } = lines.pop()!
    assert.equal([fields['path'], fields['position']], [path, position], `byte ${at}`)
  }
})

test.run()
