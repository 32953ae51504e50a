/** A broker that is cut off keeps its old view of the cluster, and waits do not believe it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../packages/npm/index.ts'
import { consuming, kafkaOf } from '../support.ts'

test('a wait for a group asks the new coordinator', async () => {
  const config = { 'broker.session.timeout.ms': 2_000, 'broker.heartbeat.interval.ms': 200 }
  const topics = { orders: { replicas: [[2, 3]], records: [{ value: 'a book' }] } }
  await using cluster = await startCluster({ config, topics })
  const patient = { timeoutMs: 120_000 }
  await cluster.moveCoordinator('billing', 1)
  await cluster.createTopic('probe', { replicas: [[1, 2, 3]] })
  await cluster.until.group('billing', 'Dead', patient)

  cluster.partition([[1], [2, 3]])
  await cluster.until.leader('probe', 0, { not: 1, ...patient })
  const majority = kafkaOf(cluster, { brokers: cluster.brokers.slice(1) })
  const { values, stop } = await consuming(majority, 'billing', 'orders')
  await cluster.until.group('billing', 'Stable', patient)
  await cluster.until.lag('billing', 0, patient)
  assert.equal(values, ['a book'])
  await stop()
})

test.run()
