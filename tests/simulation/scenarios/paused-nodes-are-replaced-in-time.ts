import { quietScript, type Scenario } from '../world/harness.ts'

/** Kafka's session timeout and quorum fetch timeout, plus a second for the steps after them. */
const sessionBoundMs = 9_000 + 1_000
const quorumBoundMs = 2_000 + 1_000

export const scenario: Scenario = {
  lesson:
    'L1, M6: a paused process keeps its subscriptions, so no probe reveals it. Another controller ' +
    'must be active after the fetch timeout, and a paused broker must be fenced after its session.',
  script: quietScript(406, { nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const sending = harness.keepSending(100)
    const active = () => harness.node('controller')
    const epoch = harness.ledEpoch()
    harness.act({ do: 'pause', node: active().id, forMs: 5_000 })
    const hasNext = () => harness.ledEpoch() > epoch
    await harness.until('L1', 'another controller leads', quorumBoundMs, hasNext)
    await harness.pass(8_000)

    const broker = harness.cluster.nodes.find((node) => node !== active())!
    harness.act({ do: 'pause', node: broker.id, forMs: 12_000 })
    const isFenced = () => !harness.isUnfenced(broker)
    await harness.until('M6', 'the paused broker is fenced', sessionBoundMs, isFenced)
    sending.stop()
  },
}
