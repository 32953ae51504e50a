import { noPartitions } from '../../../actors/coordinators/transaction/partitions.ts'
import { transactionRecord } from '../../../actors/coordinators/transaction/records.ts'
import { newTransaction } from '../../../machines/transaction-rules.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { encodeBatch } from '../../../transport/records/records.ts'
import { Produce } from '../../../transport/schemas/00-produce.ts'
import { must } from '../checkers/violation.ts'
import { NO_TOPIC_ID } from '../clients/client.ts'
import { takeProducerId } from '../clients/raw-produce.ts'
import { startTransactor } from '../clients/scripted-transactor.ts'
import { lastEpoch } from '../clients/worn-ids.ts'
import { type Harness, quietScript, type Scenario } from '../world/harness.ts'

const id = 'teller'
const log = '__transaction_state'

/** Writes the state of an id that has ended many transactions. Coordinators see it when they load the log. */
async function writeState(harness: Harness, producerEpoch: number): Promise<void> {
  // Brokers let only this client write to internal topics.
  const client = harness.client('__admin_client')
  const { producerId } = await takeProducerId(client, client.anyAddress())
  const timestamp = client.machine.now()
  const state = { ...newTransaction(producerId, timestamp), producerEpoch, timeoutMs: 60_000 }
  const record = { ...transactionRecord(id, state, noPartitions, 2), timestamp }
  const records = encodeBatch({ baseOffset: 0, leaderEpoch: -1, records: [record] })
  const topicData = [{ name: log, topicId: NO_TOPIC_ID, partitionData: [{ index: 0, records }] }]
  const message = { transactionalId: null, acks: -1, timeoutMs: 3_000, topicData }
  const leader = harness.node(`leader of ${log}-0`)
  const { responses } = await client.request(leader.address, Produce, 11, message)
  const error = responses[0]?.partitionResponses[0]?.errorCode
  harness.require(error === errorCodes.NONE, 'the state is written', { error })
}

async function replaceCoordinator(harness: Harness): Promise<void> {
  const { leader, leaderEpoch } = harness.partition(log)
  harness.act({ do: 'kill', node: leader, forMs: 2_000 })
  const isReplaced = () => harness.partition(log).leaderEpoch > leaderEpoch
  const isHealthy = () => isReplaced() && harness.cluster.nodes.every(harness.isUnfenced)
  await harness.until('scenario', 'there is another coordinator', 40_000, isHealthy)
}

export const scenario: Scenario = {
  lesson:
    'KAFKA-18660, T9: a transactional id comes to the last epoch of its producer id. The end of that transaction ' +
    'gives it another producer id. If the answer is lost, the repeated EndTxn gets the same one, also from the next ' +
    'coordinator.',
  script: quietScript(59),
  async play(harness) {
    // Creates the topic.
    const other = await startTransactor(harness, { id: 'other', protocol: 'raising' })
    await harness.within(20_000, 'the state is written', writeState(harness, lastEpoch - 4))
    await replaceCoordinator(harness)
    const transactor = await startTransactor(harness, { id, protocol: 'raising' })
    const first = transactor.self()
    harness.require(first.producerEpoch === lastEpoch - 3, 'the epochs go on', first)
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
