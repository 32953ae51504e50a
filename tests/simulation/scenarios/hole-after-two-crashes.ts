import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson: 'S22: segments that a start has recovered are checkpointed as soon as rolled ones.',
  script: holeScript(443),
  async play(harness) {
    const steps = holes(harness)
    await steps.writeSegments('a')
    await harness.pass(6_000)
    await steps.writeSegments('b', 'c')
    harness.cluster.kill(steps.last)
    await steps.startInTurn(1)
    await steps.untilWhole()
    await steps.killAfter(2)
    steps.deleteSecondSegment()
    await steps.startInTurn(1, 2)
    await steps.restart()
    steps.requireBatches(3)
  },
}
