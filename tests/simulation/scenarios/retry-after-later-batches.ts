import { errorCodes } from '../../../transport/protocol/errors.ts'
import { produceTo, takeProducerId } from '../clients/raw-produce.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    "Java's producer has five requests in flight for each broker, not for each partition. While " +
    'a former leader owes five answers, later leaders store many more batches. The retries must ' +
    'still get the original offsets, or the producer stalls, and repeats them with a new epoch.',
  script: replicaScript(1, [1, 2, 3]),
  async play(harness) {
    await harness.write(5_000, ['before'])
    const client = harness.client('java')
    const leader = () => client.addressOf(harness.partition().leader)
    const { producerId } = await harness.within(5_000, 'an id', takeProducerId(client, leader()))
    const timestamp = client.machine.now()

    async function send(from: number, to: number, words: string) {
      for (let baseSequence = from; baseSequence < to; baseSequence++) {
        const records = [{ value: `java-${baseSequence}` }]
        const batch = { topic: 'first', partition: 0, producerId, producerEpoch: 0, records }
        const sent = produceTo(client, leader(), { ...batch, baseSequence, timestamp })
        const { error, baseOffset } = await harness.within(9_000, 'an answer', sent)
        const isStored = error === errorCodes.NONE && baseOffset === baseSequence + 1
        harness.require(isStored, words, { baseSequence, error, baseOffset })
      }
    }

    await send(0, 5, 'the first leader stores five batches')
    for (const from of [5, 25]) {
      harness.act({ do: 'kill', node: harness.partition().leader, forMs: 12_000 })
      await harness.pass(20_000)
      await send(from, from + 20, 'the next leader stores twenty batches')
    }
    await send(0, 5, 'I1: the retries get the original offsets')
  },
}
