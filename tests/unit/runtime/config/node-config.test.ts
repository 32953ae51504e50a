/**
 * How a property file becomes the configuration of a node, and the one-line errors for wrong files.
 */
import { resolve } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { validateBrokerConfigs } from '../../../../actors/config/broker-config.ts'
import { layeredConfig } from '../../../../actors/config/layered-config.ts'
import { nodeConfig, withDynamic } from '../../../../runtime/config/config.ts'
import { ConfigError } from '../../../../runtime/config/config-error.ts'
import { parseProperties } from '../../../../runtime/config/properties.ts'
import type { NodeConfig } from '../../../../runtime/config/types.ts'
import type { KafkaError } from '../../../../transport/protocol/errors.ts'
import { refusalOf } from '../../../support/rejects.ts'

const test = suite('node configuration')

const combined = `
process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:19092
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:19092
log.dirs=/data/1
`

const read = (text: string): NodeConfig => nodeConfig(parseProperties(text))

const rejected = (text: string) => refusalOf(() => read(text), ConfigError)

test('the configuration of a combined node', () => {
  const node = read(combined)
  assert.is(node.nodeId, 1)
  assert.equal(node.roles, { broker: true, controller: true })
  assert.equal(node.listeners.broker, [{ name: 'PLAINTEXT', host: '127.0.0.1', port: 9092 }])
  assert.equal(node.listeners.controller, [{ name: 'CONTROLLER', host: '127.0.0.1', port: 19092 }])
  assert.equal(node.listeners.advertisedBroker, node.listeners.broker)
  assert.is(node.metadataLogDir, resolve('/data/1'))
  assert.equal(node.nats.servers, ['nats://127.0.0.1:4222'])
  assert.equal(node.warnings, [])
})

test('node.id and broker.id are both set, whichever was given', () => {
  const roles = 'process.roles=broker\nlisteners=PLAINTEXT://:9092\ncontroller.listener.names=C\n'
  for (const name of ['node.id', 'broker.id']) {
    const { config } = nodeConfig(parseProperties(`${roles}${name}=7\n`))
    assert.equal(config.raw('node.id'), { value: '7', source: 'static' })
    assert.equal(config.raw('broker.id'), { value: '7', source: 'static' })
  }
})

test("Java's property syntax: continuation, colons, escapes, comments", () => {
  const text = '# a comment\n! another\na.b : c\\\n   d\ne=\\u0041\\:x\nempty=\n'
  assert.equal(
    [...parseProperties(text)],
    [
      ['a.b', 'cd'],
      ['e', 'A:x'],
      ['empty', ''],
    ],
  )
})

test('a controller needs no listener, a broker no controller listener', () => {
  const controller = read('process.roles=controller\nnode.id=3000\nlog.dirs=/d\n')
  assert.equal(controller.listeners.broker, [])
  const broker = read('process.roles=broker\nnode.id=4\nlog.dirs=/d\nlisteners=PLAINTEXT://:0\n')
  assert.equal(broker.listeners.broker, [{ name: 'PLAINTEXT', host: '', port: 0 }])
})

test('clients get the advertised listeners', () => {
  const node = read(`${combined}advertised.listeners=PLAINTEXT://kafka.example.org:9092\n`)
  assert.is(node.listeners.advertisedBroker[0]!.host, 'kafka.example.org')
  assert.is(node.listeners.broker[0]!.host, '127.0.0.1')
})

test('one list of advertised listeners may serve all nodes', () => {
  const shared = `controller.listener.names=CONTROLLER
advertised.listeners=PLAINTEXT://a:9092,CONTROLLER://a:9093\nnode.id=1\nlog.dirs=/d\n`
  const broker = read(`${shared}process.roles=broker\nlisteners=PLAINTEXT://:9092\n`)
  assert.equal(broker.listeners.advertisedBroker, [{ name: 'PLAINTEXT', host: 'a', port: 9092 }])
  const controller = read(`${shared}process.roles=controller\nlisteners=CONTROLLER://:9093\n`)
  const [advertised] = controller.listeners.advertisedController
  assert.equal(advertised, { name: 'CONTROLLER', host: 'a', port: 9093 })
})

test('the warning about a misspelt name suggests the right one', () => {
  const node = read(`${combined}num.partition=3\nmy.own.thing=1\n`)
  assert.match(node.warnings[0]!, 'did you mean num.partitions?')
  assert.is(node.warnings[1], 'my.own.thing: unknown configuration')
})

test('the right name is found for typing errors and for other notations', () => {
  const meant: [string, string][] = [
    ['log.roll.hour', 'log.roll.hours'],
    ['log_roll_hours', 'log.roll.hours'],
    ['KAFKA_CFG_NUM_PARTITIONS', 'num.partitions'],
    ['Auto.Create.Topics.Enable', 'auto.create.topics.enable'],
    ['consumer.session.timeout.ms', 'group.consumer.session.timeout.ms'],
    ['nats.server', 'nats.servers'],
  ]
  for (const [name, right] of meant) {
    const [warning] = read(`${combined}${name}=1\n`).warnings
    assert.is(warning, `${name}: unknown configuration; did you mean ${right}?`)
  }
  assert.equal(read(`${combined}a.id=1\n`).warnings, ['a.id: unknown configuration'])
})

test('a configuration that Kafka 4 has removed does not count as misspelt', () => {
  const { warnings } = read(`${combined}zookeeper.connect=a:2181\nlog.message.format.version=3.0\n`)
  assert.equal(warnings, [
    'log.message.format.version: Kafka 4 has removed it, and it has no effect; remove it',
    'zookeeper.connect: no effect, except on a controller with zookeeper.metadata.migration.enable=true; remove this line',
  ])
})

test('if a node has the name of a topic configuration, the warning suggests the broker’s name', () => {
  const { warnings } = read(`${combined}segment.ms=1000\nmax.message.bytes=2000000\n`)
  assert.match(warnings[0]!, 'did you mean log.roll.ms?')
  assert.match(warnings[1]!, 'did you mean message.max.bytes?')
})

test('static voters are read', () => {
  const node = read(`${combined}controller.quorum.voters=1@127.0.0.1:19092,2@127.0.0.1:19093\n`)
  assert.equal(
    node.staticVoters.map(({ id }) => id),
    [1, 2],
  )
  assert.equal(node.warnings, [])
})

const wrong: [string, string, string | RegExp][] = [
  ['no roles', 'node.id=1\nlog.dirs=/d', 'process.roles'],
  ['no id', 'process.roles=broker\nlog.dirs=/d', 'node.id'],
  ['a negative id', `${combined}node.id=-1`, 'node.id'],
  ['a node.id that differs from broker.id', `${combined}broker.id=2`, 'differ'],
  ['an unknown role', `${combined}process.roles=zookeeper`, 'process.roles'],
  [
    'the file of a broker in ZooKeeper mode',
    'broker.id=1\nzookeeper.connect=a:2181',
    'samsa migrate',
  ],
  ['a value that is not a number', `${combined}num.partitions=many`, 'num.partitions'],
  ['a value below its minimum', `${combined}log.segment.bytes=1`, 'at least 1048576'],
  ['a listener without a name', `${combined}listeners=9092`, 'NAME://host:port'],
  ['a port above 65535', `${combined}listeners=PLAINTEXT://:99999`, 'NAME://host:port'],
  ['two listeners, one name', `${combined}listeners=A://:1,A://:2`, 'named twice'],
  [
    'two listeners, one port',
    `${combined}listeners=PLAINTEXT://:1,CONTROLLER://:1`,
    'PLAINTEXT and CONTROLLER share port 1',
  ],
  [
    'an unknown protocol',
    `${combined}listener.security.protocol.map=PLAINTEXT:TLS`,
    'TLS is none of PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL',
  ],
  [
    'a listener name without a protocol',
    `${combined}listeners=EXTERNAL://127.0.0.1:9092`,
    'EXTERNAL:PLAINTEXT',
  ],
  [
    'an address that clients cannot reach',
    `${combined}listeners=PLAINTEXT://0.0.0.0:9092`,
    'cannot reach 0.0.0.0',
  ],
  [
    'an advertised listener that is not bound',
    `${combined}advertised.listeners=B://h:1`,
    'not among listeners',
  ],
  [
    'a listener SSL that the map lacks',
    `${combined}listeners=SSL://:1,CONTROLLER://:2\nlistener.security.protocol.map=CONTROLLER:PLAINTEXT`,
    'add SSL:SSL',
  ],
  [
    'a listener whose name does not tell whether it should be secured',
    `${combined}listeners=EXTERNAL://:1,CONTROLLER://:2`,
    'add EXTERNAL:SSL for TLS',
  ],
  ['no broker listener', `${combined}listeners=CONTROLLER://:1`, 'a broker needs one'],
  ['a controller that is not a voter', `${combined}controller.quorum.voters=2@h:1`, 'add node 1'],
  [
    'auto-join on a broker',
    'process.roles=broker\nnode.id=1\ncontroller.listener.names=C\ncontroller.quorum.auto.join.enable=true',
    'only a controller can become a voter',
  ],
  ['a bad voter', `${combined}controller.quorum.voters=h:1`, 'id@host:port'],
  ['an empty list of folders', `${combined}log.dirs=`, 'log.dirs: it must not be empty'],
  ['a comma too many', `${combined}log.dirs=/a,`, 'the extra comma'],
  [
    'a cordoned folder that is not in log.dirs',
    `${combined}log.dirs=/a\ncordoned.log.dirs=/b`,
    'must be present in',
  ],
  [
    'a cordon of all folders and another one',
    `${combined}cordoned.log.dirs=*,/b`,
    'remove the others',
  ],
  ['a retention of 0 ms', `${combined}log.retention.ms=0`, 'log.retention.ms: 0 keeps nothing'],
  [
    'a retention of 0 hours',
    `${combined}log.retention.hours=0`,
    'log.retention.hours: 0 keeps nothing',
  ],
  ['a roll time of 0 ms', `${combined}log.roll.ms=0`, 'at least 1'],
  ['a cleaner without memory', `${combined}log.cleaner.dedupe.buffer.size=9`, 'over 1 MB'],
  [
    'a session timeout below its minimum',
    `${combined}group.consumer.session.timeout.ms=9`,
    'may not exceed',
  ],
  [
    'a bootstrap server without a port',
    `${combined}controller.quorum.bootstrap.servers=host`,
    'write host:port',
  ],
  ['a limit of 0 connections', `${combined}max.connections.per.ip=0`, 'refuses all connections'],
  [
    'an early start listener that does not exist',
    `${combined}early.start.listeners=X`,
    'X is not among listeners',
  ],
  [
    'a controller listener that is not named as one',
    `${combined}controller.listener.names=`,
    'set controller.listener.names to it',
  ],
  ['an authorizer of its own', `${combined}authorizer.class.name=a.B`, 'StandardAuthorizer'],
  ['a policy for topics', `${combined}create.topic.policy.class.name=a.B`, 'not built'],
  ['a policy for settings', `${combined}alter.config.policy.class.name=a.B`, 'not built'],
  ['tiered storage', `${combined}remote.log.storage.system.enable=true`, 'not built'],
  ['a TLS certificate without its key', `${combined}nats.tls.cert.file=/c`, 'belong together'],
  ['a NATS user together with a token', `${combined}nats.user=u\nnats.token=t`, 'not both'],
]
for (const [name, text, message] of wrong) {
  test(`refused: ${name}`, () => assert.match(rejected(text), message))
}

test('timeouts with which nothing can stay connected cause a warning, since Kafka starts with them', () => {
  const [warning] = read(`${combined}group.min.session.timeout.ms=9999999`).warnings
  assert.match(warning!, 'group.min.session.timeout.ms: 9999999 exceeds')
})

test('a replica selector that cannot work causes a warning, and consumers read from leaders', () => {
  const selector = 'replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector'
  const ofLeaders = 'replica.selector.class=org.apache.kafka.common.replica.LeaderSelector'
  const warnings = (text: string) => read(`${combined}${text}`).warnings
  for (const text of ['replica.selector.class=', ofLeaders, `${selector}\nbroker.rack=a`]) {
    assert.equal(warnings(text), [], text)
  }
  const [unbuilt, ...more] = warnings('replica.selector.class=com.example.Nearest')
  assert.match(unbuilt!, 'replica.selector.class: com.example.Nearest is not available')
  assert.equal(more, [])
  assert.match(warnings(selector)[0]!, 'set broker.rack')
})

test('a directory that is named twice counts once', () => {
  assert.equal(read(`${combined}log.dirs=/a, /b,/a`).logDirs, [resolve('/a'), resolve('/b')])
})

test('the finest unit of the retention counts, so coarser ones may be 0', () => {
  assert.is(
    read(`${combined}log.retention.hours=0\nlog.retention.ms=5`).config.int('log.retention.ms'),
    5,
  )
})

test('dynamic values override the file', () => {
  const node = read(`${combined}log.retention.ms=1000`)
  const broker = new Map([['log.retention.ms', '2000']])
  const live = withDynamic(node, () => ({ clusterDefaults: undefined, broker }))
  assert.is(live.int('log.retention.ms'), 2000)
  assert.is(node.config.int('log.retention.ms'), 1000)
})

test('dynamic broker configurations are rejected as in Kafka', () => {
  const attempt = (values: Record<string, string>, clusterWide: boolean) => {
    try {
      validateBrokerConfigs(new Map(Object.entries(values)), clusterWide, layeredConfig(new Map()))
      return 'accepted'
    } catch (error) {
      return (error as KafkaError).code
    }
  }
  assert.is(attempt({ 'node.id': '5' }, false), 'INVALID_REQUEST')
  assert.is(attempt({ 'log.segment.bytes': '5' }, true), 'INVALID_REQUEST')
  assert.is(attempt({ 'log.retention.ms': '0' }, true), 'INVALID_REQUEST')
  assert.is(attempt({ 'log.cleaner.threads': '500' }, true), 'INVALID_REQUEST')
  assert.is(attempt({ 'max.connections': '0' }, true), 'INVALID_REQUEST')
  assert.is(attempt({ 'ssl.keystore.location': '/k' }, false), 'INVALID_REQUEST')
  assert.is(attempt({ 'listener.name.a.ssl.keystore.location': '/k' }, false), 'accepted')
  assert.is(attempt({ 'listener.name.a.ssl.keystore.location': '/k' }, true), 'INVALID_REQUEST')
  const key = '-----BEGIN PRIVATE KEY-----'
  assert.is(attempt({ 'listener.name.a.ssl.keystore.location': key }, false), 'INVALID_REQUEST')
  assert.is(attempt({ 'listener.name.a.ssl.keystore.key': key }, false), 'accepted')
  assert.is(attempt({ 'listener.name.a.max.connections': '5' }, true), 'accepted')
  assert.is(attempt({ 'listener.name.a.max.connections': 'many' }, true), 'INVALID_REQUEST')
  assert.is(attempt({ listeners: 'PLAINTEXT://:1' }, true), 'INVALID_REQUEST')
  assert.is(attempt({ 'config.providers': 'env' }, true), 'INVALID_REQUEST')
  assert.is(attempt({ 'foo.bar': '3' }, true), 'accepted')
  // Kafka would open this listener at once. Samsa does not, so it must not accept the change.
  assert.is(attempt({ listeners: 'PLAINTEXT://:1' }, false), 'INVALID_REQUEST')
  assert.is(attempt({ 'log.roll.ms': '5' }, false), 'accepted')
})

test('a dynamic value is checked together with the values of the broker’s file', () => {
  const file = layeredConfig(new Map([['log.cleaner.dedupe.buffer.size', '2000000000']]))
  const values = new Map([['log.cleaner.threads', '500']])
  validateBrokerConfigs(values, true, file)
  assert.throws(() => validateBrokerConfigs(values, true, layeredConfig(new Map())), 'over 1 MB')
})

test('the limit of an address may have spaces around its colon, as in Kafka', () => {
  const text = `${combined}max.connections.per.ip.overrides= localhost : 100 , ::1 :2`
  assert.not.throws(() => nodeConfig(parseProperties(text)))
})

test('a rare heartbeat and a disabled cleaner cause warnings', () => {
  const warnings = (text: string) => `${read(`${combined}${text}`).warnings}`
  assert.is(warnings('broker.heartbeat.interval.ms=4500'), '')
  assert.match(warnings('broker.heartbeat.interval.ms=4501'), 'one lost heartbeat fences')
  assert.match(warnings('log.cleaner.enable=false'), 'only grow')
})

test.run()
