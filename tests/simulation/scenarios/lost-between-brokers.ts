import { errorCodes } from '../../../transport/protocol/errors.ts'
import { ledByAnother, startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const topic = 'fresh'
const slowMs = 3_000

export const scenario: Scenario = {
  lesson:
    'L4: a verification and a marker are lost between two brokers that both keep running. Neither may wait for ' +
    'request.timeout.ms, since the producer and all consumers with read_committed would wait as long. Then each ' +
    'answer to a marker takes three seconds, and the coordinator must wait long enough to get one.',
  script: quietScript(58),
  async play(harness) {
    const transactor = await startTransactor(harness, { id: 'teller', protocol: 'classic' })
    const leader = await ledByAnother(harness, transactor, topic, 1)
    const toLose = new Set(['AddPartitionsToTxn', 'WriteTxnMarkers'])
    harness.intercept(({ what, deliver }) => {
      if (what !== 'WriteTxnMarkers answer') return toLose.delete(what)
      harness.scheduler.after(slowMs, deliver)
      return true
    })
    const batch = { topic, partition: 0, baseSequence: 0, values: ['teller-0'] }
    const write = () => transactor.ask.produce(leader.address, transactor.self(), batch)
    const { error } = await harness.within(6_000, 'the producer is told to try again', write())
    harness.require(error === errorCodes.NOT_ENOUGH_REPLICAS, 'the error is retriable', { error })
    await harness.within(1_000, 'the retry is answered', write())
    await harness.within(1_000, 'the transaction ends', transactor.end(true))

    const markers = () =>
      harness.entries(leader, `${topic}-0`).filter(({ marker }) => marker).length
    await harness.until('L4', 'the lost marker is sent again', 3_000, () => markers() > 0)
    await harness.pass(10_000)
    harness.require(markers() === 1, 'a slow answer ends the repeats', { markers: markers() })
  },
}
