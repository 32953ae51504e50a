/** Changes of the voters (KIP-853): Kafka's checks in their order, and changes that meet faults. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { handleAddRaftVoter } from '../../../../actors/apis/80-add-raft-voter.ts'
import { handleRemoveRaftVoter } from '../../../../actors/apis/81-remove-raft-voter.ts'
import { createReplicaStates } from '../../../../actors/quorum/progress.ts'
import type { QuorumHost } from '../../../../actors/quorum/rpc.ts'
import type { Handler } from '../../../../actors/requests/handler.ts'
import { ownCaller } from '../../../../actors/requests/node-caller.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../../../transport/protocol/schema.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'
import {
  directoryOf,
  quorumWorld,
  record,
  voterOf,
  type World,
  type WorldOptions,
} from './support/quorum-world.ts'

async function started(options: WorldOptions): Promise<World> {
  const world = quorumWorld(options)
  await world.startAll()
  await settled(world)
  return world
}

/** Waits until all running nodes have a new record of the leader. */
async function settled(world: World): Promise<void> {
  await world.until(() => (world.leader()?.quorum?.rpc.leadership()?.highWatermark() ?? -1) > 0)
  const offset = world.append('a')
  const nodes = [...world.nodes.values()]
  await world.until(() => nodes.every(({ quorum, told }) => !quorum || told.has(offset)))
  assert.equal(
    nodes.flatMap(({ halted }) => halted ?? []),
    [],
  )
}

async function outcome<T>(world: World, work: Promise<T>): Promise<T> {
  let isOver = false
  void work.finally(() => {
    isOver = true
  })
  await world.until(() => isOver)
  return work
}

type Fields = Record<string, unknown> & { at?: number }

async function send(world: World, handler: Handler<QuorumHost>, id: number, fields: Fields) {
  const { at = world.leader()!.id } = fields
  const request = {
    clusterId: null,
    timeoutMs: 30_000,
    voterId: id,
    voterDirectoryId: directoryOf(id),
    listeners: voterOf(id).endpoints,
    ackWhenCommitted: true,
    ...fields,
  }
  const host = { quorum: world.node(at).quorum! }
  const response = await handler.handle(request as never, ownCaller(0, 1), host, silentLogger)
  return errorName((response as { errorCode: number }).errorCode)
}

const add = (world: World, id: number, fields: Fields = {}) =>
  outcome(world, send(world, handleAddRaftVoter, id, fields))
const remove = (world: World, id: number, fields: Fields = {}) =>
  outcome(world, send(world, handleRemoveRaftVoter, id, fields))

const votersAt = (world: World, id: number): number[] =>
  world
    .node(id)
    .quorum!.voters()
    .map((voter) => voter.id)
    .sort()

const changesOf = (world: World) => world.leader()!.quorum!.rpc.leadership()!.voterChanges

test('a quorum grows from one voter to five, and shrinks to another one', async () => {
  const world = await started({ voters: [1], observers: [2, 3, 4, 5] })
  for (const id of [2, 3, 4, 5]) assert.is(await add(world, id), 'NONE')
  await settled(world)
  for (const id of [1, 2, 3, 4, 5]) assert.equal(votersAt(world, id), [1, 2, 3, 4, 5])
  for (const id of [1, 2, 3, 4]) {
    assert.is(await remove(world, id), 'NONE')
    assert.is.not(world.leader()?.id, id, 'a removed leader resigns')
    await settled(world)
  }
  for (const id of [1, 2, 3, 4, 5]) assert.equal(votersAt(world, id), [5])
  assert.is(await add(world, 1), 'NONE', 'a removed voter can be added again')
})

test('a jump of the clock does not change whether a new voter is caught up', async () => {
  let aheadMs = 0
  const world = await started({ voters: [1], observers: [2], aheadMs: () => aheadMs })
  aheadMs = 3_600_000
  assert.is(await add(world, 2), 'NONE')
})

test('a request that Kafka rejects gets the same error, and changes nothing', async () => {
  const world = await started({ voters: [1, 2], observers: [3, 4], kraftVersionsMax: { 4: 0 } })
  const endOffset = world.leader()!.quorum!.endOffset()
  const at = 3 - world.leader()!.id
  const listeners = [{ name: 'OTHER', host: 'localhost', port: 1 }]
  const noDirectory = { voterDirectoryId: ZERO_UUID }
  const otherDirectory = { voterDirectoryId: directoryOf(9) }
  for (const change of [add, remove]) {
    assert.is(await change(world, 3, { clusterId: 'other', at }), 'INCONSISTENT_CLUSTER_ID')
    assert.is(await change(world, 3, { ...noDirectory, at }), 'NOT_LEADER_OR_FOLLOWER')
    assert.is(await change(world, 2, noDirectory), 'INVALID_REQUEST')
    assert.is(await change(world, -1), 'INVALID_REQUEST')
  }
  assert.is(await add(world, 2, { listeners }), 'INVALID_REQUEST')
  const huge = [{ name: 'CONTROLLER', host: 'h'.repeat(256), port: 1 }]
  assert.is(await add(world, 3, { listeners: huge }), 'INVALID_REQUEST')
  assert.is(await add(world, 2, otherDirectory), 'DUPLICATE_VOTER')
  assert.is(await add(world, 9), 'REQUEST_TIMED_OUT', 'no such node runs')
  assert.is(await add(world, 4), 'INVALID_REQUEST', 'it supports only kraft.version 0')
  assert.is(await add(world, 3, otherDirectory), 'REQUEST_TIMED_OUT', 'that disk never fetched')
  assert.is(await remove(world, 3), 'VOTER_NOT_FOUND')
  assert.is(await remove(world, 2, otherDirectory), 'VOTER_NOT_FOUND')
  assert.is(world.leader()!.quorum!.endOffset(), endOffset)
  assert.is(await remove(world, at), 'NONE')
  assert.is(await remove(world, 3 - at), 'VOTER_NOT_FOUND', 'the last voter stays')
  assert.is(await add(world, 3, { listeners: [] }), 'NONE', 'this link needs no listener')
})

test('an uncommitted change blocks the next one, and a truncation undoes it', async () => {
  const world = await started({ voters: [1, 2, 3], observers: [4] })
  const at = world.leader()!.id
  const other = (at % 3) + 1
  world.network.isolate(at)
  const first = send(world, handleRemoveRaftVoter, other, { at })
  assert.is(votersAt(world, at).length, 2, 'the set is in force before it is committed')
  assert.is(await remove(world, at, { at }), 'REQUEST_TIMED_OUT')
  assert.not.equal(await outcome(world, first), 'NONE')
  await world.until(() => (world.leader()?.id ?? at) !== at)
  world.network.heal()
  await world.until(() => votersAt(world, at).length === 3)
})

test('a leader that alone has its own removal is elected again, and completes it', async () => {
  const world = await started({ voters: [1, 2] })
  const at = world.leader()!.id
  world.network.isolate(at)
  assert.not.equal(await remove(world, at), 'NONE')
  world.kill(at)
  await world.start(at)
  world.network.heal()
  await world.until(() => world.leader()?.id === 3 - at)
  await settled(world)
  assert.equal(votersAt(world, at), [3 - at])
  world.kill(3 - at)
  await world.clock.advance(10_000)
  assert.is(world.node(at).quorum!.role().state, 'follower', 'it is only an observer now')
})

test('static voters cannot change until kraft.version is raised, which needs them all', async () => {
  const world = quorumWorld({ voters: [1, 2, 3], observers: [4], statics: true })
  for (const id of [1, 2, 4]) await world.start(id)
  await settled(world)
  assert.is(await add(world, 4), 'UNSUPPORTED_VERSION')
  assert.is(await remove(world, 3), 'UNSUPPORTED_VERSION')
  await world.clock.advance(1_000)
  assert.match(changesOf(world).upgrade(false).message!, 'controller 3,')
  await world.start(3)
  await world.until(() => changesOf(world).upgrade(true).error === 'NONE')
  const levelAt = (id: number) => world.node(id).quorum!.rpc.replica.voterSets.kraftVersion()
  assert.is(levelAt(world.leader()!.id), 0)
  // A new leader knows nothing of the reports, so the voters repeat them.
  const former = world.leader()!.id
  await world.stop(former)
  await world.start(former)
  await settled(world)
  await world.until(() => changesOf(world).upgrade(false).error === 'NONE')
  await settled(world)
  for (const id of [1, 2, 3, 4]) {
    assert.is(levelAt(id), 1)
    assert.equal(world.node(id).quorum!.voters(), [1, 2, 3].map(voterOf))
  }
  assert.is(await add(world, 4), 'NONE')
})

test('with auto-join, controllers add themselves, and a new disk replaces the old one', async () => {
  const world = await started({ voters: [1], observers: [2, 3], config: { autoJoin: true } })
  await world.until(() => votersAt(world, 1).length === 3)
  await settled(world)
  world.kill(3)
  world.wipe(3)
  await world.start(3)
  const { directoryId } = world.node(3).disk.store
  const isVoter = () => world.node(1).quorum!.voters().at(-1)?.directoryId === directoryId
  await world.until(isVoter)
  assert.equal(votersAt(world, 1), [1, 2, 3])
  world.kill(1)
  await settled(world)
})

test('auto-join works under a leader of Kafka 4.0, and says so if a leader is too old', async () => {
  const joining = { voters: [1], observers: [2], config: { autoJoin: true } }
  const world = await started({ ...joining, addVoterVersionMax: 0 })
  await world.until(() => votersAt(world, 1).length === 2)
  await settled(world)
  const logged: LogLine[] = []
  const older = await started({ ...joining, addVoterVersionMax: -1, logger: loggedTo(logged) })
  await older.until(() => logged.some(({ fields }) => /too old/.test(String(fields['why']))))
})

test('an observer has no contact while its leader is gone', async () => {
  const world = await started({ voters: [1], observers: [2] })
  const hasContact = () => world.node(2).quorum!.role().context.fetched
  assert.ok(hasContact())
  world.kill(1)
  await world.until(() => !hasContact())
  await world.start(1)
  await world.until(hasContact)
})

test('a node finds the quorum after all voters that it knows were replaced', async () => {
  const world = await started({ voters: [1], observers: [2, 3], config: { retentionBytes: 0 } })
  world.kill(3)
  assert.is(await add(world, 2), 'NONE')
  assert.is(await remove(world, 1), 'NONE')
  world.kill(1)
  for (const _ of [1, 2]) {
    await settled(world)
    const quorum = world.node(2).quorum!
    const { epoch } = quorum.leaderAndEpoch()
    await outcome(world, quorum.writeSnapshot(quorum.endOffset() - 1, epoch, 0, [[record('a')]]))
  }
  world.kill(2)
  await world.start(2)
  await world.start(3)
  await settled(world)
  assert.ok(world.node(3).quorum!.rpc.replica.log.startOffset() > 0, 'it got a snapshot')
  assert.equal(votersAt(world, 3), [2])
})

test('an observer follows the next leader before the fetch timeout, if its leader stops', async () => {
  for (const isRemoved of [true, false]) {
    const config = { fetchTimeoutMs: 60_000 }
    const world = await started({ voters: [1, 2, 3], observers: [4], config })
    const former = world.leader()!.id
    if (isRemoved) assert.is(await remove(world, former), 'NONE')
    await world.stop(former)
    const followed = () => world.node(4).quorum!.leaderAndEpoch().leaderId
    await world.until(() => followed() !== former && followed() === world.leader()?.id)
  }
})

test('a fetch without a directory id does not count for a voter that has one', () => {
  const voters = [1, 2, 3].map(voterOf)
  const progress = createReplicaStates(voterOf(1), 0, 2_000)
  const replica = { id: 2, directoryId: ZERO_UUID }
  const times = { nowMs: 1, wallMs: 1 }
  progress.fetched({
    replica,
    incarnationId: undefined,
    offset: 5,
    isValid: true,
    leaderEndOffset: 5,
    ...times,
  })
  assert.is(progress.committed(voters, 5), undefined)
  assert.is(progress.majorityFetched(voters), false)
  const statics = voters.map((voter) => ({ ...voter, directoryId: ZERO_UUID }))
  assert.is(progress.committed(statics, 5), 5)
  assert.is(progress.majorityFetched(statics), true)
})

test.run()
