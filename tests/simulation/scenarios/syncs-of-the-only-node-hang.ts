import { hangInSmallCluster, smallScript } from '../world/hanging-syncs-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson: 'L9: the syncs of the only node hang, so no metadata is committed. Writes go on.',
  script: smallScript(1),
  play: hangInSmallCluster,
}
