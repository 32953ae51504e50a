import { clockScript, DAY_MS, logStarts, stepClocks } from '../world/clock-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = clockScript(443)
script.shape.config['log.retention.check.interval.ms'] = '100'

export const scenario: Scenario = {
  lesson:
    'S31: a node starts with a clock that is 8 days ahead, so it sees no jump. At ' +
    'first, no node tells its time. The other clocks must keep the records on all replicas ' +
    'while that node leads the partition.',
  script,
  async play(harness) {
    const { write, stop, stopAll, start, untilWhole } = restarts(harness)
    await write('a', 'b')
    for (const wrong of [1, 2]) {
      await stopAll()
      stepClocks(harness, [wrong], 8 * DAY_MS)
      harness.intercept(
        ({ what }) => what.startsWith('DescribeVersion') || what.startsWith('Envelope'),
      )
      start(1, 2, 3)
      await untilWhole()
      // A leader hands over to the first of the other replicas.
      while (harness.partition().leader !== wrong) {
        const { leader } = harness.partition()
        await stop(leader)
        start(leader)
        await untilWhole()
      }
      await harness.pass(2_000)
      harness.intercept(() => false)
      await harness.pass(20_000)
      harness.require(logStarts(harness) === '0,0,0', 'S31: the records stay', { wrong })
      stepClocks(harness, [wrong], -8 * DAY_MS)
    }
  },
}
