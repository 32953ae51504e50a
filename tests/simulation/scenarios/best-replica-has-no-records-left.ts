import type { Scenario } from '../world/harness.ts'
import { restarts, shortRetentionScript } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S28: all records of one replica are deleted, and an outdated replica still has old ones. ' +
    '`samsa elect` must choose by the ends of the logs, not by their records.',
  script: shortRetentionScript(441),
  async play(harness) {
    const { cluster } = harness
    const { until, write, stop, start, loseLeader, requireElects } = restarts(harness)
    await write('a')
    await stop(2)
    await write('b')
    await until('broker 3 has no records', () => harness.entries(cluster.node(3)).length === 0)
    await loseLeader()
    await requireElects(3)
    start(1)
  },
}
