/** A voter keeps the promises that a second process has made in its name (R25). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { unknownDirectory } from '../../../../machines/quorum/votes.ts'
import type { StandIn } from '../../../../transport/links/link.ts'
import { linkOver } from '../../../../transport/links/rpc.ts'
import { Vote } from '../../../../transport/messages/52-vote.ts'
import { clusterId, confirmed, directoryOf, epochOf, quorumWorld } from './support/quorum-world.ts'

async function started({ statics = true, voters = [1, 2, 3] } = {}) {
  const standIns = new Map<number, StandIn>()
  const world = quorumWorld({ voters, statics, setStandIn: (voter, id) => standIns.set(id, voter) })
  async function commit(name: string): Promise<void> {
    await confirmed(world, 30_000)
    world.append(name)
    const running = [...world.nodes.values()].filter(({ quorum }) => quorum)
    await world.until(() => running.every(({ told }) => [...told.values()].includes(name)))
  }
  await world.startAll()
  await commit('first')
  const leader = world.leader()!.id
  const [told, third] = voters.filter((id) => id !== leader) as [number, number]
  const isRestricted = (id: number) => world.node(id).disk.store.isNewVoter()
  return { world, commit, leader, told, third, isRestricted, of: (id: number) => standIns.get(id)! }
}

test('old promises, as those of a process that was suspended and replaced, change nothing', async () => {
  const { world, commit, leader, told, of, isRestricted } = await started()
  const old = of(told).promised()!
  await commit('next')
  for (const id of [leader, told]) of(id).told(old)
  assert.equal(
    [world.leader()?.id, isRestricted(leader), isRestricted(told)],
    [leader, false, false],
  )
})

test('a voter that is behind catches up and counts, although the third voter is down', async () => {
  const { world, commit, leader, told, third, of, isRestricted } = await started()
  const epoch = epochOf(world.node(leader))
  world.network.isolate(told)
  const offset = world.append('kept')
  await world.until(() => world.node(third).told.has(offset))
  of(told).told(of(third).promised()!)
  assert.ok(isRestricted(told))
  world.kill(third)
  world.network.heal()
  await commit('next')
  await world.until(() => !isRestricted(told))
  assert.is(epochOf(world.leader()!), epoch)
})

test('a voter that is behind elects a candidate that has the promised log, without the third voter', async () => {
  const { world, commit, leader, told, third, of } = await started()
  world.network.isolate(told)
  const offset = world.append('kept')
  await world.until(() => world.node(third).told.has(offset))
  of(told).told(of(third).promised()!)
  world.kill(leader)
  world.network.heal()
  await commit('next')
  assert.is(world.leader()!.id, third)
})

test('a record of a later epoch keeps no promise until it is synced', async () => {
  const { world, leader, told, third, of, isRestricted } = await started()
  world.network.isolate(told)
  const offset = world.append('kept')
  await world.until(() => world.node(third).told.has(offset))
  const promised = of(third).promised()!
  const { disk } = world.node(told)
  disk.syncMs = 60_000
  world.node(leader).quorum!.resign(epochOf(world.node(leader)))
  await world.until(() => world.node(third).disk.allBatches().at(-1)!.last > offset)
  world.network.heal()
  await world.until(() => disk.allBatches().at(-1)!.last > offset, 30_000)
  assert.ok(disk.durableBatches().at(-1)!.last < offset)
  of(told).told(promised)
  assert.ok(isRestricted(told))
})

test('a vote request from before the promise says nothing about the log of its sender', async () => {
  const { world, commit, leader, told, third, of } = await started()
  for (const id of [told, third]) world.kill(id)
  const ownDisk = world.node(told).disk
  world.wipe(told)
  await world.start(told)
  const { disk, quorum } = world.node(told)
  const second = of(told)
  // The second process hears the pre-votes of the former leader. Then the real voter takes over its link.
  await world.clock.advance(10_000)
  world.node(told).disk = ownDisk
  await world.start(told)
  await commit('kept')

  second.told(of(told).promised()!)
  for (const id of [told, leader]) world.kill(id)
  Object.assign(world.node(told), { disk, quorum })
  await quorum!.rpc.replica.link.connect()
  await world.start(third)
  await world.clock.advance(15_000)
  assert.is(world.leader(), undefined)
  await world.start(leader)
  await world.until(() => [...world.node(third).told.values()].includes('kept'), 30_000)
})

test('a voter that is told while it shuts down is restricted at its next start', async () => {
  const { world, commit, told, third, of, isRestricted } = await started()
  await world.node(told).quorum!.stop()
  of(told).told(of(third).promised()!)
  assert.not.ok(isRestricted(told))
  world.kill(told)
  await commit('kept')
  of(told).told(of(third).promised()!)
  assert.ok(isRestricted(told))
})

test('a founder casts no vote in an epoch that the other process has reached', async () => {
  let voter: StandIn | undefined
  const world = quorumWorld({
    voters: [1, 2, 3],
    statics: true,
    setStandIn: (own) => {
      voter = own
    },
  })
  await world.start(3)
  const empty = { lastOffsetEpoch: 0, lastOffset: 0 }
  voter!.told(Buffer.from(JSON.stringify({ ...empty, directoryId: unknownDirectory, epoch: 1 })))
  const link = linkOver(world.network.link({ nodeId: 2, incarnationId: 'candidate' }, clusterId))
  await link.connect()
  async function isGranted(replicaEpoch: number) {
    const candidate = { replicaId: 2, replicaDirectoryId: directoryOf(2), replicaEpoch }
    const partitions = [
      {
        ...empty,
        ...candidate,
        partitionIndex: 0,
        voterDirectoryId: unknownDirectory,
        preVote: false,
      },
    ]
    const request = {
      clusterId,
      voterId: 3,
      topics: [{ topicName: '__cluster_metadata', partitions }],
    }
    const response = link.call(Vote, 2, 3, request, { timeoutMs: 500, lane: 'control' })
    await world.clock.advance(400)
    return (await response).topics[0]!.partitions[0]!.voteGranted
  }
  assert.equal([await isGranted(1), await isGranted(2)], [false, true])
})

test('a leader steps down if the other process has reached a later epoch', async () => {
  const { world, commit, leader, of, isRestricted } = await started()
  const promised = JSON.parse(String(of(leader).promised()))
  of(leader).told(Buffer.from(JSON.stringify({ ...promised, epoch: promised.epoch + 1 })))
  assert.is(world.leader(), undefined)
  await commit('next')
  assert.ok(epochOf(world.leader()!) > promised.epoch + 1)
  await world.until(() => !isRestricted(leader))
})

test('a process that is about to halt neither leads, votes nor acknowledges', async () => {
  const { world, leader, third, of } = await started()
  world.kill(third)
  of(leader).stop()
  await world.clock.advance(10_000)
  assert.is(world.leader(), undefined)
  await world.start(third)
  await confirmed(world, 30_000)
  world.kill([1, 2, 3].find((id) => id !== leader && id !== world.leader()!.id)!)
  const offset = world.append('not committed')
  await world.clock.advance(2_000)
  assert.not.ok([...world.nodes.values()].some(({ told }) => told.has(offset)))
})

test('a new disk that is told of a log begins no empty cluster', async () => {
  const { world, leader, told, third, of } = await started()
  const promised = of(leader).promised()!
  for (const id of [leader, told, third]) world.kill(id)
  for (const id of [told, third]) world.wipe(id)
  await world.start(told)
  of(told).told(promised)
  await world.start(third)
  await world.clock.advance(10_000)
  assert.is(world.leader(), undefined)
})

test('a voter that wins without records that only the other process had is no longer restricted', async () => {
  const { world, leader, told, third, of, isRestricted } = await started()
  const promised = JSON.parse(String(of(leader).promised()))
  const ahead = Buffer.from(JSON.stringify({ ...promised, lastOffset: promised.lastOffset + 9 }))
  for (const id of [leader, told, third]) of(id).told(ahead)
  world.node(leader).quorum!.resign(promised.epoch)
  await world.until(() => [leader, told, third].every((id) => !isRestricted(id)), 30_000)
  assert.ok(epochOf(world.leader()!) > promised.epoch)
})

test('a dynamic voter ignores the promises of another disk, and a single voter makes none', async () => {
  const { world, told, third, of, isRestricted } = await started({ statics: false })
  world.network.isolate(told)
  const offset = world.append('kept')
  await world.until(() => world.node(third).told.has(offset))
  of(told).told(of(third).promised()!)
  assert.not.ok(isRestricted(told))
  assert.is((await started({ voters: [1] })).of(1).promised(), undefined)
})

test.run()
