import { errorCodes } from '../../../transport/protocol/errors.ts'
import { produceTo, takeProducerId } from '../clients/raw-produce.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'I2: the batches of an idempotent producer arrive out of order. A batch after a gap must be ' +
    'refused with OUT_OF_ORDER_SEQUENCE_NUMBER. The producer can then send the missing batch and ' +
    'continue.',
  script: quietScript(35),
  async play(harness) {
    const leader = harness.node('leader of first-0')
    const client = harness.client('hasty')
    const { producerId, producerEpoch } = await harness.within(
      9_000,
      'the producer gets an id',
      takeProducerId(client, leader.address),
    )
    async function errorOf(baseSequence: number): Promise<number> {
      const records = [{ value: `hasty-${baseSequence}` }]
      const target = { topic: 'first', partition: 0, records }
      const batch = { ...target, producerId, producerEpoch, baseSequence }
      const sent = produceTo(client, leader.address, batch)
      return (await harness.within(5_000, 'the record is answered', sent)).error
    }
    const { NONE, OUT_OF_ORDER_SEQUENCE_NUMBER: gap } = errorCodes
    const errors: number[] = []
    for (const sequence of [0, 2, 1, 2, 7]) errors.push(await errorOf(sequence))
    harness.require(
      errors.join() === [NONE, gap, NONE, NONE, gap].join(),
      'only batches after a gap are refused',
      { errors },
    )
  },
}
