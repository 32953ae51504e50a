/** Logs that move to another log directory: their copies, the swap, and a start after each step (S19). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { LogManager } from '../../../../actors/ports/log-store.ts'
import type { Log, LogConfig } from '../../../../actors/ports/partition-log.ts'
import { calmCheck, DiskError } from '../../../simulation/world/disk.ts'
import { producedBatch } from '../../../support/bytes.ts'
import { seededRandom } from '../../../support/random.ts'
import { append, batchOf, logConfig, of, readAll, topicId } from '../../../support/storage.ts'
import { bytesOf, oldLog } from './old-log.ts'
import { simulatedStorage } from './simulated-storage.ts'

const dirs = ['/old', '/new']
const limits = {
  mapBytesMax: 100_000,
  mapLoadFactor: 0.9,
  mapSecret: Buffer.alloc(16),
  bytesPerSecondMax: 1e12,
}

/** A log in `/old` with twelve batches in several segments. */
async function begin(more: Partial<LogConfig> = {}, seed = 1) {
  const config = { ...logConfig, segmentBytes: 250, retentionMs: -1, fileDeleteDelayMs: 0, ...more }
  const logDirs = [...dirs]
  const storage = simulatedStorage(seededRandom(seed), config, logDirs)
  const store = await storage.start()
  const [source, target] = store.directories().map(({ id }) => id) as [string, string]
  const log = store.create(of, topicId, config, source)
  for (let count = 0; count < 12; count++) append(log, keyed(`key ${count % 3}`))
  return {
    storage,
    store,
    log,
    source,
    target,
    logDirs,
    /** Starts as a broker does whose controller knows this directory. */
    async restart(assigned: string | undefined): Promise<LogManager> {
      const next = await storage.start()
      next.settleCopies(() => assigned)
      return next
    },
    names: () =>
      dirs.flatMap((path) =>
        storage.disk
          .names(path)
          .filter((name) => name.startsWith('orders') && !name.endsWith('-delete'))
          .map((name) => `${path}/${name.replace(/\.[0-9a-f]{32}/, '')}`),
      ),
    segments: (path: string) => storage.disk.names(path).filter((name) => name.endsWith('.log')),
  }
}

const keyed = (key: string) =>
  producedBatch({
    records: [{ key: Buffer.from(key), value: Buffer.from('value'), timestamp: 1_700_000_000_000 }],
  })

function copyAll({ future }: Log) {
  while (future!.copy(100) > 0);
}

test('a closed log is copied in slices, and continues with the same segments in its new directory', async () => {
  const { storage, store, log, target, names, segments } = await begin()
  for (const _ of [1, 2]) await storage.until(store.closeIdle())
  assert.not.ok(log.isOpen())
  const future = store.createFuture(of, target, false)
  assert.equal([names(), future.lag()], [['/old/orders-0', '/new/orders-0-future'], 12])
  future.copy(1)
  assert.is(future.lag(), 11)
  const before = [readAll(log), segments('/old/orders-0')]
  for (const _ of [1, 2]) await storage.until(store.closeIdle())
  copyAll(log)
  assert.ok(future.replace())
  assert.equal([readAll(log), segments('/new/orders-0')], before)
  assert.equal([names(), log.directoryId, log.recoveryPoint()], [['/new/orders-0'], target, 12])
  assert.is(append(log, keyed('next')).baseOffset, 12)
})

test('a log without records moves without a directory', async () => {
  const { store, source, target, names } = await begin()
  store.remove(of)
  const log = store.create(of, topicId, logConfig, source)
  log.assignEpoch(4, 0)
  assert.ok(store.createFuture(of, target, false).replace())
  assert.equal([names(), log.isUnused(), log.latestEpoch()], [[], true, 4])
  append(log, keyed('first'), 4)
  assert.equal(names(), ['/new/orders-0'])
})

test('records that are deleted during a move stay deleted, and their producer stays known', async () => {
  const { storage, store, log, target, restart } = await begin()
  const sent = () => batchOf(['a', 'b'], { producerId: 7, producerEpoch: 0, baseSequence: 0 })
  append(log, sent())
  for (const _ of [1, 2, 3, 4]) append(log, batchOf(['c', 'd']))
  const future = store.createFuture(of, target, false)
  copyAll(log)
  log.advanceStartOffset(7)
  future.drop()
  store.createFuture(of, target, false).copy(1)
  log.advanceStartOffset(19)
  copyAll(log)
  assert.ok(log.future!.replace())
  await storage.cutPower()
  const moved = (await restart(target)).get(of)!
  assert.equal([moved.directoryId, moved.startOffset(), moved.endOffset()], [target, 19, 22])
  assert.is(append(moved, sent()).duplicate, true)
})

test('a transaction whose records were deleted before a move is still open after a power cut', async () => {
  const { storage, store, log, target, restart } = await begin()
  const sent = (producerId: number) =>
    batchOf(['a'], { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true })
  append(log, sent(7))
  for (let count = 0; count < 14; count++) append(log, batchOf(['c', 'd']))
  append(log, sent(8))
  log.advanceStartOffset(20)
  store.createFuture(of, target, false)
  copyAll(log)
  assert.ok(log.future!.replace())
  await storage.cutPower()
  const moved = (await restart(target)).get(of)!
  assert.equal(
    [moved.lastStableOffset(moved.endOffset()), append(moved, sent(7)).duplicate],
    [20, true],
  )
})

test('the copy follows retention, also if retention overtakes it', async () => {
  const { store, log, target } = await begin({ retentionBytes: 300 })
  const future = store.createFuture(of, target, false)
  future.copy(1)
  const { startOffset } = log.applyRetention(12, 1_700_000_000_000)
  assert.ok(startOffset > 1)
  const before = readAll(log)
  assert.ok(future.replace())
  assert.equal([log.startOffset(), readAll(log)], [startOffset, before])
})

test('compaction pauses during a move, and a compacted log keeps its gaps', async () => {
  const { storage, store, log, target, restart } = await begin({ cleanupPolicy: ['compact'] })
  const now = 1_700_000_000_000
  await storage.until(log.clean(6, now, limits))
  const running = log.clean(12, now, limits)
  const future = store.createFuture(of, target, false)
  assert.equal([await storage.until(running), log.cleanable(12, now)], [undefined, undefined])
  const before = readAll(log)
  assert.ok(future.replace())
  assert.ok(log.cleanable(12, now)!.dirtyRatio < 1, 'the cleaned part still counts as clean')
  await storage.cutPower()
  assert.equal(readAll((await restart(target)).get(of)!), before)
})

test('an open transaction, and a batch that awaits its verification, outlast the swap', async () => {
  const { store, log, target } = await begin()
  const producer = (producerId: number) => ({ producerId, producerEpoch: 0, baseSequence: 0 })
  append(log, batchOf(['open'], { ...producer(1), isTransactional: true }))
  const guard = log.startVerification({ ...producer(2), raisesEpoch: false })
  assert.ok(store.createFuture(of, target, false).replace())
  const waiting = batchOf(['verified'], { ...producer(2), isTransactional: true })
  log.appendAsLeader(waiting, { leaderEpoch: 0, nowMs: 1_700_000_000_000, origin: 'client', guard })
  assert.is(log.lastStableOffset(14), 12)
})

test('a start continues a move, and cuts the copy where the log has other records by now', async () => {
  const { storage, store, log, source, target, restart } = await begin()
  store.createFuture(of, target, false)
  copyAll(log)
  await storage.until(store.closeCleanly(1, []))
  await storage.kill()
  // Before it has settled its logs, a store acts like a release that does not know future logs.
  const older = (await storage.start()).get(of)!
  older.truncateTo(5)
  for (let count = 0; count < 9; count++) append(older, keyed('other'), 1)
  await storage.kill()
  const found = (await restart(source)).get(of)!
  const before = readAll(found)
  assert.is(found.future?.lag(), 9)
  assert.ok(found.future!.replace())
  assert.equal(readAll(found), before)
})

test('a start cuts the copy where the log was compacted without it', async () => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = seededRandom(seed)
    const more: Partial<LogConfig> = { cleanupPolicy: ['compact'], deleteRetentionMs: 0 }
    const { storage, store, log, source, target, restart } = await begin(more, seed)
    const clean = (own: Log) =>
      storage.until(own.clean(random.below(own.endOffset() + 1), 1_700_000_000_000, limits))
    await clean(log)
    const future = store.createFuture(of, target, false)
    for (let slices = random.below(14); slices > 0; slices--) future.copy(1)
    await storage.kill()
    // Before it has settled its logs, a store acts as if the directory of the copy were offline.
    const alone = (await storage.start()).get(of)!
    for (let rounds = random.below(4); rounds > 0; rounds--) {
      for (const key of [0, 1, 2, 3]) append(alone, keyed(`key ${random.below(key + 2)}`))
      await clean(alone)
    }
    await storage.kill()

    const found = (await restart(source)).get(of)!
    const before = readAll(found)
    while (found.future!.lag() > 0) found.future!.copy(random.pick([1, 200, 1e6]))
    assert.ok(found.future!.replace())
    assert.equal(readAll(found), before, `seed ${seed}`)
  }
})

test('a start keeps the copy of a compacted log that has not changed', async () => {
  const { storage, store, log, source, target, restart } = await begin({
    cleanupPolicy: ['compact'],
  })
  await storage.until(log.clean(6, 1_700_000_000_000, limits))
  store.createFuture(of, target, false)
  copyAll(log)
  await storage.kill()
  const { future } = (await restart(source)).get(of)!
  const sizeBytes = future!.sizeBytes()
  while (future!.copy(1) > 0) assert.is(future!.sizeBytes(), sizeBytes)
  assert.equal([future!.lag(), sizeBytes], [0, log.sizeBytes()])
})

test('a found copy is compared even if only the configuration tells that its log is compacted', async () => {
  const { storage, store, log, source, target, restart } = await begin()
  const compacted: LogConfig = { ...log.config(), cleanupPolicy: ['compact'] }
  store.createFuture(of, target, false)
  copyAll(log)
  await storage.kill()
  const next = await storage.start()
  next.get(of)!.reconfigure(compacted)
  await storage.until(next.get(of)!.clean(12, 1_700_000_000_000, limits))
  await storage.until(next.closeCleanly(1, []))
  await storage.kill()
  storage.disk.unlink('/old/cleaner-offset-checkpoint')
  const found = (await restart(source)).get(of)!
  found.reconfigure(compacted)
  const before = readAll(found)
  assert.ok(found.future!.replace())
  assert.equal(readAll(found), before)
})

test('a found copy without leader epochs is cut where the log has other records by now', async () => {
  const { storage, store, source, target, restart } = await begin({ segmentBytes: 1e6 })
  store.remove(of)
  const log = store.create(of, topicId, logConfig, source)
  log.appendAsFollower(bytesOf(oldLog().slice(0, 5)), 0, true)
  store.createFuture(of, target, false)
  copyAll(log)
  await storage.kill()
  const alone = (await storage.start()).get(of)!
  alone.truncateTo(1)
  append(alone, batchOf(Array(log.endOffset() - 1).fill('new')), 1)
  await storage.kill()
  const found = (await restart(source)).get(of)!
  const before = readAll(found)
  assert.ok(found.future!.replace())
  assert.equal(readAll(found), before)
})

test('damage that the comparison finds in the copy is copied again', async () => {
  const { storage, store, log, source, target, restart } = await begin({
    cleanupPolicy: ['compact'],
  })
  store.createFuture(of, target, false)
  copyAll(log)
  const before = readAll(log)
  await storage.until(store.closeCleanly(1, []))
  await storage.kill()
  storage.disk.flip([...storage.disk.files()].find((path) => /future\/0+\.log$/.test(path))!, 70, 1)
  const found = (await restart(source)).get(of)!
  assert.ok(found.future!.replace())
  assert.equal(readAll(found), before)
})

for (const way of ['repaired', 'removed from log.dirs', 'not needed'] as const) {
  test(`a copy waits while its log may be in an offline directory, until that is ${way}`, async () => {
    const { storage, store, log, target, restart, logDirs } = await begin()
    store.createFuture(of, target, false)
    copyAll(log)
    append(log, keyed('only in the log'))
    await storage.kill()
    storage.disk.faults.check = (_, path) => {
      if (path.startsWith('/old')) throw new DiskError('EIO', path)
    }
    logDirs.reverse() // the first directory is that of the metadata log
    let next = await restart(target)
    assert.ok(next.get(of)!.isFuture)
    if (way === 'not needed') next.promote(of)
    else {
      await storage.until(next.closeCleanly(1, []))
      await storage.kill()
      if (way === 'repaired') storage.disk.faults.check = calmCheck
      else logDirs.pop()
      next = await restart(target)
    }
    const found = next.get(of)!
    assert.equal([found.isFuture, found.endOffset()], [false, way === 'repaired' ? 13 : 12])
  })
}

test('a copy that takes over deletes the copy of an earlier move', async () => {
  const storage = simulatedStorage(seededRandom(1), logConfig, ['/meta', '/old', '/a', '/b'])
  let store = await storage.start()
  const [, old, a, b] = store.directories().map(({ id }) => id)
  async function restartWithout(failing: string, assigned: string) {
    await storage.kill()
    storage.disk.faults.check = (_, path) => {
      if (path.startsWith(failing)) throw new DiskError('EIO', path)
    }
    store = await storage.start()
    store.settleCopies(() => assigned)
  }
  append(store.create(of, topicId, logConfig, old), keyed('key'))
  store.createFuture(of, b!, true).copy(1e6)
  await restartWithout('/b', old!)
  store.createFuture(of, a!, true).copy(1e6)
  await restartWithout('/old', a!)
  store.promote(of)
  assert.not.match(storage.disk.names('/b').join(), '-future')
})

test('a copy is deleted with its log, also if the topic was deleted while the node was down', async () => {
  const { storage, store, target, restart, names } = await begin()
  store.createFuture(of, target, false)
  await storage.kill()
  const next = await restart(undefined)
  assert.equal(names(), ['/old/orders-0'])
  next.createFuture(of, target, false)
  next.remove(of)
  assert.equal(names(), [])
})

test('a copy takes over from a lost log only if the controller knows its directory', async () => {
  for (const isAssigned of [true, false]) {
    const { storage, store, log, source, target, restart, names } = await begin()
    await storage.until(store.checkpointDirs())
    store.createFuture(of, target, false)
    copyAll(log)
    await storage.kill()
    storage.disk.wipe('/old/orders-0')
    const found = (await restart(isAssigned ? target : source)).get(of)!
    assert.equal([found.endOffset(), found.isSuspect()], isAssigned ? [12, false] : [0, true])
    assert.equal(names().at(-1), isAssigned ? '/new/orders-0' : '/new/orders-0-stray')
  }
})

for (const policy of ['delete', 'compact'] as const) {
  async function copyWithHole() {
    const begun = await begin({ cleanupPolicy: [policy] })
    const { storage, store, log, target } = begun
    const before = readAll(log)
    store.createFuture(of, target, false)
    copyAll(log)
    await storage.until(store.closeCleanly(1, []))
    await storage.kill()
    const copied = [...storage.disk.files()].filter((path) => /future\/\d+\.log$/.test(path))
    storage.disk.wipe(copied.sort()[1]!)
    return { ...begun, before }
  }

  test(`a copy that lacks a segment takes over only as a log with a hole (${policy})`, async () => {
    const { storage, target, restart } = await copyWithHole()
    storage.disk.wipe('/old/orders-0')
    for (const _ of ['takes over', 'after a crash']) {
      const store = await restart(target)
      assert.equal([store.get(of)!.isFuture, store.get(of)!.hasHole], [false, true])
      await storage.until(store.checkpointDirs())
      await storage.kill()
    }
  })

  test(`a copy that lacks a segment waits for a log in an offline directory (${policy})`, async () => {
    const { storage, target, restart, logDirs } = await copyWithHole()
    storage.disk.faults.check = (_, path) => {
      if (path.startsWith('/old')) throw new DiskError('EIO', path)
    }
    logDirs.reverse()
    const store = await restart(target)
    for (const how of ['keep', 'replace'] as const) store.settleHole(of, how)
    assert.ok(store.get(of)!.isFuture)
    store.promote(of)
    assert.ok(store.get(of)!.hasHole)
  })

  test(`a copy that lacks a segment is made again if its log is there (${policy})`, async () => {
    const { target, restart, before } = await copyWithHole()
    const found = (await restart(target)).get(of)!
    assert.ok(found.future!.replace())
    assert.equal(readAll(found), before)
  })
}

test('the gaps of compaction are no hole in a copy', async () => {
  const { storage, store, log, target, restart } = await begin({ cleanupPolicy: ['compact'] })
  for (let count = 0; count < 12; count++) append(log, keyed(count === 0 ? 'once' : 'again'))
  await storage.until(log.clean(24, 1_700_000_000_000, limits))
  store.createFuture(of, target, false)
  copyAll(log)
  const before = readAll(log)
  await storage.until(store.closeCleanly(1, []))
  await storage.kill()
  storage.disk.wipe('/old/orders-0')
  const found = (await restart(target)).get(of)!
  assert.equal([found.hasHole === true, readAll(found)], [false, before])
})

test('the copy of a damaged log fails, and the log stays', async () => {
  const { storage, store, log, source, target, segments } = await begin()
  for (const _ of [1, 2]) await storage.until(store.closeIdle())
  storage.disk.flip(`/old/orders-0/${segments('/old/orders-0')[1]}`, 70, 1)
  const future = store.createFuture(of, target, false)
  copyAll(log)
  assert.match(String(future.failure()), /CRC|corrupt/i)
  assert.equal([future.replace(), log.directoryId], [false, source])
})

for (const policy of ['delete', 'compact'] as const) {
  test(`no damaged byte makes the copy skip records (${policy})`, async () => {
    // The CRC covers neither the offset of a batch (bytes 0 to 7) nor its length.
    for (const [index, position] of [0, -1].flatMap((i) => [3, 7, 9, 11].map((at) => [i, at]))) {
      const { storage, store, log, target, segments } = await begin({ cleanupPolicy: [policy] })
      for (const _ of [1, 2]) await storage.until(store.closeIdle())
      const [size, name] = [log.sizeBytes(), segments('/old/orders-0').at(index!)]
      log.roll()
      storage.disk.flip(`/old/orders-0/${name}`, keyed('key 0').length + position!, 6)
      const future = store.createFuture(of, target, false)
      copyAll(log)
      assert.equal([future.replace(), log.sizeBytes()], [false, size], `${name} at ${position}`)
    }
  })
}

test('old formats move byte for byte, also with gaps that no checkpoint explains', async () => {
  const written = oldLog()
  for (const kept of [written, written.filter((_, at) => at !== 1 && at !== 6)]) {
    const { storage, store, source, target, restart } = await begin({ segmentBytes: 1e6 })
    store.remove(of)
    const log = store.create(of, topicId, logConfig, source)
    log.appendAsFollower(bytesOf(kept), 0, true)
    await storage.until(store.closeCleanly(1, []))
    await storage.kill()
    storage.disk.unlink('/old/cleaner-offset-checkpoint')
    const next = await restart(source)
    const future = next.createFuture(of, target, false)
    copyAll(next.get(of)!)
    assert.equal([future.replace(), future.failure()], [true, undefined])
    await storage.cutPower()
    assert.equal(readAll((await restart(target)).get(of)!), bytesOf(kept))
  }
})

test('a compacted log keeps the leader epochs whose records are gone', async () => {
  const { storage, store, log, target, restart } = await begin({ cleanupPolicy: ['compact'] })
  append(log, keyed('once'), 0)
  for (const epoch of [1, 1, 2, 2, 2, 2, 2, 2]) append(log, keyed('again'), epoch)
  await storage.until(log.clean(21, 1_700_000_000_000, limits))
  assert.ok(store.createFuture(of, target, false).replace())
  const ends = (found: Log) => [0, 1].map((epoch) => found.endOffsetFor(epoch)?.endOffset)
  assert.equal(ends(log), [13, 15])
  await storage.cutPower()
  assert.equal(ends((await restart(target)).get(of)!), [13, 15])
})

for (const end of ['kill', 'cutPower'] as const) {
  test(`no synced record is lost if the swap ends at any call of the disk (${end})`, async () => {
    for (let calls = 0, isCut = true; isCut; calls++) {
      const { storage, store, log, target, restart, names } = await begin({}, calls)
      const future = store.createFuture(of, target, false)
      copyAll(log)
      future.mirror(() => {})
      await storage.until(future.sync())
      for (const _ of [1, 2, 3, 4]) append(log, keyed('late'), 1)
      log.advanceStartOffset(4)
      await storage.until(log.flush())
      const before = readAll(log)
      let left = calls
      storage.disk.faults.check = (operation, path) => {
        if (operation !== 'read' && --left < 0) throw new DiskError('EIO', path)
      }
      future.replace()
      isCut = left < 0
      await storage[end]()
      storage.disk.faults.check = calmCheck

      const found = (await restart(target)).get(of)!
      found.future?.replace()
      assert.equal([found.directoryId, found.startOffset(), found.isSuspect()], [target, 4, false])
      assert.equal(readAll(found), before, `after ${calls} calls`)
      assert.equal(
        names().filter((name) => !name.endsWith('-stray')),
        ['/new/orders-0'],
      )
    }
  })
}

test('records that are being set aside during the swap are set aside in the new directory', async () => {
  const { storage, store, log, target } = await begin()
  const future = store.createFuture(of, target, false)
  copyAll(log)
  const saved = log.saveTail(0, () => true)
  assert.ok(future.replace())
  await storage.until(saved)
  const file = storage.disk.file(`/new/orders-0/set-aside-1-${'0'.repeat(20)}.batches`)
  assert.is(file?.data.length, log.sizeBytes())
})

test.run()
