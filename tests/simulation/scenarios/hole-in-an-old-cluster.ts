import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson: 'S22: a log with a hole is not served, although the controller tracks no directories.',
  script: holeScript(443, { features: ['metadata.version=14'] }),
  async play(harness) {
    const steps = holes(harness)
    await steps.writeSegments('a', 'b', 'c')
    await steps.killAfter(2)
    steps.deleteSecondSegment()
    await steps.startInTurn(1, 2)
    await steps.untilWhole()
    steps.requireBatches(3)
  },
}
