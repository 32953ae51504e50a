import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the segment is put back while the other replica is stopped. The advised restart must ask ' +
    'that replica, although it follows a clean stop.',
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
    await steps.startInTurn(1, 2)
    await steps.restart()
    steps.requireBatches(3)
  },
}
