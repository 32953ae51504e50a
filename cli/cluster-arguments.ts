/** The common options of `samsa start` and `samsa run`, which describe a cluster. */
import { resolve } from 'node:path'
import type { Logger } from '../actors/ports/logger.ts'
import { hostNamesOf, httpAddressOf } from '../runtime/config/console.ts'
import type { SaslMechanismName, SecurityProtocol } from '../runtime/config/listeners.ts'
import { type LogLevel, streamLogger } from '../runtime/system/logging.ts'
import type { ClusterOptions } from '../testkit/cluster/options.ts'
import type { Setup } from '../testkit/setup-file/setup.ts'
import { withTopicFlags } from '../testkit/setup-file/topic-flag.ts'
import { UserError } from '../util/user-error.ts'
import { pairsOf } from './arguments/pairs.ts'
import type { InspectArguments } from './inspect/option.ts'
import { lateLogger } from './late-logger.ts'
import { formatOfLog, type LogFormat } from './log-format.ts'

export type ClusterArguments = InspectArguments & {
  brokers: number
  controllers: number
  port?: number
  racks?: string[]
  clusterId?: string
  host?: string
  advertisedHost?: string[]
  fromEnv?: boolean
  /** If absent, a temporary directory is used. */
  data?: string
  ephemeral?: boolean
  json?: boolean
  logLevel: LogLevel
  logFormat?: LogFormat['logFormat']
  config?: string[]
  configVariable?: string[]
  defaultConfig?: string[]
  /** Where to serve the test kit over HTTP: a port, or host:port. True if the flag has no value. */
  control?: string | true
  /** Where to serve the console: a port, or host:port. False after `--no-console`. */
  console?: string | false
  /** Where to serve the Schema Registry: a port, or host:port. True if the flag has no value. */
  schemaRegistry?: string | true
  allowHost?: string[]
  kafkaVersion?: string
  unmetFaults?: ClusterOptions['unmetFaults']
  security?: string
  acls?: boolean
  saslMechanism?: string
  /** A file, or its contents. */
  setup?: string | Setup
  topic?: string[]
  waitForNewTopics?: boolean
}

/** @throws UserError if there is no such release */
async function releaseNamed(name: string): Promise<Pick<ClusterOptions, 'kafkaVersion'>> {
  const { isRelease, unknownRelease } = await import('../testkit/releases/release.ts')
  if (!isRelease(name)) throw unknownRelease(name, '--kafka-version')
  return { kafkaVersion: name }
}

async function loggerOf({
  logLevel,
  json,
  logFormat,
  control,
  ephemeral,
  data,
}: ClusterArguments): Promise<Logger> {
  const isOfTests = control !== undefined && (ephemeral || data === undefined)
  const log = lateLogger(
    () => logLevel,
    () => streamLogger(process.stderr, { level: 'debug', ...formatOfLog({ json, logFormat }) }),
    // The next reset removes stray logs, so a test need not do anything about them.
    (message) => isOfTests && message.startsWith('logs set aside'),
  )
  if (control === undefined) return log
  // The kit's warnings contain advice for JavaScript, as its errors do.
  const { inHttpTerms } = await import('../testkit/control-port/advice.ts')
  const { warn } = log
  log.warn = (fields, message) => warn(fields, inHttpTerms(message))
  return log
}

export const REGISTRY_PORT = '8081'

/** Options that do nothing but set a configuration, which `--config` would replace. */
const replacedBy = [
  ['port', 'listeners'],
  ['racks', 'broker.rack'],
  ['allowHost', 'console.allowed.hosts'],
] as const

const configOf = (option: string, pairs: string[] = []) =>
  Object.fromEntries(pairsOf(pairs, { option, form: 'key=value, such as num.partitions=6' }))

/** @throws UserError if a variable of `--config-variable` holds no pair */
export const configPairsOf = ({ config = [], configVariable = [] }: ClusterArguments): string[] => [
  ...config,
  ...configVariable.map((name) => {
    const pair = process.env[name]
    if (pair?.includes('=')) return pair
    throw new UserError(`--config-variable ${name}: set this variable to key=value`)
  }),
]

export async function clusterOptions(
  given: ClusterArguments,
  defaultPort = 0,
): Promise<ClusterOptions> {
  const { brokers, controllers, port, racks, data, ephemeral } = given
  const setup =
    typeof given.setup === 'string'
      ? await (await import('../testkit/setup-file/setup.ts')).readSetup(given.setup)
      : (given.setup ?? {})
  const config = {
    ...configOf('--default-config', given.defaultConfig),
    ...setup.config,
    ...configOf('--config', configPairsOf(given)),
  }
  for (const [option, name] of replacedBy) {
    // Port 0 means any port, so any listener satisfies it. Another port needs a listener that has it.
    if (!given[option] || !(name in config)) continue
    if (option === 'port' && RegExp(`:${port}\\s*(,|$)`).test(String(config[name]))) continue
    const flag = option === 'allowHost' ? 'allow-host' : option
    throw new UserError(`--${flag} and --config ${name} exclude each other; give one of them`)
  }
  const registryAt = given.schemaRegistry ?? 'schemas' in setup
  if (given.allowHost !== undefined) {
    if (!given.console && given.control === undefined && !registryAt) {
      throw new UserError(
        '--allow-host has no effect without --console, --control or --schema-registry; add one of them',
      )
    }
    config['console.allowed.hosts'] = hostNamesOf('--allow-host', given.allowHost).join()
  }
  if (given.console) httpAddressOf('--console', given.console)
  // A cluster on Kafka's usual port gets the registry's usual port, too.
  const usual = port === undefined && defaultPort !== 0 ? REGISTRY_PORT : '0'
  const schemaRegistry = registryAt === true ? usual : registryAt
  if (schemaRegistry) httpAddressOf('--schema-registry', schemaRegistry)
  const release = given.kafkaVersion === undefined ? {} : await releaseNamed(given.kafkaVersion)
  return {
    ...(given.acls && { acls: [] }),
    ...setup,
    ...(given.topic && { topics: withTopicFlags(setup.topics, given.topic) }),
    brokers,
    controllers,
    ...('listeners' in config ? {} : { ports: port ?? defaultPort }),
    ...(ephemeral || data === undefined ? { ephemeral: true } : { dataDir: resolve(data) }),
    ...(racks === undefined ? {} : { racks }),
    config,
    ...release,
    ...(given.clusterId && { clusterId: given.clusterId }),
    ...(given.waitForNewTopics && { waitForNewTopics: true }),
    ...(given.unmetFaults && { unmetFaults: given.unmetFaults }),
    ...(given.console && { console: given.console }),
    ...(schemaRegistry && { schemaRegistry }),
    // `startCluster` rejects an unknown protocol, and lists the valid ones.
    ...(given.security && { security: given.security.toUpperCase() as SecurityProtocol }),
    ...(given.saslMechanism && {
      saslMechanism: given.saslMechanism.toUpperCase() as SaslMechanismName,
    }),
    keepAlive: true,
    log: await loggerOf(given),
  }
}
