import type { Scenario } from '../world/harness.ts'
import { holeScript } from '../world/hole-setup.ts'
import { oldestSegment } from '../world/oldest-segment-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the last in-sync replica has lost its oldest segment after a clean stop. Its broker ' +
    'refuses each start, until the operator moves the folder away. It then copies all records.',
  script: holeScript(500, { config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const steps = oldestSegment(harness)
    await steps.writeAndRemove(() => steps.stop(2, 1))
    await steps.startInTurn(2)
    const advice = /move (.*) out of the log director/
    await steps.refusal(advice)
    steps.wipe(await steps.refusal(advice))
    await steps.startInTurn(1)
    await steps.untilWhole()
    steps.requireBatches(3)
  },
}
