import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the last leader lacks a segment, and starts while the other replica is down after a ' +
    'crash. It must not lead without these records, and copies them at its next start.',
  script: holeScript(443),
  async play(harness) {
    const steps = holes(harness)
    await steps.writeSegments('a')
    // The checkpoint that lists the new folder comes before the other segments.
    await harness.pass(6_000)
    await steps.writeSegments('b', 'c')
    await steps.killAfter(2)
    steps.deleteSecondSegment()
    await steps.startInTurn(1, 2)
    harness.require(harness.partition().leader !== 1, 'the log with the hole does not lead')
    await steps.restart()
    steps.requireBatches(3)
  },
}
