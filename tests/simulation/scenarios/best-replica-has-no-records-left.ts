import { bestFirst } from '../faults/replica-logs.ts'
import type { Scenario } from '../world/harness.ts'
import { restarts, shortRetentionScript } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: all records of one replica are deleted, and an outdated replica still has old ones. ' +
    'For an unclean election, the operator must choose by the ends of the logs, not by their ' +
    'records.',
  script: shortRetentionScript(441),
  async play(harness) {
    const { cluster, checker } = harness
    const { until, write, stop } = restarts(harness)
    await write('a')
    await stop(2)
    await write('b')
    await until('broker 3 has no records', () => harness.entries(cluster.node(3)).length === 0)
    const order = bestFirst(checker, harness.replica(cluster.node(1)), [2, 3])
    harness.require(order[0] === 3, 'the replica with the committed end comes first', { order })
  },
}
