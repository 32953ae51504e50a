import { clockScript, DAY_MS, DOUBT_MS, idleGroup, stepClocks } from '../world/clock-setup.ts'
import { keyedWriter, valuesOn, withCompacted } from '../world/compacted-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'S31, S15: a coordinator whose clock is 8 days behind stores an offset, and its cleaner first sees a ' +
    'tombstone. When the clock is corrected, both would look 8 days old. They must stay.',
  script: withCompacted(clockScript(445), [1, 2, 3], {
    'segment.ms': '300',
    'message.timestamp.after.max.ms': String(9 * DAY_MS),
  }),
  async play(harness) {
    const { put, roll } = keyedWriter(harness)
    const group = await idleGroup(harness)
    await harness.pass(3_000)
    const coordinator = harness.node('leader of __consumer_offsets-0')
    stepClocks(harness, [coordinator.id], -8 * DAY_MS)
    await group.commit()
    await put('key', 'value')
    await put('key', null)
    await roll(3_000)
    stepClocks(harness, [coordinator.id], 8 * DAY_MS)
    await harness.pass(DOUBT_MS)
    await roll(3_000)
    harness.require(await group.hasOffset(), 'S31: the offset stays')
    const values = valuesOn(coordinator, 'key')
    harness.require(values.length === 1 && values[0] === null, 'S15: the tombstone stays', {
      values,
    })
  },
}
