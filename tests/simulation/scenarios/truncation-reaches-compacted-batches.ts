import { startInGapScript } from '../world/compacted-setup.ts'
import { cutCompactedBatches } from '../world/cut-compacted-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'I4: a follower truncates to its outdated high watermark, because its leader cannot compare the ' +
    "logs. The cleaner has removed a producer's last batch below that offset, so the follower knows " +
    'only an earlier one. It must know the newest one again when it is in sync.',
  script: startInGapScript(482),
  play: (harness) => cutCompactedBatches(harness, harness.cluster.kill),
}
