/** After a crash, only an unfinished last write is removed, and other losses are reported. */
import {
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { withFaults } from '../../../support/disk.ts'
import { until } from '../../../support/hang.ts'
import {
  append,
  type Bench,
  batchOf,
  crashedLog,
  logConfig,
  of,
  readAll,
  temporaryStorage,
  topicId,
} from '../../../support/storage.ts'

const small = { segmentBytes: 700, indexIntervalBytes: 100 }

/** Damages the directory of a crashed log, opens and checks the log, and restores the directory. */
async function withDamage(
  { folder, start, crash }: Bench,
  config: object,
  damage: (path: string) => void,
  look: (log: ReturnType<Awaited<ReturnType<Bench['start']>>['get']>) => void,
) {
  const path = join(folder, 'orders-0')
  const kept = `${folder}-kept`
  rmSync(kept, { recursive: true, force: true })
  cpSync(path, kept, { recursive: true })
  damage(path)
  look((await start(config)).get(of))
  crash()
  rmSync(path, { recursive: true, force: true })
  cpSync(kept, path, { recursive: true })
}

test('a log that ends at any byte is truncated to its last whole batch', async () => {
  await using bench = temporaryStorage()
  const { bytes, ends } = await crashedLog(bench, 6)
  for (let size = 0; size <= bytes.length; size++) {
    await withDamage(
      bench,
      {},
      (path) => truncateSync(join(path, '00000000000000000000.log'), size),
      (log) => {
        const whole = ends.filter((end) => end <= size)
        assert.is(log?.endOffset(), whole.length * 2)
        assert.equal(readAll(log!), bytes.subarray(0, whole.at(-1) ?? 0))
        assert.is(
          log?.latestEpoch(),
          whole.length === 0 ? undefined : Math.floor((whole.length - 1) / 3),
        )
        assert.is(log?.damage(), undefined)
        append(
          log!,
          batchOf(['next'], { producerId: 5, producerEpoch: 0, baseSequence: whole.length * 2 }),
          2,
        )
      },
    )
  }
})

test('a batch with a flipped bit is never served, and the loss of intact batches after it is reported', async () => {
  await using bench = temporaryStorage()
  const { bytes, ends } = await crashedLog(bench, 6)
  await fc.assert(
    fc.property(fc.nat(bytes.length - 1), fc.nat(7), async (byte, bit) => {
      const hit = ends.findIndex((end) => byte < end)
      const inBatch = byte - (ends[hit - 1] ?? 0)
      fc.pre(inBatch < 12 || inBatch >= 16) // the leader epoch is not covered by the CRC
      await withDamage(
        bench,
        {},
        (path) => {
          const file = join(path, '00000000000000000000.log')
          const content = readFileSync(file)
          content[byte]! ^= 1 << bit
          writeFileSync(file, content)
        },
        (log) => {
          assert.is(log?.endOffset(), hit * 2)
          assert.equal(readAll(log!), bytes.subarray(0, ends[hit - 1] ?? 0))
          const lengthHolds = inBatch < 8 || inBatch >= 12
          if (lengthHolds && hit < 5)
            assert.ok(log?.damage(), 'more than an unfinished write is lost')
        },
      )
    }),
    { numRuns: 100 },
  )
})

test('damage below the recovery point makes the log suspect', async () => {
  await using bench = temporaryStorage()
  const store = await bench.start()
  const log = store.create(of, topicId, logConfig)
  for (let i = 0; i < 4; i++) append(log, batchOf([`value ${i}`]))
  await log.flush()
  await store.checkpointRecoveryPoints()
  bench.crash()
  const look = (endOffset: number) => (found: typeof log | undefined) =>
    assert.equal(found?.damage(), { endOffset, recoveryPoint: 4, heldEnd: endOffset })
  const cut = (path: string) => truncateSync(join(path, '00000000000000000000.log'), 100)
  await withDamage(bench, {}, cut, look(1))
  await withDamage(bench, {}, cut, (found) => {
    found!.truncateFullyAndStartAt(3)
    assert.is(found!.isSuspect(), true, 'one is still missing')
    found!.truncateFullyAndStartAt(4)
    assert.is(found!.isSuspect(), false, 'the lost records are not needed any more')
  })
  await withDamage(
    bench,
    {},
    () => {},
    (found) => assert.is(found?.damage(), undefined),
  )
})

test('a log that lost only unsynced records does not become suspect by a later truncation', async () => {
  await using bench = temporaryStorage()
  const { start, crash, folder } = bench
  const store = await start()
  const log = store.create(of, topicId, logConfig)
  for (let i = 0; i < 4; i++) append(log, batchOf([`value ${i}`]))
  await log.flush()
  await store.checkpointRecoveryPoints()
  for (let i = 4; i < 7; i++) append(log, batchOf([`value ${i}`]))
  crash()
  const file = join(folder, 'orders-0', '00000000000000000000.log')
  const content = readFileSync(file)
  content[Math.floor((content.length * 5.5) / 7)]! ^= 1
  writeFileSync(file, content)
  const torn = (await start()).get(of)!
  assert.equal(torn.damage(), { endOffset: 5, recoveryPoint: 4, heldEnd: 7 })
  torn.truncateTo(3)
  assert.is(torn.isSuspect(), false)
  crash()
  assert.is((await start()).get(of)!.isSuspect(), false)
})

test('after a crash, a truncation below the recovery point does not count as damage', async () => {
  await using bench = temporaryStorage()
  const store = await bench.start()
  const log = store.create(of, topicId, logConfig)
  for (let i = 0; i < 4; i++) append(log, batchOf([`value ${i}`]))
  await log.flush()
  await store.checkpointRecoveryPoints()
  log.truncateTo(2)
  bench.crash()
  const again = (await bench.start()).get(of)
  assert.is(again?.endOffset(), 2)
  assert.is(again?.damage(), undefined)
})

test('a truncation below the log start lowers it permanently', async () => {
  await using bench = temporaryStorage()
  const store = await bench.start()
  const log = store.create(of, topicId, logConfig)
  for (let i = 0; i < 10; i++) append(log, batchOf([`v${i}`]))
  await log.flush()
  log.advanceStartOffset(8)
  await store.checkpointLogStarts()
  log.truncateTo(3)
  append(log, batchOf(['w3']), 1)
  bench.crash()
  const again = (await bench.start()).get(of)!
  assert.equal([again.startOffset(), again.endOffset()], [3, 4])
  for (let i = 4; i < 12; i++) append(again, batchOf([`w${i}`]), 1)
  bench.crash()
  const grown = (await bench.start()).get(of)!
  assert.equal([grown.startOffset(), grown.endOffset()], [3, 12])
})

test('a raised log start and the epochs are known after a crash, although no checkpoint was due (P23, P14)', async () => {
  await using bench = temporaryStorage()
  const store = await bench.start()
  const log = store.create(of, topicId, logConfig)
  for (let i = 0; i < 4; i++) append(log, batchOf([`v${i}`]))
  for (let i = 4; i < 10; i++) append(log, batchOf([`v${i}`]), 1)
  log.roll()
  append(log, batchOf(['v10']), 1)
  log.advanceStartOffset(8)
  await log.flush()
  await store.checkpointRecoveryPoints()
  bench.crash()
  const again = (await bench.start()).get(of)!
  assert.equal([again.startOffset(), again.endOffset()], [8, 11])
  assert.equal([0, 3, 4, 8].map(again.epochAt, again), [0, 0, 1, 1])
})

test('epochs are restored if the epoch table begins above all remaining records (P14)', async () => {
  await using bench = temporaryStorage()
  const store = await bench.start()
  const log = store.create(of, topicId, logConfig)
  for (let i = 0; i < 4; i++) append(log, batchOf([`v${i}`]))
  log.roll()
  for (let i = 4; i < 8; i++) append(log, batchOf([`v${i}`]), 1)
  await log.flush()
  await store.checkpointRecoveryPoints()
  log.truncateTo(4)
  bench.crash()
  // As if the log start had been at 4, and the crash had undone that.
  writeFileSync(join(bench.folder, 'orders-0', 'leader-epoch-checkpoint'), '0\n1\n1 4\n')
  assert.is((await bench.start()).get(of)!.latestEpoch(), 0)
})

test('truncated records at the end of a segment do not come back before the next segment', async () => {
  let isStuck = false
  const disk = withFaults(nodeDisk, {
    before: ({ what }) => (isStuck && what === 'datasync' ? new Promise(() => {}) : undefined),
  })
  await using bench = temporaryStorage({ disk })
  const store = await bench.start()
  const log = store.create(of, topicId, logConfig)
  for (let i = 0; i < 4; i++) append(log, batchOf([`old ${i}`]))
  await log.flush()
  await store.checkpointRecoveryPoints()
  const file = join(bench.folder, 'orders-0', '00000000000000000000.log')
  const kept = readFileSync(file)
  isStuck = true
  log.truncateTo(2)
  log.roll()
  for (let i = 2; i < 5; i++) append(log, batchOf([`new ${i}`]), 1)
  const sound = readAll(log)
  bench.crash()
  writeFileSync(file, kept)
  const again = (await bench.start()).get(of)!
  assert.equal(readAll(again), sound)
  assert.is(again.epochAt(2), 1)
})

test('old segments that partly come back after a power cut are removed (P15)', async () => {
  await using bench = temporaryStorage()
  const { start, crash, folder } = bench
  const store = await start()
  const log = store.create(of, topicId, logConfig)
  for (let i = 0; i < 8; i++) {
    append(log, batchOf([`v${i}`]))
    if (i % 2 === 1) log.roll()
  }
  await log.flush()
  await store.checkpointRecoveryPoints()
  const path = join(folder, 'orders-0')
  const names = readdirSync(path).filter((name) => name.startsWith('00000000000000000002.'))
  for (const name of names) cpSync(join(path, name), join(folder, name))
  log.advanceStartOffset(6)
  await until(() => !names.some((name) => existsSync(join(path, name))), 'they are gone')
  crash()
  for (const name of names) cpSync(join(folder, name), join(path, name))
  const again = (await start()).get(of)!
  assert.equal([again.startOffset(), again.endOffset()], [6, 8])
  assert.is(again.damage(), undefined)
  assert.is(readAll(again).length, batchOf(['v6']).length * 2)
  assert.not.ok(readdirSync(path).includes('00000000000000000002.log'))
})

test('if a log loses its records down to below its start, other logs keep their own start', async () => {
  await using bench = temporaryStorage()
  const partitions = [0, 1].map((partition) => ({ topic: 'orders', partition }))
  const store = await bench.start()
  const logs = partitions.map((each) => store.create(each, topicId, logConfig))
  for (const log of logs) {
    for (let i = 0; i < 10; i++) append(log, batchOf(['value']))
    log.advanceStartOffset(8)
  }
  await store.checkpointLogStarts()
  const half = logs[0]!.sizeBytes() / 2
  bench.crash()
  truncateSync(join(bench.folder, 'orders-0', '00000000000000000000.log'), half)
  for (let i = 0; i < 2; i++) {
    const again = await bench.start()
    assert.equal(
      partitions.map((each) => again.get(each)?.startOffset()),
      [8, 8],
    )
    bench.crash()
  }
})

test('records from before a full truncation do not come back before later ones (P15)', async () => {
  await using bench = temporaryStorage()
  const { start, crash, folder } = bench
  const store = await start()
  const log = store.create(of, topicId, logConfig)
  for (let i = 0; i < 5; i++) append(log, batchOf(['old']))
  await log.flush()
  const file = join(folder, 'orders-0', '00000000000000000000.log')
  const kept = readFileSync(file)
  log.truncateFullyAndStartAt(1000)
  append(log, batchOf(['new']))
  await store.checkpointRecoveryPoints()
  crash()
  writeFileSync(file, kept)
  const before = await start()
  const back = before.get(of)!
  assert.equal([back.startOffset(), back.endOffset()], [0, 5], 'as if it had not been truncated')
  back.truncateFullyAndStartAt(1000)
  append(back, batchOf(['new']))
  await before.checkpointLogStarts()
  await before.checkpointRecoveryPoints()
  crash()
  writeFileSync(file, kept)
  const again = (await start()).get(of)!
  assert.equal([again.startOffset(), again.endOffset()], [1000, 1001])
  assert.is(again.isSuspect(), false)
})

test('a log start stays in the checkpoint until the removal of earlier segments is durable', async () => {
  for (const isClean of [false, true]) {
    await using bench = temporaryStorage()
    const { start, stop, crash, folder } = bench
    const log = (await start()).create(of, topicId, logConfig)
    append(log, batchOf(['value']))
    log.roll()
    log.advanceStartOffset(1)
    const first = join(folder, 'orders-0', '00000000000000000000.log')
    await until(() => !existsSync(first), 'it is gone')
    if (isClean) await stop()
    else crash()
    // As after a run of Kafka: no summary says that the removal is durable.
    rmSync(join(folder, 'samsa-logs-checkpoint'), { force: true })
    const store = await start()
    const checkpoint = () => readFileSync(join(folder, 'log-start-offset-checkpoint'), 'utf8')
    await store.checkpointLogStarts()
    assert.is(checkpoint(), '0\n1\norders 0 1\n')
    await store.get(of)!.flush()
    await store.checkpointLogStarts()
    assert.is(checkpoint(), '0\n0\n')
  }
})

test('log starts that a killed run wrote are synced before segments are removed because of them', async () => {
  const done: string[] = []
  const disk = withFaults(nodeDisk, {
    before({ what, path }) {
      if (what === 'syncDirectory' || what === 'rename') done.push(path)
    },
  })
  await using bench = temporaryStorage({ disk })
  const { start, crash, folder } = bench
  const store = await start()
  const log = store.create(of, topicId, logConfig)
  append(log, batchOf(['value']))
  log.roll()
  append(log, batchOf(['value']))
  await log.flush()
  crash()
  writeFileSync(join(folder, 'log-start-offset-checkpoint'), '0\n1\norders 0 1\n')
  done.length = 0
  const again = await start()
  assert.is(again.get(of)!.startOffset(), 1)
  const dropped = done.indexOf(join(folder, 'orders-0', '00000000000000000000.log'))
  assert.ok(done.slice(0, dropped).includes(folder))
  // A power cut may still undo the removal, so the log start stays in the checkpoint until the
  // names are synced.
  await again.checkpointLogStarts()
  const checkpoint = readFileSync(join(folder, 'log-start-offset-checkpoint'), 'utf8')
  assert.is(checkpoint, '0\n1\norders 0 1\n')
})

test('incomplete files of a crash are gone before the next run writes files of the same names', async () => {
  await using bench = temporaryStorage()
  const store = await bench.start()
  append(store.create(of, topicId, logConfig), batchOf(['value']))
  bench.crash()
  const log = join(bench.folder, 'orders-0')
  const halves = ['leader-epoch-checkpoint.tmp', `${'0'.repeat(20)}.log.cleaned`]
  for (const name of halves) writeFileSync(join(log, name), 'half')
  const again = (await bench.start()).get(of)!
  const left = readdirSync(log).filter((name) => halves.includes(name))
  assert.equal(left, [], 'a late deletion would take the new file of that name')
  assert.is(again.endOffset(), 1)
})

test('a file that was cut off is noticed even after a clean stop', async () => {
  await using bench = temporaryStorage()
  const { bytes, ends } = await crashedLog(bench, 6)
  await bench.start()
  await bench.stop()
  const file = join(bench.folder, 'orders-0/00000000000000000000.log')
  truncateSync(file, bytes.length - 1)
  const log = (await bench.start()).get(of)!
  assert.is(log.endOffset(), 10)
  assert.equal(readAll(log), bytes.subarray(0, ends[4]))
  assert.equal(log.damage(), { endOffset: 10, recoveryPoint: 12, heldEnd: 10 })
})

test('if a segment in the middle is missing, the log ends before it', async () => {
  await using bench = temporaryStorage()
  const { bytes } = await crashedLog(bench, 40, small)
  const path = join(bench.folder, 'orders-0')
  const logs = readdirSync(path).filter((name) => name.endsWith('.log'))
  const lost = logs[2]!
  rmSync(join(path, lost))
  const log = (await bench.start(small)).get(of)!
  assert.is(log.endOffset(), Number(lost.slice(0, 20)))
  assert.equal(readAll(log), bytes.subarray(0, readAll(log).length))
  assert.ok(log.damage())
})

test.run()
