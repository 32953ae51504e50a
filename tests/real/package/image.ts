/** The image, the Compose files of examples/ and the examples of docs/guide/containers.md. */
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import type { RequestOptions } from 'node:http'
import { join } from 'node:path'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../../support/hang.ts'
import { hasHosts } from '../../support/hosts.ts'
import { skipUnless } from '../../support/peers.ts'
import { root } from '../../support/processes.ts'
import { servicesOf } from './compose.ts'
import { hasPackagesOfImage } from './dockerfile.ts'
import { kafkaScripts } from './kafka-scripts.ts'
import { kubernetes } from './kubernetes.ts'
import { app, build, down, healthy, hostOf, remove, up, volume } from './stage.ts'
import { testcontainers } from './testcontainers.ts'

const read = (path: string) => readFileSync(join(root, path), 'utf8')
const blockOf = (language: string) =>
  new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\``, 'm').exec(read('docs/guide/containers.md'))![1]!

/** Asks from the host `app`. @returns the HTTP status, or the code of the error */
async function status(url: string, options: RequestOptions = {}): Promise<string> {
  const end = '(what) => (console.log(what.statusCode ?? what.code), process.exit())'
  const script = `http.get("${url}", ${JSON.stringify(options)}, ${end}).on("error", ${end})`
  return (await app(`${process.execPath} -e '${script}'`)).join()
}

const brokersAt = async (address: string, from = app) =>
  (await from(`kcat -L -m 30 -b ${address}`))
    .flatMap((line) => /broker \d+ at (\S+)/.exec(line)?.[1] ?? [])
    .sort()

async function steps(built: string): Promise<void> {
  const context = [...read('.dockerignore').matchAll(/^!(.*)$/gm)].map(([, name]) => name)
  const sources = readFileSync(join(built, 'dist/sources.txt'), 'utf8').match(/^[\w./-]+/gm)!
  assert.equal(
    sources.filter(
      (path) => !['dist', ...context].some((name) => `${path}/`.startsWith(`${name}/`)),
    ),
    [],
  )
  assert.ok(context.includes('examples/image'))
  // As in a clone under umask 077.
  chmodSync(join(built, 'package.json'), 0o600)
  const { folder } = await build(built)
  for (const path of ['opt/samsa/node_modules/typescript', 'usr/bin/kcat', 'usr/bin/git']) {
    assert.not.ok(existsSync(join(folder, path)), path)
  }
  for (const use of ['code-cache/start', 'cli/code-cache/health']) {
    assert.ok(existsSync(join(folder, 'opt/samsa/dist/runtime', use)), use)
  }
}

async function oneContainer(): Promise<void> {
  const { kafka: service } = servicesOf(read('examples/compose.yaml'))
  const kafka = await healthy(up('kafka', { ...service, read_only: true }))
  assert.equal(
    kafka.lines.filter((line) => line.startsWith('listener')),
    [
      'listener  localhost:9092  for applications on the host, if it publishes these ports',
      'listener  kafka:19092  for applications that reach this container as kafka',
    ],
  )
  assert.match(await kafka.exec('cat', '/proc/1/status').line(/^Uid/), /^Uid:\s+1000\s/)
  await app('echo book | kcat -P -b kafka:19092 -t orders -p 5')
  assert.equal(await brokersAt('kafka:9092'), ['localhost:9092'])
  assert.is(await status('http://kafka:8081/subjects'), '200')
  const [, passwordFile = ''] = /exec kafka cat (\S+)/.exec(read('examples/compose.yaml')) ?? []
  const password = await kafka.exec('cat', passwordFile).line(/./)
  assert.is(await status('http://kafka:9404/metrics'), '401')
  assert.is(await status('http://kafka:9404/metrics', { auth: `any:${password}` }), '200')
  assert.is(await status('http://kafka:9404/ready', { headers: { host: 'other.test' } }), '403')
  assert.is(await kafka.end('SIGTERM'), 0)
  assert.is(kafka.lines.at(-1), 'stopped')

  const again = await healthy(up('kafka', { ...service, read_only: true }))
  assert.is(await again.exec('samsa', 'consume', 'orders').line(/./), 'book')
}

async function existingService(): Promise<void> {
  const { kafka: service } = servicesOf(blockOf('yaml'))
  const kafka = await healthy(up('kafka', { ...service, read_only: true }))
  assert.not.match(kafka.errors.join(), 'no effect')
  await app('echo book | kcat -P -b kafka:29092 -t orders -p 5')
  assert.is(await status('http://kafka:8081/subjects'), '200')
  assert.is(await status('http://kafka:9404/metrics', { auth: 'any:choose-your-own' }), '200')
  assert.not.match(kafka.lines.join(), 'choose-your-own')
  assert.match(
    readFileSync(volume('kafka/meta.properties'), 'utf8'),
    'cluster.id=MkU3OEVBNTcwNTJENDM2Qk',
  )

  await kafka.end('SIGKILL')
  await healthy(up('kafka', { ...service, read_only: true }))
  assert.equal(await app('kcat -C -b kafka:29092 -t orders -e -q'), ['book'])
}

async function securedService(): Promise<void> {
  const secrets = volume('secrets')
  mkdirSync(secrets)
  writeFileSync(join(secrets, 'setup.yaml'), 'topics:\n  orders:\n    records: [{ value: book }]\n')
  writeFileSync(join(secrets, 'passwords'), 'first-secret,second-secret\n')
  const environment = {
    KAFKA_CFG_NODE_ID: 0,
    KAFKA_CFG_PROCESS_ROLES: 'controller,broker',
    KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: '0@kafka:9093',
    KAFKA_CFG_LISTENERS: 'CLIENT://:9092,CONTROLLER://127.0.0.1:9093',
    KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    KAFKA_CFG_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-512',
    KAFKA_CFG_AUTHORIZER_CLASS_NAME: 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    KAFKA_CFG_SUPER_USERS: 'User:bob',
    KAFKA_CLIENT_USERS: 'alice,bob',
    KAFKA_CLIENT_PASSWORDS_FILE: '/run/secrets/passwords',
    SCHEMA_REGISTRY_LISTENERS: 'http://0.0.0.0:8081',
    SAMSA_SETUP: '/run/secrets/setup.yaml',
  }
  const volumes = ['kafka:/bitnami/kafka/data', `${secrets}:/run/secrets`]
  const kafka = await healthy(up('kafka', { environment, volumes }))
  const readAs = (user: string, password: string) =>
    app(
      `kcat -C -b kafka:9092 -t orders -e -q -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=${user} -X sasl.password=${password} 2>&1 || true`,
    )
  assert.equal(await readAs('bob', 'second-secret'), ['book'])
  assert.match((await readAs('alice', 'first-secret')).join(), /authorization failed/i)
  assert.is(await status('http://kafka:8081/subjects'), '401')
  assert.is(await status('http://kafka:8081/subjects', { auth: 'bob:second-secret' }), '200')
  assert.not.match([...kafka.lines, ...kafka.errors].join(), '-secret')
  assert.ok(existsSync(volume('kafka/meta.properties')))
}

async function threeNodes(): Promise<void> {
  const { nats: _, ...services } = servicesOf(read('examples/compose-three-nodes.yaml'))
  const early = up('kafka1', services['kafka1']!)
  await eventually(
    'the node waits for NATS',
    async () => early.errors.join(),
    (log) => /nats/i.test(log),
  )
  assert.match(await early.untilHealth(1), 'not ready: Samsa is still starting')
  assert.is(await early.end('SIGTERM'), 130)

  const nats = hostOf('nats').start('nats-server')
  const nodes = await Promise.all(
    Object.entries(services).map(([name, service]) => healthy(up(name, service))),
  )
  const waiting = nodes[0]!.exec(
    'samsa',
    'health',
    '-b',
    'kafka2:19092',
    '--brokers',
    '3',
    '--wait',
  )
  assert.is(await waiting.exited, 0)
  await app('echo book | kcat -P -b kafka1:19092 -t orders')
  assert.is(await nodes[0]!.end('SIGTERM'), 0)
  assert.equal(await app('kcat -C -b kafka3:19092 -t orders -e -q'), ['book'])
  await nodes[1]!.end('SIGKILL')
  assert.match(await nodes[2]!.untilHealth(1), /^not ready: /)
  await nats.stop()
}

async function overTcp(): Promise<void> {
  const shared = {
    KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
    KAFKA_CONTROLLER_QUORUM_VOTERS: '1@kafka1:9093',
  }
  const controller = {
    KAFKA_NODE_ID: 1,
    KAFKA_PROCESS_ROLES: 'controller',
    KAFKA_LISTENERS: 'CONTROLLER://:9093',
  }
  const broker = {
    KAFKA_NODE_ID: 2,
    KAFKA_PROCESS_ROLES: 'broker',
    KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka2:9092',
  }
  const [first, second] = await Promise.all(
    [controller, broker].map((own, at) =>
      healthy(up(`kafka${at + 1}`, { environment: { ...shared, ...own } })),
    ),
  )
  assert.equal(await brokersAt('kafka2:9092'), ['kafka2:9092'])
  assert.not.match(await first!.line(/Kafka Server started/), 'RUNNING')
  assert.match(await second!.line(/RECOVERY to RUNNING/), '[KafkaServer id=2] started')
}

async function besideContainers(): Promise<void> {
  const [command = '', ...shown] = blockOf('console').trim().split('\n')
  const HOST = 'host.docker.internal'
  const samsa = up(HOST, {
    command: command.replace('$ samsa ', ''),
    environment: { SAMSA_CONTAINER: '' },
  })
  await samsa.line(/in containers/)
  assert.equal(samsa.lines.slice(1), shown)
  assert.equal(await brokersAt(`${HOST}:19092`), [`${HOST}:19092`])
  assert.equal(await brokersAt('localhost:9092', hostOf(HOST).run), ['localhost:9092'])
  assert.is(await status(`http://${HOST}:9404/ready`), 'ECONNREFUSED')
}

/** The host `app` has the first address of the subnet, as the gateway of a Docker network does. */
async function withoutVariables(): Promise<void> {
  await healthy(up('kafka', {}))
  assert.equal(await brokersAt('kafka:9092'), ['localhost:9092'])
  assert.equal(await brokersAt('kafka:9092', hostOf('kafka1').run), ['kafka:9092'])
}

async function mistakes(): Promise<void> {
  const withUsers = volume('secrets')
  mkdirSync(withUsers)
  writeFileSync(join(withUsers, 'setup.yaml'), 'security: SASL_PLAINTEXT\nusers: { ada: secret }')
  const rejections = [
    [{ SAMSA_SETUP: '/run/secrets/setup.yaml' }, /security: with --from-env, the variables give/],
    [{ KAFKA_LOG_DIRS: '/data' }, /^samsa: user 1000 cannot use \/data .*mount a volume/],
    [
      { KAFKA_LISTENERS: 'PLAINTEXT://broker:9092' },
      /^samsa: KAFKA_LISTENERS: the name broker is not known/,
    ],
    [
      { KAFKA_NATS_SERVERS: 'nats', KAFKA_NODE_ID: 1, SAMSA_TOPICS: 'orders' },
      /SAMSA_TOPICS needs a whole/,
    ],
    [
      {
        KAFKA_LISTENERS: 'SASL_PLAINTEXT://:9092',
        KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-256',
        SAMSA_TOPICS: 'orders',
      },
      /knows no password there/,
    ],
  ] as const
  for (const [environment, line] of rejections) {
    const { exited, errors } = up('kafka', { environment, volumes: [`${withUsers}:/run/secrets`] })
    assert.is(await exited, 1)
    assert.match(errors.join('\n'), line)
  }
}

const scenarios = {
  'a service that cannot run ends with one line of advice': mistakes,
  'one container serves the host and other containers, stops cleanly, and keeps its records':
    oneContainer,
  'a service keeps its variables, gains registry, console and topics, and survives a kill':
    existingService,
  'a service with SCRAM and ACLs is healthy without a login, and has its setup and registry':
    securedService,
  'without variables, a container tells its host and other containers different names':
    withoutVariables,
  'three nodes find each other over NATS, and the last one is unhealthy': threeNodes,
  'a controller and a broker find each other over TCP': overTcp,
  'Samsa on the host serves containers, and keeps its console to itself': besideContainers,
  ...kubernetes,
  ...kafkaScripts,
  ...testcontainers,
}

/** @param built a clone in which `npm ci` has run. It loses the dependencies of the build. */
export function addImageTests(test: Test, built: string): void {
  if (!skipUnless('kcat', 'nats-server') || !hasHosts() || !hasPackagesOfImage()) return
  test.after(remove)
  test('the steps of the Dockerfile make an image without the tools of the build', () =>
    steps(built))
  for (const [name, scenario] of Object.entries(scenarios)) test(name, () => down().then(scenario))
}
