import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'
import { registerAgain } from '../world/second-process-setup.ts'

export const scenario: Scenario = {
  lesson:
    'N6, N7: a broker resumes, so it is unfenced before its first heartbeat. A second process with ' +
    'its id and other directories asks to be registered just then. It must be refused.',
  script: quietScript(437, {
    controllers: 1,
    partitions: 8,
    config: { 'internal.slice.partitions': '2' },
  }),
  async play(harness) {
    const { cluster } = harness
    const { until, stopAll, start } = restarts(harness)
    const first = cluster.node(1)
    await stopAll()
    harness.intercept(({ what, from }) => what === 'BrokerHeartbeat' && from === 1)
    start(1, 2, 3, 4)
    await until('broker 1 resumes', () => harness.isUnfenced(first))
    const error = await registerAgain(harness, first)
    harness.require(error === 'DUPLICATE_BROKER_REGISTRATION', 'it is refused', { error })
  },
}
