import { backUp } from '../faults/file-changes.ts'
import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27, P23: an old copy of the last replica has records that were deleted since. With the ' +
    'missing records, it must also take the log start of its source.',
  script: holeScript(463),
  async play(harness) {
    const { last, write, deleteBefore, killAfter, restore, startInTurn } = holes(harness)
    await write('a')
    await write('b')
    const backup = backUp(last)
    await write('c')
    await deleteBefore(last, 1)
    await killAfter(2)
    restore(backup)
    await startInTurn(2, 1)
    const start = harness.replica(last).log?.startOffset()
    harness.require(start === 1, 'the deleted record stays deleted', { start })
  },
}
