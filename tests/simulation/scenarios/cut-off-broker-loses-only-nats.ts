import { CUT_OFF, dependOnOneBroker, loyalScript, MOVED_WITHIN_MS } from '../world/cut-off-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L10: a broker may no longer subscribe at NATS. At the listeners of the others, it sees that their ' +
    'metadata goes on. So it must send its clients away, even one that keeps coming back.',
  script: loyalScript(1052, { controllers: 1, nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const clients = await dependOnOneBroker(harness)
    harness.act({ do: 'revoked', node: clients.broker.id, what: 'subscribe', forMs: 60_000 })
    // The controller fences it at once, so the member's session expires at the new coordinator.
    await clients.untilAllHaveMoved(MOVED_WITHIN_MS, ['producer', 'consumer'])
    const reads = await clients.keepReadingAtEnd('reader', 15)
    harness.require(!reads.includes('NONE'), 'L10: a replaced leader serves nobody', { reads })
    clients.stop()
    clients.requireLogged({ [CUT_OFF]: 1 })
  },
}
