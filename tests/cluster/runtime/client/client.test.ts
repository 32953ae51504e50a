/** How the client copes with brokers that are old, silent, away, or no brokers at all. */
import { createServer, type Server } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../../packages/npm/index.ts'
import type { Client, ClientOptions } from '../../../../runtime/client/client.ts'
import { readChunks } from '../../../../runtime/client/fetcher.ts'
import { leadersOf } from '../../../../runtime/client/leaders.ts'
import { produce } from '../../../../runtime/client/produce.ts'
import { readAllRecords } from '../../../../runtime/client/records.ts'
import { createTopic, deleteTopics } from '../../../../runtime/client/topics.ts'
import { reject } from '../../../../transport/protocol/errors.ts'
import { createMachine, createScheduler } from '../../../simulation/world/scheduler.ts'
import { NEVER_MS } from '../../../support/hang.ts'
import { openClient } from '../../../support/patient/client.ts'

const test = suite('client')

async function withClient(
  options: Parameters<typeof startCluster>[0],
  work: (client: Client, cluster: Cluster) => Promise<void>,
  clientOptions: Partial<ClientOptions> = {},
): Promise<void> {
  await using cluster = await startCluster(options)
  const client = openClient({ ...clientOptions, bootstrapServers: cluster.bootstrapServers })
  await work(client, cluster).finally(() => client.close())
}

const failureOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'no failure',
    (why: unknown) => String(why),
  )

/** A server that is no Kafka broker. */
async function withServer(
  response: string | undefined,
  work: (address: string) => Promise<void>,
): Promise<void> {
  const server: Server = createServer((socket) => {
    socket.on('error', () => {})
    if (response === undefined) socket.end()
    else socket.write(response)
  })
  const port = await new Promise<number>((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      const address = server.address()
      resolve(typeof address === 'object' && address !== null ? address.port : 0)
    })
  })
  try {
    await work(`127.0.0.1:${port}`)
  } finally {
    server.close()
  }
}

for (const kafkaVersion of ['2.8', '3.9'] as const) {
  test(`brokers of Kafka ${kafkaVersion} are asked in their versions`, async () => {
    await withClient({ brokers: 1, kafkaVersion }, async (client) => {
      await createTopic(client, { topic: 'old', partitions: 2 })
      await produce(client, 'old', [{ key: 'a', value: '1' }])
      const [record] = await readAllRecords(client, 'old')
      assert.is(record?.text(), '1')
    })
  })
}

test('a silent broker does not hold up what another one can respond', async () => {
  const work = async (client: Client, cluster: Cluster) => {
    await client.metadata()
    cluster.node(1).freeze()
    const responses = await Promise.all([client.metadata(), client.metadata()])
    assert.is(responses.length, 2)
    cluster.node(1).thaw()
  }
  // After this time, the client would ask another broker anyway.
  await withClient({ brokers: 2 }, work, { requestTimeoutMs: NEVER_MS })
})

test('a batch is stored once although its response was lost', async () => {
  await withClient({ brokers: 1 }, async (client, cluster) => {
    await produce(client, 'once', [{ value: 'first' }])
    const fault = cluster.fault({ api: 'Produce', times: 1 }, { disconnect: 'after' })
    const [written] = await produce(client, 'once', [{ value: 'second' }])
    await fault.used()
    assert.is(written?.offset, 1)
    const found = await readAllRecords(client, 'once')
    assert.equal(
      found.map((record) => record.text()),
      ['first', 'second'],
    )
  })
})

test('a topic that was deleted and created again takes records from its beginning', async () => {
  await withClient({ brokers: 1 }, async (client) => {
    for (const values of [['a', 'b'], ['c']]) {
      await createTopic(client, { topic: 'again', partitions: 1 })
      for (const value of values) await produce(client, 'again', [{ value }])
      const found = await readAllRecords(client, 'again')
      assert.equal(
        found.map((record) => record.text()),
        values,
      )
      await deleteTopics(client, ['again'])
    }
  })
})

test('a reader gets all records of a new topic that has grown past its old position', async () => {
  await withClient(
    { brokers: 1, topics: { orders: { partitions: 1 } } },
    async (client, cluster) => {
      const write = (values: string) =>
        cluster.produce(
          'orders',
          Array.from(values, (value) => ({ value })),
        )
      const positions = new Map([[0, 0]])
      const chunks = readChunks(client, { topic: 'orders', positions, isolation: 'read_committed' })
      const next = async () =>
        (await chunks.next()).value!.entries.map(({ value }) => value).join('')
      await write('ab')
      assert.is(await next(), 'ab')
      await cluster.reset()
      await write('xyz')
      assert.is(await next(), 'xyz')
      await chunks.return()
    },
  )
})

test('writing waits for the only broker to come back', async () => {
  await withClient({ brokers: 1 }, async (client, cluster) => {
    await produce(client, 'waiting', [{ value: 'a' }])
    cluster.node(1).kill()
    const writing = produce(client, 'waiting', [{ value: 'b' }])
    await cluster.node(1).start()
    const [written] = await writing
    assert.is(written?.offset, 1)
  })
})

test('records follow a leader that moves', async () => {
  await withClient({ brokers: 3 }, async (client, cluster) => {
    await createTopic(client, { topic: 'moving', partitions: 1, replicationFactor: 3 })
    await produce(client, 'moving', [{ value: 'a' }])
    cluster.node(await cluster.until.leader('moving', 0)).kill()
    await produce(client, 'moving', [{ value: 'b' }])
    const found = await readAllRecords(client, 'moving')
    assert.equal(
      found.map((record) => record.text()),
      ['a', 'b'],
    )
  })
})

test('a reader names the partition that has no leader', async () => {
  const options = { brokers: 2, controllers: 1, topics: { split: { replicas: [[1], [2]] } } }
  async function work(client: Client, cluster: Cluster): Promise<void> {
    await cluster.node(2).stop()
    await client.retrying(async () => {
      if ((await leadersOf(client, 'split')).get(1) !== -1) reject('LEADER_NOT_AVAILABLE', 'wait')
    })
    const impatient = openClient({ bootstrapServers: cluster.brokers[0]!, apiTimeoutMs: 100 })
    const positions = new Map([[1, 0]])
    const failures = await Promise.all([
      failureOf(readAllRecords(impatient, 'split')),
      failureOf(
        readChunks(impatient, { topic: 'split', positions, isolation: 'read_committed' }).next(),
      ),
    ])
    impatient.close()
    for (const failure of failures) assert.match(failure, 'split-1 has no leader')
  }
  await withClient(options, work)
})

test('errors name the address and the probable cause', async () => {
  const asked = (bootstrapServers: string) => failureOf(openClient({ bootstrapServers }).metadata())
  assert.match(await asked('127.0.0.1:1'), '127.0.0.1:1: connection refused')
  await withServer('HTTP/1.1 400 Bad Request\r\n\r\n', async (address) => {
    assert.match(await asked(address), `${address}: this is no Kafka broker`)
  })
  await withServer(undefined, async (address) => {
    assert.match(await asked(address), 'its listener may expect TLS or SASL')
  })
  assert.throws(() => openClient({ bootstrapServers: 'localhost' }), 'write host:port')
  assert.throws(() => openClient({ bootstrapServers: '' }), 'missing')
})

test('a retry within a retry ends after one timeout', async () => {
  const scheduler = createScheduler()
  const clock = createMachine(scheduler)
  const client = openClient({ bootstrapServers: '127.0.0.1:1', apiTimeoutMs: 60_000, clock })
  const write = () => client.retrying(async () => reject('LEADER_NOT_AVAILABLE', 'no leader'))
  const failedAt = client.retrying(write).catch(scheduler.now)
  await scheduler.run(() => false, 200_000)
  assert.is(await failedAt, 60_000)
})

test.run()
