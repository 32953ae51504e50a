/** A name that is nearly that of a protection stops the start. Real names of other programs do not. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeConfig } from '../../../../runtime/config/config.ts'
import { parseProperties } from '../../../../runtime/config/properties.ts'

const test = suite('near misses of configurations')

const base = `process.roles=broker
node.id=1
listeners=INTERNAL://:9092,EXTERNAL://:9093,TLS1://:9094
listener.security.protocol.map=INTERNAL:PLAINTEXT,EXTERNAL:SSL,TLS1:SSL,OTHERS:SSL
`
const read = (line: string) => nodeConfig(parseProperties(base + line))
const own = 'listener.name.external.'

for (const [written, meant] of [
  ['authorizer.class.nam', 'authorizer.class.name'],
  ['authorizer.class', 'authorizer.class.name'],
  ['authoriser.clas.name', 'authorizer.class.name'],
  ['ssl.client.auht', 'ssl.client.auth'],
  ['ssl.auth.client', 'ssl.client.auth'],
  ['SSL_CLIENT_AUTH', 'ssl.client.auth'],
  ['listener', 'listeners'],
  ['listners', 'listeners'],
  ['inter.broker.listner.name', 'inter.broker.listener.name'],
  ['controller.listener.name', 'controller.listener.names'],
  ['principal.builder.clas', 'principal.builder.class'],
  ['ssl.engine.factory.clas', 'ssl.engine.factory.class'],
  ['ssl.trustmanager.algoritm', 'ssl.trustmanager.algorithm'],
  ['delete.topics.enable', 'delete.topic.enable'],
  ['default.replica.factor', 'default.replication.factor'],
  ['replication.factor', 'default.replication.factor'],
  ['log.dris', 'log.dirs'],
  ['super.user', 'super.users'],
  ['console.pasword', 'console.password'],
  ['log.retention.hour', 'log.retention.hours'],
  ['authorizer', 'authorizer.class.name'],
  ['min.isr', 'min.insync.replicas'],
  ['retention.ms', 'log.retention.ms'],
  ['cleanup.policy', 'log.cleanup.policy'],
  ['min.insync.replica', 'min.insync.replicas'],
  ['min.in.sync.replicas', 'min.insync.replicas'],
  ['offset.topic.replication.factor', 'offsets.topic.replication.factor'],
  [`${own}ssl.client.auht`, `${own}ssl.client.auth`],
  [`${own}client.auth`, `${own}ssl.client.auth`],
  [`${own}plain.sasl.jass.config`, `${own}plain.sasl.jaas.config`],
  ['listeners.name.external.ssl.client.auth', `${own}ssl.client.auth`],
  ['listener.name.EXTERNAL.ssl.client.auth', `${own}ssl.client.auth`],
  ['listener.name.extrenal.ssl.truststore.location', `${own}ssl.truststore.location`],
  ['listener.name.ssl.ssl.client.auth', `${own}ssl.client.auth`],
]) {
  test(`${written} is rejected`, () => {
    assert.throws(() => read(`${written}=required`), new RegExp(`^${written}: .*mean ${meant}\\?$`))
  })
}

test('a retention in days is rejected, with a word on the unit', () => {
  assert.throws(() => read('log.retention.days=30'), /log.retention.minutes\? Convert the value/)
})

test('the habits of a shell are rejected', () => {
  assert.throws(() => read('export ssl.client.auth=required'), /no shell script/)
  assert.throws(() => read('log.dirs=/data,~/kafka'), /~ is not replaced/)
})

test('a setting for client certificates that the console would ignore is rejected', () => {
  assert.throws(() => read('listener.name.console.ssl.client.auth=required'), /as the brokers do/)
})

const withAuth =
  (...lines: string[]) =>
  () =>
    nodeConfig(parseProperties(['node.id=1', 'ssl.client.auth=required', ...lines].join('\n')))
const map = 'listener.security.protocol.map='
const broker = ['process.roles=broker', 'listeners=PLAINTEXT://:9092']
const controller = [
  'process.roles=controller',
  'listeners=CONTROLLER://:9093',
  'controller.listener.names=CONTROLLER',
]

test('demanding client certificates is rejected without TLS', () => {
  for (const lines of [
    broker,
    [...broker, `${map}PLAINTEXT:PLAINTEXT,SSL:SSL`],
    [...controller, `${map}PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT`],
  ])
    assert.throws(withAuth(...lines), /^ssl.client.auth: no listener uses TLS/)
  assert.throws(
    () => read('listener.name.internal.ssl.client.auth=required'),
    /^listener.name.internal.ssl.client.auth: INTERNAL does not use TLS/,
  )
})

test('a shared file may demand client certificates for the nodes of the other role', () => {
  assert.not.throws(withAuth(...controller))
  assert.not.throws(withAuth(...controller, `${map}CLIENTS:SSL,CONTROLLER:PLAINTEXT`))
  const overNats = ['controller.listener.names=NATS,CONTROLLER']
  assert.not.throws(withAuth(...broker, ...overNats, `${map}PLAINTEXT:PLAINTEXT,CONTROLLER:SSL`))
})

test('denying by default is rejected without an authorizer', () => {
  assert.throws(() => read('allow.everyone.if.no.acl.found=false'), /set authorizer.class.name/)
  assert.not.throws(() => read('allow.everyone.if.no.acl.found=true'))
})

test('the names of clients, vendors, plug-ins and other listeners are accepted', () => {
  for (const name of [
    'logs.dir',
    'log.file',
    'nats.url',
    'ssl.enabled',
    'sasl.mechanism',
    'sasl.mechanisms',
    'security.protocol',
    'ssl.ca.location',
    'ssl.key.location',
    'ssl.providers',
    'ssl.client.authentication',
    'offset.storage.replication.factor',
    'delegation.token.master.key',
    'confluent.license.topic.replication.factor',
    'confluent.tier.local.hotset.ms',
    'rsm.config.storage.backend.class',
    'strimzi.authorization.client.id',
    'cruise.control.metrics.topic.replication.factor',
    `${own}oauthbearer.sasl.oauthbearer.jti.validation.enabled`,
    'listener.name.others.ssl.client.auth',
    'listener.name.tls2.ssl.truststore.location',
    'listener.name.console.ssl.keystore.location',
  ])
    assert.not.throws(() => read(`${name}=required`), name)
})

test.run()
