import { errorCodes } from '../../../transport/protocol/errors.ts'
import { uncompacted } from '../checkers/cleanup.ts'
import { produceTo } from '../clients/raw-produce.ts'
import { createTransactionalProducer, unheard } from '../clients/transactional-producer.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const compacted = (name: string) => ({
  name,
  partitions: 1,
  configs: {
    'cleanup.policy': 'compact',
    'internal.segment.bytes': '1000',
    'min.cleanable.dirty.ratio': '0',
  },
  replicas: [[1, 2, 3]],
})
const script = quietScript(61, { config: { 'log.cleaner.backoff.ms': '500' } })
const topics = [...script.workload.topics, compacted('spanned'), compacted('plain')]
const padded = (topic: string, number: number) => `${topic}-${number}-${'x'.repeat(100)}`

export const scenario: Scenario = {
  lesson:
    'L8: a transaction begins in the first segment of a compacted topic, and its marker stays in the ' +
    'active one. The cleaner chose this log again and again without cleaning it, so no other log got ' +
    'its turn. Both logs must be compacted up to their last stable offsets.',
  script: { ...script, workload: { ...script.workload, topics } },
  async play(harness) {
    const { cluster, checker } = harness
    const client = harness.client('keyed')
    const producer = createTransactionalProducer(client, {
      transactionalId: 'long',
      protocol: 'raising',
      transactionTimeoutMs: 60_000,
      topic: 'spanned',
      keyOf: () => 'key',
    })
    await harness.within(30_000, 'the producer gets its epoch', producer.init())
    const rounds = Array.from({ length: 8 }, () => ({ partitions: [0], batches: [1], offsets: [] }))
    const topic = { topic: 'spanned', topicId: cluster.newestImage()!.topicByName('spanned')!.id }
    const values = { name: 'long', padding: padded('spanned', 0), topic }
    const committed = producer.perform(
      { ...values, group: '', firstOffset: 0, rounds, end: 'commit', holdMs: 0 },
      {
        ...unheard,
        ended: (outcome) =>
          harness.require(outcome === 'committed', 'the transaction is committed'),
      },
    )
    await harness.within(30_000, 'the transaction ends', committed)
    for (let number = 0; number < 20; number++) {
      const records = [{ key: 'key', value: padded('plain', number) }]
      const sent = produceTo(client, cluster.node(1).address, {
        topic: 'plain',
        partition: 0,
        records,
      })
      const { error } = await harness.within(9_000, 'the record is answered', sent)
      harness.require(error === errorCodes.NONE, 'the record is stored', { error })
    }
    await harness.pass(3_000)
    const dirty = uncompacted(cluster, checker.logs)
    harness.require(dirty.length === 0, 'L8: both topics are compacted', { dirty })
  },
}
