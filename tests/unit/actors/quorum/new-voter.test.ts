/** A static voter with a new disk helps no outdated log to win, and new clusters still start (R23). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type LogLine, loggedTo } from '../../../support/logger.ts'
import { quorumChecker } from './support/checker.ts'
import {
  confirmed,
  quorumWorld,
  seededRandom,
  type World,
  type WorldOptions,
} from './support/quorum-world.ts'

const statics = (options: Partial<WorldOptions> = {}) =>
  quorumWorld({ voters: [1, 2, 3], statics: true, ...options })

const isRestricted = (world: World, id: number) => world.node(id).disk.store.isNewVoter()
const running = (world: World) => [...world.nodes.values()].filter(({ quorum }) => quorum)

const allHave = (world: World, name: string) =>
  world.until(() => running(world).every(({ told }) => [...told.values()].includes(name)))

async function commit(world: World, name: string): Promise<void> {
  await confirmed(world, 30_000)
  world.append(name)
  await allHave(world, name)
}

async function replaceDisk(world: World, id: number): Promise<void> {
  world.kill(id)
  world.wipe(id)
  await world.start(id)
}

async function staysWithoutLeader(world: World): Promise<void> {
  const end = world.clock.monotonic() + 10_000
  await world.until(() => world.leader() !== undefined || world.clock.monotonic() > end)
  assert.is(world.leader()?.id, undefined)
}

/** Only the nodes 1 and 2 have the record `kept`. All nodes are down. */
async function withThirdBehind(options: Partial<WorldOptions> = {}): Promise<World> {
  const world = statics(options)
  await world.startAll()
  await commit(world, 'first')
  world.kill(3)
  await commit(world, 'kept')
  for (const id of [1, 2]) world.kill(id)
  return world
}

test('an outdated voter and a new disk wait for the third voter, and the operator is told', async () => {
  const lines: LogLine[] = []
  const world = await withThirdBehind({ logger: loggedTo(lines) })
  await replaceDisk(world, 2)
  await world.start(3)
  await staysWithoutLeader(world)
  const warnings = lines.filter(({ message }) => message.includes('has a new disk'))
  assert.is(warnings.length, 1)
  assert.equal(warnings[0]!.fields, { waitsFor: [1] })
  world.kill(2)
  await world.start(2)
  await staysWithoutLeader(world)
  await world.start(1)
  await allHave(world, 'kept')
  await world.until(() => !isRestricted(world, 2))
  world.kill(1)
  await commit(world, 'without the first voter')
})

test('the operator can accept the loss', async () => {
  const world = await withThirdBehind()
  await replaceDisk(world, 2)
  await world.start(3)
  await staysWithoutLeader(world)
  world.node(2).disk.store.setNewVoter(false)
  world.kill(2)
  await world.start(2)
  await commit(world, 'next')
  await allHave(world, 'first')
})

test('a voter that starts late waits like a new disk, until the operator says that it is none', async () => {
  const lines: LogLine[] = []
  const told = (words: string) => lines.filter(({ message }) => message.includes(words)).length
  const world = statics({ logger: loggedTo(lines) })
  for (const id of [1, 2]) await world.start(id)
  await commit(world, 'kept')
  world.kill(2)
  await world.until(() => world.leader() === undefined)
  await world.start(3)
  await staysWithoutLeader(world)
  assert.is(told('safe if no other disk has ever been used with this node id'), 1)
  world.node(3).disk.store.setNewVoter(false)
  world.kill(3)
  await world.start(3)
  await commit(world, 'next')
  await allHave(world, 'kept')
  assert.is(told('begin a new cluster'), 1)
})

test('a new disk with a part of the log neither votes nor leads after a restart', async () => {
  const world = statics({ config: { fetchMaxBytes: 2 } })
  await world.startAll()
  await commit(world, 'first')
  world.network.isolate(3)
  for (const name of ['a', 'b', 'c', 'd', 'e']) world.append(name)
  const kept = world.append('kept')
  await world.until(() => world.node(2).told.has(kept))
  world.kill(2)
  world.wipe(2)
  // Node 3 answers the new disk, but gets no records.
  world.network.heal()
  world.network.cut(1, 3)
  await world.start(2)
  await world.until(() => world.node(2).disk.durableBatches().length > 3)
  for (const id of [1, 2]) world.kill(id)
  const ends = [3, 2].map((id) => world.node(id).disk.log.endOffset())
  assert.ok(ends[0]! < ends[1]! && ends[1]! <= kept, `${ends}`)
  world.network.heal()
  await world.start(2)
  await staysWithoutLeader(world)
  await world.start(1)
  await allHave(world, 'kept')
})

test('two new disks that have heard of a log elect it, and begin no empty cluster', async () => {
  const world = await withThirdBehind()
  await world.start(1)
  await replaceDisk(world, 2)
  await staysWithoutLeader(world)
  await replaceDisk(world, 3)
  await allHave(world, 'kept')
  await commit(world, 'next')
})

for (const voters of [
  [1, 2],
  [1, 2, 3],
  [1, 2, 3, 4, 5],
]) {
  test(`each of ${voters.length} voters gets a new disk in turn, while the others run`, async () => {
    const world = statics({ voters })
    await world.startAll()
    await commit(world, 'kept')
    for (const id of voters) {
      await replaceDisk(world, id)
      await world.until(() => !isRestricted(world, id))
      await commit(world, `after ${id}`)
    }
    await allHave(world, 'kept')
  })
}

test('a new disk catches up while one of five voters is down', async () => {
  const world = statics({ voters: [1, 2, 3, 4, 5] })
  await world.startAll()
  await commit(world, 'kept')
  world.kill(5)
  await replaceDisk(world, 4)
  await world.until(() => !isRestricted(world, 4))
  world.kill(1)
  await commit(world, 'next')
})

for (const order of [
  [1, 2, 3],
  [3, 1, 2],
  [2, 3, 1],
  [3, 2, 1],
]) {
  test(`a new cluster starts with two voters, in the order ${order}`, async () => {
    const [first, second, third] = order as [number, number, number]
    const world = statics()
    await world.start(first)
    await staysWithoutLeader(world)
    await world.start(second)
    await commit(world, 'of two')
    await world.start(third)
    await allHave(world, 'of two')
    await world.until(() => !isRestricted(world, third))
    world.kill(world.leader()!.id)
    await commit(world, 'next')
  })
}

for (const ids of [
  [1, 2],
  [1, 2, 3],
]) {
  for (const copies of [1, 2]) {
    test(`the first leader of ${ids} dies when ${copies} disks have its first record`, async () => {
      const world = statics()
      for (const id of ids) await world.start(id)
      const holders = () => running(world).filter(({ disk }) => disk.durableBatches().length > 0)
      await world.until(() => holders().length >= copies)
      const { id } = world.leader()!
      world.kill(id)
      if (ids.length === 2) await world.start(id)
      await commit(world, 'next')
    })
  }
}

test('a new cluster starts although its nodes crash during the first elections', async () => {
  for (let seed = 1; seed <= 24; seed++) {
    const chance = seededRandom(seed * 7919)
    const world = statics({ seed, check: quorumChecker().check })
    const ids = seed % 2 === 0 ? [1, 2, 3] : [1, 2, 3].filter((id) => id !== 1 + (seed % 3))
    for (let step = 0; step < 12; step++) {
      const id = ids[chance.below(ids.length)]!
      if (world.node(id).quorum === undefined) await world.start(id)
      else world.kill(id)
      await world.clock.advance(chance.below(chance.below(2) === 0 ? 15 : 250))
    }
    for (const id of ids) if (world.node(id).quorum === undefined) await world.start(id)
    await world.clock.advance(5_000)
    await commit(world, `of seed ${seed}`)
  }
})

test('a single voter, an observer and dynamic voters are never restricted', async () => {
  const worlds = [statics({ voters: [1], observers: [2] }), statics({ statics: false })]
  for (const world of worlds) {
    for (const { disk } of world.nodes.values()) disk.store.setNewVoter = () => assert.unreachable()
    await world.startAll()
    await commit(world, 'first')
  }
})

test('a voter without pre-votes does not make a new disk lead', async () => {
  const world = await withThirdBehind({ withoutPreVotes: [3] })
  await replaceDisk(world, 2)
  await world.start(3)
  await staysWithoutLeader(world)
  assert.ok(isRestricted(world, 2))
})

test.run()
