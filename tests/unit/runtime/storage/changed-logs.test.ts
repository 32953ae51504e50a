/** S22: a start finds a log whose rolled segment was deleted or shortened, or whose epoch table is old. */
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log, LogConfig } from '../../../../actors/ports/partition-log.ts'
import { seededRandom } from '../../../support/random.ts'
import {
  append,
  type Bench,
  batchOf,
  logConfig,
  logIn,
  of,
  readFrom,
  temporaryStorage,
} from '../../../support/storage.ts'
import { simulatedStorage } from './simulated-storage.ts'

const middleOf = ({ folder }: Bench) => join(folder, 'orders-0', '00000000000000000001.log')

async function writeThreeSegments({ start, stop }: Bench) {
  const log = logIn(await start())
  for (const value of ['a', 'b', 'c']) {
    if (value !== 'a') log.roll()
    append(log, batchOf([value]))
  }
  await stop(42)
}

test('a hole in a compacted log is found after a clean stop, and again after the next one', async () => {
  await using bench = temporaryStorage()
  await writeThreeSegments(bench)
  rmSync(middleOf(bench))
  for (const epoch of [43, 44]) {
    const store = await bench.start({ cleanupPolicy: ['compact'] })
    assert.is(store.get(of)?.hasHole, true)
    assert.equal([store.sinceLastRun().found, store.previousBrokerEpoch()], ['changed', -1])
    await bench.stop(epoch)
  }
})

const compacted: LogConfig = { ...logConfig, cleanupPolicy: ['compact'] }
const limits = {
  mapBytesMax: 100_000,
  mapLoadFactor: 0.9,
  mapSecret: Buffer.alloc(16),
  bytesPerSecondMax: 1e12,
}
const timestamp = 1_700_000_000_000
const keyed = (key: string, more = {}) =>
  batchOf([], { records: [{ key: Buffer.from(key), value: Buffer.from(key), timestamp }], ...more })
const segmentPath = (offset: number) => `/data/orders-0/${String(offset).padStart(20, '0')}.log`

/** A compacted log with a segment for each key. */
async function withKeys(keys: string, seed = 1) {
  const storage = simulatedStorage(seededRandom(seed), compacted, ['/data'])
  const store = await storage.start()
  const log = logIn(store, compacted)
  for (const key of keys) {
    log.roll()
    append(log, keyed(key))
  }
  await storage.until(log.flush())
  return { storage, store, log }
}

type Keyed = Awaited<ReturnType<typeof withKeys>>
const producer = { producerId: 1, producerEpoch: 0, baseSequence: 0, isTransactional: true }

const restless: Record<string, (before: Keyed) => Promise<unknown>> = {
  'has an open transaction': async ({ log }) => append(log, keyed('t', producer)),
  async 'is suspect'(before) {
    const { storage } = before
    await storage.until(before.store.closeCleanly(1, []))
    await storage.kill()
    storage.disk.wipe(segmentPath(4))
    before.store = await storage.start()
    assert.ok(before.store.get(of)!.isSuspect())
  },
  async 'ends in a gap'({ log }) {
    log.appendAsFollower(keyed('g', { baseOffset: 9, leaderEpoch: 0 }), 0)
    log.truncateTo(7)
  },
  async 'is being cleaned'({ log }) {
    void log.clean(5, timestamp, { ...limits, bytesPerSecondMax: 1e-3 })
  },
  async 'has a segment below its start'({ log }) {
    void log.clean(5, timestamp, { ...limits, bytesPerSecondMax: 1e-3 })
    log.advanceStartOffset(1)
  },
}

for (const [name, prepare] of Object.entries(restless)) {
  test(`a clean stop shows a later hole in a compacted log that ${name}`, async () => {
    for (const isDeleted of [false, true]) {
      const before = await withKeys('abcde')
      await prepare(before)
      const { storage, store } = before
      const factsOf = (log: Log) => [
        log.endOffset(),
        log.isSuspect(),
        log.lastStableOffset(log.endOffset()),
      ]
      const facts = factsOf(store.get(of)!)
      await storage.until(store.closeCleanly(2, []))
      await storage.kill()
      if (isDeleted) storage.disk.wipe(segmentPath(2))
      const found = (await storage.start()).get(of)!
      assert.equal([found.hasHole === true, factsOf(found)], [isDeleted, facts])
    }
  })
}

test('a cleaning that a clean stop has ended looks like no hole after a power cut', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const { storage, store, log } = await withKeys('aaaaa', seed)
    void log.clean(5, timestamp, limits)
    const isSwapping = () => [...storage.disk.files()].some((path) => path.endsWith('.log.swap'))
    while (!isSwapping()) await storage.pass(0.05)
    await storage.until(store.closeCleanly(1, []))
    await storage.cutPower()
    assert.not.ok((await storage.start()).get(of)!.hasHole, `seed ${seed}`)
  }
})

for (const state of ['open', 'closed']) {
  test(`after a crash, only a copy from before the last cleaning is compacted again (${state})`, async () => {
    for (const isRestored of [false, true]) {
      const { storage, store, log } = await withKeys('aab')
      if (state === 'closed') for (const _ of [1, 2]) await storage.until(store.closeIdle())
      await storage.pass(10)
      await storage.until(store.checkpointDirs())
      const copy = storage.disk.copy('/data/orders-0')
      await storage.until(log.clean(3, timestamp, limits))
      await storage.kill()
      if (isRestored) storage.disk.putBack(copy)
      const found = (await storage.start()).get(of)!
      assert.is(found.cleanable(3, timestamp)?.dirtyRatio, isRestored ? 1 : undefined)
    }
  })
}

test('a shortened segment is found after a crash, and its log is set aside whole', async () => {
  await using bench = temporaryStorage()
  await writeThreeSegments(bench)
  await bench.start()
  bench.crash()
  truncateSync(middleOf(bench), 30)
  const store = await bench.start()
  assert.is(store.get(of)?.hasHole, true)
  store.settleHole(of, 'replace')
  assert.equal([logIn(store).endOffset(), logIn(store).isSuspect()], [0, true])
  const stray = readdirSync(bench.folder).find((name) => name.endsWith('-stray')) ?? ''
  assert.is(readdirSync(join(bench.folder, stray)).filter((at) => at.endsWith('.log')).length, 3)
  bench.crash()
  assert.ok(logIn(await bench.start()).isSuspect())
})

test('a log that is kept with its hole serves the records behind it, and is not reported again', async () => {
  await using bench = temporaryStorage()
  await writeThreeSegments(bench)
  rmSync(middleOf(bench))
  const store = await bench.start()
  store.settleHole(of, 'keep')
  store.acceptChanges()
  assert.ok(readFrom(logIn(store), 1, 3).includes('c'))
  await bench.stop(43)
  const again = await bench.start()
  assert.equal([again.sinceLastRun().found, logIn(again).endOffset()], ['unchanged', 3])
})

test('an epoch table from a backup is built again, after a clean stop and after a crash', async () => {
  await using bench = temporaryStorage()
  await writeThreeSegments(bench)
  const table = join(bench.folder, 'orders-0', 'leader-epoch-checkpoint')
  const backup = readFileSync(table)
  const log = logIn(await bench.start())
  for (const epoch of [1, 2]) {
    append(log, batchOf(['d']), epoch)
    log.roll()
  }
  await bench.stop(43)
  for (const _ of ['clean stop', 'crash']) {
    writeFileSync(table, backup)
    const loaded = logIn(await bench.start())
    assert.equal(
      [2, 3, 4].map((offset) => loaded.epochAt(offset)),
      [0, 1, 2],
    )
    bench.crash()
  }
})

test.run()
