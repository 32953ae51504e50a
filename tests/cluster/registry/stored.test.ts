/** The records of `_schemas`: those that the registry writes, and those that it finds there. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { RESERVED_IDS_PREFIX } from '../../../actors/config/reserved-ids.ts'
import { type Cluster, type ClusterOptions, startCluster } from '../../../packages/npm/index.ts'
import { NO_LEADER_ERROR, TIMED_OUT } from '../../../registry/log/failure.ts'
import { alterConfigs, describeConfigs } from '../../../runtime/client/configs.ts'
import { deleteTopics } from '../../../runtime/client/topics.ts'
import { kitOfCluster } from '../../../testkit/cluster/running.ts'
import { DeleteRecords } from '../../../transport/messages/21-delete-records.ts'
import { AlterConfigs } from '../../../transport/messages/33-alter-configs.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { HANG_MS, until } from '../../support/hang.ts'
import { type LogLine, loggedTo } from '../../support/logger.ts'
import { openClient } from '../../support/patient/client.ts'
import { apiAt, order, record } from './support.ts'

const test = suite('the stored schemas')
let cluster: Cluster
const { answerTo, ok, refused, register, gives } = apiAt(() => cluster.schemaRegistryUrl)
test.after.each(() => cluster.close())

type Pair = [key: string, value: string | null]

const stored = async (): Promise<Pair[]> =>
  (await cluster.records('_schemas')).map(({ key, value }) => [`${key}`, value?.toString() ?? null])

async function startWith(pairs: Pair[], options: ClusterOptions = {}): Promise<void> {
  cluster = await startCluster({ brokers: 1, schemaRegistry: true, ...options })
  const records = pairs.map(([key, value]) => ({ key, value }))
  if (records.length > 0) await cluster.produce('_schemas', records)
}

/** Starts a new cluster on that part of the topic which compaction leaves. */
async function startCompacted(): Promise<void> {
  const all = await stored()
  await cluster.close()
  await startWith(
    all.filter(
      ([key, value], at) => value !== null && at === all.findLastIndex(([each]) => each === key),
    ),
  )
}

const schemaRecord = (subject: string, version: number, value: object, magic = 1): Pair => [
  JSON.stringify({ keytype: 'SCHEMA', subject, version, magic }),
  JSON.stringify({ subject, version, deleted: false, ...value }),
]

test("the records have the form of Confluent's", async () => {
  await startWith([])
  await register(':.eu:a', { schemaType: 'JSON', schema: '{ }' })
  await register('a', { schema: '"int"' })
  await ok('PUT /config', { compatibility: 'FULL' })
  await ok('PUT /mode/a', { mode: 'READWRITE' })
  await ok('DELETE /subjects/a')
  assert.equal(
    (await stored()).map((pair) => pair.join(' ')),
    [
      '{"keytype":"CONTEXT","tenant":"default","context":".eu","magic":0} {"tenant":"default","context":".eu"}',
      '{"keytype":"SCHEMA","subject":":.eu:a","version":1,"magic":1} {"subject":":.eu:a","version":1,"id":1,"schemaType":"JSON","schema":"{}","deleted":false}',
      '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} {"subject":"a","version":1,"id":1,"schema":"\\"int\\"","deleted":false}',
      '{"keytype":"CONFIG","subject":null,"magic":0} {"compatibilityLevel":"FULL"}',
      '{"keytype":"MODE","subject":"a","magic":0} {"subject":"a","mode":"READWRITE"}',
      '{"keytype":"DELETE_SUBJECT","subject":"a","magic":0} {"subject":"a","version":1}',
    ],
  )
})

async function deleteSchemas(): Promise<void> {
  const client = openClient({ bootstrapServers: cluster.bootstrapServers })
  await deleteTopics(client, ['_schemas']).finally(() => client.close())
  await until(async () => (await answerTo('GET /subjects')).text === '[]')
}

test('a registry that outlives _schemas serves the old ids, and keeps them from its successors', async () => {
  await startWith([])
  for (const name of ['a', 'b', 'c']) await register(name, order(name))
  await deleteSchemas()
  await ok('GET /schemas/ids/3')
  await cluster.until.records('_schemas', 1)
  assert.is(await register('b', order('b')), 2)
  await startCompacted()
  assert.is(await register('d', order('d')), 4)
})

test('an old id is not served once its reference names another schema', async () => {
  await startWith([])
  await register('common', record('Common', 'a'))
  const references = [{ name: 'Common', subject: 'common', version: 1 }]
  const id = await register('list', { schema: '{"type":"array","items":"Common"}', references })
  await deleteSchemas()
  await register('common', record('Common', 'b'))
  assert.is((await answerTo(`GET /schemas/ids/${id}`)).status, 404)
})

test('a registry that outlives _schemas reports an id that another one has given again', async () => {
  const lines: LogLine[] = []
  await startWith([], { log: loggedTo(lines) })
  await register('a', order('a'))
  await deleteSchemas()
  const [key, value] = schemaRecord('b', 1, { id: 1, schema: '"int"' })
  await cluster.produce('_schemas', [{ key, value }])
  await until(async () => (await answerTo('GET /subjects')).text === '["b"]')
  assert.match(JSON.stringify(lines), /the id 1 now names another schema/)
  assert.is(await register('a', order('a')), 1_001)
})

test('no id is given again after _schemas was deleted and the cluster has restarted', async () => {
  const lines: LogLine[] = []
  const options = { dataDir: temporaryFolder(), log: loggedTo(lines) }
  await startWith([], options)
  await register('a', order('a'))
  await cluster.reset()
  assert.is(await register('b', order('b')), 2)
  const client = openClient({ bootstrapServers: cluster.bootstrapServers })
  await deleteTopics(client, ['_schemas']).finally(() => client.close())
  await cluster.close()
  await startWith([], options)
  assert.is(await register('c', order('c')), 1_001)
  await refused(40403, 'GET /schemas/ids/1')

  await ok('PUT /mode/a', { mode: 'IMPORT' })
  assert.is(await register('a', { id: 1, ...order('a') }), 1)
  await deleteSchemas()
  assert.ok(lines.some((line) => JSON.stringify(line).includes('topic of schemas was deleted')))
  assert.is(await register('d', order('d')), 2_001)
})

test('ids that were stored without a reservation get one when they are read', async () => {
  const options = { dataDir: temporaryFolder() }
  await startWith([schemaRecord('a', 1, { id: 4_500, schema: '"int"' })], options)
  await gives('GET /subjects', ['a'])
  const client = openClient({ bootstrapServers: cluster.bootstrapServers })
  await until(async () => {
    const defaults = await describeConfigs(client, { type: 'broker', name: '' })
    return defaults.some(({ name }) => name.startsWith('schema.registry.reserved.ids.5000.'))
  })
  await deleteTopics(client, ['_schemas']).finally(() => client.close())
  await cluster.close()
  await startWith([], options)
  assert.is(await register('b', order('b')), 5_001)
})

function adminClient() {
  const client = openClient({ bootstrapServers: cluster.bootstrapServers })
  return { ...client, [Symbol.dispose]: client.close }
}

const DEFAULTS = { type: 'broker', name: '' } as const

const reservations = () =>
  [...kitOfCluster(cluster).image()!.configs(DEFAULTS).keys()].filter((key) =>
    key.startsWith(RESERVED_IDS_PREFIX),
  )

test('AlterConfigs keeps the reservations, and a registry renews one that was removed', async () => {
  await startWith([])
  await register('a', order('a'))
  const before = reservations()
  using client = adminClient()
  const configs = [
    { name: 'min.insync.replicas', value: '1' },
    { name: 'log.retention.ms', value: '999999999' },
  ]
  const resources = [{ resourceType: 4, resourceName: '', configs }]
  assert.is((await client.request(AlterConfigs, { resources })).responses[0]?.errorCode, 0)
  assert.equal(reservations(), before)
  await alterConfigs(client, DEFAULTS, new Map([[before[0]!, null]]))
  assert.is(await register('b', order('b')), 2)
  assert.equal(reservations(), before)
})

test('ids have no gap in a compacted topic that has had only settings', async () => {
  const options = { dataDir: temporaryFolder() }
  await startWith([], options)
  const topic = { type: 'topic', name: '_schemas' } as const
  const eager = new Map([
    ['segment.ms', '1'],
    ['min.cleanable.dirty.ratio', '0'],
  ])
  using client = adminClient()
  await alterConfigs(client, topic, eager)
  await until(async () => {
    await ok('PUT /config', { compatibility: 'FULL' })
    await ok('PUT /config', { compatibility: 'NONE' })
    await cluster.clock.advance(60_000)
    return (await cluster.records('_schemas'))[0]?.offset !== 0
  }, 'a compaction')
  await cluster.close()
  await startWith([], options)
  assert.equal([await register('a', order('a')), await register('b', order('b'))], [1, 2])
})

test('after DeleteRecords, a running and a restarted registry go on in the same block', async () => {
  const options = { dataDir: temporaryFolder() }
  await startWith([], options)
  for (const name of ['a', 'b']) await register(name, order(name))
  using client = adminClient()
  const setPolicy = (policy: string) =>
    alterConfigs(client, { type: 'topic', name: '_schemas' }, new Map([['cleanup.policy', policy]]))
  await setPolicy('compact,delete')
  const topics = [{ name: '_schemas', partitions: [{ partitionIndex: 0, offset: 1 }] }]
  await client.request(DeleteRecords, { topics, timeoutMs: HANG_MS })
  await setPolicy('compact')
  assert.is(await register('c', order('c')), 1_001)
  await cluster.close()
  await startWith([], options)
  assert.is(await register('d', order('d')), 1_002)
})

test('damaged and unknown records are skipped, and their ids stay taken', async () => {
  const lines: LogLine[] = []
  const pairs: Pair[] = [
    ['no JSON', '{}'],
    ['{"keytype":"ASSOC","magic":0}', 'anything'],
    ['{"keytype":"constructor"}', '{}'],
    ['{"keytype":"MODE","subject":null,"magic":0}', '{"mode":"ASLEEP"}'],
    schemaRecord('a', 1, { id: 3, schema: '{ "type": "int" }' }),
    schemaRecord('same id', 1, { id: 3, schema: '"long"' }),
    schemaRecord('no text', 1, { id: 8 }),
    schemaRecord('invalid', 1, { id: 4, schema: '{' }),
  ]
  await startWith(pairs, { log: loggedTo(lines) })
  await gives('GET /subjects', ['a', 'invalid'])
  assert.is(lines.filter(({ message }) => message.startsWith('skipped a record')).length, 4)
  assert.is(await register('a', { schema: '"int"' }), 3)
  assert.is(await register('b', order()), 9)
  await gives('GET /schemas/ids/4', { schema: '{' })
  assert.match(await refused(409, 'POST /subjects/invalid/versions', order()), /level NONE/)
})

test('a change keeps the fields of newer releases', async () => {
  await startWith([
    schemaRecord('a', 1, { id: 1, schema: '"int"', later: [1] }),
    ['{"keytype":"CONFIG","subject":"a","magic":0}', '{"compatibilityLevel":"NONE","later":[1]}'],
  ])
  await ok('PUT /config/a', { normalize: true })
  await ok('DELETE /subjects/a/versions/1')
  const values = (await stored()).map(([, value]) => JSON.parse(value ?? '').later)
  assert.equal(values, [[1], [1], [1], [1]])
})

test('compaction frees no id, and brings back nothing that was deleted', async () => {
  await startWith([schemaRecord('old key', 1, { id: 1, schema: '"int"' }, 0)])
  for (const subject of ['soft', 'hard', ':.eu:hard'])
    await register(subject, order(subject.slice(-4)))
  await ok('DELETE /subjects/soft')
  for (const subject of ['old%20key', 'hard', ':.eu:hard']) {
    for (const query of ['', '?permanent=true']) await ok(`DELETE /subjects/${subject}${query}`)
  }
  await startCompacted()
  await gives('GET /subjects', [])
  await gives('GET /subjects?deleted=true', ['soft'])
  assert.equal([await register('new', order()), await register(':.eu:new', order())], [4, 2])
})

test('a data directory keeps the schemas, and the highest id of a reset', async () => {
  const dataDir = temporaryFolder()
  try {
    await startWith([], { dataDir })
    for (const name of ['first', 'second']) await register(name, order(name))
    await cluster.reset()
    await register('first', order('first'))
    await cluster.close()
    await startWith([], { dataDir })
    await gives('GET /subjects', ['first'])
    assert.is(await register('third', order('third')), 3)
  } finally {
    await cluster.close()
  }
})

test('after a reset, the ids that clients have cached stay right', async () => {
  const many = Array.from({ length: 250 }, (_, at) =>
    schemaRecord('many', at + 1, { id: at + 1, ...order(`field${at}`) }),
  )
  await startWith(many)
  const id = await register('a', order('id'))
  await ok('PUT /config', { compatibility: 'NONE' })
  await ok('PUT /mode/:.eu:', { mode: 'READONLY' })
  await cluster.reset()
  await gives('GET /subjects?deleted=true', [])
  await gives('GET /config', { compatibilityLevel: 'BACKWARD' })
  await refused(40409, 'GET /mode/:.eu:')
  await gives(`GET /schemas/ids/${id}`, order('id'))
  assert.equal([await register('b', order()), await register('c', order('id'))], [id + 1, id])
  for (const query of ['', '?permanent=true']) await ok(`DELETE /subjects/c${query}`)
  await refused(40403, `GET /schemas/ids/${id}`)
})

test('a reset repairs a topic that the test has broken', async () => {
  await startWith([])
  const id = await register('a', order('id'))
  const client = openClient({ bootstrapServers: cluster.bootstrapServers })
  const topic = { type: 'topic', name: '_schemas' } as const
  await alterConfigs(client, topic, new Map([['max.message.bytes', '100']]))
  client.close()
  await cluster.reset()
  await gives('GET /subjects', [])
  assert.equal([await register('b', order()), await register('a', order('id'))], [1_001, id])
})

test('it works while any one node is dead, and answers known schemas while all are', async () => {
  await startWith([], { brokers: 3 })
  for (const node of cluster.nodes) {
    node.kill()
    // A busy cluster notices the death only when a session ends, and a write may time out before.
    const response = await until(async () => {
      const route = `POST /subjects/without-${node.id}/versions`
      const fields = JSON.parse((await answerTo(route, order(`field${node.id}`))).text)
      return ![TIMED_OUT, NO_LEADER_ERROR].includes(fields.error_code) && fields
    }, 'a write that does not time out')
    assert.is(response.id, node.id, JSON.stringify(response))
    await node.start()
    await cluster.until.inSync()
  }
  for (const node of cluster.nodes) node.kill()
  const [id] = await Promise.all([
    register('without-2', order('field2')),
    gives('GET /schemas/ids/1', order('field1')),
    refused(40401, 'GET /subjects/none/versions'),
  ])
  assert.is(id, 2)
})

test('after a reset, a schema gets a new id if its references mean something else', async () => {
  await startWith([])
  async function customerWith(field: string): Promise<number> {
    await cluster.reset()
    await register('address', record('Address', field))
    const references = [{ name: 'Address', subject: 'address', version: 1 }]
    return register('customer', { ...record('Customer', 'home:Address'), references })
  }
  const ids = []
  for (const field of ['zip', 'floor', 'zip', 'floor']) ids.push(await customerWith(field))
  assert.equal(ids, [2, 4, 2, 4])
})

test('a reset also keeps an id that reached the topic after the last read', async () => {
  await startWith([schemaRecord('late', 1, { id: 7, ...order() })])
  await cluster.reset()
  await gives('GET /schemas/ids/7', order())
})

test.run()
