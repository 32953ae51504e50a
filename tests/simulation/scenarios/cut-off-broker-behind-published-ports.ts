import { dependOnOneBroker, loyalScript } from '../world/cut-off-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L10: the brokers run in containers, whose advertised addresses work only for clients, and refuse other ' +
    'brokers. One that is cut off must not take these refusals for dead processes.',
  script: loyalScript(1056, { nats: { maxPayload: 1024 * 1024 } }),
  prepare({ cluster }) {
    for (const node of cluster.nodes) node.refusesPeers = true
  },
  async play(harness) {
    const clients = await dependOnOneBroker(harness)
    harness.act({ do: 'isolate', node: clients.broker.id, forMs: 60_000 })
    await clients.untilAllHaveMoved()
    clients.stop()
  },
}
