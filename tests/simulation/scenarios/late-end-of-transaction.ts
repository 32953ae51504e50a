import { errorCodes } from '../../../transport/protocol/errors.ts'
import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KAFKA-17754, T4: an EndTxn of one transaction is late, and arrives when the next transaction of the producer ' +
    'is open. It must not end that one. Since KIP-890, each end raises the epoch, so the coordinator can tell.',
  script: quietScript(53),
  async play(harness) {
    const transactor = await startTransactor(harness, { id: 'teller', protocol: 'raising' })
    const { ask } = transactor
    const markers = () =>
      harness.entries(harness.node('leader of first-0')).flatMap(({ marker }) => marker?.type ?? [])
    for (const isCommit of [true, false]) {
      const former = transactor.self()
      await harness.within(
        10_000,
        'the first record is written',
        transactor.write(0, `${isCommit}, before`),
      )
      await harness.within(10_000, 'the first transaction ends', transactor.end(isCommit))
      await harness.within(
        10_000,
        'the second record is written',
        transactor.write(0, `${isCommit}, after`),
      )
      const known = markers().length
      const at = await harness.within(10_000, 'a coordinator is named', transactor.coordinator())
      const late = await harness.within(
        10_000,
        'the late EndTxn is answered',
        ask.end(at, former, isCommit),
      )
      harness.require(late.error !== errorCodes.NONE, 'T4: the late EndTxn is refused', late)
      await harness.pass(1_000)
      harness.require(markers().length === known, 'the second transaction stays open', { known })
      const error = await harness.within(
        10_000,
        'the second transaction ends',
        transactor.end(!isCommit),
      )
      harness.require(error === errorCodes.NONE, 'its own EndTxn ends it', { error })
    }
    const wanted = 'commit,abort,abort,commit'
    await harness.until('T1', 'each has its own outcome', 10_000, () => markers().join() === wanted)
  },
}
