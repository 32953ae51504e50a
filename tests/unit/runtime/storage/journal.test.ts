/** The logs of a log directory share the syncs of its journal, and a recovery restores their records from it (S32). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { RECOVERY_POINTS } from '../../../../runtime/storage/files/checkpoints.ts'
import { isJournalName } from '../../../../runtime/storage/files/journal-format.ts'
import { seededRandom } from '../../../support/random.ts'
import { logConfig, logIn, of, topicId } from '../../../support/storage.ts'
import { compacted, limits, put, rowsOf } from './compacted.ts'
import { type SimulatedStorage, simulatedStorage } from './simulated-storage.ts'

const synced = { ...logConfig, flushesBeforeCommit: true }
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
  const storage = simulatedStorage(seededRandom(seed), config)
  const store = await storage.start()
  const log = store.create(of, topicId, config)
  async function write(value: string, to = log, leaderEpoch = 0) {
    put(to, { key: value }, { leaderEpoch })
    await storage.until(to.sync())
  }
  await write('was')
  return { storage, store, log, write }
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
  const { storage, store } = await startedLog()
  const logs = [1, 2, 3, 4, 5].map((at) =>
    store.create({ topic: 'wide', partition: at }, topicId, synced),
  )
  async function writeToAll() {
    for (const log of logs) put(log, { key: 'value' })
    await storage.until(Promise.all(logs.map((log) => log.sync())))
  }
  await writeToAll()
  await writeToAll()
  const syncs = watchSyncs(storage)
  await writeToAll()
  assert.equal(syncs, ['/data/samsa-0000000000.journal'])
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

test('a replica that returns to the broker does not get the records of the earlier one', async () => {
  const { storage, store, write } = await startedLog()
  await write('old')
  store.remove(of)
  await write('was', store.create(of, topicId, synced))
  assert.equal(valuesOf(await afterPowerCut(storage)), ['was'])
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
