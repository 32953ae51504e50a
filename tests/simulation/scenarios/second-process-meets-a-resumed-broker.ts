import { errorName } from '../../../transport/protocol/errors.ts'
import { BrokerRegistration } from '../../../transport/schemas/62-broker-registration.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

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
    const { cluster, random } = harness
    const { until, stopAll, start } = restarts(harness)
    const first = cluster.node(1)
    await stopAll()
    harness.intercept(({ what, from }) => what === 'BrokerHeartbeat' && from === 1)
    start(1, 2, 3, 4)
    await until('broker 1 resumes', () => harness.isUnfenced(first))
    const { endpoints, features } = cluster.newestImage()!.brokers().get(1)!
    const request = {
      brokerId: 1,
      clusterId: cluster.clusterId,
      incarnationId: random.uuid(),
      listeners: [...endpoints],
      features: features.map(({ name, min, max }) => ({
        name,
        minSupportedVersion: min,
        maxSupportedVersion: max,
      })),
      rack: null,
      isMigratingZkBroker: false,
      logDirs: [random.uuid()],
      previousBrokerEpoch: -1,
    }
    const asked = first.parts!.broker!.host.controller.call(BrokerRegistration, 4, request, 5_000)
    const error = errorName((await harness.within(6_000, 'it is answered', asked)).errorCode)
    harness.require(error === 'DUPLICATE_BROKER_REGISTRATION', 'it is refused', { error })
  },
}
