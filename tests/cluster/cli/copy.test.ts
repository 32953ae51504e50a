/** The jobs of `samsa copy`, and the traps that it shares with the other ways to write records. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../packages/npm/index.ts'
import { tombstonePlacer } from '../../../runtime/client/import/tombstones.ts'
import { writeAll } from '../../../runtime/client/writer.ts'
import { readSetup } from '../../../testkit/setup-file/setup.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { HOUR_MS } from '../../support/hang.ts'
import { runSamsa } from '../../support/launch/samsa.ts'
import { openClient } from '../../support/patient/client.ts'
import { realSuite } from '../../support/real-suite.ts'
import {
  attempt,
  committed,
  contentOf,
  failureOf,
  from,
  samsa,
  textsIn,
  transactionalProducer,
} from './support/copies.ts'

const test = realSuite('samsa copy')
const start = (options: Parameters<typeof startCluster>[0] = {}) =>
  startCluster({ brokers: 1, ...options })
const numbered = (count: number, more = {}) =>
  Array.from({ length: count }, (_, at) => ({ key: `k${at}`, value: `${at}`, ...more }))
const avro = (name: string, ...fields: string[]) => ({
  type: 'record',
  name,
  fields: fields.map((each) => ({ name: each, type: 'int', default: 0 })),
})
const LAST_MONTH = Date.now() - 30 * 24 * HOUR_MS
const configsOf = async (...[cluster, topic]: Parameters<typeof textsIn>) =>
  (await samsa(cluster, `configs topic ${topic}`)).join('\n')
const refunds = { 'refunds-value': avro('Refund', 'cents', 'customer') }

function saved(lines: string[]): string {
  const file = join(temporaryFolder(), 'records.jsonl')
  writeFileSync(file, lines.join('\n'), 'latin1')
  return file
}

test('a sample has the last records of each partition, in a topic like its source', async () => {
  const records = numbered(8).map((record, at) => ({ ...record, partition: at % 2 }))
  const config = { 'max.message.bytes': 2_000_000, 'min.insync.replicas': 1 }
  await using staging = await start({ topics: { orders: { partitions: 2, config, records } } })
  await using laptop = await start()
  const command = `copy orders ${from(staging)} --from -2`
  assert.equal((await samsa(laptop, `${command} --dry-run`)).slice(0, 2), [
    'would create orders',
    'would copy 4 records from orders to orders',
  ])
  assert.equal(await samsa(laptop, 'topics --json'), ['[]'])
  assert.equal(await samsa(laptop, command), [
    'created orders',
    'copied 4 records from orders to orders',
    "  it has the target's default for min.insync.replicas",
  ])
  assert.equal(await textsIn(laptop, 'orders'), ['4', '6', '5', '7'])
  assert.match(await configsOf(laptop, 'orders'), /max.message.bytes +2000000/)
})

test('schemas come along with their references and in order, and the ids are translated', async () => {
  const order = (...more: string[]) => ({
    schema: {
      ...avro('Order', ...more),
      fields: [{ name: 'price', type: 'Money' }, ...avro('', ...more).fields],
    },
    references: [{ name: 'Money', subject: 'money' }],
  })
  await using staging = await start({
    schemas: {
      money: avro('Money', 'cents'),
      'orders-value': [order(), order('quantity')],
      unused: 'string',
    },
  })
  const price = { cents: 5 }
  await staging.produce('orders', [{ value: { price, quantity: 2 } }], { subject: 'orders-value' })
  await staging.produce('orders', [{ value: { price } }], {
    subject: 'orders-value',
    schemaVersion: 1,
  })
  await using laptop = await start({ schemas: { ...refunds, money: avro('Money') } })
  const lines = await samsa(laptop, `copy orders ${from(staging)} --into copies`)
  assert.equal(lines.slice(0, 3), [
    'added version 2 of money',
    'added version 1 of copies-value',
    'added version 2 of copies-value',
  ])
  assert.equal(await contentOf(laptop, 'copies'), await contentOf(staging, 'orders'))

  await using bare = await start()
  assert.match(
    await failureOf(bare, `copy orders ${from(staging)}`),
    /no record was written.*no Schema Registry.*--raw/,
  )
  assert.equal(await samsa(bare, 'topics --json'), ['[]'])
  await samsa(bare, `copy orders ${from(staging)} --raw`)
  assert.match(await failureOf(laptop, `copy orders ${from(bare)}`), '--source-schema-registry')
})

test('a schema version that the source has deleted still decodes, but does not become the latest', async () => {
  const versions = [avro('Order'), avro('Order', 'quantity'), avro('Order', 'mistake')]
  await using staging = await start({
    schemas: { 'orders-value': { versions, compatibility: 'FULL' } },
  })
  for (const schemaVersion of [2, 1, 3]) {
    await staging.produce('orders', [{ value: {} }], { subject: 'orders-value', schemaVersion })
  }
  type Cluster = typeof staging
  const ask = async ({ schemaRegistryUrl }: Cluster, path: string, method = 'GET') =>
    (await fetch(`${schemaRegistryUrl}${path}`, { method })).text()
  const VERSIONS = '/subjects/orders-value/versions'
  for (const version of [1, 3]) await ask(staging, `${VERSIONS}/${version}`, 'DELETE')
  async function check(copy: Cluster) {
    assert.equal(await contentOf(copy, 'orders'), await contentOf(staging, 'orders'))
    assert.match(await ask(copy, `${VERSIONS}/latest`), 'quantity')
    assert.is(JSON.parse(await ask(copy, VERSIONS)).length, 1)
  }

  await using laptop = await start({ schemas: refunds })
  await samsa(laptop, `copy orders ${from(staging)}`)
  await check(laptop)
  assert.not.match((await samsa(laptop, `copy orders ${from(staging)}`)).join(), 'added')

  const directory = join(temporaryFolder(), 'sample')
  await samsa(staging, `copy orders --into ${directory}`)
  await using colleague = await start(await readSetup(directory))
  await check(colleague)
  await colleague.reset()
  await check(colleague)
  assert.match(await ask(colleague, '/config/orders-value'), 'FULL')
})

test('numbers that begin like a schema id stay as they are', async () => {
  const long = Buffer.from('0000000001040202', 'hex')
  const windowed = Buffer.concat([long, Buffer.alloc(8, 0xff)])
  await using staging = await start({
    schemas: { 'other-value': 'string' },
    topics: {
      counts: {
        records: [
          { key: long, value: long },
          { key: windowed, value: windowed },
        ],
      },
    },
  })
  await using laptop = await start({ schemas: refunds })
  assert.equal(await samsa(laptop, `copy counts ${from(staging)}`), [
    'created counts',
    'copied 2 records from counts to counts',
  ])
  const bytes = (await laptop.records('counts')).flatMap(({ key, value }) => [key, value])
  assert.equal(bytes, [long, long, windowed, windowed])
})

test('an id in a header is translated there', async () => {
  const record = {
    value: Buffer.of(4, 6),
    headers: { __value_schema_id: Buffer.of(0, 0, 0, 0, 1) },
  }
  await using staging = await start({
    schemas: { 'orders-value': avro('Order', 'a', 'b') },
    topics: { orders: { records: [record] } },
  })
  await using laptop = await start({ schemas: refunds })
  await samsa(laptop, `copy orders ${from(staging)}`)
  const [copy] = await laptop.records('orders')
  assert.equal([copy!.value, copy!.json()], [record.value, { a: 2, b: 3 }])
})

test('old records stay in a new topic, and a topic that would delete them gets nothing', async () => {
  const old = {
    config: { 'retention.ms': 14 * 24 * HOUR_MS },
    records: numbered(3, { timestamp: LAST_MONTH }),
  }
  await using staging = await start({ topics: { fresh: { records: numbered(1) }, orders: old } })
  await using laptop = await start({ topics: { orders: {}, busy: { records: numbered(1) } } })
  assert.match(
    await failureOf(laptop, `copy fresh orders ${from(staging)}`),
    /no record was written.*retention.ms=-1, or add --new-timestamps/,
  )
  assert.not.match(await samsa(laptop, 'topics').then(String), 'fresh')
  const lines = await samsa(staging, 'consume orders --json')
  assert.match(
    await failureOf(laptop, `produce orders --from-json --file ${saved(lines)}`),
    /line 1: a record is dated/,
  )

  await samsa(laptop, `copy orders ${from(staging)} --into copied`)
  await samsa(laptop, `produce piped --from-json --file ${saved(lines)}`)
  await laptop.produce('by-kit', await staging.records('orders'))
  await samsa(laptop, `copy orders ${from(staging)} --new-timestamps`)
  // A recent record protects those after it.
  await samsa(laptop, `copy orders ${from(staging)} --into busy`)
  await laptop.clock.advance('1 hour')
  for (const topic of ['copied', 'piped', 'by-kit', 'orders'])
    assert.equal(await textsIn(laptop, topic), ['0', '1', '2'], topic)
  assert.is((await textsIn(laptop, 'busy')).length, 4)
})

test('a replay of dead letters commits only what it has written, and a second run goes on there', async () => {
  const records = numbered(20).map((record, at) => ({
    ...record,
    headers: { error: at === 3 ? 'bad input' : 'a timeout' },
  }))
  await using cluster = await start({
    topics: { dlq: { records: records.slice(0, 8) }, orders: {} },
  })
  const replay = [
    'copy',
    'dlq',
    '--into',
    'orders',
    '--group',
    'replay',
    '--where',
    'header.error contains timeout',
  ]
  assert.equal(await samsa(cluster, replay), [
    'copied 7 records from dlq to orders',
    '  the filters left out 1 record, which later runs with the group replay skip; samsa groups reset moves it back',
  ])
  await cluster.produce('dlq', records.slice(8))
  cluster.fault(
    { api: 'Produce', topic: 'orders', times: 1 },
    { error: 'TOPIC_AUTHORIZATION_FAILED' },
  )
  assert.match(await failureOf(cluster, replay), 'no record was written')
  assert.equal(await committed(cluster, 'replay', 'dlq'), { 0: 8 })
  await samsa(cluster, replay)
  assert.equal(await samsa(cluster, replay), ['copied 0 records from dlq to orders'])
  assert.equal(
    await textsIn(cluster, 'orders'),
    records.toSpliced(3, 1).map(({ value }) => value),
  )
})

test('a copy that fails says what it has written, and a lost response writes nothing twice', async () => {
  await using staging = await start()
  for (let batch = 0; batch < 3; batch++) await staging.produce('orders', numbered(200))
  await using laptop = await start()
  laptop.fault({ api: 'Produce', times: 1 }, { disconnect: 'after' })
  laptop.fault({ api: 'Produce', nth: 3 }, { error: 'TOPIC_AUTHORIZATION_FAILED' })
  const { lines, errors } = await attempt(laptop, `copy orders ${from(staging)}`)
  assert.match(errors.join(), 'stopped after 400 records')
  assert.equal(lines.slice(1), [
    'copied 400 records from orders to orders',
    '  the rest begins at the offsets 400 in partition 0',
  ])
  assert.is((await laptop.records('orders')).length, 400)
})

test('a directory gives a colleague the same records, schemas and groups, also after a reset', async () => {
  await using mine = await start({
    schemas: { ...refunds, 'orders-value': avro('Order', 'quantity') },
    topics: { orders: { partitions: 2 }, Orders: {} },
  })
  const orders = numbered(6).map(({ key }, quantity) => ({
    key,
    value: { quantity },
    partition: 1,
  }))
  await mine.produce('orders', orders, { subject: 'orders-value' })
  await mine.deleteRecords('orders', 1, 2)
  await samsa(mine, 'groups reset billing --topic orders --partition 1 --to 5')
  const directory = join(temporaryFolder(), 'sample')
  await samsa(mine, ['copy', '*', '--into', directory])
  const files = readdirSync(join(directory, 'records'))
  assert.equal(files.map((name) => name.toLowerCase()).sort(), ['orders+2.jsonl', 'orders.jsonl'])
  assert.match(
    files.map((name) => readFileSync(join(directory, 'records', name))).join(),
    '"valueJson":{"quantity":2}',
  )
  assert.match(await failureOf(mine, ['copy', '*', '--into', directory]), 'is not empty')

  await using started = await start(await readSetup(directory))
  await using running = await start({ schemas: { a: 'string', b: 'long' } })
  await samsa(running, ['copy', directory])
  for (const cluster of [started, running, started]) {
    assert.equal(await contentOf(cluster, 'orders'), await contentOf(mine, 'orders'))
    assert.equal(await committed(cluster, 'billing', 'orders'), { 1: 3 })
    await cluster.reset()
  }
})

test('records with the ids of another registry are rejected, unless a subject encodes them', async () => {
  const proto =
    'syntax = "proto3"; message Created { int32 id = 1; } message Cancelled { int32 id = 1; }'
  await using staging = await start({ schemas: { 'orders-value': proto } })
  await staging.produce('orders', [{ value: { id: 7 } }], {
    subject: 'orders-value',
    message: 'Cancelled',
  })
  const file = saved(await samsa(staging, 'consume orders --json'))
  await samsa(staging, `produce same --from-json --file ${file}`)
  await using laptop = await start({ schemas: { ...refunds, 'orders-value': proto } })
  assert.match(
    await failureOf(laptop, `produce orders --from-json --file ${file}`),
    /line 1: the value names schema 1.*samsa copy/,
  )
  assert.match(await failureOf(laptop, `copy ${file}`), 'line 1: the value names schema 1')
  assert.match(
    await laptop.produce('orders', await staging.records('orders')).then(String, String),
    'names schema 1',
  )
  await samsa(laptop, `produce orders --from-json --file ${file} --subject orders-value`)
  assert.equal(
    (await laptop.records('orders')).map(({ decoded }) => decoded?.value),
    [{ schema: { id: 2, type: 'PROTOBUF', message: 'Cancelled' }, json: { id: 7 } }],
  )
})

test('a JSON Schema keeps every digit, also from an export that has rounded them', async () => {
  const value = '{"id":9007199254740993,"price":19.90}'
  await using cluster = await start({ schemas: { json: { type: 'object' } } })
  await samsa(cluster, `produce orders --subject json ${value}`)
  const [line = ''] = await samsa(cluster, 'consume orders --json')
  assert.match(line, `"valueJson":${value}`)
  const rounded = line.replace(
    `"valueJson":${value}`,
    '"valueJson":{"id":"9007199254740993","price":19.9}',
  )
  await samsa(cluster, `produce copies --from-json --subject json --file ${saved([line, rounded])}`)
  assert.equal(await samsa(cluster, 'consume copies'), [value, value])
})

test('an open transaction ends a copy, and its records are rejected in a pipe', async () => {
  await using cluster = await start({ topics: { payments: { records: numbered(1) } } })
  await using producer = await transactionalProducer(cluster)
  await (await producer.transaction()).send({ topic: 'payments', messages: [{ value: 'open' }] })
  const { errors } = await attempt(cluster, 'copy payments --into copies')
  assert.match(errors.join(), 'payments-0 has an open transaction')
  assert.equal(await textsIn(cluster, 'copies'), ['0'])
  const file = saved(await samsa(cluster, 'consume payments --json'))
  assert.match(
    await failureOf(cluster, `produce piped --from-json --file ${file}`),
    /line 2: .*transaction was open/,
  )
})

test('a tombstone reaches each partition that has its key', async () => {
  const records = [0, 1, 2].map((partition) => ({
    key: partition < 2 ? 'ada' : 'alan',
    value: 'a',
    partition,
  }))
  await using cluster = await start({
    topics: { users: { partitions: 6, config: { 'cleanup.policy': 'compact' }, records } },
  })
  await samsa(cluster, 'produce users --key ada --tombstone')
  await cluster.produce('users', [{ key: 'alan', value: null }])
  const tombstones = (await cluster.records('users')).filter(({ value }) => value === null)
  assert.equal(
    tombstones.map(({ partition }) => partition),
    [0, 1, 2],
  )
})

test('a long list of tombstones reaches the partitions of its keys, and reads the topic at most twice', async () => {
  const records = numbered(30).map((each, at) => ({ ...each, partition: at % 3 }))
  await using cluster = await start({ topics: { users: { partitions: 6, records } } })
  using client = openClient({ bootstrapServers: cluster.bootstrapServers })
  const place = tombstonePlacer(client, 'users')
  const partitionsOf = async (key: string) =>
    (await place([{ key, value: null }], 6)).map(({ partition }) => partition)
  assert.equal([await partitionsOf('k1'), await partitionsOf('k2')], [[1], [2]])

  await samsa(cluster, 'topics empty users')
  await cluster.produce('users', [{ key: 'k3', value: 'moved', partition: 5 }])

  // Only the earlier reading can have found partition 0.
  assert.equal([await partitionsOf('k3'), await partitionsOf('other')], [[0, 5], [undefined]])
})

test('a stream that pauses after much input has all of it written', async () => {
  await using cluster = await start({ topics: { orders: {} } })
  const client = openClient({ bootstrapServers: cluster.bootstrapServers })
  async function* input() {
    for (const total of [1_000, 2_000]) {
      yield numbered(1_000)
      await cluster.until.records('orders', total)
    }
  }
  await writeAll(client, 'orders', input(), { onWritten() {} }).finally(client.close)
})

test('a pipe from a group that fails says that the group has moved on', async () => {
  await using cluster = await start({
    topics: { orders: { config: { 'max.message.bytes': 200 } } },
  })
  const input = JSON.stringify({
    partition: 0,
    offset: 4,
    timestamp: Date.now(),
    value: 'x'.repeat(300),
  })
  const words = ['produce', 'orders', '--from-json', '-b', cluster.bootstrapServers]
  assert.match(String(await runSamsa(words, { input }).catch(String)), 'samsa copy --group')
})

test('filters find numbers by value, escaped letters, empty lists and names with a space', async () => {
  const values = [
    '{"price":19.9,"first name":"Zo\\u00eb","tags":[]}',
    '{"price":"19.9","id":9007199254740993}',
  ]
  await using cluster = await start({
    topics: { users: { records: values.map((value) => ({ value })) } },
  })
  const found = (filter: string) =>
    samsa(cluster, ['consume', 'users', '--format', '%o\\n', '--where', filter])
  for (const filter of [
    'value.price is 19.90',
    'any contains Zoë',
    'value.tags is not null',
    'value.first name is Zoë',
    "value.first name is 'Zoë'",
    'value.id is not 9007199254740993',
  ])
    assert.equal(await found(filter), ['0'], filter)
  assert.equal(await found('value.id is 9007199254740992'), [])
  assert.match(
    await failureOf(cluster, ['consume', 'users', '--where', 'price = 3']),
    "as in 'value.customer.id is 7'",
  )
  assert.match(
    await failureOf(cluster, ['consume', 'users', '--where', 'key is a and value.id is 7']),
    'Repeat --where',
  )
  assert.match(
    await failureOf(cluster, ['consume', 'users', '--where', 'value.price >= 19,90']),
    'without a comma',
  )
  assert.equal(await found('value.first name is salt and pepper'), [])
})

test('a group skips its next record, and a topic is emptied', async () => {
  await using cluster = await start({
    topics: { orders: { records: numbered(3), groups: { billing: { 0: 1 } } } },
  })
  assert.equal(await samsa(cluster, 'groups skip billing'), [
    'skipped offset 1 of orders-0, with the key k1',
  ])
  assert.equal(await committed(cluster, 'billing', 'orders'), { 0: 2 })
  assert.equal(await samsa(cluster, 'topics empty ord* --dry-run'), [
    'would empty orders, which has at most 3 records',
  ])
  assert.is((await textsIn(cluster, 'orders')).length, 3)
  await cluster.createTopic('users', { config: { 'cleanup.policy': 'compact' } })
  assert.match(await failureOf(cluster, 'topics empty users --dry-run'), 'users is compacted')
  assert.equal(await samsa(cluster, 'topics empty orders'), ['emptied orders'])
  assert.equal(await textsIn(cluster, 'orders'), [])
  assert.match(await failureOf(cluster, 'groups skip billing'), 'has no record left')
})

test('a command for one partition needs only its leader', async () => {
  await using cluster = await start({
    brokers: 3,
    topics: { orders: { replicas: [[1], [3]], records: numbered(1, { partition: 0 }) } },
  })
  cluster.node(3).kill()
  assert.equal(await samsa(cluster, 'consume orders --partition 0'), ['0'])
})

test('mistakes get an error that names the remedy', async () => {
  await using cluster = await start({ topics: { orders: {}, invoices: {} } })
  const mistakes = {
    'copy orders': 'onto itself',
    [`copy orders ${from(cluster)}`]: 'onto itself',
    'copy order --into other': 'did you mean orders?',
    'copy orders invoices --into sample': '--into ./sample',
    'copy orders invoices --into sample.jsonl': 'name a directory',
    'copy missing.jsonl': 'no such file',
    'copy orders.jsonl --from 2h': '--from is for topics',
    [`copy orders --into ${saved([])}`]: 'exists; remove it',
  }
  for (const [command, remedy] of Object.entries(mistakes))
    assert.match(await failureOf(cluster, command), remedy)
})

test.run()
