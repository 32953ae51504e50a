import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: the last in-sync replica is restored from a backup that was made while it was stopped. ' +
    'The marker of that clean stop fits its logs, but the broker has run since. It must ask the others.',
  script: replicaScript(414, [1, 2, 3], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilLeads, untilWhole, write, stop, start, remove } = restarts(harness)
    const last = cluster.node(1)
    await write('a')
    await stop(1)
    const backup = last.disk.copy(last.directory)
    start(1)
    await untilWhole()
    await write('b')
    await stop(2, 3, 1)
    remove(last, /-/)
    last.disk.putBack(backup)
    start(2, 3)
    await until('the others run', () => [2, 3].map(cluster.node).every(harness.isUnfenced))
    start(1)
    await untilLeads(1)
    harness.require(harness.replica(last).log?.endOffset() === 2, 'it has all records')
    await untilWhole()
  },
}
