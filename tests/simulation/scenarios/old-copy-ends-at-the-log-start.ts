import { backUp } from '../faults/file-changes.ts'
import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27, P4: an old copy of the last replica ends in an uncommitted record, exactly where the log ' +
    'of its source starts. It must not keep that record before the ones that it copies.',
  script: holeScript(462, { config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const steps = holes(harness)
    const { last, untilWhole, write, killWithUncommitted, deleteBefore, killAfter } = steps
    await write('a')
    await killWithUncommitted()
    const backup = backUp(last)
    steps.start(1)
    await untilWhole()
    await write('b')
    await deleteBefore(harness.node(2), 2)
    await killAfter(2)
    steps.restore(backup)
    await steps.startInTurn(2, 1)
  },
}
