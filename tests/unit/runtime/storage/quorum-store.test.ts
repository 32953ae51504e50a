/** The storage of a quorum replica: votes, the metadata log and snapshots. */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path/posix'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { openQuorumStore } from '../../../../runtime/storage/quorum/store.ts'
import { UserError } from '../../../../util/user-error.ts'
import { until } from '../../../support/hang.ts'
import { failureOf } from '../../../support/rejects.ts'
import { type Bench, batchOf, readAll, temporaryStorage } from '../../../support/storage.ts'

const raft = { leaderEpoch: 1, nowMs: 0, origin: 'raft' } as const
const vote = {
  leaderId: -1,
  leaderEpoch: 4,
  votedId: 2,
  votedDirectoryId: 'b1c2d3e4QACAAAAAAAAAAQ',
}

async function startStore({ clock, directories, start }: Bench) {
  await start()
  return openQuorumStore({ directories: directories(), clock })
}

test('a write in the background replaces no newer vote, and a clean stop waits for it', async () => {
  await using bench = temporaryStorage()
  const store = await startStore(bench)
  const overtaken = store.writeStateLater(vote)
  store.writeState({ ...vote, leaderEpoch: 5 })
  await overtaken
  assert.is(store.readState()?.leaderEpoch, 5)
  void store.writeStateLater({ ...vote, leaderEpoch: 6 })
  await store.closeCleanly()
  assert.is(store.readState()?.leaderEpoch, 6)
})

test('a vote survives a crash, and is written in Kafka’s format', async () => {
  await using bench = temporaryStorage()
  const { crash, folder } = bench
  const store = await startStore(bench)
  assert.is(store.readState(), undefined)
  store.writeState(vote)
  const file = readFileSync(join(folder, '__cluster_metadata-0/quorum-state'), 'utf8')
  assert.is(
    file,
    '{"leaderId":-1,"leaderEpoch":4,"votedId":2,"votedDirectoryId":"b1c2d3e4QACAAAAAAAAAAQ","data_version":1}',
  )
  store.abandon()
  crash()
  const again = await startStore(bench)
  assert.equal(again.readState(), vote)
  again.writeState(vote, [1, 2])
  const ofStatic = JSON.parse(
    readFileSync(join(folder, '__cluster_metadata-0/quorum-state'), 'utf8'),
  )
  assert.equal(
    [ofStatic.data_version, ofStatic.currentVoters],
    [0, [{ voterId: 1 }, { voterId: 2 }]],
  )
  assert.equal(again.readState(), vote)
  again.writeState({ ...vote, votedId: -1, votedDirectoryId: null })
  assert.is(again.readState()?.votedDirectoryId, null)
  writeFileSync(join(folder, '__cluster_metadata-0/quorum-state'), '')
  assert.throws(
    () => again.readState(),
    (error: unknown) =>
      error instanceof UserError && /quorum-state is damaged.*do not restore/.test(error.message),
  )
  again.abandon()
})

test('the metadata log is complete after a crash, and is not among the logs of the broker', async () => {
  await using bench = temporaryStorage()
  const { clock, crash, directories, start } = bench
  const store = await startStore(bench)
  for (let i = 0; i < 10; i++) store.log.appendAsLeader(batchOf([`record ${i}`]), raft)
  assert.is(await store.log.flush(), 10)
  const before = readAll(store.log)
  store.abandon()
  crash()
  const broker = await start()
  assert.equal([...broker.logs()], [])
  const again = await openQuorumStore({ directories: directories(), clock })
  assert.equal(readAll(again.log), before)
  assert.is(again.log.topicId, 'AAAAAAAAAAAAAAAAAAAAAQ')
  await again.closeCleanly()
})

test('minority-bit-flips: a damaged log is suspect, also after restarts, until its records are fetched again', async () => {
  await using bench = temporaryStorage()
  const { crash, folder } = bench
  const store = await startStore(bench)
  for (let i = 0; i < 10; i++) store.log.appendAsLeader(batchOf([`record ${i}`]), raft)
  await store.log.flush()
  const all = readAll(store.log)
  assert.is(store.log.isSuspect(), false)
  store.abandon()
  crash()
  const file = join(folder, '__cluster_metadata-0', `${'0'.repeat(20)}.log`)
  const content = readFileSync(file)
  content[Math.floor(content.length * 0.45)]! ^= 4
  writeFileSync(file, content)
  for (const how of ['crash', 'clean', 'crash']) {
    const again = await startStore(bench)
    assert.is(again.log.endOffset(), 4)
    assert.is(again.log.isSuspect(), true, 'acknowledged records are missing')
    if (how === 'clean') await again.closeCleanly()
    else again.abandon()
    crash()
  }
  const healed = await startStore(bench)
  const sizes = all.length / 10
  healed.log.appendAsFollower(all.subarray(sizes * 4, sizes * 8), 1)
  await healed.log.flush()
  assert.is(healed.log.isSuspect(), true, 'not all records are back')
  healed.log.appendAsFollower(all.subarray(sizes * 8), 1)
  assert.is(healed.log.isSuspect(), true, 'they are not on disk yet')
  await healed.log.flush()
  assert.is(healed.log.isSuspect(), false)
  healed.abandon()
  crash()
  const sound = await startStore(bench)
  assert.is(sound.log.isSuspect(), false)
  assert.equal(readAll(sound.log), all)
  await sound.closeCleanly()
})

test('after a clean stop, a log without its last batch is suspect', async () => {
  await using bench = temporaryStorage()
  const { crash, folder } = bench
  const store = await startStore(bench)
  for (let i = 0; i < 3; i++) store.log.appendAsLeader(batchOf([`record ${i}`]), raft)
  await store.closeCleanly()
  crash()
  const file = join(folder, '__cluster_metadata-0', `${'0'.repeat(20)}.log`)
  const content = readFileSync(file)
  writeFileSync(file, content.subarray(0, content.length - 1))
  const again = await startStore(bench)
  assert.equal([again.log.endOffset(), again.log.isSuspect()], [2, true])
  again.abandon()
})

test('a truncation that the leader asked for does not make a log suspect', async () => {
  await using bench = temporaryStorage()
  const { crash } = bench
  const store = await startStore(bench)
  for (let i = 0; i < 5; i++) store.log.appendAsLeader(batchOf([`record ${i}`]), raft)
  await store.closeCleanly()
  crash()
  const again = await startStore(bench)
  again.log.truncateTo(2)
  again.abandon()
  crash()
  const after = await startStore(bench)
  assert.equal([after.log.endOffset(), after.log.isSuspect()], [2, false])
  after.abandon()
})

test('in a newly formatted directory, with voters and no log, the log begins at 0', async () => {
  await using bench = temporaryStorage()
  const { folder } = bench
  const voters = '00000000000000000000-0000000000.checkpoint'
  mkdirSync(join(folder, '__cluster_metadata-0'))
  writeFileSync(join(folder, '__cluster_metadata-0', voters), batchOf(['voters']))
  const store = await startStore(bench)
  assert.equal(store.snapshots(), [{ offset: 0, epoch: 0 }])
  assert.is(store.log.endOffset(), 0)
  assert.ok(existsSync(join(folder, '__cluster_metadata-0/partition.metadata')))
  store.abandon()
})

test('a snapshot exists once it is frozen, and a crash leaves no incomplete one', async () => {
  await using bench = temporaryStorage()
  const { crash, folder } = bench
  const store = await startStore(bench)
  const id = { offset: 100, epoch: 3 }
  const half = store.createSnapshot(id)
  half.append(Buffer.from('half'))
  assert.equal(store.snapshots(), [])
  const writer = store.createSnapshot(id)
  const [head, tail] = [batchOf(['whole']), batchOf(['snapshot'])]
  writer.append(head)
  writer.append(tail)
  writer.freeze()
  assert.equal(store.snapshots(), [id])
  const reader = store.openSnapshot(id)!
  assert.is(reader.sizeBytes, head.length + tail.length)
  assert.equal(reader.read(head.length, 1_000), tail)
  assert.is(store.openSnapshot({ offset: 1, epoch: 1 }), undefined)
  store.createSnapshot({ offset: 200, epoch: 3 }).append(Buffer.from('part'))
  store.abandon()
  crash()
  const again = await startStore(bench)
  assert.equal(again.snapshots(), [id])
  assert.not(readdirSync(join(folder, '__cluster_metadata-0')).some((n) => n.endsWith('.part')))
  assert.equal([again.log.startOffset(), again.log.endOffset()], [100, 100], 'R16')
  again.abandon()
})

if (process.platform === 'linux') {
  test('the readers of a snapshot keep no descriptors', async () => {
    await using bench = temporaryStorage()
    await bench.start()
    const store = await openQuorumStore({ directories: bench.directories(), clock: bench.clock })
    const id = { offset: 100, epoch: 3 }
    const writer = store.createSnapshot(id)
    writer.append(batchOf(['whole']))
    writer.freeze()
    const before = readdirSync('/proc/self/fd').length
    for (let times = 0; times < 3; times++) store.openSnapshot(id)!.read(0, 100)
    assert.ok(readdirSync('/proc/self/fd').length <= before)
    store.abandon()
  })
}

test('a large snapshot is checked to its end', async () => {
  await using bench = temporaryStorage()
  const { crash } = bench
  const store = await startStore(bench)
  const batch = batchOf(['x'.repeat(1024 * 1024)])
  for (const offset of [100, 200]) {
    const writer = store.createSnapshot({ offset, epoch: 3 })
    for (let count = 0; count < 5; count++) writer.append(batch)
    await writer.drain(0)
    if (offset === 200) writer.append(Buffer.from(batch).fill('y', 1_000, 1_001))
    writer.freeze()
  }
  store.abandon()
  crash()
  const again = await startStore(bench)
  assert.equal(again.snapshots(), [{ offset: 100, epoch: 3 }])
  again.abandon()
})

test('a damaged snapshot is set aside, or rejected if the log begins with it', async () => {
  await using bench = temporaryStorage()
  const { clock, crash, directories, folder, start } = bench
  const store = await startStore(bench)
  for (const offset of [100, 200]) {
    const writer = store.createSnapshot({ offset, epoch: 3 })
    writer.append(batchOf(['first']))
    writer.append(batchOf(['second']))
    writer.freeze()
  }
  store.abandon()
  crash()
  const pathOf = (offset: number) =>
    join(folder, '__cluster_metadata-0', `00000000000000000${offset}-0000000003.checkpoint`)
  const flip = (path: string) => {
    const bytes = readFileSync(path)
    bytes[bytes.length - 3]! ^= 4
    writeFileSync(path, bytes)
  }
  flip(pathOf(100))
  const sound = await startStore(bench)
  assert.equal(sound.snapshots(), [{ offset: 200, epoch: 3 }])
  assert.ok(existsSync(`${pathOf(100)}.damaged`))
  assert.is(sound.log.startOffset(), 200)
  sound.abandon()
  crash()
  flip(pathOf(200))
  await start()
  assert.match(
    await failureOf(openQuorumStore({ directories: directories(), clock })),
    `${pathOf(200)} is damaged`,
  )
})

test('the store does not open if the log begins with a snapshot that is missing', async () => {
  await using bench = temporaryStorage()
  const { clock, crash, directories, folder, start } = bench
  const store = await startStore(bench)
  const writer = store.createSnapshot({ offset: 100, epoch: 3 })
  writer.append(batchOf(['first']))
  writer.freeze()
  store.log.truncateFullyAndStartAt(100)
  store.log.appendAsLeader(batchOf(['behind it']), { ...raft, leaderEpoch: 3 })
  await store.log.flush()
  store.abandon()
  crash()
  const path = join(folder, '__cluster_metadata-0')
  unlinkSync(join(path, '00000000000000000100-0000000003.checkpoint'))
  await start()
  assert.match(
    await failureOf(openQuorumStore({ directories: directories(), clock })),
    `${path} begins at offset 100, and no snapshot`,
  )
})

test('the log rolls only when it is flushed, so a later segment still proves a loss (R24)', async () => {
  await using bench = temporaryStorage()
  const { clock, crash, directories, folder, start } = bench
  const path = join(folder, '__cluster_metadata-0')
  const segments = () => readdirSync(path).filter((name) => name.endsWith('.log'))
  await start()
  const config = { segmentBytes: 200 }
  const store = await openQuorumStore({ directories: directories(), clock, config })
  for (let i = 0; i < 6; i++) store.log.appendAsLeader(batchOf([`record ${i}`]), raft)
  assert.is(segments().length, 1)
  await store.log.flush()
  store.log.appendAsLeader(batchOf(['next']), raft)
  assert.is(segments().length, 2)
  await store.log.flush()
  store.abandon()
  crash()
  const first = join(path, segments().sort()[0]!)
  writeFileSync(first, readFileSync(first).subarray(0, -1))
  const again = await startStore(bench)
  assert.equal([again.log.endOffset(), again.log.isSuspect()], [5, true])
  again.abandon()
})

test('old segments that partly come back after a power cut do not harm the later ones', async () => {
  await using bench = temporaryStorage()
  const { clock, crash, directories, folder, start } = bench
  await start()
  const open = () =>
    openQuorumStore({ directories: directories(), clock, config: { segmentBytes: 200 } })
  const store = await open()
  for (let i = 0; i < 12; i++) {
    store.log.appendAsLeader(batchOf([`record ${i}`]), raft)
    await store.log.flush()
  }
  const first = `${'0'.repeat(20)}.log`
  const file = join(folder, '__cluster_metadata-0', first)
  const kept = readFileSync(file)
  const writer = store.createSnapshot({ offset: 8, epoch: 1 })
  writer.append(batchOf(['first eight']))
  writer.freeze()
  store.log.advanceStartOffset(8)
  await until(() => !existsSync(file), 'it is gone')
  store.abandon()
  crash()
  writeFileSync(file, kept)
  await start()
  const again = await open()
  assert.equal([again.log.startOffset(), again.log.endOffset()], [8, 12])
  assert.is(again.log.isSuspect(), false)
  again.abandon()
})

test('the store does not open if the voters’ checkpoint is damaged', async () => {
  await using bench = temporaryStorage()
  const { clock, directories, folder, start } = bench
  const voters = '00000000000000000000-0000000000.checkpoint'
  mkdirSync(join(folder, '__cluster_metadata-0'))
  writeFileSync(join(folder, '__cluster_metadata-0', voters), '')
  await start()
  assert.match(
    await failureOf(openQuorumStore({ directories: directories(), clock })),
    `${voters} is damaged`,
  )
})

test.run()
