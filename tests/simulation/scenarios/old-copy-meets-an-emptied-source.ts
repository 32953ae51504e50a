import type { FileChange } from '../faults/file-changes.ts'
import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: the only other replica has begun anew and has no record yet, so it knows no epoch and ' +
    'cannot prove an old copy outdated. The operator must not leave such a copy on the last replica.',
  script: holeScript(481, { config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const { last, write, untilWhole, deleteBefore, stop, start } = holes(harness)
    async function change(...changes: FileChange[]) {
      const stops = [2, 1]
      harness.faults.perform({ do: 'changeFiles', node: 1, stops, how: 'kill', changes, seed: 1 })
      await harness.pass(30_000)
      await untilWhole()
    }
    await write('a')
    // The operator keeps a backup from this stop.
    await change()
    await stop(2)
    await write('b')
    await deleteBefore(last, 2)
    start(2)
    await untilWhole()
    await change('restoreAll')
    const end = harness.replica(last).log?.endOffset()
    harness.require(end === 2, 'the log ends where it did', { end })
  },
}
