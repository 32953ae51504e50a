import { quietScript, type Scenario } from '../world/harness.ts'
import type { Message } from '../world/network.ts'

const batches = 60
const bytes = 400_000
const bytesPerMs = 2 * 1024
/**
 * replica.fetch.response.max.bytes, and one batch more, since a fetch returns at least one whole
 * batch.
 */
const inFlightMax = 10 * 1024 * 1024 + bytes
const follower = 3

export const scenario: Scenario = {
  lesson:
    'N5: a follower returns with 24 MB to fetch, on a link of 2 MiB/s, while controllers and ' +
    'leaders are elected. No more than the bytes of one fetch may be in flight to it, with few ' +
    'open fetches per leader. Its heartbeats must stay on time, and it must join the ISR.',
  script: quietScript(54, { controllers: 3, replicas: [1, 2, 3] }),
  async play(harness) {
    const { cluster, scheduler } = harness
    const node = cluster.node(follower)
    harness.act({ do: 'kill', node: follower, forMs: 3_600_000 })
    const state = () => cluster.newestImage()!.topicByName('first')!.partition(0)!
    await harness.waitFor(15_000, 'the follower leaves the ISR', () => state().isr.length === 2)
    for (let batch = 0; batch < batches; batch++) {
      const sent = harness.send([`${batch}-${'x'.repeat(bytes)}`])
      await harness.within(9_000, 'the record is answered', sent)
    }

    let freeAt = 0
    let inFlight = 0
    let bulk = 0
    const open = new Map<number, number>()
    const opened = (to: number, by: number) => {
      const count = (open.get(to) ?? 0) + by
      open.set(to, count)
      harness.require(count <= 2, 'at most two fetches are open to a leader', { to, count })
    }
    const heartbeats: number[] = []
    function slowly({ bytes: { length }, deliver }: Message): true {
      inFlight += length
      bulk += length
      freeAt = Math.max(freeAt, scheduler.now()) + length / bytesPerMs
      scheduler.after(freeAt - scheduler.now(), () => {
        inFlight -= length
        deliver()
      })
      return true
    }
    harness.intercept((message) => {
      const { from, to, what } = message
      if (from === follower && what === 'BrokerHeartbeat') heartbeats.push(scheduler.now())
      if (from === follower && what === 'Fetch') opened(to, 1)
      if (to !== follower || what !== 'Fetch answer') return false
      opened(from, -1)
      return slowly(message)
    })
    scheduler.onStep(() =>
      harness.require(inFlight <= inFlightMax, 'N5: the bytes in flight are bounded', { inFlight }),
    )
    cluster.start(node)
    await harness.until('L1', 'the follower is unfenced', 10_000, () => harness.isUnfenced(node))
    const since = scheduler.now()
    for (const target of ['controller', 'leader of first-0', 'controller']) {
      await harness.pass(2_000)
      open.clear()
      harness.act({ do: 'kill', node: target, forMs: 1_500 })
    }
    await harness.until('L2', 'the follower is in the ISR', 40_000, () =>
      state().isr.includes(follower),
    )
    harness.require(bulk > batches * bytes, 'the follower fetched all records', { bulk })
    const pauses = heartbeats.slice(1).map((at, index) => at - heartbeats[index]!)
    const longest = Math.max(...pauses)
    harness.require(longest <= 5_000, 'heartbeats do not wait behind fetches', { longest })
    const fenced = harness.fencings().filter(({ id, ms }) => id === follower && ms >= since)
    harness.require(fenced.length === 0, 'the follower is not fenced', { fenced })
  },
}
