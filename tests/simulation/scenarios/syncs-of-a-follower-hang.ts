import type { Scenario } from '../world/harness.ts'
import { hangSyncsOf, syncedScript, writePastSlowDisk } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L11: the syncs of a follower hang. It goes on fetching, so it never lags, but it must leave the ISR.',
  script: syncedScript(1131),
  play: (harness) => writePastSlowDisk(harness, 3, hangSyncsOf(harness, 3)),
}
