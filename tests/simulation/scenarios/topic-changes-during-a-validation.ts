import { configure } from '../world/elr-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { INLINE_BYTES, JOB_MS, threadsScript, writeValue } from '../world/threads-setup.ts'

export const scenario: Scenario = {
  lesson:
    'W13: a topic lowers its limit for records while another thread validates a batch. ' +
    'The result of that thread is outdated, so the batch is validated again, and rejected.',
  script: threadsScript(139),
  async play(harness) {
    await harness.write(9_000, ['before'])
    const value = Buffer.alloc(10 * INLINE_BYTES)
    const writing = writeValue(harness.client('bulk'), value, { topic: 'first' })
    await harness.pass(JOB_MS / 10)
    await configure(harness, 'max.decompressed.message.bytes', `${INLINE_BYTES}`)
    const result = await harness.within(9_000, 'the write ends', writing)
    harness.require(result === 'INVALID_RECORD', 'W13: the current configuration applies', {
      result,
    })
  },
}
