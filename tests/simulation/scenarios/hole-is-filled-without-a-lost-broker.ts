import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the last in-sync replica lacks a segment, and one broker stays away. The third replica ' +
    'has the whole log, so the partition need not wait.',
  script: holeScript(445, { replicas: [1, 2, 3], config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const steps = holes(harness)
    await steps.writeSegments('a', 'b', 'c')
    await steps.killAfter(2, 3)
    steps.deleteSecondSegment()
    await steps.startInTurn(2, 1)
    await steps.until('broker 1 leads', () => harness.partition().leader === 1)
    steps.requireBatches(3)
  },
}
