/** Embedded clusters: their start, options, data directories, errors and end. */

import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../packages/npm/index.ts'
import { failureLine } from '../../../../runtime/system/system-errors.ts'
import { bundle } from '../../../support/bundles.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { until } from '../../../support/hang.ts'
import { jsonLogger } from '../../../support/logger.ts'
import { freePort, freePorts } from '../../../support/ports.ts'
import { runSync } from '../../../support/processes.ts'
import { failureOf } from '../../../support/rejects.ts'
import { createTopic, describe, kafkaOf, readAll, withAdmin } from './support/clients.ts'

const test = suite('an embedded cluster')
const scratch = temporaryFolder()
// A separate directory, so that clusters of other tests do not appear in the checks for temporary
// directories.
process.env['TMPDIR'] = scratch

async function write(bootstrap: string, topic: string, values: string[]) {
  const producer = await kafkaOf(bootstrap).connectedProducer()
  await producer.send({ topic, acks: -1, messages: values.map((value) => ({ value })) })
  await producer.disconnect()
}

async function rejection(work: () => Promise<unknown>): Promise<string> {
  try {
    await work()
  } catch (why) {
    const line = failureLine(why)
    assert.ok(line, `no line for the user: ${why instanceof Error ? why.stack : why}`)
    assert.not.match(line!, '\n')
    return line!
  }
  throw new Error('it started')
}

const temporaryDirs = () => readdirSync(tmpdir()).filter((name) => /^samsa-\w{6}$/.test(name))

function listenOn(port: number): Promise<Server> {
  const server = createServer()
  return new Promise((resolve, reject) => {
    server.on('error', reject)
    server.listen(port, '127.0.0.1', () => resolve(server))
  })
}

test('a cluster has three brokers by default, on free ports', async () => {
  await using cluster = await startCluster()
  const addresses = cluster.bootstrapServers.split(',')
  assert.is(new Set(addresses).size, 3)
  for (const address of addresses) {
    const { brokers } = await withAdmin(address, (admin) => admin.describeCluster())
    const shown = brokers.map(({ host, port }) => `${host}:${port}`)
    assert.equal(shown.sort(), addresses.sort())
  }
  assert.throws(() => cluster.node(4), 'there is no node 4')
})

test('a single broker works, although Kafka’s defaults need three replicas', async () => {
  await using cluster = await startCluster({ brokers: 1 })
  await createTopic(cluster.bootstrapServers, { topic: 'alone' })
  await write(cluster.bootstrapServers, 'alone', ['a', 'b'])
  assert.equal(await readAll(cluster.bootstrapServers, 'alone', ['a', 'b']), ['a', 'b'])
})

test('dedicated controllers serve no clients, and brokers continue when one controller dies', async () => {
  await using cluster = await startCluster({ brokers: 2, controllers: 3 })
  const { bootstrapServers } = cluster
  assert.is(bootstrapServers.split(',').length, 2)
  assert.equal(
    cluster.nodes.map(({ id }) => id),
    [1, 2, 3, 4, 5],
  )
  cluster.node(3).kill()
  await createTopic(bootstrapServers, { topic: 'served', replicationFactor: 2 })
  const [row] = await describe(bootstrapServers, 'served')
  assert.equal(row!.isr, [1, 2])
})

test('two clusters in one process are independent', async () => {
  await using one = await startCluster({ brokers: 1 })
  await using two = await startCluster({ brokers: 1 })
  assert.is.not(one.clusterId, two.clusterId)
  await createTopic(one.bootstrapServers, { topic: 'mine' })
  const names = (bootstrap: string) => withAdmin(bootstrap, (admin) => admin.listTopics())
  assert.ok((await names(one.bootstrapServers)).includes('mine'))
  assert.not((await names(two.bootstrapServers)).includes('mine'))
  await one.close()
  await createTopic(two.bootstrapServers, { topic: 'still-here' })
})

test('options override the defaults, under Kafka’s names', async () => {
  await using cluster = await startCluster({
    brokers: 2,
    config: { 'num.partitions': 5, 'default.replication.factor': 1, 'log.retention.hours': 7 },
  })
  const { bootstrapServers } = cluster
  await createTopic(bootstrapServers, {
    topic: 'as-configured',
    numPartitions: -1,
    replicationFactor: -1,
  })
  const rows = await describe(bootstrapServers, 'as-configured')
  assert.is(rows.length, 5)
  assert.ok(rows.every(({ isr }) => isr.length === 1))
  const { resources } = await withAdmin(bootstrapServers, (admin) =>
    admin.describeConfigs({
      includeSynonyms: false,
      resources: [{ type: 2, name: 'as-configured', configNames: ['retention.ms'] }],
    }),
  )
  assert.is(resources[0]!.configEntries[0]!.configValue, String(7 * 3_600_000))
})

test('an invalid configuration is rejected in one line', async () => {
  const before = temporaryDirs()
  const line = await rejection(() => startCluster({ config: { 'num.partitions': 'many' } }))
  assert.match(line, 'num.partitions')
  assert.match(await rejection(() => startCluster({ brokers: 0 })), 'from 1 to 100')
  const shared = { 'log.dirs': join(scratch, 'shared') }
  assert.match(await rejection(() => startCluster({ config: shared })), 'log.dirs: each node')
  assert.equal(temporaryDirs(), before)
})

test('a misspelt configuration is rejected', async () => {
  for (const name of ['num.partition', 'num.partitoins', 'numPartitions', 'KAFKA_NUM_PARTITIONS']) {
    const line = await rejection(() => startCluster({ config: { [name]: 6 } }))
    assert.match(line, `${name}: unknown configuration; did you mean num.partitions?`)
  }
})

test('similar configurations of topics, clients and old releases only cause warnings', async () => {
  const names = ['max.message.bytes', 'fetch.min.bytes', 'log.flush.interval', 'brokerid']
  const config = Object.fromEntries(names.map((name) => [name, 1]))
  const { log, lines } = jsonLogger('warn')
  await (await startCluster({ brokers: 1, config, log })).close()
  for (const name of names) assert.match(lines.join(), `${name}: unknown configuration; did you`)
})

test('an unknown configuration causes a warning, with or without a log', async () => {
  const warned: string[] = []
  const hear = ({ message }: Error) => warned.push(message)
  process.on('warning', hear)
  const config = { 'my.plugin.setting': 1000 }
  await (await startCluster({ brokers: 2, config })).close()
  process.off('warning', hear)
  assert.equal(warned, ['my.plugin.setting: unknown configuration'])

  const { log, lines } = jsonLogger('warn')
  await (await startCluster({ brokers: 2, config, log })).close()
  assert.is(lines.filter((line) => line.includes(warned[0]!)).length, 1)
})

test('a single broker takes its id from config, as that of a container does', async () => {
  for (const name of ['node.id', 'broker.id']) {
    const config = { [name]: 0 }
    await using cluster = await startCluster({ brokers: 1, config, topics: { orders: {} } })
    await cluster.reset()
    assert.is(await cluster.until.leader('orders', 0), 0)
    assert.is((await cluster.addBroker()).id, 1)
  }
})

test('node.id names the first of several nodes, and a data directory remembers it', async () => {
  const dataDir = join(scratch, 'from-zero')
  const options = { brokers: 2, controllers: 1, dataDir, racks: ['a', 'b'] }
  const config = { 'node.id': 0 }
  {
    const topics = { orders: { replicas: [[0, 1]], records: [{ value: 'a book' }] } }
    await using cluster = await startCluster({ ...options, config, topics })
    assert.equal(
      cluster.nodes.map(({ id }) => id),
      [0, 1, 2],
    )
    assert.is((await cluster.addController()).id, 3)
    await cluster.node(0).kill()
    await cluster.until.leader('orders', 0, { not: 0 })
    rmSync(join(dataDir, 'node-0'), { recursive: true })
    await cluster.node(0).start()
    await cluster.until.ready()
  }
  assert.match(await startCluster(options).then(String, String), '--config node.id=0')
  await using again = await startCluster({ ...options, config })
  assert.is(again.nodes.length, 4)
  assert.is((await again.records('orders')).length, 1)
})

test('a single broker with its own id keeps its data in node-1, as earlier releases did', async () => {
  const options = { brokers: 1, dataDir: join(scratch, 'single-zero'), config: { 'node.id': 0 } }
  await (
    await startCluster({ ...options, topics: { orders: { records: [{ value: 'a book' }] } } })
  ).close()
  assert.ok(existsSync(join(options.dataDir, 'node-1')))
  await using again = await startCluster(options)
  assert.is((await again.records('orders')).length, 1)
  assert.match(await again.addBroker().then(String, String), 'start two nodes')
  await again.node(0).kill()
  rmSync(join(options.dataDir, 'node-1'), { recursive: true })
  assert.match(await again.node(0).start().then(String, String), /node-1 is missing.*put it back/)
})

test('the first id may have a plus sign, as any number in Kafka', async () => {
  await using cluster = await startCluster({ brokers: 2, config: { 'node.id': '+2' } })
  assert.equal(
    cluster.nodes.map(({ id }) => id),
    [2, 3],
  )
})

test('a timestamp of the future causes a warning without a log, and Kafka 3 accepts it', async () => {
  const records = [{ value: 'a book', timestamp: Date.now() + 24 * 3_600_000 }]
  await using cluster = await startCluster({ brokers: 1 })
  const warned = once(process, 'warning')
  assert.match(await cluster.produce('orders', records).then(String, String), 'timestamp')
  assert.match((await warned)[0].message, 'raise message.timestamp.after.max.ms')

  const config = { 'log.message.timestamp.after.max.ms': 48 * 3_600_000 }
  for (const options of [{ config }, { kafkaVersion: '3.9.1' } as const]) {
    await using lenient = await startCluster({ brokers: 1, ...options })
    assert.is((await lenient.produce('orders', records)).length, 1)
  }
})

test('a data directory keeps topics, records and committed offsets', async () => {
  const dataDir = join(scratch, 'kept')
  const values = Array.from({ length: 500 }, (_, i) => `value ${i}`)
  const groupId = 'bookmark'
  const first = await startCluster({ dataDir })
  await createTopic(first.bootstrapServers, {
    topic: 'kept',
    numPartitions: 3,
    replicationFactor: 3,
  })
  await write(first.bootstrapServers, 'kept', values)
  const setOffset = { groupId, topic: 'kept', partitions: [{ partition: 1, offset: '42' }] }
  await withAdmin(first.bootstrapServers, (admin) => admin.setOffsets(setOffset))
  await first.close()
  assert.ok(existsSync(dataDir))

  await using second = await startCluster({ dataDir })
  assert.is(second.clusterId, first.clusterId)
  const read = await readAll(second.bootstrapServers, 'kept', values)
  assert.equal(read.sort(), values.sort())
  const offsets = await withAdmin(second.bootstrapServers, (admin) =>
    admin.fetchOffsets({ groupId, topics: ['kept'] }),
  )
  assert.is(offsets[0]!.partitions.find(({ partition }) => partition === 1)!.offset, '42')
})

test('a directory that is in use, or has other nodes, is rejected and stays usable', async () => {
  const dataDir = join(scratch, 'taken')
  const cluster = await startCluster({ dataDir, brokers: 2 })
  assert.match(await rejection(() => startCluster({ dataDir, brokers: 2 })), /in use|uses/)
  assert.ok(cluster.nodes.every((node) => node.isRunning()))
  await createTopic(cluster.bootstrapServers, { topic: 'undisturbed', replicationFactor: 2 })
  await cluster.close()
  assert.match(
    await rejection(() => startCluster({ dataDir, brokers: 3 })),
    'cluster of 2 combined nodes',
  )
  assert.match(
    await rejection(() => startCluster({ dataDir, brokers: 1 })),
    'cluster of 2 combined nodes',
  )
  assert.match(
    await rejection(() => startCluster({ dataDir, brokers: 1, controllers: 1 })),
    'cluster of 2 combined nodes',
  )

  const mixed = join(scratch, 'mixed')
  const other = await startCluster({ dataDir: mixed, brokers: 2 })
  await other.close()
  rmSync(join(mixed, 'node-2'), { recursive: true })
  spawnSync('cp', ['-r', join(dataDir, 'node-2'), join(mixed, 'node-2')])
  assert.match(await rejection(() => startCluster({ dataDir: mixed, brokers: 2 })), 'cluster')

  await using again = await startCluster({ dataDir, brokers: 2 })
  const names = await withAdmin(again.bootstrapServers, (admin) => admin.listTopics())
  assert.ok(names.includes('undisturbed'))
})

test('a first start that was interrupted during formatting can be repeated', async () => {
  const dataDir = join(scratch, 'half-formatted')
  const first = await startCluster({ dataDir, brokers: 2 })
  await first.close()
  const meta = join(dataDir, 'node-2', 'meta.properties')
  renameSync(meta, `${meta}.draft`)
  await using second = await startCluster({ dataDir, brokers: 2 })
  assert.is(second.clusterId, first.clusterId)
})

test('a file in place of the data directory is rejected in one line', async () => {
  const dataDir = join(scratch, 'a-file')
  writeFileSync(dataDir, '')
  assert.match(await rejection(() => startCluster({ dataDir })), 'a-file')
})

test('a port in use is named, and the failed start leaves nothing behind', async () => {
  const before = temporaryDirs()
  const port = 1 + (await freePorts(1))[0]!
  const taken = await listenOn(port)
  const line = await rejection(() => startCluster({ brokers: 3, ports: port - 1 }))
  assert.match(line, `port ${port} is in use`)
  assert.equal(temporaryDirs(), before)
  // The port of the first broker was already bound then, so check that it is free again.
  const free = await listenOn(port - 1)
  for (const server of [taken, free]) server.close()

  const dataDir = join(scratch, 'second-try')
  mkdirSync(dataDir)
  const inTheWay = await listenOn(port)
  await rejection(() => startCluster({ dataDir, brokers: 3, ports: port - 1 }))
  inTheWay.close()
  await using cluster = await startCluster({ dataDir, brokers: 3, ports: port - 1 })
  assert.match(cluster.bootstrapServers, `127.0.0.1:${port}`)
})

test('a node can be stopped, killed or started twice', async () => {
  await using cluster = await startCluster({ brokers: 3 })
  const node = cluster.node(3)
  await node.stop()
  await node.stop()
  node.kill()
  assert.not(node.isRunning())
  await Promise.all([node.start(), node.start()])
  await node.start()
  node.freeze()
  await node.start()
  assert.ok(node.isRunning())
  node.kill()
  node.kill()
  await node.start()
})

test('a broker on all interfaces advertises a name, also after a restart', async () => {
  await using cluster = await startCluster({
    brokers: 1,
    config: { listeners: 'PLAINTEXT://:0' },
  })
  const [, name, port] = /^(.+):(\d+)$/.exec(cluster.bootstrapServers) ?? []
  assert.ok(name, `clients cannot dial ${cluster.bootstrapServers}`)
  // On Linux, this is another address of the same machine.
  const elsewhere = process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1'
  const brokers = () => withAdmin(`${elsewhere}:${port}`, (admin) => admin.describeCluster())
  const before = await brokers()
  cluster.node(1).kill()
  await cluster.node(1).start()
  assert.equal(await brokers(), before)

  const free = await freePort()
  await using fixed = await startCluster({
    brokers: 1,
    config: { listeners: `PLAINTEXT://:${free}` },
  })
  assert.is(fixed.bootstrapServers, `${name}:${free}`)
})

test('a node that is killed during its start does not run, and can be started again', async () => {
  await using cluster = await startCluster({ brokers: 3 })
  const node = cluster.node(2)
  node.kill()
  const early = failureOf(node.start())
  node.kill()
  assert.match(await early, 'node 2 was told to end while it started')
  assert.not(node.isRunning())

  for (const { id } of cluster.nodes) cluster.node(id).kill()
  const alone = failureOf(node.start())
  await until(() => node.isRunning())
  node.kill()
  assert.match(await alone, 'node 2 ended before it served')
  await Promise.all(cluster.nodes.map((each) => each.start()))
})

test('a node that is started while it stops runs again', async () => {
  await using cluster = await startCluster({ brokers: 3 })
  const node = cluster.node(2)
  const stopping = node.stop()
  await node.start()
  await stopping
  assert.ok(node.isRunning())
})

test('closing a cluster waits for nodes that are starting or stopping', async () => {
  const before = temporaryDirs()
  const cluster = await startCluster({ brokers: 3 })
  cluster.node(2).kill()
  const starting = failureOf(cluster.node(2).start())
  const stopping = cluster.node(3).stop()
  await cluster.close()
  assert.equal(temporaryDirs(), before)
  assert.match(await starting, 'node 2 was told to end while it started')
  await stopping
  assert.not(cluster.nodes.some((node) => node.isRunning()))

  const dataDir = join(scratch, 'stopping')
  const kept = await startCluster({ dataDir, brokers: 3 })
  const left = kept.node(3).stop()
  await kept.close()
  await using again = await startCluster({ dataDir, brokers: 3 })
  await left
  assert.is(again.clusterId, kept.clusterId)
})

test('if one node fails while its cluster closes, the others still stop cleanly', async () => {
  const dataDir = join(scratch, 'failing')
  const cluster = await startCluster({ dataDir, brokers: 3 })
  rmSync(join(dataDir, 'node-1'), { recursive: true })
  assert.match(await failureOf(cluster.close()), 'node-1 failed')
  for (const id of [2, 3]) {
    assert.ok(existsSync(join(dataDir, `node-${id}`, '.kafka_cleanshutdown')), `node ${id}`)
    assert.not.ok(existsSync(join(dataDir, `node-${id}`, '.lock')), `node ${id}`)
  }
})

test('a temporary cluster has its segments in its directory, and loses its records with them', async () => {
  const before = readdirSync(scratch)
  const topics = { orders: { records: [{ value: 'a book' }] } }
  await using cluster = await startCluster({ brokers: 1, controllers: 1, topics })
  const dir = join(scratch, readdirSync(scratch).find((name) => !before.includes(name))!, 'node-1')
  assert.ok(readFileSync(join(dir, 'orders-0/00000000000000000000.log')).includes('a book'))
  await cluster.node(1).stop()
  rmSync(dir, { recursive: true })
  await cluster.node(1).start()
  assert.equal(await cluster.records('orders'), [])
})

test('close removes the temporary directory, and nothing keeps the process alive', async () => {
  const script = `
    import { readdirSync } from 'node:fs'
    import { startCluster } from ${JSON.stringify(await bundle('packages/npm/index.ts'))}
    const cluster = await startCluster({ brokers: 3 })
    cluster.node(2).kill()
    await cluster.node(2).start()
    cluster.node(1).kill()
    await cluster.close()
    await cluster.close()
    process.on('exit', () => console.log('left', process.getActiveResourcesInfo().join()))
    console.log('folders', readdirSync(process.env.TMPDIR).filter((name) => name.startsWith('samsa-')).join())
  `
  const TMPDIR = temporaryFolder()
  const { status, stdout, stderr } = runSync(
    process.execPath,
    ['--input-type=module', '-e', script],
    { TMPDIR },
  )
  assert.is(status, 0, `${stdout}\n${stderr}`)
  assert.match(stdout, /^left (PipeWrap,?)*$/m)
  assert.match(stdout, /^folders $/m)
})

test.run()
