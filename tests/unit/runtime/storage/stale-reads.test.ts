/** A disk that sometimes returns wrong bytes, but the right ones when it is read again. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { staleReads } from '../../../simulation/faults/stale-reads.ts'
import { seededRandom } from '../../../simulation/world/random.ts'
import { withFaults } from '../../../support/disk.ts'
import { simulatedStorage } from './simulated-storage.ts'
import { append, batchOf, logConfig, of, readAll, topicId, withStorage } from './support.ts'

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

const answers = (log: Log) => ({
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
      let found: unknown
      await withStorage(
        async ({ start }) => {
          const log = (await start()).create(of, topicId, config)
          fill(log)
          stale.alter = alter
          const whole = answers(log)
          log.truncateTo(130)
          found = { whole, cut: answers(log), end: log.endOffset(), producers: log.producers() }
          stale.alter = undefined
          assert.equal(readAll(log), answers(log).bytes)
        },
        { disk, tailBytesMax: 0 },
      )
      return found
    }
    const right = await played(undefined)
    assert.equal(await played((bytes) => void bytes.subarray(from, to).fill(0)), right)
    assert.ok(stale.count > 10)
  })
}

test('truncated records are not returned instead of the newer ones at their offsets', async () => {
  const { disk, stale } = staleDisk()
  await withStorage(
    async ({ start, folder }) => {
      const log = (await start()).create(of, topicId, logConfig)
      append(log, batchOf(['kept']), 0)
      append(log, batchOf(['lost', 'lost', 'lost']), 1)
      const former = readFileSync(join(folder, 'orders-0', '00000000000000000000.log'))
      log.truncateTo(1)
      for (const value of ['came', 'stays', 'goes']) append(log, batchOf([value]), 2)
      const whole = readAll(log)
      stale.alter = (bytes, position) => void former.subarray(position).copy(bytes)
      assert.equal(readAll(log), whole)
      log.truncateTo(3)
      assert.is(log.endOffset(), 3)
      stale.alter = undefined
      assert.equal(readAll(log), whole.subarray(0, whole.length - batchOf(['goes']).length))
    },
    { disk, tailBytesMax: 0 },
  )
})

test('one wrong read does not harm a truncation if the log start is inside a segment', async () => {
  for (let wrong = 0; wrong < 6; wrong++) {
    const { disk, stale } = staleDisk()
    await withStorage(
      async ({ start }) => {
        const log = (await start()).create(of, topicId, logConfig)
        for (let epoch = 0; epoch < 5; epoch++) {
          const producer = { producerId: epoch, producerEpoch: 0, baseSequence: 0 }
          append(log, batchOf(['a'], producer), epoch)
        }
        log.advanceStartOffset(3)
        stale.alter = (bytes) => void (stale.count === wrong && bytes.fill(0))
        log.truncateTo(4)
        const known = log.producers().map(({ producerId }) => producerId)
        assert.equal([log.endOffset(), known], [4, [0, 1, 2, 3]], `read ${wrong}`)
      },
      { disk, tailBytesMax: 0 },
    )
  }
})

test('a base offset that is read as zeros does not empty the log, although no CRC covers it', async () => {
  for (const readsBefore of [0, 1]) {
    const { disk, stale } = staleDisk()
    await withStorage(
      async ({ start }) => {
        const log = (await start()).create(of, topicId, logConfig)
        for (const value of ['a', 'b', 'c']) append(log, batchOf([value]))
        stale.alter = (bytes, position) => void (position > 0 && bytes.subarray(0, 8).fill(0))
        for (let i = 0; i < readsBefore; i++) log.read(0, 1, 3, true)
        log.truncateTo(2)
        assert.is(log.endOffset(), 2)
      },
      { disk, tailBytesMax: 0 },
    )
  }
})

test('a base offset that is read as zeros in a later segment does not empty the log', async () => {
  for (const readsBefore of [0, 1]) {
    const { disk, stale } = staleDisk()
    await withStorage(
      async ({ start }) => {
        const log = (await start()).create(of, topicId, { ...logConfig, segmentBytes: 150 })
        for (const value of ['a', 'b', 'c', 'd']) append(log, batchOf([value]))
        stale.alter = (bytes) => void bytes.subarray(0, 8).fill(0)
        for (let i = 0; i < readsBefore; i++) log.read(0, 1, 4, true)
        log.truncateTo(2)
        assert.is(log.endOffset(), 2)
      },
      { disk, tailBytesMax: 0 },
    )
  }
})

/** Truncates and refills a log in new epochs, and closes it after each step. @returns its answers */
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

test('permanently damaged batches are refused, and the batches before them are served', async () => {
  await withStorage(
    async ({ start, folder }) => {
      const log = (await start()).create(of, topicId, logConfig)
      for (const value of ['a', 'b', 'c']) append(log, batchOf([value]))
      const path = join(folder, 'orders-0', '00000000000000000000.log')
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
    },
    { tailBytesMax: 0 },
  )
})

test.run()
