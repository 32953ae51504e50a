import { leaveStartInGap, startInGapScript, topic, valuesOn } from '../world/compacted-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P4: the log of the leader has begun anew in a gap of compaction, so it knows no epoch before ' +
    'its first batch. A former leader whose log ends in that gap must drop its uncommitted records.',
  script: startInGapScript(470),
  async play(harness) {
    const { until, start } = restarts(harness)
    await leaveStartInGap(harness)
    start(1)
    await until('broker 1 is in sync', () => harness.partition(topic).isr.includes(1))
    const values = valuesOn(harness.node(1), 'never committed')
    harness.require(values.length === 0, 'P4: the uncommitted records are gone', { values })
    start(2)
  },
}
