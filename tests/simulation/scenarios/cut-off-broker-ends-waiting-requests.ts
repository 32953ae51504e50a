import { dependOnOneBroker, loyalScript, MOVED_WITHIN_MS } from '../world/cut-off-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L10: a consumer waits for up to 50 s at a broker that is cut off, while records go to the new leader. ' +
    'The broker must end that wait when it notices the cut.',
  script: loyalScript(1053, { nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const clients = await dependOnOneBroker(harness)
    harness.act({ do: 'isolate', node: clients.broker.id, forMs: 60_000 })
    await harness.pass(1_000)
    const waiting = clients.readAtEnd('patient', 50_000)
    await harness.within(MOVED_WITHIN_MS, 'L10: the waiting request ends', waiting)
    clients.stop()
  },
}
