import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson: 'S22: a summary from before a crash does not tell the epochs of later records.',
  script: holeScript(443),
  async play(harness) {
    const steps = holes(harness)
    await steps.writeSegments('a', 'b', 'c')
    await steps.restart()
    await steps.write('d')
    await harness.pass(600)
    await steps.killAfter(2)
    steps.deleteSecondSegment()
    await steps.startInTurn(1, 2)
    await steps.restart()
    steps.requireBatches(4)
  },
}
