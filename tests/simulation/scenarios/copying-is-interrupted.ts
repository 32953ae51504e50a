import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: a power cut takes the records of the last in-sync replica. Its broker starts, and is ' +
    'stopped before it has copied them. That clean stop proves nothing, so the next start asks again.',
  script: replicaScript(413, [1, 2, 3], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilLeads, untilWhole, write, stop, start, cutPowerAfter } = restarts(harness)
    const last = cluster.node(1)
    await write('a', 'b')
    await cutPowerAfter(2, 3)

    let hasAsked = false
    harness.intercept(({ what }) => {
      hasAsked ||= what === 'ReadReplicas'
      return what === 'ReadReplicas'
    })
    start(1)
    await until('broker 1 asks', () => hasAsked)
    await stop(1)
    harness.intercept(() => false)
    last.isSuspect = true
    start(1)
    await untilLeads(1)
    harness.require(harness.replica(last).log?.endOffset() === 2, 'it has all records')
    await untilWhole()
  },
}
