import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson: 'S22: the last replica leads again when its segment is put back.',
  script: holeScript(443),
  async play(harness) {
    const steps = holes(harness)
    await steps.writeSegments('a', 'b', 'c')
    await steps.killAfter(2)
    const segment = steps.deleteSecondSegment()
    await steps.startInTurn(1, 2)
    await steps.stop(1)
    steps.last.disk.putBack(segment)
    harness.checker.restored(steps.last)
    steps.start(1)
    await steps.untilWhole()
    steps.requireBatches(3)
  },
}
