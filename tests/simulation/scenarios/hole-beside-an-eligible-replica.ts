import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the last leader lacks a segment, and starts while an eligible replica is stopped. ' +
    'That one leads later, so the log must not keep its hole and join the ISR with it.',
  script: holeScript(442),
  async play(harness) {
    const steps = holes(harness)
    await steps.writeSegments('a', 'b', 'c')
    await steps.stop(2)
    await steps.killAfter()
    steps.deleteSecondSegment()
    await steps.startInTurn(1)
    harness.require(harness.partition().elr.includes(2), 'broker 2 is eligible')
    steps.start(2)
    await steps.untilWhole()
    steps.requireBatches(3)
  },
}
