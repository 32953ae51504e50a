import { hangSyncs } from '../world/hanging-syncs-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { syncedScript } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L11: the syncs of all brokers hang for three seconds, as on one laptop. Afterwards a follower is often ' +
    'a moment behind the others, as always, and that is no reason to remove it.',
  script: syncedScript(1135, 1),
  async play(harness) {
    await harness.write(5_000, ['before'])
    const { partitionEpoch } = harness.partition()
    harness.act({ do: 'slowSync', node: 3, syncMs: 30, forMs: 20_000 })
    const producer = harness.keepSending(20)
    await hangSyncs(harness, [1, 2, 3].map(harness.node), 3_000)()
    await harness.pass(10_000)
    producer.stop()
    harness.require(harness.partition().partitionEpoch === partitionEpoch, 'L11: the ISR stays')
  },
}
