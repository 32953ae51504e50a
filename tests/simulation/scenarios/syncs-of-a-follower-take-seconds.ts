import type { Scenario } from '../world/harness.ts'
import { syncedScript, writePastSlowDisk } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L11: each sync of a follower takes three seconds. It catches up between writes, but must not rejoin then.',
  script: syncedScript(1133),
  play: (harness) =>
    writePastSlowDisk(harness, 3, (forMs) =>
      harness.act({ do: 'slowSync', node: 3, syncMs: 3_000, forMs }),
    ),
}
