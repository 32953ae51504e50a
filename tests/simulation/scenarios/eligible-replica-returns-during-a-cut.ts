import { CUT_OFF, dependOnOneBroker, loyalScript } from '../world/cut-off-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L10: a leader is the only member of its ISR, and a stopped broker is eligible. The leader is cut off, ' +
    'and that broker returns and is elected. The leader still takes it for fenced, but must send readers to it.',
  script: loyalScript(1054, { brokers: 4, controllers: 1 }),
  async play(harness) {
    const { cluster } = harness
    const clients = await dependOnOneBroker(harness)
    clients.stop()
    const followers = clients.shared().replicas.slice(1).map(cluster.node)
    for (const node of followers) {
      cluster.stop(node)
      await harness.waitFor(20_000, 'the follower stops', () => node.end === undefined)
    }
    const eligible = followers.at(-1)!
    harness.require(`${clients.shared().elr}` === `${eligible.id}`, 'one replica is eligible')
    await harness.pass(2_000)
    harness.act({ do: 'isolate', node: clients.broker.id, forMs: 60_000 })
    harness.start(eligible)
    await harness.waitFor(20_000, 'it is elected', () => clients.shared().leader === eligible.id)
    await harness.waitFor(20_000, 'the leader notices the cut', () => clients.logged(CUT_OFF) > 0)
    const read = await harness.within(2_000, 'the broker responds', clients.readAtEnd('reader'))
    harness.require(read === 'NOT_LEADER_OR_FOLLOWER', 'L10: the reader is sent away', { read })
  },
}
