/** An election needs little bandwidth, however large the batches are that the voters already have (L1). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { MetadataFetch, type RaftFetchResponse } from '../../../../actors/quorum/fetch-wire.ts'
import { disownLeader } from '../../../../actors/quorum/same-log.ts'
import { confirmed, epochOf, quorumWorld, record, type World } from './support/quorum-world.ts'

const PART_BYTES = 16 * 1024
const PART_MS = 250

/** Before Kafka 4.3, a leader ignores `maxBytes`, and sends up to this much. */
const OF_OLDER_KAFKA = { maxBytes: 8 * 1024 * 1024 }

/** The node receives records at 64 KiB/s. Each part restarts the timeout, as on a real link. */
function slowDown(world: World, id: number, leaderSees: object): void {
  const { link, sleep } = world.node(id).quorum!.rpc.replica
  const { call } = link
  link.call = async (api, version, to, request, options) => {
    if (api.name !== MetadataFetch.name) return call(api, version, to, request, options)
    const response = await call(api, version, to, Object.assign(request, leaderSees), options)
    const { responses } = response as unknown as RaftFetchResponse
    const records = responses[0]?.partitions[0]?.records
    for (let left = records?.length ?? 0; left > PART_BYTES; left -= PART_BYTES) {
      await sleep(PART_MS)
      options.onPart?.()
    }
    return response
  }
}

const voters = [1, 2, 3]

async function append(world: World, count: number): Promise<void> {
  const leader = world.leader()!
  const records = Array.from({ length: count }, (_, at) => record(`an operation, ${at}`))
  const offset = leader.quorum!.append(epochOf(leader), records)
  await world.until(() => voters.every((id) => world.node(id).quorum!.highWatermark() > offset))
}

for (const [leader, leaderSees] of [
  ['Samsa', {}],
  ['an older Kafka', OF_OLDER_KAFKA],
] as const) {
  for (const batches of [[10_000], [10_000, 1], [1, 5_000, 5_000, 1]]) {
    test(`on slow links, ${leader} keeps its new epoch after batches of ${batches} records`, async () => {
      const world = quorumWorld({ voters, statics: true })
      await world.startAll()
      await confirmed(world)
      for (const count of batches) await append(world, count)
      const old = world.leader()!
      const epoch = epochOf(old)
      for (const id of voters) slowDown(world, id, leaderSees)
      world.kill(old.id)
      await confirmed(world, 60_000)
      assert.is(epochOf(world.leader()!), epoch + 1)
    })
  }
}

test('on slow links, voters that have refused a leader do not cost each later one its epoch', async () => {
  const world = quorumWorld({ voters, statics: true })
  await world.startAll()
  await confirmed(world)
  await append(world, 10_000)
  const old = world.leader()!.id
  for (const id of voters) slowDown(world, id, OF_OLDER_KAFKA)
  world.kill(old)
  await world.clock.advance(300)
  for (const id of voters) if (id !== old) disownLeader(world.node(id).quorum!.rpc.replica)
  await confirmed(world, 60_000)
})

test('on a slow link, a voter with a large first batch soon truncates what was never committed', async () => {
  const world = quorumWorld({ voters, statics: true })
  await world.startAll()
  await confirmed(world)
  await append(world, 10_000)
  const old = world.leader()!.id
  for (const id of voters) if (id !== old) world.network.cut(old, id)
  world.append('never committed')
  await world.clock.advance(100)
  world.kill(old)
  world.network.heal()
  await confirmed(world, 30_000)
  world.append('next')
  await world.start(old)
  slowDown(world, old, {})
  await world.until(() => [...world.node(old).told.values()].includes('next'), 3_000)
})

test.run()
