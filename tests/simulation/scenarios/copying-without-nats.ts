import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: a power cut takes the records of the last in-sync replica. NATS goes down while its ' +
    'broker asks the others. They still run, so it must ask again when NATS is back.',
  script: quietScript(416, {
    controllers: 1,
    replicas: [1, 2, 3],
    nats: { maxPayload: 1024 * 1024 },
    config: { 'min.insync.replicas': '1' },
  }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilLeads, untilWhole, write, start, cutPowerAfter } = restarts(harness)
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
    cluster.network.serverDown()
    harness.intercept(() => false)
    await harness.pass(6_000)
    cluster.network.serverUp()
    await untilLeads(1)
    harness.require(harness.replica(last).log?.endOffset() === 2, 'it has all records')
    await untilWhole()
  },
}
