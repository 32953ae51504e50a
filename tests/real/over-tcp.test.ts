/** Nodes that talk over real sockets: without NATS, with TLS and logins, and on their way to NATS. */

import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { type ClientOptions, openClient } from '../../runtime/client/client.ts'
import { commitOffsets } from '../../runtime/client/committed.ts'
import { produce } from '../../runtime/client/produce.ts'
import { readAllRecords } from '../../runtime/client/records.ts'
import { createTopic } from '../../runtime/client/topics.ts'
import { nodeConfig } from '../../runtime/config/config.ts'
import { examining } from '../../runtime/diagnosis/ask.ts'
import { linkFamilies } from '../../runtime/metrics/families/link.ts'
import { type RunningNode, startNode } from '../../runtime/node/node.ts'
import { queryBootstrapServer } from '../../runtime/node/tcp/link.ts'
import { systemWorld } from '../../runtime/node/world.ts'
import type { ClusterObserver } from '../../runtime/observe/cluster.ts'
import { observeOverLink } from '../../runtime/observe/over-link.ts'
import { type FormatOptions, formatNodes } from '../../runtime/storage/format/format.ts'
import { createAuthority } from '../../runtime/system/certificates.ts'
import { temporaryFolder } from '../support/folders.ts'
import { eventually, HANG_MS } from '../support/hang.ts'
import { startNats } from '../support/launch/nats.ts'
import { type LogLine, loggedTo } from '../support/logger.ts'
import { skipOneUnless } from '../support/peers.ts'
import { freePort, freePorts } from '../support/ports.ts'
import { realSuite } from '../support/real-suite.ts'
import { rejects } from '../support/rejects.ts'

type Properties = Record<string, string>

const test = realSuite('nodes over TCP')
const VOTERS = [1, 2, 3]
const ends: (() => void)[] = []
test.after.each(() => {
  for (const end of ends.splice(0).reverse()) end()
})

/** Nodes 1 to 3 are brokers and controllers. Node 4 is only a broker. */
async function clusterOf(shared: Properties, options: FormatOptions & { isStatic?: true } = {}) {
  const dir = temporaryFolder()
  const ports = await freePorts(3)
  const nodes = new Map<number, RunningNode>()
  const observers = new Map<number, ClusterObserver>()
  const logged: LogLine[] = []
  ends.push(() => {
    for (const node of nodes.values()) node.kill()
  })
  const quorum = options.isStatic
    ? ['controller.quorum.voters', ports.map((port, at) => `${at + 1}@127.0.0.1:${port}`).join()]
    : ['controller.quorum.bootstrap.servers', ports.map((port) => `127.0.0.1:${port}`).join()]
  function configOf(id: number, own: Properties = {}) {
    const ofQuorum = id === 4 ? '' : `,QUORUM://127.0.0.1:${ports[id - 1]}`
    const properties = {
      'inter.node.link': 'tcp',
      'node.id': `${id}`,
      'process.roles': id === 4 ? 'broker' : 'broker,controller',
      // A broker has other ports after each start.
      listeners: `OUTER://127.0.0.1:0,INNER://127.0.0.1:0${ofQuorum}`,
      'listener.security.protocol.map': 'OUTER:PLAINTEXT,INNER:PLAINTEXT,QUORUM:PLAINTEXT',
      'inter.broker.listener.name': 'INNER',
      'controller.listener.names': 'QUORUM',
      'broker.heartbeat.interval.ms': '200',
      'log.dirs': join(dir, `${id}`),
      ...Object.fromEntries([quorum]),
      ...shared,
      ...own,
    }
    return nodeConfig(new Map(Object.entries(properties)))
  }
  const { clusterId } = formatNodes(
    VOTERS.map((id) => configOf(id)),
    options,
    Date.now(),
  )
  formatNodes([configOf(4)], { clusterId }, Date.now())

  async function begin(id: number, own?: Properties): Promise<RunningNode> {
    await nodes.get(id)?.stop()
    const node = await startNode({
      node: configOf(id, own),
      log: loggedTo(logged).child({ node: id }),
      observe: (parts) => observers.set(id, observeOverLink(parts)),
    })
    nodes.set(id, node)
    return node
  }

  /** Writes a small and a large record, which all replicas must get. */
  async function write(topic: string, replicas: number, login: Partial<ClientOptions> = {}) {
    const bootstrapServers = VOTERS.map((id) => `127.0.0.1:${nodes.get(id)?.listeners[0]?.port}`)
    const client = openClient({ bootstrapServers, ...login })
    try {
      const config = { 'min.insync.replicas': `${replicas}` }
      await createTopic(client, {
        topic,
        partitions: replicas,
        replicationFactor: replicas,
        config,
      })
      const values = ['small', 'large'.repeat(150_000)]
      for (let partition = 0; partition < replicas; partition++) {
        await produce(
          client,
          topic,
          values.map((value) => ({ value, partition })),
        )
      }
      const read = await readAllRecords(client, topic, { partition: 0 })
      assert.equal(
        read.map((record) => record.text()),
        values,
      )
    } finally {
      client.close()
    }
  }

  const hasLogged = (id: number, pattern: RegExp) =>
    eventually(
      `node ${id} logs ${pattern}`,
      async () => logged.filter(({ fields, level }) => fields.node === id && level === 'warn'),
      (lines) => lines.some(({ message }) => pattern.test(message)),
    )
  const beginAll = async (ids: number[]) =>
    Promise.all(ids.map(async (id) => (await begin(id)).ready(ids.length)))
  return { begin, beginAll, write, hasLogged, nodes, observers, configOf, ports }
}

test('four nodes replicate without NATS, and follow brokers to their new ports', async () => {
  const { begin, beginAll, write, nodes, observers } = await clusterOf({
    'offsets.topic.num.partitions': '1',
  })
  await beginAll([...VOTERS, 4])
  await write('before', 4)
  for (const id of VOTERS) await (await begin(id)).ready(4)
  await write('after', 4)

  const observer = observers.get(4)!
  const conditions = async () =>
    (await observer.watch()).nodes.map(
      ({ condition, isOverTcp }) => `${condition} ${isOverTcp === true}`,
    )
  const expected = 'running true,running true,running true,running false'
  await eventually('the console shows all nodes', conditions, (all) => `${all}` === expected)
  await rejects(observer.query(1, 'status', {}), /node 1 is reached over TCP/)

  // Only the coordinator can diagnose a group, and the client asks the other leaders itself.
  const atEnd = new Map([['after', new Map([0, 1, 2, 3].map((partition) => [partition, 2]))]])
  for (const { listeners } of nodes.values()) {
    const client = openClient({ bootstrapServers: `127.0.0.1:${listeners[0]?.port}` })
    ends.push(client.close)
    await commitOffsets(client, { group: 'billing' }, atEnd)
    await eventually(
      'a verdict',
      examining(client, 'billing'),
      ({ verdict }) => verdict === 'caughtUp',
    )
  }
})

test('nodes log in with TLS, PLAIN and SCRAM, and one that cannot is told why', async () => {
  const authority = createAuthority()
  const { key, certificate } = authority.issue('node')
  const jaas = (module: string, password: string, more = '') =>
    `org.apache.kafka.common.security.${module}LoginModule required username="node" password="${password}" ${more};`
  const plain = 'listener.name.quorum.plain.sasl.jaas.config'
  const trust = 'listener.name.quorum.ssl.truststore.certificates'
  const secured = {
    'listener.security.protocol.map': 'OUTER:SASL_PLAINTEXT,INNER:SASL_SSL,QUORUM:SASL_SSL',
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.key': key,
    'ssl.keystore.certificate.chain': certificate,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.certificates': authority.certificate,
    'listener.name.inner.ssl.client.auth': 'required',
    'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
    'listener.name.inner.scram-sha-256.sasl.jaas.config': jaas('scram.Scram', 'secret'),
    'listener.name.quorum.sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.controller.protocol': 'PLAIN',
    [plain]: jaas('plain.Plain', 'secret', 'user_node="secret"'),
    'listener.name.quorum.connections.max.reauth.ms': '3000',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:node',
  }
  const addScram = ['SCRAM-SHA-256=[name=node,password=secret]']
  const cluster = await clusterOf(secured, { addScram, isStatic: true })
  const { begin, hasLogged, nodes } = cluster
  await cluster.beginAll(VOTERS)
  const mistakes: [Properties, RegExp][] = [
    [
      { [plain]: jaas('plain.Plain', 'guessed') },
      /user node: .*check username and password in listener.name.quorum.plain/,
    ],
    [{ [trust]: createAuthority().certificate }, /certificate is not trusted/],
  ]
  for (const [own, pattern] of mistakes) {
    await begin(4, own)
    await hasLogged(4, pattern)
    nodes.get(4)?.kill()
  }
  await (await begin(4)).ready(4)
  const credentials = { mechanism: 'SCRAM-SHA-256', username: 'node', password: 'secret' }
  await cluster.write('secured', 4, { credentials })

  const nats = { 'nats.servers': 'tls://127.0.0.1:1', 'nats.token': 'secret' }
  const node = cluster.configOf(4, { 'inter.node.link': 'nats', ...nats })
  const ports = { ...systemWorld, node, log: loggedTo([]), known: () => undefined }
  await eventually(
    'a bootstrap server names the leader to a node that uses NATS',
    () => queryBootstrapServer(ports, { host: '127.0.0.1', port: cluster.ports[0]! }, HANG_MS),
    (ids) => ids.length > 0,
  )
})

if (skipOneUnless('nats,tcp', ['nats-server'])) {
  test('nats,tcp works without NATS, and takes it for the peers that answer there', async () => {
    const port = await freePort()
    const shared = { 'inter.node.link': 'nats,tcp', 'nats.servers': `127.0.0.1:${port}` }
    const { begin, beginAll, write, observers } = await clusterOf(shared)
    const takes = (expected: string) =>
      eventually(
        `node 1 takes ${expected}`,
        async () => (await observers.get(1)!.query(1, 'status', {})).peers,
        (peers) =>
          `${peers.sort((a, b) => a.nodeId - b.nodeId).map(({ way }) => way)}` === expected,
      )
    await beginAll(VOTERS)
    await write('before-nats', 3)
    const nats = startNats(port)
    await takes('nats,nats')
    assert.is((await observers.get(1)!.query(2, 'status', {})).nodeId, 2)
    await (await begin(2, { 'inter.node.link': 'tcp' })).ready(3)
    await takes('tcp,nats')
    const metric = linkFamilies.find(({ name }) => name === 'samsa_link_peer')!
    const samples = metric.read(
      observers.get(1)!.local()[0]!.observed as never,
    ) as Iterable<unknown>
    assert.equal([...samples].sort(), [
      ['peer="2",link="tcp"', 1],
      ['peer="3",link="nats"', 1],
    ])
    await write('mixed', 3)
    await nats.stop()
    await takes('tcp,tcp')
    await write('after-nats', 3)
  })
}

test.run()
