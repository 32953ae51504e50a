import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N10: each lookup takes 5 s, and each handshake with NATS 3 s, which is longer than their first ' +
    'timeouts. A broker that starts must still connect and be unfenced.',
  script: quietScript(72, { controllers: 1, nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const { network } = harness.cluster
    const { lookupMs, reconnectMs } = network
    const broker = harness.node(1)
    network.lookupMs = 5_000
    network.reconnectMs = () => 3_000
    harness.act({ do: 'kill', node: broker.id, forMs: 1_000 })
    await harness.waitFor(900, 'the broker is fenced', () => !harness.isUnfenced(broker))
    await harness.until('N10', 'the broker is back', 25_000, () => harness.isUnfenced(broker))
    Object.assign(network, { lookupMs, reconnectMs })
  },
}
