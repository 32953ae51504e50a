/** S22: a start finds a log whose rolled segment was deleted or shortened, or whose epoch table is old. */
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { append, type Bench, batchOf, logIn, of, readFrom, withStorage } from './support.ts'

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
  await withStorage(async (bench) => {
    await writeThreeSegments(bench)
    rmSync(middleOf(bench))
    for (const epoch of [43, 44]) {
      const store = await bench.start({ cleanupPolicy: ['compact'] })
      assert.is(store.get(of)?.hasHole, true)
      assert.equal([store.sinceLastRun().found, store.previousBrokerEpoch()], ['changed', -1])
      await bench.stop(epoch)
    }
  })
})

test('a shortened segment is found after a crash, and its log is set aside whole', async () => {
  await withStorage(async (bench) => {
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
})

test('a log that is kept with its hole serves the records behind it, and is not reported again', async () => {
  await withStorage(async (bench) => {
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
})

test('an epoch table from a backup is built again, after a clean stop and after a crash', async () => {
  await withStorage(async (bench) => {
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
})

test.run()
