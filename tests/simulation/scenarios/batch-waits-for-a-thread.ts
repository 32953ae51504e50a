import type { Scenario } from '../world/harness.ts'
import { INLINE_BYTES, JOB_MS, threadsScript, writeValue } from '../world/threads-setup.ts'

const [small, large] = [Buffer.alloc(10), Buffer.alloc(10 * INLINE_BYTES)]

export const scenario: Scenario = {
  lesson:
    'W13: another thread validates a large compressed batch. Other connections write meanwhile, ' +
    'but the small batch behind it on the same connection waits.',
  script: threadsScript(138),
  async play(harness) {
    await harness.within(9_000, 'the topic is created', harness.createTopic('bulk', 1, [[1, 2, 3]]))
    await harness.pass(500)
    const [bulk, neighbour] = [harness.client('bulk'), harness.client('neighbour')]
    const pipelined = Promise.all([writeValue(bulk, large), writeValue(bulk, small)])
    await harness.pass(JOB_MS / 4)
    const beside = await harness.within(
      JOB_MS / 2,
      'W13: a small batch needs no thread',
      writeValue(neighbour, small),
    )
    const [first, second] = await harness.within(9_000, 'both writes end', pipelined)
    const offsets = { beside, first, second }
    harness.require(first < second, 'W13: the batches of a connection keep their order', offsets)
    harness.require(beside === 0, 'W13: the node serves others during a validation', offsets)
  },
}
