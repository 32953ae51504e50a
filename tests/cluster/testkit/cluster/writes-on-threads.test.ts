/** The write behind a batch that another thread validates, during a reset and after a rejection. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Worker } from 'node:worker_threads'
import { CompressionTypes } from 'kafkajs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../packages/npm/index.ts'
import { Produce } from '../../../../transport/messages/00-produce.ts'
import { ZERO_UUID } from '../../../../transport/protocol/schema.ts'
import { encodeBatch } from '../../../../transport/records/records.ts'
import { until } from '../../../support/hang.ts'
import { rejects } from '../../../support/rejects.ts'
import { client } from '../../../unit/actors/connection/support.ts'
import { kafkaOf } from '../support.ts'

/** Sends a small write, a costly one and another small one together. The costly one has no key. */
async function writeThree({ brokers }: { brokers: readonly string[] }, acks: number) {
  const producer = await client(Number(brokers[0]!.split(':')[1]))
  producer.socket.cork()
  for (const [id, bytes] of [10, 1_000_000, 10].entries()) {
    const key = bytes > 10 ? null : Buffer.from('key')
    const record = { key, value: Buffer.alloc(bytes), timestamp: Date.now() }
    const batch = { baseOffset: 0, leaderEpoch: -1, records: [record] }
    const partitionData = [{ index: 0, records: encodeBatch({ ...batch, compression: 'gzip' }) }]
    const topicData = [{ name: 'orders', topicId: ZERO_UUID, partitionData }]
    producer.ask(Produce, 9, id, { transactionalId: null, acks, timeoutMs: 30_000, topicData })
  }
  producer.socket.uncork()
  return producer
}

test('a reset lets it reach the old topic', async () => {
  await using cluster = await startCluster({ brokers: 1, topics: { orders: {} } })
  const producer = await writeThree(cluster, 1)
  await producer.next()
  await cluster.reset()
  await Promise.all([producer.next(), producer.next()])
  assert.equal(await cluster.records('orders'), [])
  producer.socket.destroy()
})

/** Keeps the jobs of threads back, as a busy machine does. */
function holdThreads() {
  const { postMessage } = Worker.prototype
  const held: (() => void)[] = []
  Worker.prototype.postMessage = function (...args) {
    held.push(() => postMessage.apply(this, args))
  }
  function release(): void {
    Worker.prototype.postMessage = postMessage
    for (const post of held.splice(0)) post()
  }
  return { release, isHolding: () => held.length > 0, [Symbol.dispose]: release }
}

test('a reset waits for a thread that takes seconds', async () => {
  await using cluster = await startCluster({ brokers: 1, topics: { orders: {} } })
  using threads = holdThreads()
  const producer = await writeThree(cluster, 1)
  await until(threads.isHolding, 'a thread gets the batch')
  const reset = cluster.reset()
  assert.is(await Promise.race([reset, sleep(2_500, 'waiting')]), 'waiting')
  threads.release()
  await Promise.all([reset, producer.next(), producer.next(), producer.next()])
  assert.equal(await cluster.records('orders'), [])
  producer.socket.destroy()
})

test('a reset fails if the write does not end, and the next one empties the topic', async () => {
  await using cluster = await startCluster({ brokers: 1, topics: { orders: {} } })
  using threads = holdThreads()
  const producer = await writeThree(cluster, 1)
  await until(threads.isHolding, 'a thread gets the batch')
  const usual = process.env['SAMSA_WAIT_TIMEOUT_MS'] ?? ''
  process.env['SAMSA_WAIT_TIMEOUT_MS'] = '500'
  await rejects(cluster.reset(), /still has writes in progress/).finally(() => {
    process.env['SAMSA_WAIT_TIMEOUT_MS'] = usual
  })
  threads.release()
  await cluster.reset()
  assert.equal(await cluster.records('orders'), [])
  producer.socket.destroy()
})

for (const inFlight of [1, 3]) {
  test(`a reset ends beside producers that always have ${inFlight} costly writes in flight`, async () => {
    await using cluster = await startCluster({ brokers: 1, topics: { orders: {} } })
    const messages = [{ value: 'x'.repeat(400_000) }]
    let [sent, isOver] = [0, false]
    const producers = [1, 2, 3].map(async () => {
      await using producer = await kafkaOf(cluster).connectedProducer()
      async function keepWriting(): Promise<void> {
        for (; !isOver; sent++)
          await producer.send({ topic: 'orders', compression: CompressionTypes.GZIP, messages })
      }
      await Promise.all(Array.from({ length: inFlight }, keepWriting))
    })
    await until(() => sent > 10, 'the producers write')
    await cluster.reset().finally(() => {
      isOver = true
    })
    await Promise.all(producers)
  })
}

test('with acks=0, a rejected batch closes the connection before it', async () => {
  const topics = { orders: { config: { 'cleanup.policy': 'compact' } } }
  await using cluster = await startCluster({ brokers: 1, topics })
  const producer = await writeThree(cluster, 0)
  assert.is(await producer.next(), 'closed')
  assert.is((await cluster.records('orders')).length, 1)
})

test.run()
