import { errorCodes } from '../../../transport/protocol/errors.ts'
import { must } from '../checkers/violation.ts'
import { lastEpoch } from '../clients/worn-ids.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { startWorn } from '../world/worn-id-setup.ts'

const script = quietScript(438)
script.shape.features = ['transaction.version=1']

export const scenario: Scenario = {
  lesson:
    'T9: with transaction.version 1, a timeout fences the last epoch without a new producer id. ' +
    'A producer that aborts with the protocol of version 2 must get a new id, and not epoch ' +
    '32767, which nobody can fence.',
  script,
  async play(harness) {
    const { transactor } = await startWorn(harness, lastEpoch)
    const former = transactor.self()
    const written = await harness.within(20_000, 'a record is written', transactor.write(0, 'a'))
    harness.require(written === errorCodes.NONE, 'the record is stored', { written })
    await harness.until('T6', 'it times out', 90_000, () =>
      harness.entries(harness.cluster.node(1)).some(({ marker }) => marker !== undefined),
    )
    const at = await harness.within(20_000, 'a coordinator is named', transactor.coordinator())
    const abort = async () => {
      await harness.pass(1_000)
      return (await harness.within(20_000, 'it answers', transactor.ask.end(at, former, false)))
        .producer
    }
    const [next, again] = [await abort(), await abort()]
    must(next.producerEpoch === 0, 'T9', 'the last epoch gives a new id', () => ({ next }))
    const isSame = JSON.stringify(again) === JSON.stringify(next)
    must(isSame, 'T9', 'the repeated EndTxn gets the same answer', () => ({ again, next }))
  },
}
