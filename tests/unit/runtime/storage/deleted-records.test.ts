/**
 * Records that an acknowledged DeleteRecords removed do not come back, and their producers stay
 * known (P23, I1).
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { seededRandom } from '../../../simulation/world/random.ts'
import { put } from './compacted.ts'
import { simulatedStorage } from './simulated-storage.ts'
import { logConfig, of, topicId } from './support.ts'

for (const end of ['kill', 'cutPower'] as const) {
  test(`the log start moves to a segment that was just rolled: ${end}`, async () => {
    const storage = simulatedStorage(seededRandom(1), logConfig)
    const log = (await storage.start()).create(of, topicId, logConfig)
    for (let each = 0; each < 4; each++) {
      put(
        log,
        { [`key ${each}`]: 'value' },
        { producerId: each, producerEpoch: 0, baseSequence: 0 },
      )
    }
    await storage.until(log.flush())
    log.roll()
    put(log, { last: 'value' })
    log.advanceStartOffset(4)
    // The answer to DeleteRecords leaves in the next turn of the event loop. The sync of the rolled
    // segment takes longer.
    await storage[end]()
    const again = (await storage.start()).get(of)
    assert.is(again?.startOffset(), 4)
    assert.equal(
      again?.producers().map(({ producerId }) => producerId),
      [0, 1, 2, 3],
    )
  })
}

test.run()
