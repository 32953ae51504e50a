import { dependOnOneBroker, loyalScript } from '../world/cut-off-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L10: every second, a new program with the same client id comes to a broker that is cut off. Each ' +
    'would find the successor. The broker must not take them for one client that keeps coming back.',
  script: loyalScript(1055, { nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const clients = await dependOnOneBroker(harness)
    harness.act({ do: 'isolate', node: clients.broker.id, forMs: 60_000 })
    await clients.untilAllHaveMoved()
    const reads = await clients.keepReadingAtEnd('rdkafka', 15, 'anew')
    harness.require(!reads.includes('NONE'), 'L10: each program is sent away', { reads })
    clients.stop()
  },
}
