import { playFlood } from '../clients/flood.ts'
import { floodScript } from '../draw/processors.ts'
import type { Scenario } from '../world/harness.ts'

const script = floodScript(131, { producers: 70 }, { link: 'tcp' })

export const scenario: Scenario = {
  lesson:
    'W10: 70 producers offer a broker far more tiny batches than it can take. Votes and fetches ' +
    'reach it through its listeners, too. Nobody starves, and the appends get most of its time.',
  script,
  async play(harness) {
    const batchesPerMs = await playFlood(harness, harness.clients, script.flood!)
    const share = batchesPerMs * script.shape.costs!.partitionMs
    harness.require(share > 0.65, 'answers to fetches take little of the time', { share })
  },
}
