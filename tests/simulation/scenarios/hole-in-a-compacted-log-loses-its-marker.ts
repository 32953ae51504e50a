import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson: 'S22: a compacted log is copied after the operator has deleted the marker, as advised.',
  script: holeScript(445, { replicas: [1, 2, 3], config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    const steps = holes(harness)
    const { last } = steps
    await steps.writeSegments('a', 'b', 'c')
    await steps.stop(3, 2, 1)
    last.disk.writeFile(
      `${last.directory}/cleaner-offset-checkpoint`,
      Buffer.from('0\n1\nfirst 0 0\n'),
    )
    last.disk.syncAll()
    steps.deleteSecondSegment()
    await steps.startInTurn(2)
    let why = ''
    last.mayRefuse = (error) => {
      why = String(error)
    }
    harness.cluster.start(last)
    await steps.until('broker 1 gives up', () => why.includes('delete') && last.end === undefined)
    steps.remove(last, /samsa_unchecked/)
    await steps.startInTurn(1)
    await steps.until('broker 1 leads', () => harness.partition().leader === 1)
    steps.requireBatches(3)
  },
}
