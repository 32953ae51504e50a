import { writeToAll } from '../clients/flood.ts'
import { floodScript } from '../draw/processors.ts'
import type { Scenario } from '../world/harness.ts'

const ALL = Array.from({ length: 20 }, (_, index) => index)
const script = floodScript(135, { producers: 1 })
script.shape.costs = { requestMs: 0.1, partitionMs: 5 }

export const scenario: Scenario = {
  lesson:
    'W10: ten producers flood one of many partitions with tiny batches. The followers would gain ' +
    'nothing by waiting for more records, so a write to another partition is replicated at once.',
  script,
  async play(harness) {
    const flooders = Array.from({ length: 10 }, (_, index) => harness.client(`flood ${index}`))
    const quiet = harness.client('quiet')
    await harness.within(
      9_000,
      'the topic is created',
      harness.createTopic(
        'wide',
        ALL.length,
        ALL.map(() => [1, 2, 3]),
      ),
    )
    await harness.pass(500)
    await harness.within(9_000, 'all partitions have records', writeToAll(quiet, 'wide', ALL))
    const flood = Promise.all(
      Array.from({ length: 400 }, (_, index) => writeToAll(flooders[index % 10]!, 'wide', [0])),
    )
    await harness.pass(200)
    for (let count = 0; count < 4; count++)
      await harness.within(
        240,
        'W10: the write does not wait for more records',
        writeToAll(quiet, 'wide', [1]),
      )
    await harness.within(9_000, 'the flood ends', flood)
  },
}
