import { bestFirst } from '../faults/change-files.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = quietScript(441, {
  controllers: 1,
  replicas: [1, 2, 3],
  config: { 'log.retention.check.interval.ms': '1000' },
})
script.workload.topics[0]!.configs = { 'retention.ms': '5000' }

export const scenario: Scenario = {
  lesson:
    'S22: all records of one replica are deleted, and an outdated replica still has old ones. ' +
    'For an unclean election, the operator must choose by the ends of the logs, not by their ' +
    'records.',
  script,
  async play(harness) {
    const { cluster, checker } = harness
    const { until, write, stop } = restarts(harness)
    await write('a')
    await stop(2)
    await write('b')
    await until('broker 3 has no records', () => harness.entries(cluster.node(3)).length === 0)
    const order = bestFirst(checker, harness.row(cluster.node(1)), [2, 3])
    harness.require(order[0] === 3, 'the replica with the committed end comes first', { order })
  },
}
