/** A node starts once the advice about its property file, its ports and its NATS server is followed. */
import { createServer } from 'node:net'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { nodeConfig } from '../../../../runtime/config/config.ts'
import { UserError } from '../../../../util/user-error.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { hasNatsServer, natsServer } from '../../../support/launch/nats.ts'
import { writeProperties } from '../../../support/launch/nodes.ts'
import { startSamsa } from '../../../support/launch/samsa.ts'
import { freePort } from '../../../support/ports.ts'
import { realSuite } from '../../../support/real-suite.ts'

const test = realSuite('advice about configurations')

type Properties = Map<string, string>

const sound = {
  'process.roles': 'broker,controller',
  'node.id': '1',
  listeners: 'PLAINTEXT://127.0.0.1:0',
  'controller.listener.names': 'CONTROLLER',
}

/** Does what the words say, as a reader who knows nothing else but the protocol that they want. */
function follow(message: string, properties: Properties, protocol: string): void {
  const subject = message.slice(0, message.indexOf(':'))
  const append = (name: string, item = '') =>
    properties.set(name, [properties.get(name) ?? [], item].flat().join())
  const ways: [RegExp, (name: string, value: string) => void][] = [
    [/remove (?:it|this line)/, () => properties.delete(subject)],
    [/remove (\w+\.[\w.]+)/, (name) => properties.delete(name)],
    [/set the map to (\S+)/, (value) => properties.set(subject, value)],
    [/set ([\w.]+)=(\S+)/, (name, value) => properties.set(name, value.replace('port', '1'))],
    [new RegExp(`has no protocol; add .*?(\\w+:${protocol}) `), (item) => append(subject, item)],
    [
      /begin this list with (\w+)/,
      (name) => properties.set(subject, `${name},${properties.get(subject)}`),
    ],
    [/(\w+) is not a controller listener; add it to (\S+)/, (item, name) => append(name, item)],
    [/[:;] (?:use|write|name one, such as) (\S+)$/, (value) => properties.set(subject, value)],
  ]
  const way = ways.find(([words]) => words.test(message))
  assert.ok(way, `no advice in: ${message}`)
  const [, first = '', second = ''] = way[0].exec(message) ?? []
  way[1](first, second)
}

function rejectionOf(properties: Properties): string | undefined {
  try {
    nodeConfig(properties)
    return undefined
  } catch (why) {
    if (why instanceof UserError) return why.message
    throw why
  }
}

const mistakes: Record<string, string>[] = [
  { 'broker.id': '2' },
  { 'nats.servers': '' },
  { listeners: 'INSIDE://127.0.0.1:0,CONTROLLER://127.0.0.1:0' },
  { listeners: 'PLAINTEXT://127.0.0.1:0', 'process.roles': 'controller' },
  { 'advertised.listeners': 'PLAINTEXT://0.0.0.0:1' },
  { 'security.inter.broker.protocol': 'SASL_PLAINTEXT' },
  { 'create.topic.policy.class.name': 'com.example.Policy' },
  { 'remote.log.storage.system.enable': 'true' },
  { 'authorizer.class.name': 'kafka.security.authorizer.AclAuthorizer' },
  {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'admin',
  },
]

function mend(mistake: Record<string, string>, protocol = 'PLAINTEXT'): Properties {
  const properties = new Map(Object.entries({ ...sound, ...mistake }))
  const told: string[] = []
  for (let message = rejectionOf(properties); message; message = rejectionOf(properties)) {
    // SASL_SSL needs four rounds: a protocol for each listener, and then TLS and a login at NATS,
    // which the user waives separately.
    const roundsMax = protocol === 'SASL_SSL' ? 4 : 3
    assert.ok(!told.includes(message) && told.length < roundsMax, [...told, message].join('\n'))
    told.push(message)
    follow(message, properties, protocol)
  }
  assert.not.equal(told, [])
  return properties
}

for (const mistake of mistakes)
  test(`the advice for ${JSON.stringify(mistake)} leads to a valid file`, () => void mend(mistake))

for (const protocol of ['SSL', 'SASL_SSL']) {
  test(`the advice for listeners without a protocol leads to a valid file with ${protocol}`, () => {
    const mended = mend({ listeners: 'INSIDE://127.0.0.1:0,CONTROLLER://127.0.0.1:0' }, protocol)
    const map = mended.get('listener.security.protocol.map')
    assert.is(map, `INSIDE:${protocol},CONTROLLER:${protocol}`)
  })
}

if (hasNatsServer()) {
  test('a first start gets past a port in use and a wrong NATS password', async () => {
    const dir = temporaryFolder()
    const nats = await natsServer(undefined, 'authorization { user: node, password: right }')
    const port = await freePort()
    const squatter = createServer().listen(port, '127.0.0.1')
    const file = join(dir, '1.properties')
    const properties = {
      ...sound,
      listeners: `PLAINTEXT://127.0.0.1:${port}`,
      'log.dirs': join(dir, 'unused'),
      'nats.servers': nats.url,
      'nats.user': 'node',
      'nats.password': 'wrong',
    }
    writeProperties(file, properties)
    const args = ['node', file, '--format-with', file, '--override', `log.dirs=${dir}/data`]
    const node = () => startSamsa(args)
    const advices = [
      ['choose another port (0: any free one)', 'listeners=PLAINTEXT://127.0.0.1:0'],
      ['check nats.user and nats.password', 'nats.password=right'],
    ] as const
    try {
      for (const [words, override] of advices) {
        const rejected = node()
        assert.is(await rejected.exited, 1)
        assert.match(rejected.errors.at(-1) ?? '', words)
        args.push('--override', override)
      }
      const running = node()
      await running.line(/^ready/)
      await running.stop()
    } finally {
      squatter.close()
      await nats.stop()
    }
  })
}

test.run()
