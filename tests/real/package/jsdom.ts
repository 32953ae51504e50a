/** A test file that uses each part of the library that needs one of Node's globals. */
export const underJsdom = `
const { writeFileSync } = require('node:fs')
const { get } = require('node:http')
const { pathToFileURL } = require('node:url')
const globals = () => [globalThis.TextDecoder, globalThis.setImmediate, setTimeout, Uint8Array, URL]
const before = globals()
const { startCluster } = require('samsa')

let cluster
afterEach(() => cluster?.close())

test('schemas of each format, also from a file', async () => {
  writeFileSync('order.proto', 'syntax = "proto3"; message Order { string item = 1; bytes seal = 2; }')
  const fields = [{ name: 'item', type: 'string' }, { name: 'seal', type: 'bytes' }]
  const schemas = {
    avro: { type: 'record', name: 'Order', fields },
    protobuf: { file: new URL(pathToFileURL('order.proto').href) },
    json: { type: 'object', properties: { item: { type: 'string', pattern: 'book' } } },
  }
  cluster = await startCluster({ brokers: 1, schemas })
  for (const subject of Object.keys(schemas)) {
    const seals = subject === 'json' ? ['a', 'b'] : [Buffer.of(1), Uint8Array.of(1)]
    await cluster.produce(subject, seals.map((seal) => ({ value: { item: 'a book', seal } })), { subject })
    expect((await cluster.records(subject)).map((record) => record.json().item)).toEqual(['a book', 'a book'])
  }
})

test('compression, a restart and a reset', async () => {
  cluster = await startCluster({ topics: { orders: { partitions: 1 } } })
  for (const compression of ['gzip', 'snappy', 'lz4', 'zstd'])
    await cluster.produce('orders', [{ value: Uint8Array.of(97) }], { compression })
  await cluster.node(2).stop()
  await cluster.node(2).start()
  expect((await cluster.records('orders')).map((record) => record.text()).join('')).toBe('aaaa')
  await cluster.reset()
  expect(await cluster.records('orders')).toStrictEqual([])
})

test.each(['SCRAM-SHA-256', 'OAUTHBEARER'])('a login with %s', async (saslMechanism) => {
  cluster = await startCluster({ brokers: 1, security: 'SASL_SSL', saslMechanism })
  const { Kafka } = require('kafkajs')
  const admin = new Kafka({ ...cluster.access().kafkajs, connectionTimeout: 30000 }).admin()
  await admin.connect()
  expect((await admin.describeCluster()).brokers).toHaveLength(1)
  await admin.disconnect()
})

test('the metrics', async () => {
  cluster = await startCluster({ brokers: 1, console: true })
  const answer = await new Promise((resolve) => get(cluster.consoleUrl + '/metrics', resolve))
  expect(Buffer.concat(await answer.toArray()).toString()).toMatch('process_start_time_seconds')
})

test('the globals of the test stay as they were', () => {
  expect(typeof document).toBe('object')
  expect(globals()).toEqual(before)
})
`
