import { clockScript, DAY_MS, logStarts, stepClocks } from '../world/clock-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = clockScript(444, { controllers: 1, link: 'tcp' })
script.workload.topics[0]!.configs = { 'retention.ms': '90000', 'min.insync.replicas': '1' }

export const scenario: Scenario = {
  lesson:
    'S31: a broker and the only controller start with clocks that are 8 days ahead. The leader learns ' +
    'the time from the other brokers, and keeps the records. When these are too old by all clocks, ' +
    'it deletes them without a delay, although the clocks still differ.',
  script,
  async play(harness) {
    const { write, stop, stopAll, start, untilWhole } = restarts(harness)
    await write('a', 'b')
    const dueMs = harness.scheduler.now() + 90_000
    // Only broker 1 stays eligible.
    await stop(3, 2)
    await stopAll()
    stepClocks(harness, [1, 4], 8 * DAY_MS)
    start(1, 2, 3, 4)
    await untilWhole()
    harness.require(harness.partition().leader === 1, 'the leader has a wrong clock')
    await harness.pass(dueMs - 2_000 - harness.scheduler.now())
    harness.require(logStarts(harness) === '0,0,0', 'S31: the records stay')
    await harness.waitFor(5_000, 'S31: the records expire', () => logStarts(harness) === '2,2,2')
    stepClocks(harness, [1, 4], -8 * DAY_MS)
  },
}
