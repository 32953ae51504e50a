import type { Scenario } from '../world/harness.ts'
import { INLINE_BYTES, JOB_MS, threadsScript, writeValue } from '../world/threads-setup.ts'

export const scenario: Scenario = {
  lesson:
    'W13: each thread dies while it validates a batch. The node validates these batches itself, ' +
    'and stores them in their order.',
  script: threadsScript(140, { deathRate: 1 }),
  async play(harness) {
    await harness.within(9_000, 'the topic is created', harness.createTopic('bulk', 1, [[1, 2, 3]]))
    await harness.pass(500)
    const client = harness.client('bulk')
    const codecs = ['gzip', 'snappy', 'lz4'] as const
    const value = Buffer.alloc(10 * INLINE_BYTES)
    const offsets = await harness.within(
      (codecs.length + 1) * JOB_MS,
      'W13: the writes end without their threads',
      Promise.all(codecs.map((compression) => writeValue(client, value, { compression }))),
    )
    harness.require(offsets.join() === '0,1,2', 'W13: no batch is lost', { offsets })
  },
}
