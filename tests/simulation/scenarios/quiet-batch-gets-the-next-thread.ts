import type { Scenario } from '../world/harness.ts'
import { INLINE_BYTES, threadsScript, writeValue } from '../world/threads-setup.ts'

const [PRODUCERS, JOB_MS] = [8, 50]
const script = threadsScript(142)
script.shape.threads!.jobMs = [JOB_MS, JOB_MS]

export const scenario: Scenario = {
  lesson:
    'W10: producers keep the only thread busy with batches that are small on the wire. What they ' +
    'decompress to counts as their cost, so the batch of a quiet producer goes first.',
  script,
  async play(harness) {
    await harness.within(9_000, 'the topic is created', harness.createTopic('bulk', 1, [[1]]))
    await harness.pass(500)
    let isOver = false
    const flood = Array.from({ length: PRODUCERS }, async (_, index) => {
      const producer = harness.client(`flood ${index}`)
      while (!isOver) await writeValue(producer, Buffer.alloc(200_000), { compression: 'gzip' })
    })
    await harness.pass(2 * PRODUCERS * JOB_MS)
    const writing = writeValue(harness.client('quiet'), Buffer.alloc(10 * INLINE_BYTES))
    await harness.within(3 * JOB_MS, 'W10: a quiet producer gets the next thread', writing)
    isOver = true
    await harness.within(9_000, 'the flood ends', Promise.all(flood))
  },
}
