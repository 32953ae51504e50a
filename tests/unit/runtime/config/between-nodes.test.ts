/** The ways into a node that are not meant for clients are as safe as its configuration says. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeConfig } from '../../../../runtime/config/config.ts'
import { brokerChannelOf, controllerChannelOf } from '../../../../runtime/config/node-channels.ts'
import { parseProperties } from '../../../../runtime/config/properties.ts'

const test = suite('security between nodes')

const base = [
  'process.roles=broker,controller',
  'node.id=1',
  'log.dirs=/d',
  'controller.listener.names=CONTROLLER',
]
const propertiesOf = (lines: string[]) => parseProperties([...base, ...lines].join('\n'))
const node = (...lines: string[]) => nodeConfig(propertiesOf(lines))
const map = 'listener.security.protocol.map='
const withTls = 'nats.tls.ca.file=/ca.pem'
const withLogin = ['nats.user=node1', 'nats.password=secret']

for (const protocol of ['SSL', 'SASL_PLAINTEXT', 'SASL_SSL']) {
  test(`beside ${protocol}, a controller listener needs a protocol`, () => {
    const listeners = `listeners=${protocol}://:9092,CONTROLLER://:9093`
    const advised = `${protocol}:${protocol},CONTROLLER:${protocol}`
    assert.throws(
      () => node(listeners),
      new RegExp(`take it out of listeners, or set the map to ${advised} `),
    )
    assert.equal(node(`listeners=${protocol}://:9092`, ...withLogin).listeners.controller, [])
    const { protocols } = node(listeners, map + advised, withTls, ...withLogin).listeners
    assert.is(protocols.get('CONTROLLER'), protocol)
  })
}

const inner = `${map}INNER:SASL_SSL,PLAINTEXT:PLAINTEXT`
for (const [setting, lines, otherwise] of [
  [
    'security.inter.broker.protocol',
    ['security.inter.broker.protocol=SASL_SSL'],
    'security.inter.broker.protocol=PLAINTEXT',
  ],
  [
    'inter.broker.listener.name',
    ['listeners=PLAINTEXT://:9092,INNER://:9094', inner, 'inter.broker.listener.name=inner'],
    'inter.broker.listener.name=PLAINTEXT',
  ],
  [
    'controller.listener.names',
    ['listeners=PLAINTEXT://:9092,INNER://:9094', inner, 'controller.listener.names=INNER'],
    'controller.listener.names=NATS,INNER',
  ],
  [
    'controller.listener.names',
    ['process.roles=broker', inner, 'controller.listener.names=INNER'],
    'controller.listener.names=NATS,INNER',
  ],
] as const) {
  test(`NATS must be as safe as ${setting} says, with ${lines[0]}`, () => {
    assert.throws(() => node(...lines), new RegExp(`^${setting}: .*set nats.tls.ca.file`))
    assert.throws(() => node(...lines, withTls), /set nats.user and nats.password/)
    assert.not.throws(() => node(...lines, withTls, ...withLogin))
    assert.not.throws(() => node(...lines, otherwise))
    assert.not.throws(() => nodeConfig(propertiesOf([...lines]), 'memory'))
  })
}

test('the advice to do without TLS between nodes opens no port to everybody', () => {
  const listeners = 'listeners=SSL://:9092,CONTROLLER://:9093'
  const lines = [listeners, `${map}SSL:SSL,CONTROLLER:SSL`]
  assert.throws(
    () => node(...lines, 'inter.broker.listener.name=SSL'),
    /To accept unprotected traffic between nodes, remove this line$/,
  )
  assert.throws(() => node(...lines), /between nodes, begin this list with NATS$/)
  const { protocols, controller } = node(
    ...lines,
    'controller.listener.names=NATS,CONTROLLER',
  ).listeners
  assert.equal([...protocols.values()], ['SSL', 'SSL'])
  assert.is(controller[0]?.port, 9093)
})

test('the advice to talk over TCP leads to TLS on both listeners between nodes', () => {
  const lines = [
    'listeners=SSL://:9092,CONTROLLER://:9093',
    `${map}SSL:SSL,CONTROLLER:SSL`,
    'inter.broker.listener.name=SSL',
  ]
  assert.throws(() => node(...lines), /let all nodes talk over TCP with inter.node.link=tcp/)
  lines.push('inter.node.link=tcp')
  assert.throws(() => node(...lines), /^controller.quorum.bootstrap.servers: .*set it to host:port/)
  const overTcp = node(...lines, 'controller.quorum.bootstrap.servers=localhost:9093')
  assert.equal(brokerChannelOf(overTcp), { listener: 'SSL', protocol: 'SSL' })
  assert.equal(controllerChannelOf(overTcp), { listener: 'CONTROLLER', protocol: 'SSL' })
})

test('after a change to TCP, the advice names the listener that was first before', () => {
  const lines = [
    'listeners=PLAINTEXT://:9092,CONTROLLER://:9093',
    'inter.node.link=tcp',
    'controller.quorum.bootstrap.servers=localhost:9093',
  ]
  const withFirst = (names: string) => () => node(...lines, `controller.listener.names=${names}`)
  assert.throws(withFirst('NATS,CONTROLLER'), /or put CONTROLLER first in that list$/)
  assert.not.throws(withFirst('CONTROLLER,NATS'))
})

test('if nodes need certificates for their listener, they need a login at NATS', () => {
  const lines = ['listeners=SSL://:9092', 'inter.broker.listener.name=SSL', withTls]
  assert.not.throws(() => node(...lines))
  assert.throws(() => node(...lines, 'ssl.client.auth=required'), /set nats.user/)
  assert.not.throws(() => node(...lines, 'ssl.client.auth=required', ...withLogin))
})

const remote = 'nats.servers=nats://nats.example.org:4222'

test('if all clients need a login, so does NATS, unless the file says otherwise', () => {
  for (const lines of [
    ['listeners=SASL_PLAINTEXT://:9092'],
    ['listeners=SSL://:9092', 'ssl.client.auth=required'],
    ['listeners=SASL_SSL://:9092', 'controller.listener.names=NATS,CONTROLLER'],
    [
      'listeners=SASL_SSL://:9092,CONTROLLER://:9093',
      `${map}SASL_SSL:SASL_SSL,CONTROLLER:PLAINTEXT`,
    ],
    ['listeners=SASL_PLAINTEXT://:9092,PLAINTEXT://localhost:9094', remote],
    ['listeners=SASL_PLAINTEXT://:9092,PLAINTEXT://127.0.0.1:9094'],
  ]) {
    assert.throws(() => node(...lines), /^listeners: .*set nats.user.*nats.allow.anonymous=true$/)
    assert.equal(node(...lines, ...withLogin).warnings, [])
    assert.equal(node(...lines, 'nats.allow.anonymous=true').warnings, [])
  }
})

test('beside an open listener, NATS may be open, too', () => {
  assert.not.throws(() => node('listeners=SASL_SSL://:9092,PLAINTEXT://:9094', remote))
  assert.not.throws(() => node('listeners=SASL_SSL://localhost:9092,PLAINTEXT://localhost:9094'))
  assert.not.throws(() => node('listeners=SSL://:9092', 'ssl.client.auth=requested'))
})

test('if all clients use TLS, so does NATS on another machine, unless the file says otherwise', () => {
  const lines = ['listeners=SASL_SSL://:9092', ...withLogin]
  assert.throws(() => node(...lines, remote), /set nats.tls.ca.file.*listener.names with NATS$/)
  assert.not.throws(() => node(...lines))
  assert.not.throws(() => node(...lines, remote, withTls))
  assert.not.throws(() => node(...lines, remote, 'controller.listener.names=NATS,CONTROLLER'))
})

test.run()
