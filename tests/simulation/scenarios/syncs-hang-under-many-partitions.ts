import { hangSyncs } from '../world/hanging-syncs-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { PARTITIONS, widelySyncedScript } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L11: a producer writes to one partition after the other while the syncs of one broker hang. Only the ' +
    'first write waits for seconds, and all together take less time than with a dead broker.',
  script: widelySyncedScript(1137),
  async play(harness) {
    async function writeInTurn(value: string) {
      for (const partition of PARTITIONS)
        await harness.write(9_000, [`${value} ${partition}`], partition)
    }
    await writeInTurn('before')
    hangSyncs(harness, [harness.node(3)], 30_000)
    const startMs = harness.scheduler.now()
    await writeInTurn('meanwhile')
    const tookMs = harness.scheduler.now() - startMs
    harness.require(tookMs < 6_000, 'L11: not each partition waits for the disk', { tookMs })
  },
}
