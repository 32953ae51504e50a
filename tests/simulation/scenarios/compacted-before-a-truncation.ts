import { errorCodes } from '../../../transport/protocol/errors.ts'
import { produceTo, takeProducerId } from '../clients/raw-produce.ts'
import { keyedWriter, topic, withCompacted } from '../world/compacted-setup.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'I4: the last batch of a producer is not committed when the cleaner runs, and is truncated later. ' +
    'The header of the batch before it must stay. Otherwise a replica that copies the log expects an ' +
    'earlier sequence number, and refuses the next batch of that producer.',
  script: withCompacted(quietScript(447, { controllers: 1 }), [1, 2, 3], {
    'segment.ms': '100',
    'min.insync.replicas': '1',
    'min.cleanable.dirty.ratio': '1',
  }),
  async play(harness) {
    const { cluster } = harness
    const { until, stop, start } = restarts(harness)
    const { put } = keyedWriter(harness)
    const client = harness.client('careful')
    const state = () => harness.partition(topic)
    const asked = takeProducerId(client, cluster.node(1).address)
    const { producerId, producerEpoch } = await harness.within(9_000, 'it gets an id', asked)
    async function send(to: number, baseSequence: number, key: string) {
      const records = [{ key, value: `${baseSequence}` }]
      const batch = { topic, partition: 0, records, producerId, producerEpoch, baseSequence }
      const sent = produceTo(client, cluster.node(to).address, batch)
      return (await harness.within(9_000, 'the batch is answered', sent)).error
    }
    await stop(3)
    await send(1, 0, 'stays')
    await send(1, 1, 'replaced')
    await put('replaced', 'by another producer')
    await harness.pass(600)

    harness.intercept(({ from, what }) => from === 1 && what === 'Fetch answer')
    await send(1, 2, 'only at the leader')
    harness.act({ do: 'alterConfig', topic, key: 'min.cleanable.dirty.ratio', value: '0' })
    await harness.pass(2_000)
    cluster.kill(cluster.node(1))
    await until('broker 2 leads', () => state().leader === 2)
    harness.intercept(() => false)
    start(1)
    await until('broker 1 has truncated the batch', () => state().isr.includes(1))

    await stop(2)
    start(3)
    await until('broker 3 has copied the log of broker 1', () => state().isr.includes(3))
    await stop(1)
    const error = await send(3, 2, 'again')
    harness.require(error === errorCodes.NONE, 'the next batch is stored', { error })
    start(1, 2)
  },
}
