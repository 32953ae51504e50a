/** A new disk that is formatted with --standalone begins a second quorum with the cluster's id (R10). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { handleBeginQuorumEpoch } from '../../../../actors/apis/53-begin-quorum-epoch.ts'
import { createLeaderCheck, disownLeader } from '../../../../actors/quorum/same-log.ts'
import { ownCaller } from '../../../../actors/requests/node-caller.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import type { BeginQuorumEpoch } from '../../../../transport/messages/53-begin-quorum-epoch.ts'
import type { Response } from '../../../../transport/protocol/api.ts'
import { errorName, KafkaError } from '../../../../transport/protocol/errors.ts'
import { UserError } from '../../../../util/user-error.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'
import { writeBootstrapSnapshot } from '../../../support/metadata-bytes.ts'
import {
  confirmed,
  directoryOf,
  epochOf,
  quorumWorld,
  record,
  voterOf,
  type World,
} from './support/quorum-world.ts'

const ORDERS = Array.from({ length: 10 }, (_, at) => `order ${at}`)
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8]

const knows = (world: World, id: number, name: string) =>
  [...world.node(id).told.values()].includes(name)

const bytesOf = (world: World, id: number) =>
  world
    .node(id)
    .disk.allBatches()
    .map(({ bytes }) => bytes.toString('hex'))

async function commit(world: World, name: string, ids: number[]): Promise<void> {
  await confirmed(world, 30_000)
  world.append(name)
  await world.until(() => ids.every((id) => knows(world, id, name)))
}

/** Stops voter 3, and gives it a new disk that names only itself as a voter. */
function formatStandalone(world: World): void {
  world.kill(3)
  world.wipe(3)
  const { store } = world.node(3).disk
  writeBootstrapSnapshot(store.createSnapshot({ offset: 0, epoch: 0 }), {
    voters: [{ ...voterOf(3), directoryId: store.directoryId }],
    nowMs: world.clock.now(),
  })
}

async function withStandaloneDisk(seed: number, statics = false) {
  const voters = [1, 2, 3]
  const world = quorumWorld({ voters, observers: [4], seed, statics })
  await world.startAll()
  for (const name of ORDERS) await commit(world, name, [...voters, 4])
  formatStandalone(world)
  return world
}

/** Starts node 3 so often that it leads this epoch. */
async function leadAlone(world: World, epoch: number): Promise<void> {
  for (let next = 1; next <= epoch; next++) {
    if (next > 1) world.kill(3)
    await world.start(3)
    await world.until(() => world.node(3).leaders.at(-1) === `3@${next}`)
  }
}

async function goesOnWithoutNode3(world: World): Promise<void> {
  await world.until(() => [...world.nodes.values()].some(({ halted }) => halted))
  for (const id of [1, 2, 4]) assert.is(world.node(id).halted, undefined)
  assert.ok(world.node(3).halted instanceof UserError, String(world.node(3).halted))
  world.kill(3)
  await commit(world, 'next', [1, 2, 4])
  for (const id of [1, 2, 4]) {
    assert.is(world.node(id).halted, undefined)
    assert.equal([...world.node(id).told.values()], [...ORDERS, 'next'])
  }
}

test('the node halts when the real leader reaches it, and no restart raises its epoch', async () => {
  for (const seed of SEEDS) {
    const world = await withStandaloneDisk(seed)
    await world.start(3)
    await goesOnWithoutNode3(world)
    const refusal = await world.start(3).catch(String)
    assert.match(refusal ?? '', /--standalone.*Two clusters with one id/)
    assert.is(world.node(3).disk.state()?.leaderEpoch, 1)
  }
})

test('a real leader that resigns does not draw the node into its epoch', async () => {
  const world = await withStandaloneDisk(1)
  await world.start(3)
  await world.stop(1)
  await world.start(1)
  await goesOnWithoutNode3(world)
  assert.is(world.node(3).disk.state()?.leaderEpoch, 1)
})

for (const epoch of [1, 2, 5]) {
  test(`nodes that start when it leads epoch ${epoch} keep their metadata`, async () => {
    for (const seed of SEEDS) {
      const world = await withStandaloneDisk(seed)
      for (const id of [1, 2, 4]) world.kill(id)
      await leadAlone(world, epoch)
      for (const id of [2, 4, 1]) await world.start(id)
      await goesOnWithoutNode3(world)
    }
  })
}

/** The voters 1 and 2 and the broker are stopped, and node 3 leads a later epoch than they know. */
async function overtaken(seed: number, statics = false) {
  const world = await withStandaloneDisk(seed, statics)
  const epoch = epochOf(world.node(1))
  for (const id of [1, 2, 4]) world.kill(id)
  await leadAlone(world, epoch + 1)
  return { world, epoch }
}

test('static voters, whose requests name no disk, end the node too', async () => {
  for (const seed of SEEDS) {
    const { world } = await overtaken(seed, true)
    for (const id of [1, 2, 4]) await world.start(id)
    await goesOnWithoutNode3(world)
  }
})

test('a voter that follows the false leader outlives the announcement of the real one', async () => {
  for (const seed of SEEDS) {
    const { world, epoch } = await overtaken(seed)
    const { network } = world
    for (const id of [1, 2, 4]) network.cut(id, 3)
    network.delayMs = { least: 1, most: 10 }
    network.onSend = (from, _, api) => {
      if (api === 'Vote' && epochOf(world.node(from.nodeId)) > epoch) network.heal()
    }
    for (const id of [2, 1, 4]) await world.start(id)
    await goesOnWithoutNode3(world)
  }
})

test('voters whose logs begin at a snapshot keep the records after it', async () => {
  const { world, epoch } = await overtaken(1)
  for (const id of [1, 2]) {
    const { store, log } = world.node(id).disk
    const voters = [1, 2, 3].map(voterOf)
    writeBootstrapSnapshot(store.createSnapshot({ offset: 8, epoch }), { voters, nowMs: 0 })
    store.deleteSnapshot({ offset: 0, epoch: 0 })
    log.advanceStartOffset(8)
  }
  for (const id of [2, 1]) {
    await world.start(id)
    await world.clock.advance(500)
  }
  await world.until(() => [1, 2].every((id) => knows(world, id, 'order 9')))
})

test('a leader with an older epoch does not end the node, which may be the real one', async () => {
  const world = await withStandaloneDisk(1)
  await commit(world, 'old', [1, 2])
  for (const id of [1, 2, 4]) world.network.cut(id, 3)
  await leadAlone(world, 5)
  world.network.heal()
  await world.clock.advance(20_000)
  await commit(world, 'new', [3])
  assert.equal(
    [1, 2, 3].map((id) => epochOf(world.node(id)) === 5),
    [false, false, true],
  )
})

test('a former leader that is left from an earlier cluster does not end the new one', async () => {
  const world = await withStandaloneDisk(1)
  for (const id of [1, 2, 4]) world.kill(id)
  await leadAlone(world, 1)
  await world.start(1)
  await world.clock.advance(20_000)
  await commit(world, 'new', [3])
})

test('a single voter that is left from an earlier cluster does not end the new one', async () => {
  const world = await withStandaloneDisk(1)
  for (const id of [1, 2, 4]) world.kill(id)
  const before = bytesOf(world, 2)
  await leadAlone(world, 2)
  await world.start(2)
  await world.clock.advance(20_000)
  await commit(world, 'new', [3])
  assert.is(epochOf(world.node(3)), 2)
  assert.equal(bytesOf(world, 2), before)
})

for (const lostEpoch of [1, 3]) {
  for (const restarts of [false, true]) {
    const broker = restarts ? 'a restarted broker' : 'a running broker'
    test(`${broker} keeps the metadata of the only controller, which was lost in epoch ${lostEpoch}`, async () => {
      const lines: LogLine[] = []
      const world = quorumWorld({ voters: [3], observers: [4], logger: loggedTo(lines) })
      await leadAlone(world, lostEpoch)
      await world.start(4)
      for (const name of ORDERS) await commit(world, name, [3, 4])
      await world.clock.advance(100)
      const before = bytesOf(world, 4)
      if (restarts) world.kill(4)
      formatStandalone(world)
      await leadAlone(world, 1)
      // The new log grows beyond the end of the broker's, so no fetch shows a divergence.
      for (const name of [...ORDERS, ...ORDERS]) world.append(`new ${name}`)
      if (restarts) await world.start(4)
      await world.clock.advance(10_000)
      assert.equal(bytesOf(world, 4), before)
      assert.is(world.node(4).quorum!.leaderAndEpoch().leaderId, -1)
      assert.ok(lines.some(({ message }) => message.includes('"Two clusters with one id"')))
    })
  }
}

test('a broker compares its log although the new controller has deleted the oldest records', async () => {
  const world = quorumWorld({ voters: [3], observers: [4] })
  await world.startAll()
  for (const name of ORDERS) await commit(world, name, [3, 4])
  world.kill(4)
  const before = bytesOf(world, 4)
  formatStandalone(world)
  await leadAlone(world, 1)
  for (const name of [...ORDERS, ...ORDERS]) await commit(world, `new ${name}`, [3])
  const { store, log } = world.node(3).disk
  const voters = [{ ...voterOf(3), directoryId: store.directoryId }]
  writeBootstrapSnapshot(store.createSnapshot({ offset: 8, epoch: 1 }), { voters, nowMs: 0 })
  log.advanceStartOffset(8)
  await world.start(4)
  await world.clock.advance(10_000)
  assert.equal(bytesOf(world, 4), before)
})

test('a broker with a large last batch does not take back a foreign leader that goes on or restarts', async () => {
  const world = quorumWorld({ voters: [3], observers: [4] })
  await world.startAll()
  await commit(world, 'first', [3, 4])
  async function commitLargeBatch(name: string, id: number): Promise<void> {
    const records = Array.from({ length: 5_000 }, (_, at) => record(`${name} ${at}`))
    world.node(3).quorum!.append(1, records)
    await world.until(() => knows(world, id, `${name} 0`))
  }
  await commitLargeBatch('old', 4)
  await world.clock.advance(100)
  const before = bytesOf(world, 4).length
  formatStandalone(world)
  await leadAlone(world, 1)
  await world.clock.advance(5_000)
  assert.is(world.node(4).halted, undefined)
  assert.is(world.node(4).quorum!.leaderAndEpoch().leaderId, -1)
  await commit(world, 'new first', [3])
  await commitLargeBatch('new', 3)
  await commit(world, 'new last', [3])
  await world.clock.advance(10_000)
  assert.is(bytesOf(world, 4).length, before)
  world.kill(3)
  await world.start(3)
  await world.clock.advance(10_000)
  assert.is(epochOf(world.node(3)), 2)
  assert.is(bytesOf(world, 4).length, before)
})

test('a broker whose log begins at a snapshot does not take back a foreign leader that grows up to it, or restarts', async () => {
  const world = quorumWorld({ voters: [3], observers: [4] })
  await world.startAll()
  const voters = [{ ...voterOf(3), directoryId: world.node(3).disk.store.directoryId }]
  for (const name of ORDERS) await commit(world, name, [3, 4])
  await world.clock.advance(100)
  const { store, log } = world.node(4).disk
  writeBootstrapSnapshot(store.createSnapshot({ offset: 8, epoch: 1 }), { voters, nowMs: 0 })
  log.advanceStartOffset(8)
  world.kill(4)
  const before = bytesOf(world, 4)
  formatStandalone(world)
  await leadAlone(world, 1)
  await world.start(4)
  await world.clock.advance(1_000)
  while (world.node(3).disk.log.endOffset() < 8) {
    world.append('new')
    await world.clock.advance(1_000)
  }
  assert.equal(bytesOf(world, 4), before)
  world.kill(3)
  await world.start(3)
  await world.clock.advance(10_000)
  assert.equal(bytesOf(world, 4), before)
})

test('a broker with only a large batch follows the real disk that has replaced a foreign one', async () => {
  const world = quorumWorld({ voters: [3], observers: [4] })
  await world.startAll()
  await commit(world, 'first', [3, 4])
  const start = world.node(4).disk.log.endOffset()
  world.node(3).quorum!.append(
    1,
    Array.from({ length: 5_000 }, (_, at) => record(`large ${at}`)),
  )
  await world.until(() => knows(world, 4, 'large 0'))
  await world.clock.advance(100)
  const { disk } = world.node(3)
  const { store, log } = world.node(4).disk
  const voters = [{ ...voterOf(3), directoryId: disk.store.directoryId }]
  writeBootstrapSnapshot(store.createSnapshot({ offset: start, epoch: 1 }), { voters, nowMs: 0 })
  log.advanceStartOffset(start)
  world.kill(4)
  formatStandalone(world)
  await leadAlone(world, 2)
  await world.start(4)
  await world.clock.advance(5_000)
  assert.is(world.node(4).quorum!.leaderAndEpoch().leaderId, -1)
  world.kill(3)
  world.node(3).disk = disk
  await world.start(3)
  await commit(world, 'next', [3, 4])
})

test('the leader after a foreign one must fail three comparisons before it passes unchecked', async () => {
  const world = quorumWorld({ voters: [1], observers: [4] })
  await world.startAll()
  await commit(world, 'first', [1, 4])
  const { replica } = world.node(4).quorum!.rpc
  const check = createLeaderCheck(replica)
  const followed = { epoch: 1, isCurrent: () => true }
  const passes = (leaderId: number, ...comparisons: ('unknown' | 'foreign')[]) =>
    comparisons.map((each) => check.passes({ leaderId, incarnationId: undefined }, each, followed))
  assert.equal(passes(1, 'unknown', 'unknown', 'foreign'), [false, false, false])
  // As if a later epoch had begun.
  replica.foreignEpoch = 0
  assert.equal(passes(2, 'unknown', 'unknown', 'unknown'), [false, false, true])
})

/** Node 2 tells node 1 that it leads. @returns the error of the response */
async function announce(world: World, leaderEpoch: number, voterDirectoryId: string) {
  const partitions = [{ partitionIndex: 0, voterDirectoryId, leaderId: 2, leaderEpoch }]
  const topics = [{ topicName: '__cluster_metadata', partitions }]
  const request = { clusterId: null, voterId: 1, topics, leaderEndpoints: [] }
  const host = { quorum: world.node(1).quorum! }
  const response = await handleBeginQuorumEpoch.handle(request, ownCaller(2, 1), host, silentLogger)
  const {
    topics: [topic],
    errorCode,
  } = response as Response<typeof BeginQuorumEpoch>
  await world.clock.advance(100)
  return errorName(topic?.partitions[0]?.errorCode ?? errorCode)
}

test('a replica does not watch the process of a leader that it ignores', async () => {
  const world = quorumWorld({ voters: [3, 4, 5], observers: [1] })
  await world.startAll()
  await commit(world, 'first', [1])
  const watched: number[] = []
  world.node(1).quorum!.rpc.noteLeader = (leaderId) => void watched.push(leaderId)
  const epoch = epochOf(world.node(1))
  await announce(world, epoch, directoryOf(1))
  assert.equal(watched, [])
  await announce(world, epoch + 1, directoryOf(1))
  assert.equal(watched, [2])
})

test('a founder whose damaged log lacks the added voters follows their leader', async () => {
  const world = quorumWorld({ voters: [1] })
  await world.startAll()
  await commit(world, 'first', [1])
  world.kill(1)
  world.node(1).disk.log.isSuspect = () => true
  await world.start(1)
  assert.is(await announce(world, 7, directoryOf(1)), 'NONE')
  assert.equal([world.node(1).halted, world.node(1).leaders.at(-1)], [undefined, '2@7'])
})

test('the only voter of a recovered quorum fences a former leader that knows its lost disk', async () => {
  const world = quorumWorld({ voters: [1] })
  const { store } = world.node(1).disk
  store.deleteSnapshot({ offset: 0, epoch: 0 })
  writeBootstrapSnapshot(store.createSnapshot({ offset: 1_000_000, epoch: 1_000_000 }), {
    voters: [voterOf(1)],
    nowMs: world.clock.now(),
  })
  await world.startAll()
  await commit(world, 'first', [1])
  assert.is(await announce(world, 7, directoryOf(9)), 'FENCED_LEADER_EPOCH')
  assert.is(world.node(1).halted, undefined)
})

test('a broker whose write of its epoch hangs still compares its log, and truncates it (L9)', async () => {
  const world = quorumWorld({ voters: [1, 2, 3], observers: [4] })
  await world.startAll()
  await commit(world, 'first', [1, 2, 3, 4])
  const old = world.leader()!.id
  const others = [1, 2, 3].filter((id) => id !== old)
  for (const id of others) world.network.cut(old, id)
  const offset = world.append('never committed')
  await world.until(() => world.node(4).disk.log.endOffset() > offset)
  world.node(4).disk.store.writeStateLater = () => new Promise(() => {})
  world.kill(old)
  await commit(world, 'next', [...others, 4])
  assert.not(knows(world, 4, 'never committed'))
})

for (const [role, id] of [
  ['leader', 1],
  ['follower', 4],
] as const) {
  test(`a broker goes on fetching although the last batch of the ${role} is damaged`, async () => {
    const world = quorumWorld({ voters: [1], observers: [4] })
    await world.startAll()
    await commit(world, 'first', [1, 4])
    world.kill(1)
    await world.start(1)
    await world.until(() => knows(world, 1, 'first'))
    const { log } = world.node(id).disk
    const { read } = log
    const damaged = world.node(4).disk.log.endOffset() - 1
    log.read = (from, ...rest) => {
      if (from === damaged) throw new KafkaError('CORRUPT_MESSAGE', 'wrong CRC')
      return read(from, ...rest)
    }
    await commit(world, 'next', [1, 4])
  })
}

test('a broker that has disowned its real leader because of a late response takes it back', async () => {
  const world = quorumWorld({ voters: [1], observers: [4] })
  await world.startAll()
  await commit(world, 'first', [1, 4])
  const { quorum } = world.node(4)
  disownLeader(quorum!.rpc.replica)
  await world.until(() => quorum!.leaderAndEpoch().leaderId === 1, 2_000)
})

test('a broker takes its real leader back even if its batches are too large to compare', async () => {
  const world = quorumWorld({ voters: [1], observers: [4] })
  await world.startAll()
  await commit(world, 'first', [1, 4])
  const { log } = world.node(4).disk
  const start = log.endOffset()
  world.node(1).quorum!.append(
    1,
    Array.from({ length: 5_000 }, (_, at) => record(`large ${at}`)),
  )
  await world.until(() => knows(world, 4, 'large 0'))
  log.advanceStartOffset(start)
  const { quorum } = world.node(4)
  disownLeader(quorum!.rpc.replica)
  await world.until(() => quorum!.leaderAndEpoch().leaderId === 1, 2_000)
})

test.run()
