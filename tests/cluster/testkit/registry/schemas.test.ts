/** The option `schemas`, records that are encoded and decoded by it, and `until.records`. */

import assertOfNode from 'node:assert/strict'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, type ClusterOptions, startCluster } from '../../../../packages/npm/index.ts'
import { sendByHttp } from '../../../../runtime/client/registry/http.ts'
import { registryClient } from '../../../../runtime/client/registry/registry.ts'
import { type ControlServer, serveControl } from '../../../../testkit/control-port/server.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { rejects } from '../../../support/rejects.ts'
import { assertTimeout, kafkaOf } from '../support.ts'

const test = suite('schemas and records in tests')
const dir = temporaryFolder()
const file = join(dir, 'invoice.proto')
writeFileSync(
  file,
  '\ufeffsyntax = "proto3";\r\nimport "who.proto";\r\nmessage A { int32 a = 1; }\r\nmessage Invoice { Who who = 1; }\r\n',
)

const order = (...fields: object[]) => ({ type: 'record', name: 'Order', fields })
const total = { name: 'total', type: 'long' }
const options = {
  brokers: 1,
  dataDir: join(dir, 'data'),
  schemas: {
    'invoices-value': { file, references: [{ subject: 'who.proto' }] },
    'who.proto': 'syntax = "proto3"; message Who { string name = 1; }',
    'orders-key': 'string',
    'orders-value': [order(total), order(total, { name: 'note', type: 'string', default: '' })],
    'notes-value': {
      versions: ['int', { type: 'object', required: ['a'] }],
      compatibility: 'NONE',
    },
  },
  topics: {
    orders: {
      subject: 'orders-value',
      keySubject: 'orders-key',
      records: [{ key: 'a', value: { total: 5 }, headers: { source: ['old', 'test'] } }],
    },
  },
} satisfies ClusterOptions

let cluster: Cluster
let control: ControlServer
const registry = () => registryClient(sendByHttp({ urls: [cluster.schemaRegistryUrl ?? ''] }))
const contents = async (topic: string) => (await cluster.records(topic)).map((each) => each.json())

async function byHttp(path: string, body?: object) {
  const method = body ? 'POST' : 'GET'
  const response = await fetch(control.url + path, { method, body: JSON.stringify(body) })
  return JSON.parse(await response.text())
}

test.before(async () => {
  cluster = await startCluster(options)
})
test.after(async () => {
  await control?.close()
  await cluster.close()
})

test('a second start on the same data changes nothing', async () => {
  const stored = async () =>
    (await cluster.records('_schemas')).map((each) => each.text()).filter((text) => text !== '')
  const before = await stored()
  await cluster.close()
  cluster = await startCluster(options)
  control = await serveControl(cluster, '0')
  assert.equal(await stored(), before)
  assert.equal(await registry().versions('orders-value'), [1, 2])
  assert.is((await registry().version('notes-value', 2)).schemaType, 'JSON')
})

test('a record keeps its bytes, and its methods decode them', async () => {
  const [first, ...more] = await cluster.records('orders')
  assert.ok(first !== undefined && more.length === 0)
  assert.equal([first.keyJson(), first.json()], ['a', { total: 5, note: '' }])
  const { id } = await registry().version('orders-value', 2)
  assert.equal(first.value, Buffer.from([0, 0, 0, 0, id, 10, 0]))
  assert.equal(first.decoded?.value?.schema, { id, type: 'AVRO' })
  assert.equal(first.textHeaders(), { source: 'test' })
  assert.equal([first.header('source'), first.header('constructor')], ['test', undefined])
  await cluster.produce('copy', [first, { ...first }])
  assert.equal(await contents('copy'), [first.json(), first.json()])
})

test('produce encodes by a version, a message or a JSON Schema', async () => {
  const values = [{ value: { total: 1 } }, { value: '{"total":9007199254740993}' }]
  await cluster.produce('mixed', values, { subject: 'orders-value', schemaVersion: 1 })
  const invoice = { who: { name: 'Ann' } }
  const asInvoice = { subject: 'invoices-value', message: 'Invoice' }
  await cluster.produce('mixed', [{ value: invoice }], asInvoice)
  await cluster.produce('mixed', [{ value: { a: 1 } }], { subject: 'notes-value' })
  const expected = [{ total: 1 }, { total: '9007199254740993' }, invoice, { a: 1 }]
  assert.equal(await contents('mixed'), expected)
})

test('one wrong record writes none, and bytes and tombstones stay as they are', async () => {
  const subject = 'orders-value'
  const wrong = [{ value: { total: 1 } }, { value: { total: 'many' } }]
  const named = /records\[1\]: the value does not match version 2 of orders-value: .*total/
  await rejects(cluster.produce('pills', wrong, { subject }), named)
  await rejects(cluster.produce('pills', wrong, { subject: 'order' }), /subject order: /)
  await rejects(cluster.produce('pills', wrong, { message: 'A' }), /need a subject/)
  const pill = Buffer.from([0, 0, 0, 0, 99, 1])
  await cluster.produce('pills', [{ value: pill }, { key: 'a', value: null }], { subject })
  const found = await cluster.records('pills')
  assert.equal([found[0]?.value, found[1]?.value, found.length], [pill, null, 2])
  assert.throws(() => found[0]?.json(), /offset 0: the registry has no schema 99/)
})

test('until.records waits for a topic that is created later, and tells what it saw', async () => {
  const soon = { timeoutMs: 20 }
  await rejects(cluster.until.records('later', 1, soon), /there is no topic later/)
  const two = cluster.until.records('later', 2, { from: 'latest' })
  const large = cluster.until.records('later', (each) => each.json<{ total: number }>().total > 1)
  const fourth = cluster.until.records('later', 1, { from: 3 })
  const write = (total: number) =>
    cluster.produce('later', [{ value: { total } }], { subject: 'orders-value', schemaVersion: 1 })
  const offsets = async (found: typeof two) => (await found).map(({ offset }) => offset)
  await Promise.all([write(1), write(2)])
  assert.equal([await offsets(two), await offsets(large)], [[0, 1], [1]])
  await Promise.all([write(3), write(4)])
  assert.equal(await offsets(fourth), [3])
  const mistaken = cluster.until.records('later', () => assert.unreachable('my own mistake'))
  await rejects(mistaken, /my own mistake/)
})

test('until.records counts only committed records', async () => {
  await cluster.createTopic('paid', { records: [{ value: 'first' }] })
  await using producer = await kafkaOf(cluster).connectedProducer({ transactionalId: 'billing' })
  const send = async (value: string) => {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'paid', messages: [{ value }] })
    return transaction
  }
  await (await send('aborted')).abort()
  const open = await send('second')
  await assertTimeout(
    (timeoutMs) => cluster.until.records('paid', 2, { timeoutMs }),
    /paid has 1 record, not 2; a transaction is still open; the latest: first$/,
  )
  const waiting = cluster.until.records('paid', 2)
  await open.commit()
  assert.equal(
    (await waiting).map((each) => each.text()),
    ['first', 'second'],
  )
})

test('the control port encodes, decodes, copies and waits', async () => {
  const query = 'key=b&field=total=7&header=source=a=b&contains=note'
  const waiting = byHttp(`/until/topics/remote/records/1?${query}`)
  const headers = { source: 'a=b' }
  const records = [6, 7].map((total) => ({ key: 'b', value: { total }, headers }))
  await byHttp('/topics/remote', { records, subject: 'orders-value', keySubject: 'orders-key' })
  const [found, ...more] = (await waiting).records
  assert.equal([found.keyJson, found.valueJson, more], ['b', { total: 7, note: '' }, []])
  await byHttp('/topics/remote/records', { records: [found] })
  const [copy] = (await byHttp('/topics/remote/records?from=2')).records
  assert.equal(copy, { ...found, offset: 2 })
  const alone = await byHttp('/topics/remote/records', { records: [{ valueJson: { total: 1 } }] })
  assert.match(alone.message, /valueJson is only for records that were read/)
})

test('reset restores the schemas and the records, even if their file is gone', async () => {
  rmSync(file)
  await registry().delete('orders-value')
  await registry().delete('orders-value', undefined, true)
  await registry().register('other', { schema: '"bytes"', schemaType: 'AVRO', references: [] })
  await cluster.reset()
  assert.equal((await registry().subjects()).sort(), Object.keys(options.schemas).sort())
  assert.equal(await registry().versions('orders-value'), [1, 2])
  assert.is(await registry().level('notes-value'), 'NONE')
  assert.equal(await contents('orders'), [{ total: 5, note: '' }])
})

test('a mistake in the option names its place', async () => {
  const rejected = (schemas: NonNullable<ClusterOptions['schemas']>, expected: RegExp) =>
    rejects(startCluster({ brokers: 1, schemas }), expected)
  await rejected({ a: { fiel: 'a.avsc' } }, /schemas\.a: fiel: .*did you mean file\?/)
  await rejected({ a: 'a.avsc' }, /schemas\.a: .*write \{ file: 'a\.avsc' \}/)
  await rejected({ a: ['int', { file }] }, /schemas\.a\[1\]: .*invoice\.proto: no such file/)
  await rejected(
    { a: ['int', 'string'] },
    /schemas\.a\[1\]: .*incompatible: [^{]*compatibility: 'NONE'/,
  )
  const [address, user] = [{ type: 'object' }, { properties: { home: { $ref: 'address.json#' } } }]
  await rejected({ address, user }, /references: \[\{ name: 'address.json', subject: SUBJECT \}\]/)
  const references = [{ name: 'address.json', subject: 'address' }]
  writeFileSync(join(dir, 'user.json'), JSON.stringify(user))
  const schemas = { address, user: { file: pathToFileURL(join(dir, 'user.json')), references } }
  await (await startCluster({ brokers: 1, schemas })).close()
})

test('the example of the manual works', async () => {
  const page = readFileSync(new URL('../../../../docs/guide/registry.md', import.meta.url))
  const [, example = ''] = /## Schemas at the start.*?```js\n(.*?)```/s.exec(String(page)) ?? []
  assert.match(example, /startCluster/)
  const AsyncFunction = (async () => {}).constructor as FunctionConstructor
  await AsyncFunction('startCluster', 'assert', example)(startCluster, assertOfNode)
})

test('a schema that only Confluent 7 takes gets an error whose way out works', async () => {
  const schemas = { 'orders-value': { ...order(total), namespace: 'shop-db.orders' } }
  const name = 'schema.registry.validate.new.schemas'
  await rejects(startCluster({ brokers: 1, schemas }), RegExp(`${name}=false`))
  await using lenient = await startCluster({ brokers: 1, schemas, config: { [name]: false } })
  await lenient.produce('orders', [{ value: { total: 5 } }], { subject: 'orders-value' })
  assert.equal((await lenient.records('orders'))[0]?.json(), { total: 5 })
})

test.run()
