import type { Scenario } from '../world/harness.ts'
import { hangSyncsOf, syncedScript, writePastSlowDisk } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L11: the syncs of a leader hang, while its followers sync the records. It must hand over to one of them.',
  script: syncedScript(1132),
  play: (harness) => writePastSlowDisk(harness, 1, hangSyncsOf(harness, 1)),
}
