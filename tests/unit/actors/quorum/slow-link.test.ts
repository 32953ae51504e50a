/** An election needs little bandwidth, however large the batches are that the voters already have (L1). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { MetadataFetch, type RaftFetchResponse } from '../../../../actors/quorum/fetch-wire.ts'
import { confirmed, epochOf, quorumWorld, record, type World } from './support/quorum-world.ts'

const PART_BYTES = 16 * 1024
const PART_MS = 250

/** The node receives records at 64 KiB/s. Each part restarts the timeout, as on a real link. */
function slowDown(world: World, id: number): void {
  const { link, sleep } = world.node(id).quorum!.rpc.replica
  const { call } = link
  link.call = async (api, version, to, request, options) => {
    const response = await call(api, version, to, request, options)
    if (api.name !== MetadataFetch.name) return response
    const { responses } = response as unknown as RaftFetchResponse
    const records = responses[0]?.partitions[0]?.records
    for (let left = records?.length ?? 0; left > PART_BYTES; left -= PART_BYTES) {
      await sleep(PART_MS)
      options.onPart?.()
    }
    return response
  }
}

test('voters on slow links commit under a new leader although their oldest batch is large', async () => {
  const voters = [1, 2, 3]
  const world = quorumWorld({ voters, statics: true })
  await world.startAll()
  await confirmed(world)
  const old = world.leader()!
  const records = Array.from({ length: 10_000 }, (_, at) => record(`a large operation, ${at}`))
  const offset = old.quorum!.append(epochOf(old), records)
  await world.until(() => voters.every((id) => world.node(id).quorum!.highWatermark() > offset))
  const epoch = epochOf(old)
  for (const id of voters) slowDown(world, id)
  world.kill(old.id)
  await confirmed(world, 60_000)
  assert.is(epochOf(world.leader()!), epoch + 1)
})

test.run()
