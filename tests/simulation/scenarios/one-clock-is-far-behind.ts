import { clockScript, DAY_MS, logStarts, stepClocks } from '../world/clock-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = clockScript(446)
script.workload.topics[0]!.configs = {
  'retention.ms': '30000',
  'message.timestamp.type': 'LogAppendTime',
}

export const scenario: Scenario = {
  lesson:
    'S31: a leader whose clock is 8 days behind stamps two records, and restarts with that clock. The ' +
    'next leader must neither take the records for 8 days old, nor wait 8 days until it deletes them.',
  script,
  async play(harness) {
    const { write, stop, start, untilLeads, untilWhole } = restarts(harness)
    await harness.pass(3_000)
    stepClocks(harness, [1], -8 * DAY_MS)
    const dueMs = harness.scheduler.now() + 30_000
    await write('a', 'b')
    await stop(1)
    await untilLeads(2)
    start(1)
    await untilWhole()
    await harness.pass(dueMs - 2_000 - harness.scheduler.now())
    harness.require(logStarts(harness) === '0,0,0', 'S31: the records stay')
    await harness.waitFor(6_000, 'S31: the records expire', () => logStarts(harness) === '2,2,2')
    stepClocks(harness, [1], 8 * DAY_MS)
  },
}
