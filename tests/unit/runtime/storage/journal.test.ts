/** The logs of a log directory share the syncs of its journal, and a recovery restores their records from it (S32). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { RECOVERY_POINTS } from '../../../../runtime/storage/files/checkpoints.ts'
import { isJournalName } from '../../../../runtime/storage/files/journal-format.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { seededRandom } from '../../../support/random.ts'
import { logConfig, logIn, of, topicId } from '../../../support/storage.ts'
import { compacted, limits, put, rowsOf } from './compacted.ts'
import { type SimulatedStorage, simulatedStorage } from './simulated-storage.ts'

const synced = { ...logConfig, flushesBeforeCommit: true }
const JOURNAL = '/data/samsa-0000000000.journal'
const SEGMENT = `/data/${of.topic}-${of.partition}/00000000000000000000.log`

const valuesOf = (log: Log) => rowsOf(log).map(({ value }) => value)
const journalsIn = ({ disk }: SimulatedStorage) => disk.names('/data').filter(isJournalName)

function watchSyncs({ disk }: SimulatedStorage) {
  const paths: string[] = []
  disk.faults.check = (operation, path) => void (operation === 'sync' && paths.push(path))
  return paths
}

/** A log whose first record is flushed. The next ones go to the journal. */
async function startedLog(seed = 1, config = synced) {
  const storage = simulatedStorage(seededRandom(seed), config, ['/data', '/other'])
  const store = await storage.start()
  const [own, other] = store.directories().map(({ id }) => id)
  const log = store.create(of, topicId, config, own)
  async function write(value: string, to = log, leaderEpoch = 0) {
    put(to, { key: value }, { leaderEpoch })
    await storage.until(to.sync())
  }
  await write('was')
  return { storage, store, log, write, own, other: other! }
}

/** Each power cut keeps other unsynced writes. */
const eachPowerCut = (play: (seed: number) => Promise<void>) => async () => {
  for (let seed = 1; seed <= 20; seed++) await play(seed)
}

async function afterPowerCut(storage: SimulatedStorage) {
  await storage.cutPower()
  return logIn(await storage.start())
}

test('one sync covers a write to many partitions', async () => {
  const { storage, store, own } = await startedLog()
  const logs = [1, 2, 3, 4, 5].map((at) =>
    store.create({ topic: 'wide', partition: at }, topicId, synced, own),
  )
  async function writeToAll() {
    for (const log of logs) put(log, { key: 'value' })
    await storage.until(Promise.all(logs.map((log) => log.sync())))
  }
  await writeToAll()
  await writeToAll()
  const syncs = watchSyncs(storage)
  await writeToAll()
  assert.equal(syncs, [JOURNAL])
  for (const log of logs) assert.is(log.syncedEnd(), 3)
})

test('a write does not wait for the first syncs of many new partitions', async () => {
  const { storage, store, write } = await startedLog()
  let syncedLogs = 0
  for (let partition = 0; partition < 50; partition++) {
    const log = store.create({ topic: 'new', partition }, topicId, synced)
    put(log, { key: 'value' })
    void log.sync().then(() => syncedLogs++)
  }
  const syncs = watchSyncs(storage)
  await write('one')
  assert.ok(syncs.length < 20 && syncedLogs === 0, `${syncs.length} syncs came first`)
})

test('large writes are not written twice, and small ones return to the journal', async () => {
  const { storage, write } = await startedLog()
  await write('x'.repeat(100_000))
  await write('small, but after a large one')
  assert.equal(journalsIn(storage), [])
  await write('small')
  assert.is(journalsIn(storage).length, 1)
})

test(
  'synced records survive two power cuts in a row',
  eachPowerCut(async (seed) => {
    const { storage, write } = await startedLog(seed)
    for (const value of ['one', 'two', 'six']) await write(value)
    await afterPowerCut(storage)
    assert.equal(journalsIn(storage), [])
    assert.equal(valuesOf(await afterPowerCut(storage)), ['was', 'one', 'two', 'six'])
  }),
)

test(
  'the records of a log that was idle survive',
  eachPowerCut(async (seed) => {
    const { storage, store, log, write } = await startedLog(seed)
    await storage.until(store.closeIdle())
    await storage.until(store.closeIdle())
    assert.not(log.isOpen())
    for (const value of ['one', 'two']) await write(value)
    assert.equal(valuesOf(await afterPowerCut(storage)), ['was', 'one', 'two'])
  }),
)

test(
  'truncated records do not come back',
  eachPowerCut(async (seed) => {
    const { storage, log, write } = await startedLog(seed)
    for (const value of ['one', 'old', 'old']) await write(value)
    log.truncateTo(2)
    await storage.until(Promise.resolve(log.truncating()))
    assert.equal(valuesOf(await afterPowerCut(storage)), ['was', 'one'])
  }),
)

for (const where of ['own', 'other'] as const) {
  /** The replica leaves the broker, and returns before the next checkpoint. */
  async function returnedLog(seed: number) {
    const started = await startedLog(seed)
    const { storage, store, write } = started
    await storage.until(store.checkpointDirs())
    await write('old')
    store.remove(of)
    const log = store.create(of, topicId, synced, started[where])
    await write('was', log)
    return { ...started, log }
  }

  test(
    `a replica that returns to the ${where} directory does not get the records of the earlier one`,
    eachPowerCut(async (seed) => {
      const { storage } = await returnedLog(seed)
      assert.equal(valuesOf(await afterPowerCut(storage)), ['was'])
    }),
  )

  test(
    `a replica that returns to the ${where} directory keeps its new records`,
    eachPowerCut(async (seed) => {
      const { storage, log, write } = await returnedLog(seed)
      await write('new', log)
      assert.equal(valuesOf(await afterPowerCut(storage)), ['was', 'new'])
    }),
  )
}

test(
  'the operator moves a partition directory after a power cut, and the power fails again during the start',
  eachPowerCut(async (seed) => {
    const { storage, store, write } = await startedLog(seed)
    const { disk } = storage
    await storage.until(store.checkpointDirs())
    await write('one')
    await storage.cutPower()
    disk.rename('/data/orders-0', '/other/orders-0')
    disk.syncAll()
    const isMoveStored = () => disk.file(`/other/${RECOVERY_POINTS}`)?.data.includes('orders')
    disk.faults.check = () => {
      if (isMoveStored()) throw new Error('EIO')
    }
    await storage.start().catch(() => {})
    disk.faults.check = () => {}
    assert.equal(valuesOf(await afterPowerCut(storage)), ['was', 'one'])
  }),
)

test(
  'a log keeps its records if its move fails at the last step',
  eachPowerCut(async (seed) => {
    const { storage, store, write, other } = await startedLog(seed)
    const future = store.createFuture(of, other, true)
    future.copy(1e6)
    await storage.until(future.sync())
    await write('one')
    storage.disk.faults.check = (operation, path) => {
      if (operation === 'write' && path.endsWith('-future')) throw new Error('EIO')
    }
    future.replace()
    assert.ok(store.hasOfflineDirectory())
    await storage.until(store.checkpointRecoveryPoints())
    storage.disk.faults.check = (_, path) => {
      if (path.startsWith('/other/')) throw new Error('EIO')
    }
    assert.equal(valuesOf(await afterPowerCut(storage)), ['was', 'one'])
  }),
)

test('after a failed sync, the start writes the records again, although the page cache has them', async () => {
  const { storage, store, write } = await startedLog()
  await write('one')
  storage.disk.faults.check = (operation, path) => {
    if (operation === 'sync' && path === SEGMENT) throw new Error('EIO')
  }
  await storage.until(store.checkpointRecoveryPoints())
  await storage.kill()
  const written: string[] = []
  storage.disk.faults.check = (operation, path) =>
    void (operation === 'write' && written.push(path))
  assert.equal(valuesOf(logIn(await storage.start())), ['was', 'one'])
  assert.ok(written.includes(SEGMENT))
})

test('a log whose loss was accepted is flushed while its checkpoint may be ahead', async () => {
  const { storage, store, write } = await startedLog()
  for (const value of ['one', 'two', 'six']) await write(value)
  await storage.until(store.closeCleanly(7, []))
  await storage.kill()
  storage.disk.writeFile(SEGMENT, Buffer.alloc(0))
  const log = logIn(await storage.start())
  log.trust()
  for (const value of ['new', 'new']) await write(value, log)
  assert.is(log.recoveryPoint(), 2)
})

test('a damaged journal is reported and kept, and a torn last write is not', async () => {
  async function errorsAfter(damage: (storage: SimulatedStorage, size: number) => void) {
    const { storage, write } = await startedLog()
    for (const value of ['one', 'two']) await write(value)
    await storage.cutPower()
    damage(storage, storage.disk.stat(JOURNAL)!.sizeBytes)
    const errors: string[] = []
    await storage.start({
      ...silentLogger,
      error: (_: unknown, text?: string) => void errors.push(text!),
    })
    assert.is(storage.disk.stat(`${JOURNAL}.damaged`) !== undefined, errors.length > 0)
    return errors.join()
  }
  assert.match(await errorsAfter(({ disk }) => disk.flip(JOURNAL, 70, 1)), 'journal is damaged')
  assert.match(await errorsAfter(({ disk }) => disk.flip(JOURNAL, 0, 1)), 'journal is damaged')
  const tear = ({ disk }: SimulatedStorage, size: number) =>
    disk.truncate(disk.open(JOURNAL, 'write'), size - 5)
  assert.is(await errorsAfter(tear), '')
})

test('a log is suspect if it ends before entries that follow the damage in a journal', async () => {
  for (const isDamaged of [true, false]) {
    const { storage, write } = await startedLog()
    const { sizeBytes } = storage.disk.stat(SEGMENT)!
    for (const value of ['one', 'two']) await write(value)
    await storage.cutPower()
    storage.disk.truncate(storage.disk.open(SEGMENT, 'write'), sizeBytes)
    if (isDamaged) storage.disk.flip(JOURNAL, 70, 1)
    const log = logIn(await storage.start())
    assert.equal(valuesOf(log), isDamaged ? ['was'] : ['was', 'one', 'two'])
    assert.is(log.isSuspect(), isDamaged)
  }
})

test('that log stays suspect if the power fails again at any step of the start', async () => {
  for (let [steps, isStarted] = [0, false]; !isStarted; steps++) {
    const { storage, store, write } = await startedLog()
    const { disk } = storage
    await storage.until(store.checkpointDirs())
    const { sizeBytes } = disk.stat(SEGMENT)!
    for (const value of ['one', 'two']) await write(value)
    await storage.cutPower()
    disk.truncate(disk.open(SEGMENT, 'write'), sizeBytes)
    disk.flip(JOURNAL, 70, 1)
    disk.syncAll()
    let left = steps
    disk.faults.check = () => {
      if (left-- <= 0) throw new Error('EIO')
    }
    await Promise.try(storage.start).catch(() => {})
    isStarted = left >= 0
    disk.faults.check = () => {}
    assert.ok((await afterPowerCut(storage)).isSuspect(), `after ${steps} steps`)
  }
})

test('a second damaged journal does not replace the first', async () => {
  const { storage, write } = await startedLog()
  storage.disk.writeFile(`${JOURNAL}.damaged`, Buffer.from('first'))
  for (const value of ['one', 'two']) await write(value)
  await storage.kill()
  storage.disk.flip(JOURNAL, 70, 1)
  await storage.start()
  assert.is(storage.disk.readFile(`${JOURNAL}.damaged`)?.toString(), 'first')
  assert.is(
    storage.disk.names('/data').filter((name) => name.endsWith('.journal.damaged')).length,
    2,
  )
})

test('a journal that an earlier release has ignored is reported and kept', async () => {
  const { storage, store, write } = await startedLog()
  await write('one')
  const journal = Buffer.from(storage.disk.file(JOURNAL)!.data)
  await storage.until(store.closeCleanly(7, []))
  await storage.kill()
  storage.disk.writeFile(JOURNAL, journal)
  storage.disk.syncAll()
  const warnings: string[] = []
  await storage.start({
    ...silentLogger,
    warn: (_: unknown, text?: string) => void warnings.push(text!),
  })
  assert.match(warnings.join(), 'the journal is outdated')
  assert.equal(storage.disk.file(`${JOURNAL}.damaged`)?.data, journal)
  assert.equal(storage.disk.file(`${JOURNAL}.damaged`)?.durable, journal)
})

test('a partition directory from a backup is not continued with other records', async () => {
  const { storage, write } = await startedLog()
  await write('one')
  const other = await startedLog()
  other.log.truncateTo(0)
  await other.write('bak')
  await storage.kill()
  storage.disk.writeFile(SEGMENT, other.storage.disk.file(SEGMENT)!.data)
  assert.equal(valuesOf(logIn(await storage.start())), ['bak'])
})

test('records that the cleaner has removed do not come back', async () => {
  const config = { ...compacted, flushesBeforeCommit: true, segmentBytes: 200 }
  const { storage, log } = await startedLog(1, config)
  put(log, { other: 'old' })
  await storage.until(log.sync())
  log.roll()
  put(log, { other: 'new' })
  log.roll()
  await storage.until(log.sync())
  await storage.until(log.clean(3, storage.clock.now(), limits))
  // The recovery then reads the cleaned segment, too.
  storage.disk.unlink(`/data/${RECOVERY_POINTS}`)
  storage.disk.syncDirectory('/data')
  assert.equal(valuesOf(await afterPowerCut(storage)), ['was', 'new'])
})

test('the journal does not grow without end', async () => {
  const { storage, write } = await startedLog()
  for (let count = 0; count < 200; count++) await write(`${count}`)
  const sizes = journalsIn(storage).map((name) => storage.disk.stat(`/data/${name}`)!.sizeBytes)
  assert.ok(sizes.length <= 2 && sizes.every((size) => size < 5_000), `${sizes}`)
  assert.is((await afterPowerCut(storage)).endOffset(), 201)
})

test('a journal that has filled up during slow syncs is used again afterwards', async () => {
  const { storage, store, write, own } = await startedLog()
  await write('one')
  storage.disk.faults.hangsUntil = storage.clock.monotonic() + 1_000
  const checkpoint = store.checkpointRecoveryPoints()
  await storage.pass(1)
  // A frame is written when it is full, and each log may add 64 KiB.
  for (let partition = 1; partition <= 6; partition++) {
    const wide = store.create({ topic: 'wide', partition }, topicId, synced, own)
    for (const value of ['first', 'x'.repeat(60_000)]) put(wide, { key: value })
  }
  await storage.until(checkpoint)
  await storage.pass(1_000)
  for (const value of ['one', 'two']) await write(value)
  const syncs = watchSyncs(storage)
  await write('last')
  assert.ok(syncs.length > 0 && !syncs.includes(SEGMENT), `${syncs}`)
})

test('a checkpoint and a clean stop leave all records in the segments, and no journal', async () => {
  const { storage, store, log, write } = await startedLog()
  await write('one')
  await storage.until(store.checkpointRecoveryPoints())
  assert.equal([journalsIn(storage), log.recoveryPoint()], [[], 2])
  await write('two')
  await storage.until(store.closeCleanly(7, []))
  assert.equal(journalsIn(storage), [])
  assert.equal(valuesOf(await afterPowerCut(storage)), ['was', 'one', 'two'])
})

test('a failed sync of the journal makes nothing durable', async () => {
  const { storage, store, log, write } = await startedLog()
  storage.disk.faults.check = (operation) => {
    if (operation === 'sync') throw new Error('EIO')
  }
  const failure = await write('one').catch((error) => error)
  assert.match(failure.message, 'EIO')
  assert.is(log.syncedEnd(), 1)
  assert.ok(store.hasOfflineDirectory())
})

test.run()
