import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the simulated operator removes the oldest segment of the last in-sync replica after a ' +
    'clean stop, and follows the message of its broker.',
  script: holeScript(502, { config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const { last, writeSegments, untilWhole, requireBatches } = holes(harness)
    await writeSegments('a', 'b')
    const changes = ['deleteSegment' as const]
    harness.faults.perform({
      do: 'changeFiles',
      node: 1,
      stops: [2, 1],
      how: 'stop',
      changes,
      seed: 1,
    })
    await harness.pass(30_000)
    await untilWhole()
    harness.require(String(last.endedBy).includes('oldest segments'), 'the broker has refused')
    requireBatches(2)
  },
}
