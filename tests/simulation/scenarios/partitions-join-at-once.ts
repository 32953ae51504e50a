import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const partitions = 6

export const scenario: Scenario = {
  lesson:
    'KIP-890: a producer ends a transaction and writes to many partitions at once, while the markers of the last ' +
    'transaction are still on their way. Each leader asks the coordinator to add its partition. The requests ' +
    'wait for the end of the last transaction, and must then change the next one in turn.',
  script: quietScript(51, { partitions }),
  async play(harness) {
    const transactor = await startTransactor(harness, { id: 'teller', protocol: 'raising' })
    for (let round = 0; round < 10; round++) {
      const written = Array.from({ length: partitions }, (_, partition) =>
        transactor.write(partition, `${round}-${partition}`),
      )
      const errors = await harness.within(10_000, 'all records are written', Promise.all(written))
      harness.require(
        errors.every((error) => error === 0),
        'no record is refused',
        { errors },
      )
      const error = await harness.within(10_000, 'the transaction ends', transactor.end(true))
      harness.require(error === 0, 'the transaction is committed', { error })
    }
  },
}
