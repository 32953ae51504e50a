import type { Scenario } from '../world/harness.ts'
import { restarts, shortRetentionScript } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S28: a former leader reaches the committed end with an uncommitted record, and the replica ' +
    'that had the committed one has no records left. `samsa elect` must elect the second.',
  script: shortRetentionScript(472),
  async play(harness) {
    const { until, write, killWithUncommitted, start, loseLeader, requireElects } =
      restarts(harness)
    await write('a')
    await killWithUncommitted()
    await until('broker 3 has no records', () => harness.entries(harness.node(3)).length === 0)
    await loseLeader()
    await requireElects(3)
    start(2)
  },
}
