/** Replicas without records behave alike, whether their broker has loaded them or not. */
import { writeFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { handleListOffsets } from '../../../../actors/apis/02-list-offsets.ts'
import { handleOffsetForLeaderEpoch } from '../../../../actors/apis/23-offset-for-leader-epoch.ts'
import { handleDescribeProducers } from '../../../../actors/apis/61-describe-producers.ts'
import { brokerRecord } from '../../../../actors/metadata/snapshot.ts'
import { ListOffsets } from '../../../../transport/messages/02-list-offsets.ts'
import { OffsetForLeaderEpoch } from '../../../../transport/messages/23-offset-for-leader-epoch.ts'
import { DescribeProducers } from '../../../../transport/messages/61-describe-producers.ts'
import { partitionChange } from '../../../support/metadata-records.ts'
import { directoryOf } from './changes.ts'
import { fetchedPartition, fetchFrom, produceTo } from './clients.ts'
import { deleteBefore, endsAt, of, produced, replicaAt, soFar } from './orders.ts'
import { batchOf, type Rig, startBrokers } from './rig.ts'

const test = suite('unused replicas')

const keeping = (count: number) => ({ 'replica.unused.loaded.max': String(count) })
const loaded = (rig: Rig) =>
  [...rig.nodes.values()].map(({ broker }) => [...broker.host.replicas.loaded()].length)
const replicas = (partitions: number) => Array.from({ length: partitions }, () => [1, 2, 3])

/** The responses of a broker to all requests that only look at the partition. */
async function responsesOf(rig: Rig, id: number) {
  const responses: unknown[] = [await deleteBefore(rig, id, -1), await deleteBefore(rig, id, 1)]
  for (const currentLeaderEpoch of [-1, 0, 1, 2]) {
    for (const timestamp of [-1, -2, -3, 5]) {
      const partitions = [{ partitionIndex: 0, currentLeaderEpoch, timestamp }]
      const topics = [{ name: 'orders', partitions }]
      const request = { replicaId: -1, isolationLevel: 1, topics, timeoutMs: 0 }
      responses.push(await rig.ask(id, handleListOffsets, ListOffsets, 9, request))
    }
    const partitions = [{ partition: 0, currentLeaderEpoch, leaderEpoch: 1 }]
    const request = { replicaId: -1, topics: [{ topic: 'orders', partitions }] }
    responses.push(await rig.ask(id, handleOffsetForLeaderEpoch, OffsetForLeaderEpoch, 4, request))
  }
  const topics = [{ name: 'orders', partitionIndexes: [0] }]
  return [
    ...responses,
    await rig.ask(id, handleDescribeProducers, DescribeProducers, 0, { topics }),
  ]
}

test('requests that only look get the same responses, and load nothing', async () => {
  const seen: unknown[] = []
  for (const count of [1, 0]) {
    const scenario = async (rig: Rig) => {
      rig.apply(partitionChange(rig.createTopic('orders'), 0, { leader: 2 }))
      await rig.clock.advance(600)
      seen.push([await responsesOf(rig, 1), await responsesOf(rig, 2)])
      assert.equal(loaded(rig), [count, count])
    }
    await using rig = await startBrokers([1, 2], keeping(count))
    await scenario(rig)
  }
  assert.equal(seen[1], seen[0])
})

test('a replica that a request loads is in the state that its chart would have', async () => {
  const seen: unknown[] = []
  for (const [count, leader] of [1, 0].flatMap((n) => [2, -1].map((id) => [n, id] as const))) {
    const scenario = async (rig: Rig) => {
      rig.apply(partitionChange(rig.createTopic('orders'), 0, { leader }))
      await rig.clock.advance(600)
      const replicas = [1, 2].map((id) => replicaAt(rig, id))
      seen.push(
        replicas.map(({ value, role, context, maximalIsr, minIsr, highWatermark, epochStart }) => ({
          value,
          role,
          context,
          maximalIsr,
          minIsr,
          highWatermark,
          epochStart,
        })),
      )
    }
    await using rig = await startBrokers([1, 2], keeping(count))
    await scenario(rig)
  }
  assert.equal(seen.slice(2), seen.slice(0, 2))
})

test('a waiting consumer keeps the leader loaded, and gets the first record', async () => {
  const scenario = async (rig: Rig) => {
    await rig.fetchedTopic('orders', { replicas: replicas(2) })
    await fetchFrom(rig, 1, 'orders', 0, { partition: 1 })
    const reading = fetchFrom(rig, 1, 'orders', 0, { maxWaitMs: 120_000 })
    assert.equal(loaded(rig), [2, 0, 0])
    await rig.clock.advance(60_000)
    assert.equal(loaded(rig), [1, 0, 0])
    assert.is(await soFar(reading), undefined)
    assert.is((await produced(rig, 1, batchOf(['a']), 5)).error, 'NONE')
    assert.is((await fetchedPartition(reading)).highWatermark, 1)
    assert.equal(endsAt(rig, [1, 2, 3]), [1, 1, 1])
  }
  await using rig = await startBrokers([1, 2, 3], keeping(0))
  await scenario(rig)
})

test('a share partition keeps its replica loaded', async () => {
  const scenario = async (rig: Rig) => {
    rig.createTopic('orders')
    replicaAt(rig, 1).sharePartitions = [{ waiting: new Set(), wake() {} }]
    await rig.clock.advance(20_000)
    assert.equal(loaded(rig), [1])
    replicaAt(rig, 1).sharePartitions = []
    await rig.clock.advance(20_000)
    assert.equal(loaded(rig), [0])
  }
  await using rig = await startBrokers([1], keeping(0))
  await scenario(rig)
})

test('a start keeps the row that a request has loaded after a directory failed', async () => {
  await using rig = await startBrokers([])
  await rig.start(1, {}, 'both')
  await rig.clock.advance(500)
  const topics = ['first', 'second', 'third']
  const ids = topics.map((topic) => rig.createTopic(topic, { replicas: [[1]] }))
  for (const topic of topics) await produceTo(rig, 1, topic, batchOf(['a']))
  rig.node(1).kill()
  const slowly = { ...keeping(0), 'internal.slice.partitions': '1' }
  const { store, broker, folder } = await rig.start(1, slowly, 'both')
  assert.equal(loaded(rig), [1])
  writeFileSync(`${folder}/other-0`, 'a file has the name of the folder')
  const first = store.get({ topic: 'first', partition: 0 })!
  const other = { topic: 'other', partition: 0 }
  const log = store.create(other, ids[0]!, first.config(), first.directoryId)
  assert.throws(() => log.appendAsFollower(batchOf(['a'], { leaderEpoch: 0 }), 0))
  const findAll = () => ids.map((topicId) => broker.host.replicas.find({ topicId, partition: 0 }))
  const found = findAll()
  await rig.clock.advance(500)
  assert.equal(
    findAll().map((replica, index) => [replica?.role, replica === found[index]]),
    topics.map(() => ['offline', true]),
  )
})

test('a replica with records leaves its place to another unused one', async () => {
  const scenario = async (rig: Rig) => {
    await rig.fetchedTopic('orders', { replicas: replicas(5) })
    assert.equal(loaded(rig), [2, 2, 2])
    await produced(rig, 1, batchOf(['a']))
    rig.createTopic('later', { replicas: replicas(5) })
    await rig.clock.advance(20_000)
    assert.equal(loaded(rig), [3, 3, 3])
  }
  await using rig = await startBrokers([1, 2, 3], keeping(2))
  await scenario(rig)
})

test('a follower fetches all partitions of a leader that would not tell it when to start', async () => {
  const scenario = async (rig: Rig) => {
    rig.apply(brokerRecord({ ...rig.node(1).image().brokers().get(1)!, features: [] }))
    rig.createTopic('orders', { replicas: replicas(4) })
    await rig.clock.advance(20_000)
    assert.equal(loaded(rig), [4, 4, 4])
    assert.is(replicaAt(rig, 1).replicaFetches.size, 2)
  }
  await using rig = await startBrokers([1, 2, 3], keeping(0))
  await scenario(rig)
})

test('a broker with a new disk reports its directory and rejoins all ISRs, unloaded', async () => {
  const scenario = async (rig: Rig) => {
    const topicId = rig.createTopic('orders', { replicas: replicas(2_500) })
    rig.node(3).kill()
    rig.node(3).replaceDisk()
    rig.apply(
      ...replicas(2_500).map((_, index) => partitionChange(topicId, index, { isr: [1, 2] })),
    )
    rig.fence(3, 1)
    await rig.start(3)
    await rig.clock.advance(3_000)
    assert.is(rig.node(1).image().census().underReplicated, 0)
    assert.is(rig.assignments.length, 2_500)
    assert.is(rig.alterations.length, 2)
    assert.equal(loaded(rig), [0, 0, 0])
  }
  await using rig = await startBrokers([1, 2, 3], keeping(0))
  await scenario(rig)
})

test('a replica stops waiting for a lost directory when a late report gives it another', async () => {
  await using rig = await startBrokers([1, 2], keeping(0))
  const topicId = rig.createTopic('orders')
  const directories = [...rig.partition('orders').directories]
  const lost = [directoryOf('lost'), ...directories.slice(1)]
  rig.apply(partitionChange(topicId, 0, { leader: -1, isr: [1], directories: lost }))
  await rig.clock.advance(100)
  const state = rig.node(1).broker.host.replicas.recoveryOf({ topicId, partition: 0 })
  assert.is(state, 'waitsForDirectory')
  rig.apply(partitionChange(topicId, 0, { leader: 1, directories }))
  await rig.clock.advance(100)
  assert.is((await produced(rig, 1, batchOf(['a']))).error, 'NONE')
})

test('a follower that does not answer joins no ISR', async () => {
  const scenario = async (rig: Rig) => {
    const topicId = rig.createTopic('orders')
    rig.node(3).kill()
    rig.apply(partitionChange(topicId, 0, { isr: [1] }))
    await rig.clock.advance(10_000)
    assert.equal(rig.partition('orders').isr, [1, 2])
    assert.is(rig.node(1).store.get(of), undefined)
  }
  await using rig = await startBrokers([1, 2, 3], keeping(0))
  await scenario(rig)
})

test('P10: a leader whose directory is missing does not take its replica for unused', async () => {
  const scenario = async (rig: Rig) => {
    const topicId = rig.createTopic('orders')
    rig.node(2).kill()
    rig.apply(partitionChange(topicId, 0, { isr: [1] }))
    assert.is((await produced(rig, 1, batchOf(['a']))).error, 'NONE')
    rig.node(1).kill()
    // The controller has not taken the leadership away yet.
    await rig.start(1, keeping(0), 'spare')
    await rig.start(2)
    await rig.clock.advance(3_000)
    assert.equal(rig.partition('orders').isr, [1])
  }
  await using rig = await startBrokers([1, 2], keeping(0))
  await scenario(rig)
})

test('L2: a member that has resumed without a fetch does not keep others out of the ISR', async () => {
  const scenario = async (rig: Rig) => {
    const topicId = rig.createTopic('orders')
    void fetchFrom(rig, 1, 'orders', 0, { maxWaitMs: 120_000 })
    replicaAt(rig, 2)
    await rig.clock.advance(600)
    rig.node(2).kill()
    await rig.start(2)
    await rig.clock.advance(600)
    rig.apply(partitionChange(topicId, 0, { isr: [1, 2] }))
    await rig.clock.advance(3_000)
    const members = rig.alterations[0]!.topics[0]!.partitions[0]!.newIsrWithEpochs
    assert.equal(members[1], { brokerId: 2, brokerEpoch: -1 })
    assert.equal(rig.partition('orders').isr, [1, 2, 3])
  }
  await using rig = await startBrokers([1, 2, 3], keeping(0))
  await scenario(rig)
})

test.run()
