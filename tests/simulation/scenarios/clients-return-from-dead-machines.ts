import { CUT_OFF, dependOnOneBroker, loyalScript } from '../world/cut-off-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L10: two of three machines are silent, also for clients. The third cannot tell that from a cut, and ' +
    'sends its clients to them. It must serve those that keep coming back.',
  script: loyalScript(1051, { nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const clients = await dependOnOneBroker(harness)
    for (const node of clients.others) {
      harness.act({ do: 'isolate', node, forMs: 90_000 })
      harness.act({ do: 'clientCut', node, forMs: 90_000 })
    }
    await harness.waitFor(20_000, 'all are cut off', () => clients.logged(CUT_OFF) === 3)
    const reads = await clients.keepReadingAtEnd('reader', 12)
    harness.require(reads[0] === 'NOT_LEADER_OR_FOLLOWER', 'the reader is sent away', { reads })
    harness.require(reads.at(-1) === 'NONE', 'L10: a reader that comes back is served', { reads })
    clients.stop()
  },
}
