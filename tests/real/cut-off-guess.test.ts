/** A broker has lost the controllers, but no other broker has taken over. Its clients must notice nothing (L10). */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { logLevel } from 'kafkajs'
import * as assert from 'uvu/assert'
import { createAuthority } from '../support/certificates.ts'
import { temporaryFolder } from '../support/folders.ts'
import { HANG_MS, until } from '../support/hang.ts'
import { natsServer } from '../support/launch/nats.ts'
import { ready, writeNodeFile } from '../support/launch/nodes.ts'
import { samsaNodes } from '../support/launch/samsa.ts'
import { Kafka } from '../support/patient/kafkajs.ts'
import { skipUnless } from '../support/peers.ts'
import { freePorts, loopback } from '../support/ports.ts'
import { type Program, run, start } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'

const test = realSuite('a broker without a successor')

/** Three nodes with TLS, which have no trust store. Broker 1 leads the topics `shared` and `single`. */
async function startSite(natsUrl: string) {
  const dir = temporaryFolder()
  const authority = createAuthority()
  const { keyFile, certFile } = authority.issue('IP:127.0.0.1')
  const [ca, caFile, keyStore] = [readFileSync(authority.caFile), join(dir, 'ca'), join(dir, 'key')]
  writeFileSync(caFile, ca)
  writeFileSync(keyStore, `${readFileSync(keyFile)}${readFileSync(certFile)}`)
  authority.remove()
  const brokers = (await freePorts(3)).map(loopback)
  const files = brokers.map((broker, at) =>
    writeNodeFile(
      dir,
      at + 1,
      { more: [`SSL://${broker}`] },
      {
        'process.roles': 'broker,controller',
        'ssl.keystore.type': 'PEM',
        'ssl.keystore.location': keyStore,
        'nats.servers': natsUrl,
        'min.insync.replicas': 1,
        'offsets.topic.num.partitions': 1,
        'group.initial.rebalance.delay.ms': 0,
      },
    ),
  )
  await samsaNodes.format(files)
  const nodes = files.map((file) => samsaNodes.start(file))
  await ready(nodes)
  const kafka = new Kafka({ brokers, ssl: { ca }, logLevel: logLevel.NOTHING })
  const admin = kafka.admin()
  const topic = (name: string, replicas: number[]) => ({
    topic: name,
    replicaAssignment: [{ partition: 0, replicas }],
  })
  await admin.createTopics({ topics: [topic('shared', [1, 2, 3]), topic('single', [1])] })
  await admin.disconnect()
  const kcat = ['-b', brokers[0]!, '-X', 'security.protocol=ssl', '-X', `ssl.ca.location=${caFile}`]
  const read = (name: string) => run('kcat', [...kcat, '-C', '-t', name, '-e', '-q'])
  return { nodes, kafka, kcat, read }
}

const logOf = ({ lines, errors }: Program) => [...lines, ...errors].join('\n')

const DECIDED = /no controller responds to this broker|this broker is cut off/

/** Waits until these nodes have asked the others. */
const untilDecided = (nodes: Program[]) =>
  until(() => nodes.every((node) => DECIDED.test(logOf(node))))

test('while NATS is down, writes are stored, and a group goes on reading', async () => {
  await using nats = await natsServer()
  const { nodes, kafka, kcat, read } = await startSite(nats.url)
  const producer = kafka.producer({ retry: { retries: 0 } })
  await producer.connect()
  const send = (topic: string, value: string, acks: number) =>
    producer.send({ topic, acks, timeout: HANG_MS, messages: [{ value }] })
  const noCommits = ['-X', 'enable.auto.offset.store=false', '-o', 'beginning']
  const member = start('kcat', [...kcat, ...noCommits, '-u', '-G', 'readers', 'single'])
  await send('single', 'before', -1)
  await member.line(/^before$/)

  await nats.kill()
  await untilDecided(nodes)
  for (const node of nodes) assert.not.match(logOf(node), 'this broker is cut off')
  await send('shared', 'without acks', 0)
  await send('shared', 'with one ack', 1)
  await send('single', 'meanwhile', -1)
  await member.line(/^meanwhile$/)

  await nats.start()
  await send('shared', 'after', -1)
  await producer.disconnect()
  assert.equal(await read('shared'), ['without acks', 'with one ack', 'after'])
  assert.not.match(logOf(member), 'revoked')
})

test('two of three nodes are dead, and each reader gets all records from the third', async () => {
  await using nats = await natsServer()
  const { nodes, kafka, read } = await startSite(nats.url)
  const producer = kafka.producer()
  await producer.connect()
  const values = Array.from({ length: 2_000 }, (_, at) => `${at}`)
  await producer.send({ topic: 'shared', messages: values.map((value) => ({ value })) })
  await producer.disconnect()

  await Promise.all(nodes.slice(1).map((node) => node.kill()))
  await untilDecided(nodes.slice(0, 1))
  assert.equal(await read('shared'), values)
  assert.equal(await read('shared'), values)
})

if (skipUnless('nats-server', 'kcat', 'openssl')) test.run()
