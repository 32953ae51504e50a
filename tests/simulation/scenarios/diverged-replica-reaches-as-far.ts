import { bestFirst, holders } from '../faults/replica-logs.ts'
import type { Scenario } from '../world/harness.ts'
import { restarts, shortRetentionScript } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S22: a former leader reaches the committed end with an uncommitted record, and the replica ' +
    'that had the committed one has no records left. The operator must elect the second.',
  script: shortRetentionScript(472),
  async play(harness) {
    const { checker } = harness
    const { until, write, killWithUncommitted } = restarts(harness)
    await write('a')
    await killWithUncommitted()
    await until('broker 3 has no records', () => harness.entries(harness.node(3)).length === 0)
    const of = harness.replica(harness.node(2))
    const whole = holders(checker, harness.node(2), { of, state: harness.partition() })
    const order = bestFirst(checker, of, [1, 3], whole)
    harness.require(order[0] === 3, 'the replica with the committed record comes first', { order })
  },
}
