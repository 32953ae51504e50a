import { calmCheck, DiskError } from '../world/disk.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = quietScript(443, { controllers: 1, replicas: [1, 2] })
script.workload.topics[0]!.configs = { 'segment.ms': '100' }

export const scenario: Scenario = {
  lesson:
    'S22: a follower that fails just before it sets a compacted log aside finds the hole again.',
  script,
  async play(harness) {
    const { cluster, checker } = harness
    const { until, untilWhole, write, stop, start } = restarts(harness)
    const [last, other] = [cluster.node(1), cluster.node(2)]
    for (const value of ['a', 'b', 'c']) {
      await write(value)
      await harness.pass(200)
    }
    await stop(1)
    // This line marks the log as compacted.
    const cleaned = Buffer.from('0\n1\nfirst 0 0\n')
    last.disk.writeFile(`${last.directory}/cleaner-offset-checkpoint`, cleaned)
    last.disk.syncAll()
    last.disk.wipe(harness.entries(last)[1]!.file)
    last.isSuspect = true
    checker.lost(last.id)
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
    harness.require(harness.entries(last).length === harness.entries(other).length, 'it is whole')
  },
}
