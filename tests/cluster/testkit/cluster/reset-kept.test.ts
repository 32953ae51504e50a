/** A reset on a data directory removes what was added since this start, and keeps what earlier starts have left. */
import type { Producer } from 'kafkajs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, type ClusterOptions, startCluster } from '../../../../packages/npm/index.ts'
import { alterConfigs } from '../../../../runtime/client/configs.ts'
import { checkErrorCode } from '../../../../runtime/client/failures.ts'
import { listGroups, sendToCoordinator } from '../../../../runtime/client/groups.ts'
import { kitOfCluster } from '../../../../testkit/cluster/running.ts'
import { settingsOf } from '../../../../testkit/cluster/settings.ts'
import { Produce } from '../../../../transport/messages/00-produce.ts'
import { JoinGroup } from '../../../../transport/messages/11-join-group.ts'
import { SyncGroup } from '../../../../transport/messages/14-sync-group.ts'
import { AlterClientQuotas } from '../../../../transport/messages/49-alter-client-quotas.ts'
import { ConsumerGroupHeartbeat } from '../../../../transport/messages/68-consumer-group-heartbeat.ts'
import { ShareGroupHeartbeat } from '../../../../transport/messages/76-share-group-heartbeat.ts'
import { StreamsGroupHeartbeat } from '../../../../transport/messages/88-streams-group-heartbeat.ts'
import type { Api } from '../../../../transport/protocol/api.ts'
import { encodeBatch } from '../../../../transport/records/records.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { HANG_MS, untilIs } from '../../../support/hang.ts'
import { openClient } from '../../../support/patient/client.ts'
import { rejects } from '../../../support/rejects.ts'
import { consuming, kafkaOf, writeTransactions } from '../support.ts'

const texts = async (cluster: Cluster, topic: string) =>
  (await cluster.records(topic, { isolation: 'read_committed' })).map((each) => each.text())

const topicsOf = (cluster: Cluster) =>
  Array.from(kitOfCluster(cluster).image()!.topics(), ({ name }) => name)
    .filter((name) => !name.startsWith('_'))
    .sort()

/** @returns the options of a directory, after a start with this scenario */
async function after(given: ClusterOptions, scenario: (cluster: Cluster) => Promise<unknown>) {
  const options = { ...given, dataDir: temporaryFolder() }
  await using cluster = await startCluster(options)
  await scenario(cluster)
  return options
}

const withSample = (cluster: Cluster) => cluster.produce('samples', [{ value: 'by hand' }])

function clientOf({ bootstrapServers }: Cluster) {
  const client = openClient({ bootstrapServers })
  return { ...client, [Symbol.dispose]: client.close }
}

async function readInGroup(cluster: Cluster, group: string): Promise<string[]> {
  const { values, stop } = await consuming(kafkaOf(cluster), group, 'samples')
  await cluster.until.group(group, 'Stable')
  await cluster.until.lag(group, 0)
  await stop()
  return values
}

for (const layout of [{ brokers: 1 }, { brokers: 3 }, { brokers: 2, controllers: 1 }]) {
  test(`earlier records and offsets stay, and new ones go, with ${JSON.stringify(layout)}`, async () => {
    const options = await after(layout, async (cluster) => {
      await withSample(cluster)
      await readInGroup(cluster, 'billing')
    })
    {
      const topics = { seeded: { records: [{ value: 'of the options' }] } }
      await using cluster = await startCluster({ ...options, topics })
      for (const value of ['first test', 'second test']) {
        for (const topic of ['samples', 'seeded', 'new']) await cluster.produce(topic, [{ value }])
        await writeTransactions(cluster, 'samples')
        assert.equal(await readInGroup(cluster, 'billing'), [value, 'committed'])
        await readInGroup(cluster, 'newcomers')
        await cluster.reset()
        assert.equal(topicsOf(cluster), ['samples', 'seeded'])
        assert.equal(await texts(cluster, 'samples'), ['by hand'])
        assert.equal(await texts(cluster, 'seeded'), ['of the options'])
        const groups = await listGroups(kitOfCluster(cluster).client())
        assert.equal(
          groups.map(({ group }) => group),
          ['billing'],
        )
      }
      await cluster.produce('samples', [{ value: 'after the reset' }])
    }
    await using again = await startCluster(options)
    for (const { id } of again.nodes.slice(0, layout.brokers)) {
      await again.until.inSync('samples')
      await again.moveLeader('samples', 0, id)
      assert.equal(await texts(again, 'samples'), ['by hand', 'after the reset'])
    }
  })
}

test('the replicas of earlier topics are in sync after a start and after a reset', async () => {
  const options = await after({}, withSample)
  const isr = (cluster: Cluster) =>
    kitOfCluster(cluster).image()!.topicByName('samples')!.partition(0)!.isr.toSorted()
  for (let start = 0; start < 3; start++) {
    await using cluster = await startCluster(options)
    assert.equal(isr(cluster), [1, 2, 3])
    await withSample(cluster)
    await cluster.reset()
    assert.equal(isr(cluster), [1, 2, 3])
  }
})

test('new records go although their leader was killed or cut off', async () => {
  await using cluster = await startCluster(await after({}, withSample))
  const breakages = [
    (id: number) => cluster.node(id).kill(),
    (id: number) => cluster.node(id).stop(),
    (id: number) => cluster.partition([[id], [1, 2, 3].filter((each) => each !== id)]),
  ]
  for (const [index, breakNode] of breakages.entries()) {
    const leader = await cluster.until.leader('samples', 0)
    await cluster.produce('samples', [{ value: 'before' }])
    await breakNode(leader)
    await cluster.produce('samples', [{ value: 'after' }], { acks: 1 })
    await cluster.reset()
    await cluster.until.inSync('samples')
    for (const id of [1, 2, 3]) {
      await cluster.moveLeader('samples', 0, id)
      assert.equal(await texts(cluster, 'samples'), ['by hand'], `${index} at ${id}`)
    }
  }
})

test('a consumer and a producer that run during the reset go on', async () => {
  await using cluster = await startCluster(
    await after({}, async (first) => {
      await withSample(first)
      await readInGroup(first, 'billing')
    }),
  )
  const kafka = kafkaOf(cluster)
  await using producer = await kafka.connectedProducer()
  const { values, stop } = await consuming(kafka, 'billing', 'samples')
  for (const value of ['first test', 'second test', 'third test']) {
    await producer.send({ topic: 'samples', messages: [{ value }] })
    await untilIs('the last value', value, () => values.at(-1))
    await cluster.reset()
  }
  await stop()
  assert.equal(values, ['first test', 'second test', 'third test'])
})

async function commit(producer: Producer, value: string): Promise<void> {
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'samples', messages: [{ value }] })
  await transaction.commit()
}

const shopOf = (cluster: Cluster) => kafkaOf(cluster).connectedProducer({ transactionalId: 'shop' })

async function withTransaction(cluster: Cluster): Promise<void> {
  await using producer = await shopOf(cluster)
  await commit(producer, 'earlier')
  await untilIs('the commit', 1, async () => (await texts(cluster, 'samples')).length)
}

test('a transactional producer goes on although an earlier start has used its id', async () => {
  await using cluster = await startCluster(await after({ brokers: 1 }, withTransaction))
  await using producer = await shopOf(cluster)
  for (const value of ['first test', 'second test', 'third test']) {
    for (const each of [value, 'more']) await commit(producer, each)
    const read = async () => (await texts(cluster, 'samples')).join()
    await untilIs('the records', `earlier,${value},more`, read)
    await cluster.reset()
  }
})

test('a transactional producer that starts after the reset fences the one from before', async () => {
  await using cluster = await startCluster(await after({ brokers: 1 }, withTransaction))
  await using old = await shopOf(cluster)
  await commit(old, 'old')
  await cluster.reset()
  await using successor = await shopOf(cluster)
  await commit(successor, 'new')
  await rejects(commit(old, 'fenced'), /epoch|fenced/i)
})

test('an idempotent producer goes on, also one that has run since an earlier start', async () => {
  const write = async (cluster: Cluster, producerId: number, baseSequence: number) => {
    const records = [{ key: null, value: Buffer.from(`${baseSequence}`), timestamp: Date.now() }]
    const batch = { baseOffset: 0, leaderEpoch: -1, producerId, producerEpoch: 0, baseSequence }
    const partitionData = [{ index: 0, records: encodeBatch({ ...batch, records }) }]
    const body = { acks: -1, timeoutMs: HANG_MS, topicData: [{ name: 'samples', partitionData }] }
    using client = clientOf(cluster)
    await client.retrying(async () => {
      const { responses } = await client.request(Produce, body, { upTo: 9 })
      checkErrorCode(responses[0]!.partitionResponses[0]!.errorCode, 'the write')
    })
  }
  const [earlier, later] = [7_000, 7_001]
  const options = { brokers: 1, topics: { samples: { partitions: 1 } } }
  await using cluster = await startCluster(await after(options, (each) => write(each, earlier, 0)))
  await write(cluster, earlier, 1)
  await write(cluster, later, 0)
  await cluster.reset()
  await write(cluster, earlier, 2)
  await write(cluster, later, 1)
  assert.equal(await texts(cluster, 'samples'), ['0', '2', '1'])
})

test('the members of earlier groups do not come back', async () => {
  const joining = {
    memberId: 'gone',
    memberEpoch: 0,
    instanceId: null,
    rackId: null,
    serverAssignor: null,
    subscribedTopicNames: ['samples'],
  }
  const options = await after({ brokers: 1 }, async (cluster) => {
    await withSample(cluster)
    using client = clientOf(cluster)
    const ask = <A extends Api>(api: A, groupId: string, body: object) =>
      sendToCoordinator(client, groupId, api, { groupId, ...body } as never, {
        checked(response) {
          const { errorCode, errorMessage } = response as unknown as {
            errorCode: number
            errorMessage?: string
          }
          checkErrorCode(errorCode, groupId, errorMessage)
        },
        upTo: 3,
      })
    const timeouts = { sessionTimeoutMs: 1_000_000, rebalanceTimeoutMs: 1_000_000 }
    const protocols = [{ name: 'any', metadata: Buffer.alloc(0) }]
    const { memberId, generationId } = await ask(JoinGroup, 'classic', {
      ...timeouts,
      protocolType: 'workers',
      protocols,
    })
    await ask(SyncGroup, 'classic', { memberId, generationId })
    await ask(ConsumerGroupHeartbeat, 'consumer', { ...joining, ...timeouts, topicPartitions: [] })
    await ask(ShareGroupHeartbeat, 'share', joining)
    const topology = { subtopologies: [{ subtopologyId: '0', sourceTopics: ['samples'] }] }
    await ask(StreamsGroupHeartbeat, 'streams', {
      ...joining,
      ...timeouts,
      topology,
      processId: 'gone',
      userEndpoint: null,
    })
  })
  await using cluster = await startCluster(options)
  using client = clientOf(cluster)
  const states = async () => (await listGroups(client)).map(({ state }) => state)
  assert.not.ok((await states()).includes('Empty'))
  for (const _ of ['first test', 'second test']) {
    await readInGroup(cluster, 'newcomers')
    await cluster.reset()
    assert.equal(await states(), ['Empty', 'Empty', 'Empty', 'Empty'])
  }
  const [node] = kitOfCluster(cluster).nodes()
  await cluster.reset()
  assert.not.ok(node?.isOver(), 'a reset without new records restarts no node')
})

test('earlier configurations and quotas are restored', async () => {
  async function change(cluster: Cluster, value: number, client: string): Promise<void> {
    const kit = kitOfCluster(cluster)
    const set = (name: string) => new Map([[name, String(value)]])
    await alterConfigs(kit.client(), { type: 'topic', name: 'samples' }, set('retention.bytes'))
    await alterConfigs(kit.client(), { type: 'broker', name: '' }, set('log.retention.bytes'))
    const entries = ['shop', client].map((entityName) => ({
      entity: [{ entityType: 'client-id', entityName }],
      ops: [{ key: 'producer_byte_rate', value }],
    }))
    await kit.client().request(AlterClientQuotas, { entries })
    await kit.writeMetadata(() => [])
  }
  const options = await after({ brokers: 1 }, async (cluster) => {
    await withSample(cluster)
    await change(cluster, 1e6, 'earlier')
  })
  await using cluster = await startCluster(options)
  const settings = () => settingsOf(kitOfCluster(cluster).image())
  const atStart = settings()
  assert.is(atStart.quotas.size, 2)
  await change(cluster, 2e6, 'later')
  await cluster.reset()
  assert.equal(settings(), atStart)
})

test('earlier schemas are restored, and new ones go', async () => {
  async function ask(cluster: Cluster, method: string, path: string, type?: string) {
    const body = type === undefined ? null : JSON.stringify({ schema: `"${type}"` })
    const headers = { 'content-type': 'application/json' }
    return (await fetch(`${cluster.schemaRegistryUrl}${path}`, { method, headers, body })).json()
  }
  const options = await after({ brokers: 1, schemaRegistry: true }, async (cluster) => {
    await ask(cluster, 'POST', '/subjects/a/versions', 'int')
    await ask(cluster, 'POST', '/subjects/b/versions', 'string')
  })
  await using cluster = await startCluster(options)
  const atStart = await ask(cluster, 'GET', '/schemas')
  await ask(cluster, 'POST', '/subjects/a/versions', 'long')
  await ask(cluster, 'POST', '/subjects/c/versions', 'bytes')
  await ask(cluster, 'DELETE', '/subjects/a')
  for (const query of ['', '?permanent=true']) await ask(cluster, 'DELETE', `/subjects/b${query}`)
  await ask(cluster, 'POST', '/subjects/b/versions', 'boolean')
  await cluster.reset()
  assert.equal(await ask(cluster, 'GET', '/subjects'), ['a', 'b'])
  assert.equal(await ask(cluster, 'GET', '/schemas'), atStart)
})

test('an added broker stays if an earlier topic has moved to it', async () => {
  await using cluster = await startCluster(await after({ brokers: 1 }, withSample))
  await cluster.moveLeader('samples', 0, (await cluster.addBroker()).id)
  await cluster.reset()
  assert.equal(await texts(cluster, 'samples'), ['by hand'])
})

test.run()
