import type { Scenario } from '../world/harness.ts'
import { shortLog, shortLogScript } from '../world/short-log-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S28: a damaged last replica waits for a broker that is gone for good. The operator unregisters ' +
    'that broker, as advised. The replica must then lead, since it has the best log.',
  script: shortLogScript(532, [1, 2, 3]),
  async play(harness) {
    const steps = shortLog(harness)
    await steps.loseEnd(2, 3)
    steps.start(1, 2)
    await steps.untilIn('waitsForReplica')
    await harness.pass(5_000)
    harness.require(harness.partition().leader < 0, 'it waits for broker 3')
    harness.act({ do: 'unregisterBroker', node: 3 })
    await steps.requireLeads('S28', 3)
    steps.start(3)
    await steps.untilWhole()
  },
}
