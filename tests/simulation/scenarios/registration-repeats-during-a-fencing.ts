import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'M6: a broker resumes, but no answer to its registration arrives, so it serves nothing. Its ' +
    'session ends, and it repeats the registration between two slices of its fencing. That must ' +
    'not cancel the fencing, or the broker would stay a leader and a member of ISRs.',
  script: quietScript(532, {
    controllers: 1,
    partitions: 8,
    config: { 'internal.slice.partitions': '2' },
  }),
  async play(harness) {
    const { until, stopAll, start } = restarts(harness)
    const first = harness.node(1)
    const leaderships = () => harness.cluster.newestImage()?.leaderships(first.id) ?? 0
    let repeat = () => {}
    await stopAll()
    harness.intercept(({ what, from, to, deliver }) => {
      if (what === 'BrokerRegistration' && from === first.id) repeat = deliver
      return what === 'BrokerRegistration answer' && to === first.id
    })
    start(4, 1, 2, 3)
    await until('broker 1 resumes', () => harness.isUnfenced(first))
    const before = leaderships()
    harness.act({ do: 'slowTurns', node: 4, turnMs: 200, forMs: 15_000 })
    await until('its fencing begins', () => leaderships() < before)
    harness.require(harness.isUnfenced(first), 'the fencing has slices left')
    repeat()
    await harness.waitFor(3_000, 'M6: broker 1 is fenced', () => !harness.isUnfenced(first))
    harness.intercept(() => false)
  },
}
