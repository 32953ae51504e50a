import { startInGapScript } from '../world/compacted-setup.ts'
import { cutCompactedBatches } from '../world/cut-compacted-setup.ts'
import type { Scenario } from '../world/harness.ts'

const script = startInGapScript(483)
// The segments are too large to be merged, so their producer snapshots stay.
script.workload.topics[1]!.configs['internal.segment.bytes'] = '230'

export const scenario: Scenario = {
  lesson:
    'I4: after a power cut, a follower truncates into the compacted part of its log. The snapshot ' +
    "at that offset still knows a producer's batch that the cleaner has removed, and that is right.",
  script,
  play: (harness) => cutCompactedBatches(harness, (node) => harness.cutPower(node, 'kept')),
}
