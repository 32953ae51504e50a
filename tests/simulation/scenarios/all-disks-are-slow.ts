import type { Scenario } from '../world/harness.ts'
import { delayEachSync, syncedScript } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L11: each sync takes about three seconds on all brokers. The leader is the last to finish, but the ' +
    'others would be no better, so it keeps its partition.',
  script: syncedScript(1136, 1),
  async play(harness) {
    await harness.write(5_000, ['before'])
    const { partitionEpoch } = harness.partition()
    const heals = [1, 2, 3].map((id) => delayEachSync(harness, id, id === 1 ? 3_800 : 3_000))
    for (const value of ['one', 'two', 'three']) {
      const writing = harness.send([value])
      await harness.pass(4_500)
      harness.require(harness.partition().partitionEpoch === partitionEpoch, 'L11: the ISR stays')
      const { acked } = await harness.within(5_000, 'the write is answered', writing)
      harness.require(acked, 'the write is acknowledged')
    }
    for (const heal of heals) heal()
  },
}
