/** `--host` and `--advertised-host`, and `samsa health` outside a container. */

import { X509Certificate } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { healthOf } from '../../../../cli/container/health-server.ts'
import { type HostArguments, withHosts } from '../../../../cli/container/hosts.ts'
import { type ClusterOptions, startCluster } from '../../../../packages/npm/index.ts'
import type { ClientOptions } from '../../../../runtime/client/client.ts'
import { whyUnready } from '../../../../runtime/client/readiness.ts'
import { listenerSecurityOf } from '../../../../runtime/config/listener-security.ts'
import type { NodeParts } from '../../../../runtime/observe/sources/node-parts.ts'
import { startObservedCluster } from '../../../../testkit/cluster/cluster.ts'
import { FindCoordinator } from '../../../../transport/messages/10-find-coordinator.ts'
import { eventually } from '../../../support/hang.ts'
import { openClient } from '../../../support/patient/client.ts'
import { samsaOn } from '../support/admin-commands.ts'

const test = suite('hosts and health')

const planned = (given: HostArguments, options: ClusterOptions = {}) =>
  withHosts({ ports: 9092, ...options }, given, true)
const listenersOf = (given: HostArguments) => {
  const { config = {} } = planned(given)
  return [config['listeners'], config['advertised.listeners']]
}

test('each name gets a listener, and only --host opens it', () => {
  assert.equal(listenersOf({ host: '0.0.0.0' }), [
    'PLAINTEXT://0.0.0.0:9092',
    'PLAINTEXT://localhost:9092',
  ])
  assert.equal(listenersOf({ host: '::1' }), ['PLAINTEXT://[::1]:9092', 'PLAINTEXT://[::1]:9092'])
  assert.equal(listenersOf({ advertisedHost: ['kafka:7000'] }), [
    'PLAINTEXT://127.0.0.1:7000',
    'PLAINTEXT://kafka:7000',
  ])
  assert.equal(listenersOf({ host: '192.0.2.1', advertisedHost: ['localhost', 'kafka'] }), [
    'PLAINTEXT://127.0.0.1:9092,PLAINTEXT_2://192.0.2.1:19092',
    'PLAINTEXT://localhost:9092,PLAINTEXT_2://kafka:19092',
  ])
})

test('a bare port of the console or the registry follows --host, and an address stays', () => {
  const given = { host: '0.0.0.0', advertisedHost: ['kafka'] }
  const {
    console: at,
    schemaRegistry,
    config,
  } = planned(given, { console: '9404', schemaRegistry: '127.0.0.1:8081' })
  assert.equal(
    [at, schemaRegistry, config?.['console.allowed.hosts']],
    ['0.0.0.0:9404', '127.0.0.1:8081', 'kafka'],
  )
  assert.is(withHosts({ console: '9404' }, given, false).console, '9404')
})

test('wrong hosts are rejected with advice', () => {
  assert.throws(() => planned({ host: '0.0.0.0:9092' }), /write an address without port/)
  assert.throws(() => planned({ advertisedHost: ['0.0.0.0'] }), /give it to --host/)
  assert.throws(() => planned({ advertisedHost: ['a,b'] }), /repeat the option/)
  assert.throws(() => planned({ advertisedHost: ['a', 'b'] }, { ports: 60_000 }), /write b:PORT/)
  assert.throws(
    () => planned({ host: '::' }, { config: { listeners: 'A://:1' } }),
    /exclude each other/,
  )
})

test('with --security, each listener has the users, and the certificate has each name', async () => {
  const nodes: NodeParts[] = []
  const options = planned(
    { advertisedHost: ['localhost', 'kafka'] },
    { ports: 0, brokers: 1, security: 'SASL_SSL' },
  )
  const cluster = await startObservedCluster(options, (parts) => nodes.push(parts))
  await cluster.close()
  const { mechanisms, tls } = listenerSecurityOf(nodes[0]!.node, 'SASL_SSL_2')
  assert.equal(mechanisms, listenerSecurityOf(nodes[0]!.node, 'SASL_SSL').mechanisms)
  assert.is(new X509Certificate(String(tls?.cert)).checkHost('kafka'), 'kafka')
})

test('health tells what is missing, and waits for it', async () => {
  await using cluster = await startCluster({ topics: { orders: { replicas: [[3]] } } })
  const { bootstrapServers } = cluster
  const why = (expected = {}, more: Partial<ClientOptions> = {}) => {
    const client = openClient({ bootstrapServers, apiTimeoutMs: 0, ...more })
    return whyUnready(client, expected).finally(client.close)
  }
  await eventually(
    'it is ready',
    () => why({ brokers: 3, topic: ['orders'] }),
    (reason) => !reason,
  )
  assert.is(await why({ brokers: 4 }), '3 of 4 brokers run')
  assert.is(await why({ topic: ['bills'] }), 'topic bills does not exist')
  await cluster.node(3).stop()
  const waiting = samsaOn(bootstrapServers)(['health', '--topic', 'orders', '--wait', '--json'])
  assert.ok(await why({ topic: ['orders'] }))
  await cluster.node(3).start()
  assert.equal(await waiting, { code: 0, lines: ['{"ready":true}'], errors: [] })
  for (const id of [2, 3]) cluster.node(id).kill()
  assert.ok(await why({}, { requestTimeoutMs: 2_000 }))
  cluster.node(1).kill()
  const { code, lines } = await samsaOn(bootstrapServers)(['health'])
  assert.equal([code, lines.length], [1, 1])
  assert.match(lines[0]!, /^not ready: /)
})

async function observed(options: ClusterOptions) {
  const nodes: NodeParts[] = []
  const cluster = await startObservedCluster(options, (parts) => nodes.push(parts))
  /** The reason and the warnings, as a client finds them. */
  async function asked(topic: string[] = []): Promise<string[]> {
    const client = openClient({ bootstrapServers: cluster.bootstrapServers, apiTimeoutMs: 0 })
    const warnings: string[] = []
    const reason = await whyUnready(client, { topic }, (text) => warnings.push(text))
    client.close()
    return [reason ?? 'ready', ...warnings]
  }
  return { cluster, nodes, asked, [Symbol.asyncDispose]: () => cluster.close() }
}

const heads = (lines: string[]) => lines.map((line) => line.replace(/:.*/, ''))

test('the first of three brokers is ready with warnings, until a group is rejected', async () => {
  const factors = [
    'offsets.topic',
    'transaction.state.log',
    'share.coordinator.state.topic',
    'default',
  ]
  const config = Object.fromEntries(factors.map((of) => [`${of}.replication.factor`, 3]))
  await using one = await observed({ brokers: 1, config })
  const lines = await one.asked()
  assert.match(lines[1]!, 'offsets.topic.replication.factor is 3, but the cluster has 1 broker')
  assert.equal(heads(lines), [
    'ready',
    'groups cannot work',
    'transactions cannot work',
    'share groups cannot work',
    'new topics need a replication factor of their own',
  ])
  assert.equal(healthOf(one.nodes), lines)
  const { bootstrapServers } = one.cluster
  const [, reason, ...warnings] = lines
  const strict = await samsaOn(bootstrapServers)(['health', '--strict', '--json'])
  assert.equal(
    [strict.code, JSON.parse(strict.lines.join())],
    [1, { ready: false, reason, warnings }],
  )

  const client = openClient({ bootstrapServers })
  await client.request(FindCoordinator, { coordinatorKeys: ['billing'] }).finally(client.close)
  await eventually(
    'the refusal counts',
    async () => healthOf(one.nodes),
    ([first]) => first === reason,
  )
  // An early client must not keep the other containers from starting.
  assert.equal(healthOf(one.nodes, { wasReady: false }), lines)
})

test('health notices too few replicas in sync, and a broker without a quorum', async () => {
  const topics = { orders: {}, __consumer_offsets: { partitions: 2 } }
  const config = { 'min.insync.replicas': 2 }
  await using two = await observed({ brokers: 2, controllers: 1, config, topics })
  const { cluster, nodes, asked } = two
  const broker = nodes.filter(({ node }) => node.nodeId === 1)
  const untilSaid = (look: () => Promise<string[]>, ...expected: string[]) =>
    eventually(expected.join(), look, (lines) => heads(lines).join() === expected.join())
  await untilSaid(() => asked(['orders']), 'ready')
  await cluster.node(2).stop()
  await untilSaid(
    () => asked(['orders']),
    'ready',
    'groups cannot work',
    'writes with acks=all fail',
  )
  await untilSaid(async () => healthOf(broker), 'ready', 'groups cannot work')
  // The container of broker 2 may wait for the health of the one with the only voter.
  const withVoter = nodes.filter(({ node }) => node.nodeId !== 2)
  await untilSaid(async () => healthOf(withVoter), 'ready', 'groups cannot work')
  cluster.node(3).kill()
  await untilSaid(async () => healthOf(broker), 'The metadata quorum has no leader.')
})

test.run()
