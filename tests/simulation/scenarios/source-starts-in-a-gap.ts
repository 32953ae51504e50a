import { backUp } from '../faults/file-changes.ts'
import { leaveStartInGap, startInGapScript, topic, valuesOn } from '../world/compacted-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27, P4: an old copy of the last replica ends in uncommitted records, between the log start of ' +
    'its source and the first batch there. It must not keep them before the records that it copies.',
  script: startInGapScript(471),
  async play(harness) {
    const { last, until, stop, start, startInTurn, restore } = holes(harness)
    await leaveStartInGap(harness)
    const backup = backUp(last)
    start(1)
    await until('broker 1 is in sync', () => harness.partition(topic).isr.includes(1))
    await stop(3)
    harness.cluster.kill(last)
    restore(backup)
    await startInTurn(3, 1)
    const values = ['never committed', 'last'].flatMap((key) => valuesOn(last, key))
    harness.require(values.join() === 'h', 'it has only the committed records', { values })
    start(2)
  },
}
