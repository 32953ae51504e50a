import type { Scenario } from '../world/harness.ts'
import { shortLog, shortLogScript } from '../world/short-log-setup.ts'

const script = shortLogScript(481, [1, 2, 3])

export const scenario: Scenario = {
  lesson:
    'S27: over TCP, the last in-sync replica has lost its last record, and cannot copy any. ' +
    'It waits until the others run, sees that their logs are shorter, and leads without an operator.',
  script: { ...script, shape: { ...script.shape, link: 'tcp' } },
  async play(harness) {
    const { loseEnd, start, untilIn, requireLeads, untilWhole } = shortLog(harness)
    await loseEnd(2, 3)
    start(1, 2)
    await untilIn('waitsForReplica')
    await harness.pass(3_000)
    harness.require(harness.partition().leader < 0, 'S22: it waits for broker 3')
    start(3)
    await requireLeads('S27', 3)
    await untilWhole()
  },
}
