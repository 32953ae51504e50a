import { calmCheck, DiskError } from '../world/disk.ts'
import type { Scenario } from '../world/harness.ts'
import { holeScript, holes } from '../world/hole-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: a follower that fails just before it sets a compacted log aside finds the hole again.',
  script: holeScript(443),
  async play(harness) {
    const { cluster } = harness
    const steps = holes(harness)
    const { last, until, untilWhole, stop, start } = steps
    await steps.writeSegments('a', 'b', 'c')
    await stop(1)
    // This line marks the log as compacted.
    const cleaned = Buffer.from('0\n1\nfirst 0 0\n')
    last.disk.writeFile(`${last.directory}/cleaner-offset-checkpoint`, cleaned)
    last.disk.syncAll()
    steps.deleteSecondSegment()
    let hasFailed = false
    last.disk.faults.check = (operation, path) => {
      hasFailed ||= operation === 'write' && path.endsWith('/first-0')
      if (hasFailed) throw new DiskError('EIO', path)
    }
    last.mayRefuse = () => {}
    last.offline.add(last.directory)
    cluster.start(last)
    await until('the folder is about to be renamed', () => hasFailed)
    if (last.end !== undefined) cluster.kill(last)
    last.disk.faults.check = calmCheck
    start(1)
    await untilWhole()
    steps.requireBatches(3)
  },
}
