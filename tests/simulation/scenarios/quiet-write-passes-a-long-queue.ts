import { writeToAll } from '../clients/flood.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'

const [PRODUCERS, PARTITION_MS] = [250, 0.5]
const PARTITIONS = Array.from({ length: 32 }, (_, index) => index)
const ROUND_MS = PRODUCERS * PARTITIONS.length * PARTITION_MS
const script = replicaScript(143, [1, 2, 3])
script.shape.costs = { requestMs: 0.1, partitionMs: PARTITION_MS }

export const scenario: Scenario = {
  lesson:
    'W10: a broker needs four seconds for one request of each flooding producer. Their ' +
    'costs fade while they wait, but a quiet producer still goes first.',
  script,
  async play(harness) {
    const replicas = PARTITIONS.map(() => [1])
    await harness.within(9_000, 'the topic is created', harness.createTopic('flood', 32, replicas))
    await harness.pass(500)
    let isOver = false
    const flood = Array.from({ length: PRODUCERS }, async (_, index) => {
      const producer = harness.client(`flood ${index}`)
      while (!isOver) await writeToAll(producer, 'flood', PARTITIONS)
    })
    await harness.pass(2 * ROUND_MS)
    const quiet = harness.client('quiet')
    for (let count = 0; count < 5; count++) {
      const writing = writeToAll(quiet, 'flood', [0])
      await harness.within(500, 'W10: a quiet producer goes before the flood', writing)
    }
    isOver = true
    await harness.within(3 * ROUND_MS, 'the flood ends', Promise.all(flood))
  },
}
