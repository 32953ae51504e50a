import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N7: behind a broken route, a broker gets the probes at its own NATS server, but its answers ' +
    'are lost. Then that server stops, and the broker reconnects at once. It has listened until ' +
    'then, so the grace period only begins, and the broker must not be fenced.',
  script: quietScript(64, { controllers: 1, nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const { network } = harness.cluster
    network.reconnectMs = () => 30
    network.loseServer(1)
    await harness.pass(1_000)
    // The broker reconnects to the next server, which puts it behind the route.
    for (let round = 0; round < 6; round++) {
      network.restoreServer(1)
      network.expel(1)
      await harness.pass(1_000)
      network.split(true)
      harness.intercept(({ from }) => from === 1)
      await harness.pass(700)
      network.loseServer(1)
      network.split(false)
      harness.intercept(() => false)
      await harness.pass(1_000)
    }
    harness.require(harness.fencings().length === 0, 'no broker is fenced', harness.fencings())
  },
}
