import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the segment is put back while the other replica is stopped. The log is still in the lost ' +
    'directory, so its broker must ask that replica, also after a clean stop.',
  script: holeScript(443),
  async play(harness) {
    const steps = holes(harness)
    await steps.writeSegments('a', 'b', 'c')
    await steps.killAfter(2)
    const segment = steps.deleteSecondSegment()
    await steps.startInTurn(1)
    harness.cluster.kill(steps.last)
    steps.last.disk.putBack(segment)
    harness.checker.restored(steps.last)
    await steps.startInTurn(1)
    await steps.stop(1)
    await steps.startInTurn(1, 2)
    await steps.untilWhole()
    steps.requireBatches(3)
  },
}
