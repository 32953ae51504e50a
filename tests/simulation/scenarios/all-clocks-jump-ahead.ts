import {
  clockScript,
  DAY_MS,
  DOUBT_MS,
  idleGroup,
  logStarts,
  stepClocks,
} from '../world/clock-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'S31: all clocks jump 30 days ahead for 6 s, as after a wrong response of a time server. In Kafka, ' +
    'records and offsets are gone. They must stay. Then the clocks jump for good, as when a site has ' +
    'slept, or its clocks were behind. The data must expire ten minutes later.',
  script: clockScript(442),
  async play(harness) {
    await harness.write(20_000, ['a', 'b'])
    const group = await idleGroup(harness)
    await group.commit()
    await harness.waitFor(5_000, 'the records are read', harness.clients.isRead)
    stepClocks(harness, [1, 2, 3], 30 * DAY_MS)
    await harness.pass(6_000)
    stepClocks(harness, [1, 2, 3], -30 * DAY_MS)
    await harness.pass(2_000)
    harness.require(logStarts(harness) === '0,0,0', 'S31: the records stay')
    harness.require(await group.hasOffset(), 'S31: the offset stays')

    stepClocks(harness, [1, 2, 3], 30 * DAY_MS)
    await harness.waitFor(DOUBT_MS, 'S31: the records expire', () => logStarts(harness) === '2,2,2')
    await harness.pass(35_000)
    harness.require(!(await group.hasOffset()), 'S31: the offset expires')
    // The clocks of the clients have not moved.
    stepClocks(harness, [1, 2, 3], -30 * DAY_MS)
  },
}
