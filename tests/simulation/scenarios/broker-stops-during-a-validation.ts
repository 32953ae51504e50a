import { Produce } from '../../../transport/schemas/00-produce.ts'
import type { Scenario } from '../world/harness.ts'
import { INLINE_BYTES, produceRequest, threadsScript, writeValue } from '../world/threads-setup.ts'

const [small, large] = [Buffer.alloc(10), Buffer.alloc(10 * INLINE_BYTES)]
const script = threadsScript(144)
script.shape.threads!.jobMs = [1_000, 1_000]

export const scenario: Scenario = {
  lesson:
    'W13: a broker stops gracefully while a thread validates a batch with acks=0. Nobody would ' +
    'send it again, so the broker first stores it, and the write behind it.',
  script,
  async play(harness) {
    const { cluster } = harness
    await harness.within(9_000, 'the topic is created', harness.createTopic('bulk', 1, [[1]]))
    await harness.pass(500)
    const client = harness.client('bulk')
    for (const value of [large, small])
      client.tell(client.addressOf(1), Produce, 11, produceRequest(client, value, { acks: 0 }))
    await harness.pass(50)
    cluster.stop(cluster.node(1))
    await harness.pass(5_000)
    cluster.start(cluster.node(1))
    await harness.pass(3_000)
    const offset = await harness.within(9_000, 'it leads again', writeValue(client, small))
    harness.require(offset === 2, 'W13: a graceful stop stores writes with acks=0', { offset })
  },
}
