/**
 * Checks for software that some suites need besides Node, and reports missing programs.
 *
 * A suite that skips prints a line `SKIP <reason>`. The runner counts it, and with CI=true it is a
 * failure. `tests/support/peers/install.sh` installs all of them.
 *
 * The short run uses none of them, so that it is the same on every machine. There, a suite prints
 * `LATER <reason>` instead, and the longer runs have those tests.
 */

import { spawnSync } from 'node:child_process'
import { accessSync, constants, existsSync, readdirSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { isShortRun } from './run.ts'

/** Peers take minutes to install, so all clones of a user share them. */
const cache = process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache')

/**
 * The Kafka release that we compare with. `tests/support/peers/kafka.sh` and its pom contain the same
 * version.
 */
export const kafkaVersion = '4.4.0'

/** Kafka's own jars, as downloaded by `tests/support/peers/kafka.sh`. */
export const kafkaLibs = process.env['KAFKA_LIBS'] ?? join(cache, `kafka-${kafkaVersion}`)

export const mirrorMakerLibs = join(kafkaLibs, 'mirror')
/** The broker of Kafka 3.9. */
export const olderKafkaLibs = join(kafkaLibs, 'older')
/** Kafka's own tests, in a directory for each release. */
export const kafkaTestLibs = join(kafkaLibs, 'own-tests')

/** A JVM that lives for seconds spends most of its time on verifying and compiling classes. */
export const QUICK_JVM = [
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  '-XX:-UsePerfData',
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
  '-Xlog:disable',
]

/** @platformatic/kafka and others. They are outside `node_modules`, where they would hide our own packages. */
export const peersFolder = join(cache, 'samsa-tests/peers')

/** Where `tests/support/peers/runtimes.sh` installs them. */
export const runtimes = {
  'node-windows': join(peersFolder, 'node-windows/bin/node.exe'),
  'node-arm': join(peersFolder, 'node-arm/bin/node'),
  bun: join(peersFolder, 'bun/bin/bun'),
  deno: join(peersFolder, 'deno/deno'),
}
export const armLibraries = '/usr/aarch64-linux-gnu'
export const winePrefix = join(peersFolder, 'wine')

/** Debian keeps the server's programs outside the PATH, in a directory for each release. */
export function postgresPrograms(): string | undefined {
  const debian = '/usr/lib/postgresql'
  const releases = existsSync(debian) ? readdirSync(debian) : []
  return releases
    .map((release) => join(debian, release, 'bin'))
    .concat((process.env['PATH'] ?? '').split(delimiter))
    .find((dir) => existsSync(join(dir, 'postgres')))
}

/** Only `npm run test:all` needs these, so they are installed only with `--all`. */
const FRAMEWORKS = [
  'faststream',
  'gradle',
  'nestjs',
  'nsc',
  'running_go',
  'spring',
  'watermill',
] as const
const isOnlyForAll = (peer: string): boolean => [...FRAMEWORKS, 'node-arm'].includes(peer)

type Installed =
  | (typeof FRAMEWORKS)[number]
  | 'avro'
  | 'billing_go'
  | 'confluent_node'
  | 'connect'
  | 'frameworks'
  | 'go'
  | 'java_2'
  | 'java_4'
  | 'junit'
  | 'kafka_python'
  | 'kubernetes_validate'
  | 'librdkafka'
  | 'pytest'
  | 'python'
  | 'schemas_go'
  | 'schemas_node'
  | 'schemas_python'

/** Where `tests/support/peers/clients.sh` installs the clients of the client matrix. */
export const clientFolder = (name: Installed): string =>
  join(process.env['KAFKA_CLIENTS'] ?? join(cache, 'samsa-tests/clients'), name)

function inPath(program: string): boolean {
  return (process.env['PATH'] ?? '').split(delimiter).some((dir) => {
    try {
      accessSync(join(dir, program), constants.X_OK)
      return true
    } catch {
      return false
    }
  })
}

const found = {
  chromium: () => inPath('chromium'),
  firefox: () =>
    inPath('firefox-esr') && existsSync(join(peersFolder, 'node_modules/puppeteer-core')),
  git: () => inPath('git'),
  prometheus: () => inPath('prometheus') && inPath('promtool'),
  postgresql: () => inPath('psql') && postgresPrograms() !== undefined,
  curl: () => inPath('curl'),
  kcat: () => inPath('kcat'),
  'nats-server': () => inPath('nats-server') || existsSync('/usr/sbin/nats-server'),
  openssl: () => inPath('openssl'),
  'systemd-analyze': () => inPath('systemd-analyze'),
  perl: () => inPath('perl'),
  ps: () => inPath('ps'),
  java: () => inPath('java'),
  go: () => inPath('go'),
  'kafka-jars': () => existsSync(join(kafkaLibs, `kafka_2.13-${kafkaVersion}.jar`)),
  'mirror-maker': () => existsSync(mirrorMakerLibs),
  'kafka-tests': () => existsSync(join(kafkaTestLibs, kafkaVersion)),
  'older-kafka': () => existsSync(olderKafkaLibs),
  'python-librdkafka': () =>
    spawnSync('/usr/bin/python3', ['-c', 'import confluent_kafka']).status === 0,
  foreman: () => inPath('foreman'),
  'node-arm': () =>
    inPath('qemu-aarch64') && [runtimes['node-arm'], armLibraries].every(existsSync),
  bun: () => existsSync(runtimes.bun),
  deno: () => existsSync(runtimes.deno),
  wine: () => inPath('wine') && [runtimes['node-windows'], winePrefix].every(existsSync),
  'platformatic-kafka': () =>
    existsSync(join(peersFolder, 'node_modules/@platformatic/kafka/package.json')),
  javac: () => inPath('javac'),
  'java-clients': () => existsSync(clientFolder('java_2')) && existsSync(clientFolder('java_4')),
  'avro-java': () => existsSync(clientFolder('avro')),
  'kafka-connect': () => existsSync(clientFolder('connect')),
  'confluent-node': () => existsSync(clientFolder('confluent_node')),
  frameworks: () => existsSync(clientFolder('frameworks')),
  librdkafka: () => existsSync(clientFolder('librdkafka')),
  'python-clients': () => existsSync(clientFolder('python')),
  'kafka-python': () => existsSync(clientFolder('kafka_python')),
  'kubernetes-validate': () => existsSync(clientFolder('kubernetes_validate')),
  pytest: () => existsSync(clientFolder('pytest')),
  junit: () => existsSync(clientFolder('junit')),
  'schema-clients': () =>
    (['schemas_go', 'schemas_node', 'schemas_python'] as const).map(clientFolder).every(existsSync),
  faststream: () => existsSync(clientFolder('faststream')),
  gradle: () => existsSync(clientFolder('gradle')),
  nestjs: () => existsSync(clientFolder('nestjs')),
  nsc: () => existsSync(clientFolder('nsc')),
  running_go: () => existsSync(clientFolder('running_go')),
  spring: () => existsSync(clientFolder('spring')),
  watermill: () => existsSync(clientFolder('watermill')),
  'go-billing': () => existsSync(clientFolder('billing_go')),
  'go-clients': () => existsSync(join(clientFolder('go'), 'hello-of-docs')),
}

export type Peer = keyof typeof found

export const installCommand = (peers: string[]): string =>
  `tests/support/peers/install.sh${peers.some(isOnlyForAll) ? ' --all' : ''}`

export const missingPeers = (isForAll: boolean): string[] =>
  Object.entries(found)
    .flatMap(([peer, isFound]) => (isFound() ? [] : [peer]))
    .filter((peer) => isForAll || !isOnlyForAll(peer))

/**
 * Returns true if all are installed. Otherwise prints which are missing and how to install them.
 */
export const skipUnless = (...peers: Peer[]): boolean => skipOneUnless('', peers)

/** Like `skipUnless`, for one of several parts of a suite. The printed line contains its name. */
export function skipOneUnless(name: string, peers: Peer[]): boolean {
  const missing = peers.filter((peer) => isShortRun || !found[peer]())
  if (missing.length === 0) return true
  const what = name === '' ? '' : `${name}: `
  const needs = `${what}needs ${missing.join(', ')}`
  console.log(isShortRun ? `LATER ${needs}` : `SKIP ${needs}: ${installCommand(missing)} brings it`)
  return false
}
