/**
 * `samsa start --from-env` and `samsa node --from-env`. A node that is the whole cluster runs as an
 * embedded one, with all that `samsa start` offers. One of several runs as `samsa node` does.
 */
import { streamLogger } from '../system/logging.ts'
import { UserError } from '../system/user-error.ts'
import type { ClusterArguments } from './cluster-arguments.ts'
import { pairsOf } from './common/pairs.ts'
import { type FromEnvironment, readEnvironment } from './container/environment.ts'
import { formatVolume } from './container/first-start.ts'
import { ALLOWED_HOSTS } from './container/hosts.ts'
import { entriesOf } from './container/variables.ts'
import type { NodeOptions } from './node.ts'

const FORM = 'key=value, such as num.partitions=6'

/** These options of `samsa start` and configurations of a node mean the same. */
const servers = [
  ['console', 'console.listeners'],
  ['schemaRegistry', 'schema.registry.listeners'],
] as const

function prepare(described: FromEnvironment, options: NodeOptions, features: string[] = []): void {
  const log = streamLogger(process.stderr, {
    level: options.logLevel,
    ...(options.json && { json: true }),
  })
  const warn = (text: string) => log.warn({}, text)
  for (const warning of described.warnings) warn(warning)
  formatVolume(described, features, warn)
}

/** @param ofCluster the options and variables that only a whole cluster has, by their names */
async function runOneOfSeveral(
  described: FromEnvironment,
  options: NodeOptions,
  ofCluster: object = {},
) {
  const { SAMSA_SETUP, SAMSA_TOPICS } = process.env
  const KAFKA_CREATE_TOPICS = described.topics.size > 0
  const all = { SAMSA_SETUP, SAMSA_TOPICS, KAFKA_CREATE_TOPICS, ...ofCluster }
  const [name] = Object.entries(all).find(([, value]) => value) ?? []
  if (name !== undefined) {
    const advice = /topic|setup/i.test(name)
      ? ', and run samsa topics create when the cluster is healthy'
      : ''
    throw new UserError(
      `${name} needs a whole cluster in this process, but this is one node; remove it${advice}`,
    )
  }
  prepare(described, options)
  await (await import('./node.ts')).runNode(described.node, options)
}

/** @throws UserError, or the error that ended the node */
export async function nodeFromEnv(file: string | undefined, options: NodeOptions): Promise<void> {
  const overrides = pairsOf(options.override ?? [], { option: '--override', form: FORM })
  await runOneOfSeveral(
    readEnvironment(process.env, { file, overrides, isOneOfSeveral: true }),
    options,
  )
}

/** @throws UserError, or the error that ended a node */
export async function startFromEnv(
  options: ClusterArguments & { schemaRegistry?: string },
): Promise<void> {
  const overrides = pairsOf(options.config ?? [], { option: '--config', form: FORM })
  for (const [option, name] of servers) {
    const at = options[option]
    if (at !== undefined) overrides.set(name, at || '')
  }
  const described = readEnvironment(process.env, {
    overrides,
    allowedHosts: options.allowHost ?? [],
  })
  const { node, properties, topics } = described
  const { SAMSA_SETUP, SAMSA_TOPICS } = process.env
  const { setup = SAMSA_SETUP, topic = [], control, kafkaVersion, acls } = options
  if (!described.isAlone) {
    const flags = {
      '--setup': options.setup,
      '--topic': options.topic,
      '--control': control,
      '--kafka-version': kafkaVersion,
      '--acls': acls,
    }
    return runOneOfSeveral(described, options, flags)
  }
  const addresses = servers.flatMap(([option, name]) => {
    const [at, ...more] = entriesOf(properties.get(name))
    if (more.length > 0)
      throw new UserError(`${name}: a single node serves one address; leave the others out`)
    properties.delete(name)
    return at === undefined ? [] : [[option, at]]
  })
  const releases =
    kafkaVersion === undefined ? undefined : await import('../embedded/kit/releases/offering.ts')
  const { start } = await import('./start.ts')
  const allowHost = entriesOf(properties.get(ALLOWED_HOSTS))
  properties.delete(ALLOWED_HOSTS)
  await start(
    {
      ...options,
      ...(allowHost.length > 0 && options.console !== false && { allowHost }),
      ...Object.fromEntries(addresses),
      ...(setup && { setup }),
      topic: [...(SAMSA_TOPICS?.match(/[^,\s]+/g) ?? []), ...topic],
      brokers: 1,
      data: node.metadataLogDir,
      config: [...properties].map(([name, value]) => `${name}=${value}`),
    },
    0,
    (given) => {
      prepare(described, options, releases?.featuresToFormat(given.kafkaVersion))
      return { ...given, topics: { ...Object.fromEntries(topics), ...given.topics } }
    },
  )
}
