import { configure } from '../world/elr-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the segment is put back, and the other replica stays away. With unclean elections, the ' +
    'whole log leads, as it would with its hole.',
  script: holeScript(443),
  async play(harness) {
    const steps = holes(harness)
    await steps.writeSegments('a', 'b', 'c')
    await steps.killAfter(2)
    const segment = steps.deleteSecondSegment()
    await steps.startInTurn(1)
    await configure(harness, 'unclean.leader.election.enable', 'true')
    harness.cluster.kill(steps.last)
    steps.last.disk.putBack(segment)
    harness.checker.restored(steps.last)
    steps.start(1)
    await steps.until('broker 1 leads', () => harness.partition().leader === 1)
    steps.requireBatches(3)
  },
}
