import { retireDisk } from '../faults/file-changes.ts'
import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S27: the operator moves the folder of the last in-sync replica to another log directory, and ' +
    'retires the old one. No byte is lost, so the replica must lead again, as in Kafka.',
  script: movingScript(534, [1, 2], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { until, untilWhole, write, stop, start } = restarts(harness)
    const last = harness.node(1)
    await write('a')
    await mover(harness).move(1)
    await stop(2)
    await write('b')
    await stop(1)
    retireDisk(harness.cluster, last, last.directories[1]!.path)
    harness.checker.restored(last)
    start(2)
    await until('broker 2 runs', () => harness.isUnfenced(harness.node(2)))
    start(1)
    await harness.waitFor(30_000, 'S27: it leads', () => harness.partition().leader === 1)
    await untilWhole()
    harness.require(harness.entries(last).length === 2, 'it has all records')
  },
}
