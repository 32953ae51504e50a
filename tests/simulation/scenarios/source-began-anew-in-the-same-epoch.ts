import { backUp } from '../faults/file-changes.ts'
import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27, I1: an old copy of the last replica ends exactly where its source has begun anew. The ' +
    'source goes on in the same epoch, so the logs do not differ, and the copy must keep its producers.',
  script: holeScript(472, { config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const steps = holes(harness)
    const { last, write, untilWhole, deleteBefore, killAfter, stop, start } = steps
    await stop(2)
    await write('a')
    const backup = backUp(last)
    await deleteBefore(last, 1)
    start(2)
    await untilWhole()
    await write('b')
    await killAfter(2)
    steps.restore(backup)
    await steps.startInTurn(2, 1)
    const epoch = harness.replica(last).log?.epochAt(0)
    harness.require(epoch === 0, 'the log has not begun anew', { epoch })
  },
}
