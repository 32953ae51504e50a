import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../../packages/npm/index.ts'
import { Metadata } from '../../../../transport/messages/03-metadata.ts'
import { InitProducerId } from '../../../../transport/messages/22-init-producer-id.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../../../transport/protocol/schema.ts'
import { requestOf } from '../../../support/any-request.ts'
import { eventually, untilAbove } from '../../../support/hang.ts'
import { dialRaw } from '../../../support/raw.ts'
import { rejects } from '../../../support/rejects.ts'
import { assertTimeout, consuming, kafkaOf, sendOne } from '../support.ts'

const test = suite('faults of nodes, disks, network and time')
let cluster: Cluster
const orders = { orders: { partitions: 1 } }

test.before(async () => {
  cluster = await startCluster({ topics: orders })
})
test.before.each(() => cluster.reset())
test.after(() => cluster.close())

test('a frozen leader is replaced, and follows when it is thawed', async () => {
  const leader = await cluster.until.leader('orders', 0)
  cluster.node(leader).freeze()
  assert.is(cluster.node(leader).isRunning(), true)
  const next = await cluster.until.leader('orders', 0, { not: leader })
  // A client that first asks the frozen broker would wait for it.
  const brokers = cluster.brokers.filter((_, at) => at !== leader - 1)
  // Another one may still name it as the leader, so the client must give a request up and repeat it.
  const kafka = kafkaOf(cluster, { brokers, requestTimeout: 30_000 })
  assert.is(await sendOne(kafka, 'orders', 'while frozen'), '0')
  cluster.node(leader).thaw()
  await cluster.until.inSync('orders')
  assert.is.not(await cluster.until.leader('orders', 0), undefined)
  assert.is.not(next, leader)
  assert.is((await cluster.records('orders')).length, 1)
})

test('clients cannot reach a broker that still leads', async () => {
  const leader = await cluster.until.leader('orders', 0)
  cluster.network.cut(['clients', leader])
  const impatient = kafkaOf(cluster, { retry: { retries: 2, initialRetryTime: 10 } })
  await rejects(sendOne(impatient, 'orders', 'unreachable'))
  assert.is(await cluster.until.leader('orders', 0), leader)
  cluster.network.heal()
  assert.is(await sendOne(kafkaOf(cluster), 'orders', 'reachable'), '0')
  assert.is(await cluster.until.leader('orders', 0), leader)
})

test('a new partition replaces the one before, also for clients, and a cut stays', async () => {
  const isReached = async (id: number): Promise<boolean> => {
    const client = await dialRaw(cluster.brokers[id - 1] ?? '')
    const asked = { topics: [], allowAutoTopicCreation: false }
    const others = {
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: false,
    }
    const response = client.send(Metadata, 12, { ...asked, ...others })
    const isResponded = await response.then(
      () => true,
      () => false,
    )
    client.socket.destroy()
    return isResponded
  }
  const reached = () => Promise.all([1, 2, 3].map(isReached))
  cluster.network.cut(['clients', 3])
  cluster.network.partition([['clients', 1], [2]])
  assert.equal(await reached(), [true, false, false])
  cluster.network.partition([['clients', 2, 3], [1]])
  assert.equal(await reached(), [false, true, false])
  cluster.network.partition([[1], [2, 3]])
  assert.equal(await reached(), [true, true, false])
  cluster.network.heal()
  assert.equal(await reached(), [true, true, true])
})

test('a slow connection delays a client’s requests', async () => {
  const kafka = kafkaOf(cluster)
  const admin = await kafka.connectedAdmin()
  cluster.network.delay(['clients', 1, 2, 3], { ms: 100 })
  const begun = performance.now()
  await admin.listTopics()
  assert.ok(performance.now() - begun >= 200, 'there and back')
  cluster.network.heal()
  await admin.disconnect()
})

test('a full disk takes a broker down, and it comes back when there is room', async () => {
  const leader = await cluster.until.leader('orders', 0)
  cluster.disk(leader).full()
  await sendOne(kafkaOf(cluster), 'orders', 'a book')
  await cluster.until.leader('orders', 0, { not: leader })
  cluster.disk(leader).heal()
  if (!cluster.node(leader).isRunning()) await cluster.node(leader).start()
  await cluster.until.inSync('orders')
  assert.is((await cluster.records('orders')).length, 1)
})

test('a client that creates a topic waits for the slow disks of the controllers', async () => {
  const admin = await kafkaOf(cluster).connectedAdmin()
  for (const { id } of cluster.nodes) cluster.disk(id).slow({ ms: 3_600_000 })
  let isCreated = false
  const creating = admin.createTopics({ topics: [{ topic: 'slow' }] }).then(() => {
    isCreated = true
  })
  assert.is(await sendOne(kafkaOf(cluster), 'orders', 'not slow'), '0')
  assert.is(isCreated, false)
  for (const { id } of cluster.nodes) cluster.disk(id).heal()
  await creating
  await admin.disconnect()
})

test('a producer gets its id although the controllers need seconds for each commit', async () => {
  await using slow = await startCluster({ brokers: 1 })
  // This outlasts both an attempt of the broker and the wait of a client.
  slow.disk(1).slow({ ms: 5_500 })
  using client = await dialRaw(slow.bootstrapServers)
  const fields = { transactionalId: null, producerId: -1, producerEpoch: -1 }
  const request = requestOf(InitProducerId, 4, fields)
  const ask = async () => errorName((await client.send(InitProducerId, 4, request)).errorCode)
  assert.is(await ask(), 'COORDINATOR_LOAD_IN_PROGRESS')
  await eventually('a producer id', ask, (error) => error === 'NONE')
  slow.heal()
})

test('old records are deleted when the time has come', async () => {
  await cluster.createTopic('old', { config: { 'retention.ms': 7 * 24 * 3_600_000 } })
  await cluster.produce('old', [{ value: 'a book' }])
  await cluster.clock.advance('6 days')
  assert.is((await cluster.records('old')).length, 1)
  await cluster.clock.advance('2 days')
  assert.is((await cluster.records('old')).length, 0)
  assert.ok(cluster.clock.now().getTime() > Date.now() + 7 * 24 * 3_600_000)
})

test('a jump of the clock waits for the compaction that it starts', async () => {
  const config = { 'cleanup.policy': 'compact', 'segment.ms': 60_000 }
  await cluster.createTopic('prices', { partitions: 1, config })
  const prices = ['1', '2', '3'].map((value) => ({ key: 'book', value }))
  await cluster.produce('prices', prices)
  await cluster.clock.advance('2 minutes')
  await cluster.produce('prices', [{ key: 'pen', value: '4' }])
  for (const { id } of cluster.nodes) cluster.disk(id).slow({ ms: 20 })
  await cluster.clock.advance('1 minute')
  const records = await cluster.records('prices')
  assert.equal(
    records.map(({ value }) => String(value)),
    ['3', '4'],
  )
})

test('the session of a consumer ends early, and it joins again', async () => {
  await cluster.produce('orders', [{ value: 'a book' }])
  const { stop } = await consuming(kafkaOf(cluster), 'billing', 'orders')
  await cluster.until.group('billing', 'Stable')
  const joins = () => cluster.requests({ api: 'JoinGroup', group: 'billing' }).length
  const before = joins()
  await cluster.clock.advance('1 minute')
  await cluster.until.group('billing', 'Stable')
  await cluster.until.lag('billing', 0)
  await untilAbove('the consumer joins again', before, joins)
  await cluster.until.group('billing', 'Stable')
  await stop()
  await cluster.until.group('billing', 'Empty')
})

test('leaders and coordinators move where a test wants them', async () => {
  for (const node of [1, 2, 3]) {
    await cluster.moveLeader('orders', 0, node)
    assert.is(await cluster.until.leader('orders', 0), node)
  }
  const { stop } = await consuming(kafkaOf(cluster), 'billing', 'orders')
  await cluster.until.group('billing', 'Stable')
  for (const node of [1, 2, 3]) await cluster.moveCoordinator('billing', node)
  await cluster.until.group('billing', 'Stable')
  await stop()
})

test('the lag of a group is unknown while a partition has no leader', async () => {
  await cluster.createTopic('single', { replicas: [[3]], records: [{ value: 'read' }] })
  const { stop } = await consuming(kafkaOf(cluster), 'billing', 'single')
  await cluster.until.lag('billing', 0)
  await stop()
  await cluster.moveCoordinator('billing', 1)
  await cluster.produce('single', [{ value: 'unread' }])
  cluster.node(3).kill()
  await assertTimeout(
    (timeoutMs) => cluster.until.lag('billing', 0, { timeoutMs }),
    /reads single-0, which has no leader that responds/,
  )
  await cluster.node(3).start()
  await cluster.until.lag('billing', 1)
})

test('a consumer that is behind deleted records is told so', async () => {
  await cluster.produce('orders', [{ value: '0' }, { value: '1' }, { value: '2' }])
  await cluster.deleteRecords('orders', 0, 2)
  assert.equal(
    (await cluster.records('orders')).map(({ offset }) => offset),
    [2],
  )
})

test('a cluster grows by a broker that takes partitions, and shrinks again', async () => {
  const admin = await kafkaOf(cluster).connectedAdmin()
  const added = await cluster.addBroker()
  assert.is((await admin.describeCluster()).brokers.length, 4)
  await cluster.moveLeader('orders', 0, added.id)
  assert.is(await sendOne(kafkaOf(cluster), 'orders', 'a book'), '0')
  await cluster.moveLeader('orders', 0, 1)
  await cluster.removeBroker(added.id)
  assert.is((await admin.describeCluster()).brokers.length, 3)
  await rejects(cluster.removeBroker(1), /node 1 is a controller/)
  await cluster.addBroker()
  await cluster.reset()
  assert.is(cluster.nodes.length, 3)
  await admin.disconnect()
})

test('a client that a test forgot does not disturb the reset', async () => {
  const forgotten = await dialRaw(cluster.brokers[0] ?? '')
  const request = {
    topics: [{ topicId: ZERO_UUID, name: 'orders' }],
    allowAutoTopicCreation: true,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  }
  let isOver = false
  const asking = (async () => {
    while (!isOver) await forgotten.send(Metadata, 12, request)
  })()
  try {
    for (let times = 0; times < 5; times++) await cluster.reset()
  } finally {
    isOver = true
    await asking
  }
  forgotten.socket.destroy()
  assert.is((await cluster.records('orders')).length, 0)
})

test('partitions are led where a test wants them, also after each reset', async () => {
  const replicas = [
    [2, 1],
    [1, 2],
  ]
  const topics = { chosen: { replicas }, others: { partitions: 6 } }
  await using own = await startCluster({ topics })
  const leaders = () =>
    Promise.all(Array.from({ length: 6 }, (_, partition) => own.until.leader('others', partition)))
  const first = await leaders()
  for (let resets = 0; resets < 3; resets++) {
    assert.is(await own.until.leader('chosen', 0), 2)
    assert.is(await own.until.leader('chosen', 1), 1)
    await own.moveLeader('others', 0, (first[0] ?? 0) === 1 ? 2 : 1)
    await own.reset()
    assert.equal(await leaders(), first)
  }
})

test('a reset cluster has its first topics again, and nothing else', async () => {
  await using small = await startCluster({
    brokers: 2,
    clusterId: 'MkU3OEVBNTcwNTJENDM2Qg',
    topics: { orders: { partitions: 2, records: [{ value: 'first' }] } },
  })
  assert.is(small.clusterId, 'MkU3OEVBNTcwNTJENDM2Qg')
  await small.produce('others', [{ value: '1' }])
  await small.produce('orders', [{ value: 'second' }])
  small.node(2).kill()
  await small.reset()
  assert.is(small.node(2).isRunning(), true)
  const admin = await kafkaOf(small).connectedAdmin()
  assert.equal(await admin.listTopics(), ['orders'])
  await admin.disconnect()
  const texts = (await small.records('orders')).map((record) => record.text())
  assert.equal(texts, ['first'])
})

test.run()
