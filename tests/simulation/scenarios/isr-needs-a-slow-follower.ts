import { hangSyncs } from '../world/hanging-syncs-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { syncedScript } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L11: a follower has left the ISR because of its disk, and then the other one dies. It rejoins at once, ' +
    'because writes would be rejected without it.',
  script: syncedScript(1139, 1),
  async play(harness) {
    const isr = () => harness.partition().isr.toSorted().join()
    await harness.write(5_000, ['before'])
    const hangEnds = hangSyncs(harness, [harness.node(3)], 4_000)
    await harness.write(4_000, ['without the slow one'])
    await hangEnds()
    harness.require(isr() === '1,2', 'L11: the replica leaves the ISR')
    harness.act({ do: 'kill', node: 2, forMs: 40_000 })
    await harness.waitFor(13_000, 'L11: a replica that is needed rejoins', () => isr() === '1,3')
    await harness.write(2_000, ['without the dead one'])
  },
}
