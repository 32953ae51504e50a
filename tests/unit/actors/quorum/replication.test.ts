/** All replicas have one log: divergence, observers, snapshots and voter sets. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  confirmed,
  quorumWorld,
  record,
  type World,
  type WorldOptions,
} from './support/quorum-world.ts'

const everywhere = (world: World, offset: number) =>
  [...world.nodes.values()].every(({ told }) => told.has(offset))

async function started(options: WorldOptions): Promise<World> {
  const world = quorumWorld(options)
  await world.startAll()
  await confirmed(world, 30_000)
  return world
}

async function snapshot(world: World, id: number, names: string[]): Promise<void> {
  const { quorum, disk } = world.node(id)
  const last = quorum!.highWatermark() - 1
  const epoch = disk.log.epochAt(last)!
  let done = false
  const slices = names.map((name) => [record(name)])
  const written = quorum!.writeSnapshot(last, epoch, world.clock.now(), slices).then((size) => {
    assert.ok(size !== undefined && size > 0)
    done = true
  })
  while (!done && (await world.clock.step())) {}
  await written
}

test('a sole voter leads at once and commits alone', async () => {
  const world = quorumWorld({ voters: [1] })
  await world.startAll()
  await world.until(() => world.leader()?.leaders.at(-1) === '1@1', 50)
  const offset = world.append('a')
  await world.until(() => world.node(1).told.get(offset) === 'a', 50)
  world.kill(1)
  await world.start(1)
  await world.until(() => world.leader()?.leaders.at(-1) === '1@2', 50)
  assert.is(world.node(1).told.get(offset), 'a')
})

test('three voters elect one of them within a second of their first start', async () => {
  const world = quorumWorld({ voters: [1, 2, 3], observers: [4] })
  await world.startAll()
  await world.until(() => world.leader()?.leaders.at(-1) === '1@1', 1000)
  const offset = world.append('a')
  await world.until(() => everywhere(world, offset), 1000)
  assert.equal(world.node(4).quorum!.leaderAndEpoch(), { leaderId: 1, epoch: 1 })
  assert.equal(
    world
      .node(4)
      .quorum!.voters()
      .map(({ id }) => id),
    [1, 2, 3],
    'an observer learns the voters from the log',
  )
})

test('a static voter with a new disk counts up to its new log end', async () => {
  const world = await started({ voters: [1, 2, 3], statics: true })
  const before = world.append('before')
  await world.until(() => everywhere(world, before))
  const leader = world.leader()!
  const [wiped, other] = [1, 2, 3].filter((id) => id !== leader.id) as [number, number]
  world.kill(wiped)
  world.wipe(wiped)
  await world.start(wiped)
  await world.until(() => world.node(wiped).told.has(before))
  world.kill(other)
  const behind = world.append('behind')
  await world.until(() => leader.told.has(behind), 5_000)
})

test('records of one append are one batch, and too many are rejected whole', async () => {
  const world = await started({ voters: [1] })
  const { quorum } = world.node(1)
  const end = quorum!.endOffset()
  const last = quorum!.append(1, [record('a'), record('b'), record('c')])
  assert.is(last, end + 2)
  assert.is(world.node(1).disk.allBatches().at(-1)!.base, end)
  const big = Array.from({ length: 300 }, () => ({ ...record('a'), value: 'x'.repeat(30_000) }))
  assert.throws(() => quorum!.append(1, big as ReturnType<typeof record>[]), /the limit is 8388608/)
  assert.is(quorum!.endOffset(), last + 1)
  assert.throws(() => quorum!.append(7, [record('x')]), /does not lead/)
})

test('power-loss-divergence: the next leader replaces what the last one could not commit', async () => {
  const world = await started({ voters: [1, 2, 3] })
  const old = world.leader()!
  world.network.isolate(old.id)
  const stray = world.append('stray')
  await world.clock.advance(20)
  await world.until(() => (world.leader()?.id ?? old.id) !== old.id)
  await confirmed(world, 30_000)
  const kept = world.append('kept')
  assert.ok(kept >= stray)
  world.network.heal()
  await world.until(() => everywhere(world, kept))
  const bytes = [1, 2, 3].map((id) =>
    Buffer.concat(
      world
        .node(id)
        .disk.allBatches()
        .map((batch) => batch.bytes),
    ).toString('hex'),
  )
  assert.is(new Set(bytes).size, 1)
})

test('a follower behind the log start downloads the snapshot and then fetches on', async () => {
  const world = await started({ voters: [1, 2, 3], observers: [4], config: { retentionBytes: 1 } })
  const leader = world.leader()!
  const behind = [1, 2, 3].find((id) => id !== leader.id)!
  world.kill(behind)
  world.kill(4)
  const names = ['a', 'b', 'c', 'd']
  let last = -1
  for (const name of names) last = world.append(name)
  await world.until(() => leader.told.has(last))
  await snapshot(world, leader.id, names)
  assert.is(leader.disk.log.startOffset(), last + 1)
  assert.is(leader.disk.store.snapshots().length, 1, 'the bootstrap snapshot is superfluous')
  await world.start(behind)
  await world.start(4)
  const more = world.append('e')
  await world.until(() => everywhere(world, more))
  for (const id of [behind, 4]) {
    assert.equal([...world.node(id).told.values()], [...names, 'e'])
    assert.is(world.node(id).disk.log.startOffset(), last + 1)
    assert.is(world.node(id).quorum!.voters().length, 3, 'the snapshot holds the voters')
  }
  assert.equal(leader.quorum!.sinceSnapshot().bytes > 0, true)
})

test('an old snapshot is deleted with its log once a younger one exists', async () => {
  let aheadMs = 0
  const config = { retentionMs: 60_000 }
  const world = await started({ voters: [1], config, aheadMs: () => aheadMs })
  const { disk } = world.node(1)
  const cut = async (name: string) => {
    const last = world.append(name)
    await world.until(() => world.node(1).told.has(last))
    await snapshot(world, 1, [name])
    return last + 1
  }
  const first = await cut('a')
  aheadMs = 3_600_000
  const second = await cut('b')
  aheadMs = 0
  const offsets = () => disk.store.snapshots().map(({ offset }) => offset)
  assert.equal(offsets(), [first, second], 'both are young, although the clock has jumped')
  await world.clock.advance(61_000)
  const third = await cut('c')
  assert.equal(offsets(), [third])
  assert.is(disk.log.startOffset(), third)
})

test('a listener that loads a snapshot also hears who leads', async () => {
  const world = quorumWorld({ voters: [1, 2], config: { retentionBytes: 0 } })
  await world.start(1)
  const quorum = world.node(1).quorum!
  const told = { handleCommit() {}, handleLoadSnapshot: () => undefined, handleLeaderChange() {} }
  quorum.listen({
    ...told,
    handleCommit: ({ lastOffset, epoch }) =>
      void quorum.writeSnapshot(lastOffset, epoch, world.clock.now(), []),
  })
  await world.start(2)
  await world.until(() => world.node(1).disk.log.startOffset() > 0, 10_000)
  const leaders: number[] = []
  quorum.listen({ ...told, handleLeaderChange: ({ leaderId }) => void leaders.push(leaderId) })
  await world.until(() => leaders.at(-1) === 1, 10_000)
})

test('new listeners begin with the latest snapshot, and share each decoded record', async () => {
  const world = await started({ voters: [1], config: { retentionBytes: -1, retentionMs: -1 } })
  const first = world.append('a')
  await world.until(() => world.node(1).told.has(first))
  await snapshot(world, 1, ['a'])
  world.append('b')
  const heard = [0, 1].map(() => {
    const records: { from: string; record: unknown }[] = []
    world.node(1).quorum!.listen({
      handleCommit: (batch) => void records.push({ from: 'log', record: batch.records[0] }),
      *handleLoadSnapshot({ batches }) {
        for (const [record] of batches) yield records.push({ from: 'snapshot', record })
      },
      handleLeaderChange() {},
    })
    return records
  })
  await world.until(() => heard.every(({ length }) => length >= 2))
  assert.is(world.node(1).disk.log.startOffset(), 0)
  assert.equal(
    heard[0]!.map(({ from }) => from),
    ['snapshot', 'log'],
  )
  assert.ok(heard[0]!.every(({ record }, index) => record === heard[1]![index]!.record))
})

test('a negative retention keeps log and snapshots, however large', async () => {
  const world = await started({ voters: [1], config: { retentionBytes: -1, retentionMs: -1 } })
  for (const name of ['a', 'b']) {
    const last = world.append(name)
    await world.until(() => world.node(1).told.has(last))
    await snapshot(world, 1, [name])
  }
  const { disk } = world.node(1)
  assert.is(disk.store.snapshots().length, 3, 'with the one that formatting laid down')
  assert.is(disk.log.startOffset(), 0)
})

test('a change of leader during a download only delays it', async () => {
  const world = await started({
    voters: [1, 2, 3],
    config: { retentionBytes: 1, fetchSnapshotMaxBytes: 20 },
  })
  const leader = world.leader()!
  const [behind, other] = [1, 2, 3].filter((id) => id !== leader.id) as [number, number]
  world.kill(behind)
  const last = world.append('a')
  await world.until(() => world.node(other).told.has(last))
  for (const id of [leader.id, other]) await snapshot(world, id, ['a'])
  await world.start(behind)
  let isDownloading = false
  world.network.onSend = (_, __, api) => {
    isDownloading ||= api === 'FetchSnapshot'
  }
  await world.until(() => isDownloading)
  await world.stop(leader.id)
  await confirmed(world, 30_000)
  const more = world.append('b')
  await world.until(() => world.node(behind).told.has(more))
  assert.equal([...world.node(behind).told.values()], ['a', 'b'])
})

test('a restart replays snapshot and log, once each', async () => {
  const world = await started({ voters: [1], config: { retentionBytes: 1 } })
  const first = world.append('a')
  await world.until(() => world.node(1).told.has(first))
  await snapshot(world, 1, ['a'])
  const second = world.append('b')
  await world.until(() => world.node(1).told.has(second))
  await world.stop(1)
  await world.start(1)
  await confirmed(world, 30_000)
  assert.equal([...world.node(1).told.values()], ['a', 'b'])
  assert.is(world.node(1).leaders.at(-1), '1@2')
})

test('R16: a snapshot replaces a longer log of another epoch that a power cut brought back', async () => {
  const world = await started({ voters: [1, 2, 3], config: { retentionBytes: 1 } })
  const old = world.leader()!
  world.network.isolate(old.id)
  for (const name of ['stray 1', 'stray 2', 'stray 3', 'stray 4', 'stray 5']) world.append(name)
  await world.clock.advance(20)
  world.kill(old.id)
  await world.until(() => world.leader() !== undefined)
  await confirmed(world, 30_000)
  const leader = world.leader()!
  const last = world.append('kept')
  await world.until(() => leader.told.has(last))
  await snapshot(world, leader.id, ['kept'])
  // The state right after the download, before the replaced log is durably gone.
  const [id] = leader.disk.store.snapshots()
  const writer = old.disk.store.createSnapshot(id!)
  const reader = leader.disk.store.openSnapshot(id!)!
  writer.append(reader.read(0, reader.sizeBytes))
  writer.freeze()
  assert.ok(old.disk.log.endOffset() > id!.offset)
  world.network.heal()
  await world.start(old.id)
  const more = world.append('more')
  await world.until(() => everywhere(world, more))
  assert.equal([...old.told.values()], ['kept', 'more'])
})

test('S4: a replica that looks for its leader acknowledges only synced records', async () => {
  const world = await started({ voters: [1, 2, 3] })
  const leader = world.leader()!
  const [suspect, other] = [1, 2, 3].filter((id) => id !== leader.id) as [number, number]
  const { disk } = world.node(suspect)
  world.kill(suspect)
  disk.log.isSuspect = () => true
  await world.start(suspect)
  const first = world.append('on all')
  await world.until(() => everywhere(world, first))
  world.kill(other)
  disk.syncMs = 60_000
  const last = world.append('on one disk')
  await world.clock.advance(10_000)
  assert.ok(disk.log.endOffset() > last)
  assert.ok(leader.quorum!.highWatermark() <= last, 'a majority of the disks has to hold it')
})

test('sync-completion-after-overwrite: a slow sync does not count for records that replaced its range', async () => {
  const world = await started({ voters: [1, 2, 3] })
  const old = world.leader()!
  old.disk.syncMs = 8_000
  world.network.isolate(old.id)
  world.append('stray')
  await world.until(() => (world.leader()?.id ?? old.id) !== old.id)
  await confirmed(world, 30_000)
  const kept = world.append('kept')
  world.network.heal()
  await world.until(() => old.disk.log.endOffset() > kept)
  const { progress } = world.leader()!.quorum!.rpc.leadership()!
  const acknowledged = progress.states().find(({ replica }) => replica.id === old.id)?.endOffset
  assert.ok((acknowledged ?? 0) <= old.disk.log.recoveryPoint())
  await world.until(() => everywhere(world, kept))
})

test.run()
