import { errorCodes } from '../../../transport/protocol/errors.ts'
import { must } from '../checkers/violation.ts'
import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const timeoutMs = 1_000

export const scenario: Scenario = {
  lesson:
    'T7: a producer commits at about the time when its transaction times out. Either the commit wins, or the ' +
    'coordinator aborts and refuses the commit. The producer must be told what the partition shows. After the ' +
    'timeout, it may still abort, and then goes on with a new epoch.',
  script: quietScript(57),
  async play(harness) {
    const outcomes: string[] = []
    for (let holdMs = timeoutMs - 200; holdMs < 2 * timeoutMs + 300; holdMs += 60) {
      const id = `teller-${outcomes.length}`
      const transactor = await startTransactor(harness, { id, protocol: 'raising', timeoutMs })
      await harness.within(10_000, 'a record is written', transactor.write(0, id))
      const before = transactor.self()
      await harness.pass(holdMs)
      const error = await harness.within(10_000, 'the commit is answered', transactor.end(true))
      const type = error === errorCodes.NONE ? 'commit' : 'abort'
      const isKnown = error === errorCodes.NONE || error === errorCodes.INVALID_TXN_STATE
      harness.require(isKnown, 'the commit succeeds, or the transaction is gone', { error })
      const leader = harness.node('leader of first-0')
      const own = () =>
        harness
          .entries(leader)
          .find(({ marker, producerId }) => marker && producerId === before.producerId)
      await harness.until(
        'T1',
        'the marker says the same',
        10_000,
        () => own()?.marker?.type === type,
      )
      if (type === 'abort') {
        const aborted = await harness.within(10_000, 'the abort is answered', transactor.end(false))
        harness.require(aborted === errorCodes.NONE, 'a late abort succeeds', { aborted })
      }
      const raised = transactor.self().producerEpoch
      harness.require(raised === before.producerEpoch + 1, 'the end raises the epoch once', {
        raised,
      })
      outcomes.push(type)
    }
    harness.require(outcomes.includes('commit'), 'some commits were early enough', { outcomes })
    const isAborted = outcomes.includes('abort')
    must(isAborted, 'T7', 'a transaction that takes too long is aborted', () => ({ outcomes }))
  },
}
