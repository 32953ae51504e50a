/**
 * `--from-env` of `samsa start` and `samsa node`. A single node runs as an embedded cluster, with all
 * features of `samsa start`. One node of several runs as with `samsa node`.
 */

import type { Logger } from '../actors/ports/logger.ts'
import { streamLogger } from '../runtime/system/logging.ts'
import { explainSystemError } from '../runtime/system/system-errors.ts'
import type { ClusterOptions } from '../testkit/cluster/options.ts'
import { topicFlagsIn } from '../testkit/setup-file/topic-flag.ts'
import { UserError } from '../util/user-error.ts'
import { pairsOf } from './arguments/pairs.ts'
import { type ClusterArguments, configPairsOf, REGISTRY_PORT } from './cluster-arguments.ts'
import { withCommandsRun } from './container/commands.ts'
import { checkOwnLogin, servers } from './container/embedded.ts'
import { type FromEnvironment, readEnvironment } from './container/environment.ts'
import { formatVolume } from './container/first-start.ts'
import { ALLOWED_HOSTS } from './container/hosts.ts'
import type { Membership } from './container/quorum.ts'
import { addOwnUser, followStoredUsers } from './container/stored-users.ts'
import { createTopicsLater } from './container/topics.ts'
import { commaSeparated } from './container/variables.ts'
import { formatOfLog } from './log-format.ts'
import type { NodeArguments } from './node.ts'
import { isStopRequested } from './until-stopped.ts'

const FORM = 'key=value, such as num.partitions=6'

type Run = { options: NodeArguments; warn(text: string): void; outdated?: Promise<unknown> }

/** A broker may start twice in one process, so each text is logged once. */
function writerOf(options: NodeArguments, kind: 'info' | 'warn'): Run['warn'] {
  const log = streamLogger(process.stderr, { level: options.logLevel, ...formatOfLog(options) })
  const warned = new Set<string>()
  return (text) => {
    if (!warned.has(text)) log[kind]({}, text)
    warned.add(text)
  }
}

function prepare(
  described: FromEnvironment,
  { options, warn }: Run,
  features: string[] = [],
): void {
  described.notes.forEach(writerOf(options, 'info'))
  for (const warning of described.warnings) warn(warning)
  formatVolume(described, features, warn)
}

/** @param ofCluster - the options and variables that only a whole cluster has, by their names */
function rejectForOneNode(ofCluster: object = {}): void {
  const { SAMSA_SETUP, SAMSA_TOPICS } = process.env
  const all = { SAMSA_SETUP, SAMSA_TOPICS, ...ofCluster }
  const [name] = Object.entries(all).find(([, value]) => value) ?? []
  if (name === undefined) return
  const advice = /^(--|SAMSA_)(topic|setup)/i.test(name)
    ? ', and name the topics in KAFKA_CREATE_TOPICS'
    : ''
  throw new UserError(
    `${name} needs a whole cluster in this process, but this is one node; remove it${advice}`,
  )
}

/** Operating system errors name neither the configuration nor the variable. */
function named({ node, reworded }: FromEnvironment, why: unknown): unknown {
  const error = explainSystemError(why)
  if (!(error instanceof UserError)) return why
  const { port, hostname }: { port?: number; hostname?: string } = Object(error.cause)
  const { broker, controller } = node.listeners
  if (![...broker, ...controller].some((at) => at.port === port || at.host === hostname)) return why
  return new UserError(`${reworded('listeners: ')}${error.message}`, { cause: error })
}

async function runOneOfSeveral(described: FromEnvironment, run: Run): Promise<void> {
  const { node, topics, reworded } = described
  prepare(described, run)
  let stopCreating = () => {}
  const onReady = () => {
    stopCreating = createTopicsLater(node, topics, run.warn)
  }
  const { runNode } = await import('./node.ts')
  const config = { ...node, warnings: node.warnings.map(reworded) }
  const runUntil = (outdated = run.outdated) =>
    runNode(config, run.options, { ...followStoredUsers(described), outdated, onReady }).finally(
      () => stopCreating(),
    )
  if (described.agreedId !== undefined) return runUntil()
  const { runUntilHashedId } = await import('./container/hashed-id.ts')
  if ((await runUntilHashedId(node, runUntil, run.warn)) && !isStopRequested()) await runUntil()
}

/** @throws UserError, or the error that stopped the node */
export async function nodeFromEnv(file: string | undefined, options: NodeArguments): Promise<void> {
  const overrides = pairsOf(options.override ?? [], { option: '--override', form: FORM })
  const env = withCommandsRun(process.env)
  const described = readEnvironment(env, { file, overrides, isOneOfSeveral: true })
  rejectForOneNode()
  await runOneOfSeveral(described, { options, warn: writerOf(options, 'warn') }).catch((why) =>
    Promise.reject(named(described, why)),
  )
}

/** `security` would add the users admin and client, whose passwords everybody knows. */
async function setupIn(file: string) {
  const { config = {}, ...contents } = await (
    await import('../testkit/setup-file/setup.ts')
  ).readSetup(file)
  const name = ['security', 'saslMechanism', 'users'].find((each) => each in contents)
  if (name === undefined) return { file, config, contents }
  throw new UserError(
    `${file}: ${name}: with --from-env, the variables give the listeners and their users; remove it`,
  )
}

type Whole = Run & {
  options: ClusterArguments
  defaultPort: number
  setup: Awaited<ReturnType<typeof setupIn>> | undefined
}

/** The nodes use child loggers, so this affects only the warnings of the start. */
const warningThrough = (log: Logger, warn: Run['warn']): Logger => ({
  child: log.child.bind(log),
  debug: log.debug.bind(log),
  info: log.info.bind(log),
  error: log.error.bind(log),
  warn: (_, text) => warn(text),
})

async function runAlone(described: FromEnvironment, run: Whole): Promise<void> {
  const { node, properties, topics, addresses, reworded } = described
  const { options, defaultPort, setup, outdated } = run
  const { topic = [], kafkaVersion } = options
  const releases =
    kafkaVersion === undefined
      ? undefined
      : await import('../testkit/releases/advertised-versions.ts')
  const { start } = await import('./start.ts')
  // The hosts are in the configuration by now, and `start` rejects having both.
  const allowHost = options.allowHost && commaSeparated(properties.get(ALLOWED_HOSTS))
  if (allowHost) properties.delete(ALLOWED_HOSTS)
  // The ACLs of a setup file would otherwise make admin a super user of the variables' authorizer.
  if (node.authorizer && !properties.has('super.users')) properties.set('super.users', '')
  addOwnUser(described)
  const asOptions = {
    ...options,
    ...addresses,
    ...(allowHost && { allowHost }),
    ...(setup && { setup: setup.contents }),
    topic: [...topicFlagsIn(process.env), ...topic],
    brokers: 1,
    data: node.metadataLogDir,
    configVariable: [],
    config: [...properties].map(([name, value]) => `${name}=${value}`),
    outdated,
  }
  function complete({ topics: ofOptions, log, ...given }: ClusterOptions): ClusterOptions {
    const all = { ...Object.fromEntries(topics), ...ofOptions }
    const whole: ClusterOptions = {
      ...given,
      ...(Object.keys(all).length > 0 && { topics: all }),
      ...(log && { log: warningThrough(log, (text) => run.warn(reworded(text))) }),
    }
    if (whole.topics ?? whole.schemaRegistry) checkOwnLogin(node)
    prepare(described, run, releases?.featuresToFormat(given.kafkaVersion))
    return whole
  }
  await start(asOptions, defaultPort, complete, followStoredUsers(described))
}

/** @throws UserError, or the error that stopped a node */
export async function startFromEnv(
  options: ClusterArguments & { setup?: string },
  defaultPort: number,
): Promise<void> {
  const overrides = pairsOf(configPairsOf(options), { option: '--config', form: FORM })
  for (const [option, name] of servers) {
    const at = options[option]
    if (at !== undefined) overrides.set(name, at === true ? REGISTRY_PORT : at || '')
  }
  const file = options.setup ?? process.env['SAMSA_SETUP']
  const setup = file ? await setupIn(file) : undefined
  const env = withCommandsRun(process.env)
  const warn = writerOf(options, 'warn')
  function read(membership?: Membership): FromEnvironment {
    const allowedHosts = options.allowHost ?? []
    const known = { ...(setup && { setup }), ...(membership && { membership }) }
    const described = readEnvironment(env, { overrides, allowedHosts, ...known })
    if (described.isAlone) return described
    rejectForOneNode({
      '--setup': options.setup,
      '--topic': options.topic,
      '--control': options.control,
      '--kafka-version': options.kafkaVersion,
      '--wait-for-new-topics': options.waitForNewTopics,
      '--acls': options.acls,
    })
    return described
  }
  function run(described: FromEnvironment, outdated?: Promise<unknown>): Promise<void> {
    const whole = { options, defaultPort, setup, warn, ...(outdated && { outdated }) }
    const running = described.isAlone
      ? runAlone(described, whole)
      : runOneOfSeveral(described, whole)
    return running.catch((why) => Promise.reject(named(described, why)))
  }
  const described = read()
  if (described.zooKeeper === undefined) return run(described)
  const { runWithZooKeeper } = await import('./container/zookeeper/broker.ts')
  await runWithZooKeeper(described, described.zooKeeper, {
    read,
    run,
    warn,
    isStopAsked: isStopRequested,
  })
}
