import type { Scenario } from '../world/harness.ts'
import { JOB_MS, threadsScript, writeValue } from '../world/threads-setup.ts'

const THREAD_BYTES = 100_000
const [usual, large] = [Buffer.alloc(THREAD_BYTES / 10), Buffer.alloc(2 * THREAD_BYTES)]

const script = threadsScript(139, { count: 4 })
script.shape.threads!.threadBytesMax = THREAD_BYTES

export const scenario: Scenario = {
  lesson:
    'W13: four connections each write a batch that decompresses to more than all threads may hold at once. They ' +
    'are validated one after the other. Meanwhile, a usual batch gets one of the idle threads.',
  script,
  async play(harness) {
    await harness.within(9_000, 'the topic is created', harness.createTopic('bulk', 1, [[1, 2, 3]]))
    await harness.pass(500)
    let stored = 0
    const writes = [1, 2, 3, 4].map(async (at) => {
      const offset = await writeValue(harness.client(`bulk ${at}`), large)
      if (typeof offset === 'number') stored++
    })
    // The first job of each batch only finds that it is large.
    await harness.pass(1.25 * JOB_MS)
    const beside = writeValue(harness.client('neighbour'), usual)
    await harness.within(1.25 * JOB_MS, 'W13: a usual batch passes the large ones', beside)
    harness.require(stored === 1, 'W13: one large batch is decompressed at a time', { stored })
    await harness.within(9_000, 'all writes end', Promise.all(writes))
    harness.require(stored === writes.length, 'W13: large batches are stored', { stored })
  },
}
