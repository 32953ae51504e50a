import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P4: a former leader ends in an uncommitted record, exactly where the log of the leader starts ' +
    'with a new epoch. The leader has deleted its own record there, and must still know its epoch.',
  script: holeScript(449, { config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const { untilWhole, write, killWithUncommitted, deleteBefore, stop, start } = holes(harness)
    await write('a')
    await killWithUncommitted()
    await stop(2)
    start(2)
    await write('b')
    await deleteBefore(harness.node(2), 2)
    start(1)
    await untilWhole()
  },
}
