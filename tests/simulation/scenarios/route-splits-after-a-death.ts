import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N7: nodes look for a dead broker at the other NATS servers less and less often. If a route ' +
    'breaks meanwhile, they must still move before a live broker is fenced.',
  script: quietScript(63, { brokers: 5, nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const sending = harness.keepSending(200)
    await harness.pass(2_000)
    harness.act({ do: 'kill', node: 5, forMs: 100_000 })
    await harness.pass(70_000)
    const fenced = harness.fencings()
    harness.act({ do: 'routeSplit', forMs: 20_000 })
    await harness.pass(12_000)
    const before = sending.acked()
    await harness.pass(5_000)
    harness.require(fenced.length === 1, 'N7: only the dead broker is fenced', { fenced })
    harness.require(sending.acked() > before, 'N7: writes continue while the route is broken')
    sending.stop()
  },
}
