/** `kafkaVersion`: what clients learn of the cluster, and which requests it accepts. */
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { brokerTable } from '../../../../actors/apis/tables/broker.ts'
import { type ClusterOptions, startCluster } from '../../../../packages/npm/index.ts'
import { features } from '../../../../runtime/node/features.ts'
import { advertisedVersions } from '../../../../testkit/releases/advertised-versions.ts'
import { releaseOf } from '../../../../testkit/releases/release.ts'
import { Metadata } from '../../../../transport/messages/03-metadata.ts'
import { ApiVersions } from '../../../../transport/messages/18-api-versions.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { until } from '../../../support/hang.ts'
import { dialRaw, type RawClient } from '../../../support/raw.ts'
import { failureOf, rejects } from '../../../support/rejects.ts'
import { kafkaOf } from '../support.ts'

const test = suite('kafkaVersion')

const software = { clientSoftwareName: 'test', clientSoftwareVersion: '1' }
const anyNode = { clusterId: null, nodeId: -1 }
const ofAllTopics = {
  topics: null,
  allowAutoTopicCreation: false,
  includeClusterAuthorizedOperations: false,
  includeTopicAuthorizedOperations: false,
}

async function withBroker(
  options: Pick<ClusterOptions, 'kafkaVersion' | 'apiVersions'>,
  work: (client: RawClient) => Promise<void>,
) {
  await using cluster = await startCluster({ brokers: 1, ...options })
  using client = await dialRaw(cluster.bootstrapServers)
  await work(client)
}

const versionsOf = async (client: RawClient, version = 3) => {
  const response = await client.send(ApiVersions, version, { ...software, ...anyNode })
  const range = (key: number) => {
    const found = response.apiKeys.find(({ apiKey }) => apiKey === key)
    return found && [found.minVersion, found.maxVersion]
  }
  return { ...response, range }
}

/** Sends a request without a client id. Its body and that of the response are hexadecimal. */
async function sendRaw(address: string, key: number, version: number, body: string) {
  using client = await dialRaw(address)
  const frame = Buffer.from(`000000000000000000000007ffff${body}`, 'hex')
  frame.writeInt32BE(frame.length - 4)
  frame.writeInt16BE(key, 4)
  frame.writeInt16BE(version, 6)
  client.socket.write(frame)
  const responded = once(client.socket, 'data').then(([bytes]) => bytes.toString('hex', 8))
  return await Promise.race([responded, client.closed])
}

const text = (of: string) =>
  of.length.toString(16).padStart(4, '0') + Buffer.from(of).toString('hex')
const [ZERO, ONE, NONE] = ['00000000', '00000001', '0000']

test('a cluster of 3.9 creates and deletes topics with v0, which Kafka 4 has removed', async () => {
  const [topic, timeout] = [ONE + text('a'), '00007530']
  const create = `${topic}${ONE}0001${ZERO}${ZERO}${timeout}`
  await using older = await startCluster({ brokers: 1, kafkaVersion: '3.9' })
  assert.is(await sendRaw(older.bootstrapServers, 19, 0, create), topic + NONE)
  assert.is(await sendRaw(older.bootstrapServers, 20, 0, topic + timeout), topic + NONE)
  await using newest = await startCluster({ brokers: 1, kafkaVersion: '4.0' })
  assert.is(await sendRaw(newest.bootstrapServers, 19, 0, create), undefined)
})

test('a cluster of 3.9 serves the commits, configurations and ACLs of an old Sarama', async () => {
  const topics = { a: { config: { 'retention.ms': 7 } } }
  const acls = [
    { allow: 'All', topic: '*', group: '*' },
    { allow: 'All', cluster: true },
  ] as const
  await using cluster = await startCluster({ brokers: 1, kafkaVersion: '3.9', topics, acls })
  const send = (key: number, version: number, body: string) =>
    sendRaw(cluster.bootstrapServers, key, version, body)

  await send(10, 0, text('g'))
  const partition = `${ONE}${text('a')}${ONE}${ZERO}`
  const commit = `${text('g')}ffffffff${text('')}${partition}${ZERO}00000005${'ff'.repeat(8)}${text('m')}`
  assert.is(await send(8, 1, commit), partition + NONE)
  const committed = await send(9, 1, text('g') + partition)
  assert.is(committed, `${partition}${ZERO}00000005${text('m')}${NONE}`)
  assert.is(cluster.requests({ api: 'OffsetCommit' }).length, 1)

  for (const [name, value, isDefault] of [
    ['retention.ms', '7', '00'],
    ['cleanup.policy', 'delete', '01'],
    ['min.insync.replicas', '1', '01'],
    ['message.timestamp.after.max.ms', '9223372036854775807', '01'],
  ] as const) {
    const described = await send(32, 0, `${ONE}02${text('a')}${ONE}${text(name)}`)
    assert.match(described, RegExp(`${ONE}${text(name)}${text(value)}00${isDefault}00$`))
  }
  const [minIsr, asDefault] = [text('min.insync.replicas') + text('1'), '05']
  const synonyms = await send(32, 1, `${ONE}02${text('a')}${ONE}${text('min.insync.replicas')}01`)
  assert.match(synonyms, RegExp(`${minIsr}00${asDefault}00${ONE}${minIsr}${asDefault}$`))

  const [resource, entry] = [`02${text('b')}`, `${text('User:x')}${text('*')}0303`]
  assert.match(await send(30, 0, ONE + resource + entry), RegExp(`^${ZERO}${ONE}${NONE}`))
  const isListed = RegExp(`${ONE}${resource}${ONE}${entry}$`)
  await until(async () => isListed.test(await send(29, 0, resource + entry)))
  assert.match(await send(31, 0, ONE + resource + entry), RegExp(`${resource}${entry}$`))
  assert.match(await send(35, 0, 'ffffffff'), `${text('a')}${ONE}${ZERO}`)
})

test('a cluster of 2.8 offers the versions of 2.8 and tells of no features', async () => {
  await withBroker({ kafkaVersion: '2.8' }, async (client) => {
    const { errorCode, range, supportedFeatures, finalizedFeatures } = await versionsOf(client)
    assert.is(errorName(errorCode), 'NONE')
    assert.equal(range(0), [0, 9], 'Produce')
    assert.equal(range(1), [4, 12], 'Fetch, which Samsa has from v4 on')
    assert.equal(range(18), [0, 3], 'ApiVersions')
    assert.is(range(75), undefined, 'DescribeTopicPartitions came with 3.8')
    assert.equal([supportedFeatures, finalizedFeatures], [[], []])
  })
})

test('a cluster of 3.9 has the metadata.version of 3.9', async () => {
  await withBroker({ kafkaVersion: '3.9' }, async (client) => {
    const { range, supportedFeatures, finalizedFeatures } = await versionsOf(client, 4)
    assert.equal(range(75), [0, 0])
    assert.is(range(94), undefined, 'UnregisterController came with 4.4')
    const supported = supportedFeatures.find(({ name }) => name === 'metadata.version')
    const finalized = finalizedFeatures.find(({ name }) => name === 'metadata.version')
    assert.is(supported?.maxVersion, 21)
    assert.is(finalized?.maxVersionLevel, 21)
  })
})

/** ApiVersions v4: correlation id 7, no client id, and client software that is called a, 1. */
const newer = '000000100012000400000007ffff000261023100'

test('a newer ApiVersions gets UNSUPPORTED_VERSION with the versions to try, as in Kafka', async () => {
  await withBroker({ kafkaVersion: '2.8' }, async (client) => {
    const frame = await new Promise<Buffer>((resolve) => {
      client.socket.once('data', resolve)
      client.socket.write(Buffer.from(newer, 'hex'))
    })
    assert.is(frame.toString('hex', 4), '00000007' + '0023' + '00000001' + '001200000003')
    assert.equal((await versionsOf(client)).range(18), [0, 3], 'the connection stays open')
  })
})

test('the tag of a Confluent image is rejected with its Kafka release', async () => {
  const why = await failureOf(startCluster({ kafkaVersion: '7.6.0' as never }))
  assert.match(why, "Confluent's 7.6 contains Kafka 3.6")
})

test('a transaction works with the apis of 2.8', async () => {
  await using cluster = await startCluster({ kafkaVersion: '2.8' })
  const options = { transactionalId: 'billing', idempotent: true, maxInFlightRequests: 1 }
  const producer = await kafkaOf(cluster).connectedProducer(options)
  const transaction = await producer.transaction()
  await transaction.send({ topic: 'orders', messages: [{ value: 'a book' }] })
  await transaction.commit()
  await producer.disconnect()
  const texts = (await cluster.records('orders')).map((record) => record.text())
  assert.equal(texts, ['a book'])
})

test('a version that the release lacks closes the connection', async () => {
  await withBroker({ kafkaVersion: '2.8' }, async (client) => {
    const { brokers } = await client.send(Metadata, 11, ofAllTopics)
    assert.is(brokers.length, 1)
    assert.match(
      await failureOf(client.send(Metadata, 12, ofAllTopics)),
      'the connection was closed',
    )
  })
})

test('single apis have fewer versions, or none', async () => {
  const apiVersions = { Fetch: 11, Metadata: [4, 8], DescribeTopicPartitions: false } as const
  await withBroker({ apiVersions }, async (client) => {
    const { range } = await versionsOf(client)
    assert.equal([range(1), range(3), range(75)], [[4, 11], [4, 8], undefined])
    assert.equal(range(2), [1, 11], 'ListOffsets has all of its versions')
    assert.match(
      await failureOf(client.send(Metadata, 9, ofAllTopics)),
      'the connection was closed',
    )
  })
})

test('versions that Samsa lacks, and unknown apis, are rejected', async () => {
  const rejection = (apiVersions: object) => failureOf(startCluster({ brokers: 1, apiVersions }))
  assert.match(await rejection({ Fetch: 3 }), 'apiVersions: Fetch: choose from versions 4 to 18')
  assert.match(
    await rejection({ Fetch: '11' }),
    'apiVersions.Fetch: "11" is not a version, [lowest, highest] or false',
  )
  assert.match(await rejection({ Fetsh: 11 }), 'did you mean Fetch?')
})

test('the newest release offers all that Samsa has', () => {
  const versions = (table: typeof brokerTable) =>
    [...table.values()].map((handler) => [handler.api.name, ...handler.versions])
  assert.equal(
    versions(advertisedVersions({ kafkaVersion: '4.4' })(brokerTable)),
    versions(brokerTable),
  )
  const levels = releaseOf('4.4').features
  const missing = features.filter(({ name, max }) => (levels.get(name) ?? 0) < max)
  assert.equal(missing, [])
})

test('a release that does not exist is rejected, with those that do', async () => {
  const rejection = (kafkaVersion: unknown) =>
    failureOf(startCluster({ kafkaVersion } as ClusterOptions))
  assert.match(await rejection('3.10'), "kafkaVersion: there is no '3.10'; choose 2.8, 3.0, 3.1")
  assert.match(await rejection(''), "there is no ''")
  assert.match(await rejection(3.9), "kafkaVersion: 3.9 is not a text, such as '3.9'")
})

test('Kafka 3.9 takes the topic configurations that Kafka 4 has removed or narrowed', async () => {
  const config = {
    'message.format.version': '2.8-IV1',
    'message.downconversion.enable': 'false',
    'message.timestamp.difference.max.ms': '60000',
    'segment.bytes': '200',
  }
  await using older = await startCluster({
    brokers: 1,
    kafkaVersion: '3.9',
    config: { 'log.segment.bytes': 1_000 },
  })
  await older.createTopic('orders', { config })
  const admin = kafkaOf(older).admin()
  const { resources } = await admin.describeConfigs({
    includeSynonyms: false,
    resources: [{ type: 2, name: 'orders', configNames: Object.keys(config) }],
  })
  await admin.disconnect()
  assert.equal(
    Object.fromEntries(
      resources[0]!.configEntries.map((each) => [each.configName, each.configValue]),
    ),
    config,
  )
  for (const value of 'abcdef') await older.produce('orders', [{ value }])
  assert.is((await older.records('orders')).length, 6)
  await rejects(
    older.produce('orders', [{ value: 'late', timestamp: Date.now() - 600_000 }]),
    /timestamp/i,
  )
  await rejects(
    older.createTopic('bad', { config: { 'message.format.version': '9.9' } }),
    /Invalid value/,
  )

  await using newest = await startCluster({ brokers: 1 })
  for (const [name, value] of Object.entries(config))
    await rejects(
      newest.createTopic('orders', { config: { [name]: value } }),
      RegExp(`${name}.*--kafka-version 3.9`),
    )
})

test.run()
