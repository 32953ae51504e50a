import { configure } from '../world/elr-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { shortLog, shortLogScript } from '../world/short-log-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S28: the last in-sync replica loses the end of its synced log, and the other replica is stopped. ' +
    'When the topic allows unclean elections, the replica must lead without a restart.',
  script: shortLogScript(531, [1, 2]),
  async play(harness) {
    const steps = shortLog(harness)
    await steps.loseEnd(2)
    steps.start(1)
    await steps.untilIn('waitsForReplica')
    await configure(harness, 'unclean.leader.election.enable', 'true')
    await steps.requireLeads('S28', 3)
    steps.start(2)
    await steps.untilWhole()
  },
}
