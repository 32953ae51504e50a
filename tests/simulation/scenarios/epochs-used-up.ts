import { errorCodes } from '../../../transport/protocol/errors.ts'
import { must } from '../checkers/violation.ts'
import { lastEpoch } from '../clients/worn-ids.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { replaceCoordinator, startWorn } from '../world/worn-id-setup.ts'

export const scenario: Scenario = {
  lesson:
    'KAFKA-18660, T9: a transactional id comes to the last epoch of its producer id. The end of that transaction ' +
    'gives it another producer id. If the answer is lost, the repeated EndTxn gets the same one, also from the next ' +
    'coordinator.',
  script: quietScript(59),
  async play(harness) {
    const { other, transactor } = await startWorn(harness, lastEpoch - 3)
    for (let round = 0; round < 6; round++) {
      const former = transactor.self()
      const written = harness.within(20_000, 'a record is written', transactor.write(0, `${round}`))
      harness.require((await written) === errorCodes.NONE, 'no record is refused', { round })
      const ended = await harness.within(20_000, 'the transaction ends', transactor.end(true))
      const next = transactor.self()
      harness.require(ended === errorCodes.NONE, 'the transaction is committed', { round, ended })
      const isRotated = former.producerEpoch === lastEpoch
      const wanted = isRotated ? 0 : former.producerEpoch + 1
      const isNew = next.producerId !== former.producerId
      const isRight = next.producerEpoch === wanted && isNew === isRotated
      must(isRight, 'T9', 'the last epoch gives a new id', () => ({ former, next }))
      if (!isRotated) continue
      await harness.pass(1_000)
      await replaceCoordinator(harness)
      const at = await harness.within(20_000, 'a coordinator is named', transactor.coordinator())
      const again = await harness.within(20_000, 'it answers', transactor.ask.end(at, former, true))
      const isSame = JSON.stringify(again.producer) === JSON.stringify(next)
      must(isSame, 'T9', 'the repeated EndTxn gets the same answer', () => ({ again, next }))
    }
    harness.require(
      other.self().producerId !== transactor.self().producerId,
      'the new id is not in use',
    )
  },
}
