import type { Scenario } from '../world/harness.ts'
import { delayEachSync, PARTITIONS, widelySyncedScript } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L11: no single sync of a broker takes two seconds, but a first write needs several, and its many ' +
    'partitions wait for each other.',
  script: widelySyncedScript(1138),
  async play(harness) {
    const heal = delayEachSync(harness, 3, 1_500)
    const writes = PARTITIONS.map((partition) => harness.send([`${partition}`], partition))
    const outcomes = await harness.within(
      6_000,
      'L11: writes do not wait for a slow disk',
      Promise.all(writes),
    )
    harness.require(
      outcomes.every(({ acked }) => acked),
      'the writes are acknowledged',
    )
    heal()
  },
}
