import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N7: the route between two NATS servers breaks, while both still serve their clients. All ' +
    'nodes must reconnect to one of the servers, and no broker may be fenced.',
  script: quietScript(63, { nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const sending = harness.keepSending(50)
    const fenced = harness.fencings()
    harness.scheduler.onStep(() =>
      harness.require(fenced.length === 0, 'N7: no broker is fenced', { fenced }),
    )
    for (let times = 0; times < 4; times++) {
      await harness.pass(10_000)
      // One node changes its server, so that the broken route separates other nodes each time.
      harness.act({ do: 'slowConsumer', node: 1 + (times % 3) })
      await harness.pass(1_500)
      harness.act({ do: 'routeSplit', forMs: 40_000 })
      await harness.pass(15_000)
      const before = sending.acked()
      await harness.pass(10_000)
      harness.require(sending.acked() > before + 100, 'writes continue while the route is broken', {
        times,
        acked: sending.acked() - before,
      })
      await harness.pass(20_000)
    }
    sending.stop()
  },
}
