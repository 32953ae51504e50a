import type { Scenario } from '../world/harness.ts'
import { shortLog, shortLogScript } from '../world/short-log-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S27: the last in-sync replica loses the end of its synced log. It waits for the other replica, ' +
    'which returns with a shorter log. Then it must lead with all intact records, as in Kafka.',
  script: shortLogScript(530, [1, 2]),
  async play(harness) {
    const steps = shortLog(harness)
    await steps.loseEnd(2)
    steps.start(1)
    await steps.untilIn('waitsForReplica')
    steps.start(2)
    await steps.requireLeads('S27', 3)
    await steps.untilWhole()
  },
}
