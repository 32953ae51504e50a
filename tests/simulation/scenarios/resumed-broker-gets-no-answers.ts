import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'M6: a broker resumes, but no answer to its registration arrives, so it serves nothing. Its ' +
    'repeated registrations must not renew its session, or it would keep its leaderships for ever.',
  script: quietScript(474, {
    controllers: 1,
    partitions: 8,
    config: { 'internal.slice.partitions': '2' },
  }),
  async play(harness) {
    const { until, stopAll, start } = restarts(harness)
    const first = harness.node(1)
    await stopAll()
    harness.intercept(({ what, to }) => what === 'BrokerRegistration answer' && to === 1)
    start(4, 2, 3)
    await harness.pass(6_000)
    start(1)
    await until('broker 1 resumes', () => harness.isUnfenced(first))
    await harness.until('M6', 'broker 1 is fenced', 10_000, () => !harness.isUnfenced(first))
    harness.intercept(() => false)
  },
}
