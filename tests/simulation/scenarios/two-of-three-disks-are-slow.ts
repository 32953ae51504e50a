import { hangSyncs } from '../world/hanging-syncs-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { mustTakeOneAck, syncedScript } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L11: the syncs of both followers hang for a while. Without them, the ISR would be too small, so the ' +
    'write waits and nothing changes. A write with acks=1 waits for nobody, even if all disks hang.',
  script: syncedScript(1134, 1),
  async play(harness) {
    await harness.write(5_000, ['before'])
    const { partitionEpoch } = harness.partition()
    for (const ids of [
      [2, 3],
      [1, 2, 3],
    ]) {
      const hangEnds = hangSyncs(harness, ids.map(harness.node), 6_000)
      const writing = harness.send([`waits for ${ids}`])
      await mustTakeOneAck(harness, `waits not for ${ids}`)
      await hangEnds()
      harness.require(harness.partition().partitionEpoch === partitionEpoch, 'L11: the ISR stays')
      await harness.within(1_000, 'the write is answered', writing)
      await harness.pass(1_000)
    }
  },
}
