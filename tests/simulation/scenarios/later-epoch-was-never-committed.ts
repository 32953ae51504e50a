import { replicaScript, type Scenario } from '../world/harness.ts'
import { leaveLaterEpoch } from '../world/later-epoch-setup.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: a leader commits a record of an earlier epoch, writes none of its own, and crashes as the ' +
    'last in-sync replica. Another replica has an uncommitted record of an epoch in between. That ' +
    'log looks newer, but the last replica must keep its own.',
  script: replicaScript(418, [3, 2, 1], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilWhole, start } = restarts(harness)
    const [last, between] = [cluster.node(1), cluster.node(2)]
    await leaveLaterEpoch(harness)
    cluster.kill(last)
    start(2)
    await until('broker 2 runs', () => harness.isUnfenced(between))
    start(1)
    await until('broker 1 runs', () => harness.isUnfenced(last))
    harness.require(harness.entries(last)[4]?.epoch === 0, 'P27: the committed record stays')
    start(3)
    await untilWhole()
  },
}
