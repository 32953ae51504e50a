import { startTransactor } from '../clients/scripted-transactor.ts'
import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: a compacted log has an open transaction at a clean stop, and then loses a segment. Only its ' +
    'summary tells this hole from the work of compaction, so a log that stays open needs one, too.',
  script: holeScript(446, { config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const steps = holes(harness)
    const { last } = steps
    await steps.writeSegments('a', 'b', 'c')
    const transactor = await startTransactor(harness, { id: 'open', protocol: 'raising' })
    await harness.within(9_000, 'the record is stored', transactor.write(0, 'undecided'))
    await steps.stop(2, 1)
    last.disk.writeFile(
      `${last.directory}/cleaner-offset-checkpoint`,
      Buffer.from('0\n1\nfirst 0 0\n'),
    )
    last.disk.syncAll()
    steps.deleteSecondSegment()
    await steps.startInTurn(2, 1)
    await steps.untilWhole()
    steps.requireBatches(4)
    await harness.within(30_000, 'the transaction ends', transactor.end(false))
  },
}
