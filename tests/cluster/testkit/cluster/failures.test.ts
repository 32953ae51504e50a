/** Nodes of an embedded cluster fail or are separated while clients write. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../packages/npm/index.ts'
import { Produce } from '../../../../transport/messages/00-produce.ts'
import { decodeResponse } from '../../../../transport/protocol/api.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../../../transport/protocol/schema.ts'
import { eventually, HANG_MS, sleep, until } from '../../../support/hang.ts'
import { client } from '../../../unit/actors/connection/support.ts'
import { batchOf } from '../../../unit/actors/replica/rig.ts'
import {
  createTopic,
  describe,
  fullIsr,
  kafkaOf,
  readAll,
  startWriting,
} from './support/clients.ts'

const test = suite('an embedded cluster with failures')

test('after each node was killed in turn under load, no acknowledged record is lost', async () => {
  await using cluster = await startCluster({ brokers: 3 })
  const { bootstrapServers } = cluster
  await createTopic(bootstrapServers, { topic: 'kept', numPartitions: 3, replicationFactor: 3 })
  const writer = await startWriting(bootstrapServers, 'kept')
  await writer.goesOn()
  for (const node of cluster.nodes) {
    node.kill()
    assert.not(node.isRunning())
    await writer.goesOn()
    await node.start()
    assert.ok(node.isRunning())
    await fullIsr(bootstrapServers, 'kept')
  }
  const acknowledged = await writer.end()
  assert.ok(acknowledged.length > 800)
  await readAll(bootstrapServers, 'kept', acknowledged)
})

test('a controlled shutdown moves leaderships first, so the producer sees no error', async () => {
  await using cluster = await startCluster({ brokers: 3 })
  const { bootstrapServers } = cluster
  await createTopic(bootstrapServers, { topic: 'moved', numPartitions: 6, replicationFactor: 3 })
  const writer = await startWriting(bootstrapServers, 'moved')
  await writer.goesOn()
  await cluster.node(2).stop()
  assert.not(cluster.node(2).isRunning())
  for (const { leader, isr } of await describe(bootstrapServers, 'moved')) {
    assert.is.not(leader, 2)
    assert.not(isr.includes(2))
  }
  await writer.goesOn()
  await cluster.node(2).start()
  await fullIsr(bootstrapServers, 'moved')
  await readAll(bootstrapServers, 'moved', await writer.end())
})

/** @returns the responses of a broker that stops, or undefined if the client was too late to count */
async function responsesOfStoppingLeader(): Promise<string[] | undefined> {
  await using cluster = await startCluster({ brokers: 3 })
  const { bootstrapServers } = cluster
  await createTopic(bootstrapServers, {
    topic: 'moved',
    replicaAssignment: [{ partition: 0, replicas: [2, 1, 3] }],
  })
  const producer = await client(Number(bootstrapServers.split(',')[1]!.split(':')[1]))
  const errors: string[] = []
  const askedAt: number[] = []
  const ask = async (): Promise<void> => {
    askedAt.push(performance.now())
    producer.ask(Produce, 9, 0, {
      transactionalId: null,
      acks: -1,
      timeoutMs: HANG_MS,
      topicData: [
        {
          name: 'moved',
          topicId: ZERO_UUID,
          partitionData: [{ index: 0, records: batchOf(['a']) }],
        },
      ],
    })
    const response = await producer.next()
    if (response === 'closed') return
    const [topic] = decodeResponse(Produce, 9, response).responses
    errors.push(errorName(topic!.partitionResponses[0]!.errorCode))
    await sleep(300)
    await ask()
  }
  const asking = ask()
  await until(() => errors.length >= 3)
  await cluster.node(2).stop()
  await asking
  // A broker waits for three of a client's usual pauses. A busy machine can delay the client more.
  const wasLate = askedAt.some((at, index) => at - (askedAt[index - 1] ?? at) > 900)
  return wasLate && errors.at(-1) === 'NONE' ? undefined : errors
}

test('a client that refreshes metadata only after errors learns the new leader before a broker stops', async () => {
  const errors = await until(responsesOfStoppingLeader, 'a client that asks in time')
  assert.is(errors.at(0), 'NONE')
  assert.is(errors.at(-1), 'NOT_LEADER_OR_FOLLOWER')
})

test('while one of three brokers is down, topics and the first consumer group can be created', async () => {
  await using cluster = await startCluster({ brokers: 3 })
  const { bootstrapServers } = cluster
  await cluster.node(2).stop()
  await createTopic(bootstrapServers, { topic: 'new', numPartitions: 3, replicationFactor: 3 })
  const writer = await startWriting(bootstrapServers, 'new')
  await writer.goesOn()
  // The first consumer group creates __consumer_offsets, which has three replicas, too.
  await readAll(bootstrapServers, 'new', await writer.end())
  await cluster.node(2).start()
  for (const topic of ['new', '__consumer_offsets']) await fullIsr(bootstrapServers, topic)
})

test('during a partition, only the majority accepts records; after it heals, all replicas are equal', async () => {
  await using cluster = await startCluster({ brokers: 3 })
  const { bootstrapServers } = cluster
  await createTopic(bootstrapServers, {
    topic: 'parted',
    replicaAssignment: [{ partition: 0, replicas: [1, 2, 3] }],
    configEntries: [{ name: 'min.insync.replicas', value: '2' }],
  })
  const [address1, ...others] = bootstrapServers.split(',')
  const majority = others.join(',')
  const before = await startWriting(bootstrapServers, 'parted')
  await before.goesOn()
  const early = await before.end()

  const isolated = await kafkaOf(address1!).connectedProducer({ retry: { retries: 0 } })
  await isolated.send({ topic: 'parted', acks: -1, messages: [{ value: 'still heard' }] })
  cluster.partition([[1], [2, 3]])
  let rejected: unknown
  const lost = isolated
    .send({
      topic: 'parted',
      acks: -1,
      timeout: 3_000,
      messages: [{ value: 'never acknowledged' }],
    })
    .catch((why: unknown) => {
      rejected = why
    })
  await eventually(
    'a leader among the majority',
    () => describe(majority, 'parted'),
    ([row]) => row!.leader === 2 || row!.leader === 3,
  )
  const writer = await startWriting(majority, 'parted')
  await writer.goesOn()
  await lost
  assert.ok(rejected, 'a leader without its majority acknowledged a record')
  await isolated.disconnect()

  cluster.heal()
  await fullIsr(bootstrapServers, 'parted')
  await writer.goesOn()
  const acknowledged = [...early, 'still heard', ...(await writer.end())]
  const read = await readAll(bootstrapServers, 'parted', acknowledged)
  assert.not(read.includes('never acknowledged'), 'a truncated record was read')

  // Check that the replicas are equal: each of them serves the same records as leader.
  for (const id of [2, 3]) {
    // The reader needs a coordinator, so the node must not be the last in-sync replica of its group.
    await fullIsr(bootstrapServers, '__consumer_offsets')
    await cluster.node(id).stop()
    const again = await readAll(bootstrapServers, 'parted', acknowledged)
    assert.equal(again, read)
    await cluster.node(id).start()
    await fullIsr(bootstrapServers, 'parted')
  }
})

test('after all nodes were killed at once, all records are still there', async () => {
  await using cluster = await startCluster({ brokers: 3 })
  const { bootstrapServers } = cluster
  await createTopic(bootstrapServers, { topic: 'dark', numPartitions: 3, replicationFactor: 3 })
  const writer = await startWriting(bootstrapServers, 'dark')
  await writer.goesOn()
  for (const node of cluster.nodes) node.kill()
  await sleep(100)
  await Promise.all(cluster.nodes.map((node) => node.start()))
  await writer.goesOn()
  await fullIsr(bootstrapServers, 'dark')
  await readAll(bootstrapServers, 'dark', await writer.end())
})

test.run()
