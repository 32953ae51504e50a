/** Sets up the cluster, the proxies and the user's programs for `samsa check`. */
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { startObservedCluster } from '../testkit/cluster/cluster.ts'
import { kitOfCluster } from '../testkit/cluster/running.ts'
import { type ClusterOptions, checkOptions } from '../testkit/cluster/start-options.ts'
import type { Cluster } from '../testkit/cluster/type.ts'
import { environmentOf } from '../testkit/environment/environment.ts'
import { millisecondsOf } from '../util/duration.ts'
import { check as checkShape, INT32_MAX, options } from '../util/shape.ts'
import { UserError } from '../util/user-error.ts'
import type { CheckResult, CheckSettings } from './model/types.ts'
import { type CheckOptions, checkFields, sectionShape } from './options.ts'
import { type CommandOption, programsOf } from './programs.ts'
import { parseFault } from './search/plan.ts'
import { findResult } from './search/result.ts'
import { addressIn, checkVariableName, hidingPasswords } from './system/address.ts'
import { explainingPeers, ignoredAddresses } from './system/peers.ts'
import { openProxy } from './system/proxy.ts'

const DEFAULT_START_TIME = '90s'

/** Frameworks and their tutorials read these. Each gets one broker, because not all split a list. */
const usualVariables = [
  'SPRING_KAFKA_BOOTSTRAP_SERVERS',
  'SPRING_CLOUD_STREAM_KAFKA_BINDER_BROKERS',
  'QUARKUS_KAFKA_STREAMS_BOOTSTRAP_SERVERS',
  'Kafka__BootstrapServers',
  'Quix__Broker__Address',
  'KAFKA_BOOTSTRAP_SERVER',
  'KAFKA_BROKER',
  'KAFKA_URL',
  'BOOTSTRAP_SERVERS',
]

const listOf = (given: string | number | readonly (string | number)[] = []): string[] => [
  ...new Set([given].flat().map(String)),
]

/** The ports of the brokers, the registry and the console. */
function portsOf(cluster: Cluster): number[] {
  const { image, registry } = kitOfCluster(cluster)
  const brokers = [...(image()?.brokers().values() ?? [])]
  return [
    ...brokers.flatMap(({ endpoints }) => endpoints.map(({ port }) => port)),
    ...[...(registry?.urls ?? []), cluster.consoleUrl].flatMap((url) =>
      url ? Number(new URL(url).port) : [],
    ),
  ]
}

/** The cluster's clock jumps, and the application must not be blamed for records that expire. */
function withoutRetention({ topics = {}, config, ...rest }: ClusterOptions): ClusterOptions {
  const kept = Object.entries(topics).map(([name, topic]) => [
    name,
    { ...topic, config: { ...topic.config, 'retention.ms': -1 } },
  ])
  return {
    ...rest,
    topics: Object.fromEntries(kept),
    config: { ...config, 'log.retention.ms': -1 },
  }
}

const settingsOf = (given: CheckOptions): CheckSettings => ({
  expect: given.expect ?? 'at-least-once',
  identity: listOf(given.identity),
  ignore: listOf(given.ignore),
  ignoredAddresses: listOf(given.ignoreAddress),
  timeMs: given.time === undefined ? undefined : Math.min(millisecondsOf(given.time), INT32_MAX),
  startMs: millisecondsOf(given.startTime ?? DEFAULT_START_TIME),
  quietMs: millisecondsOf(given.quiet ?? 0),
  bail: given.bail ?? false,
  replay: given.replay,
  signal: given.signal,
  onProgress: given.onProgress ?? (() => {}),
})

function rejectMistakes(given: CheckOptions): void {
  const { command, programs = {}, cwd, replay } = given
  const hasPrograms = Object.keys(programs).length > 0
  if (command === undefined && !hasPrograms)
    throw new UserError(
      'name the application, as in samsa check -- node billing.js, or in check.command of the setup file',
    )
  if (command !== undefined && hasPrograms)
    throw new UserError('give one command or several programs, not both')
  if (given.ready !== undefined && given.drive === undefined)
    throw new UserError('--ready has no effect without --drive; leave it out')
  if (cwd !== undefined && !existsSync(cwd))
    throw new UserError(`cwd: there is no directory ${cwd}`)
  if (replay !== undefined) parseFault(replay, listOf(given.proxy))
  for (const name of listOf(given.brokersEnv))
    checkVariableName('--brokers-env', name, 'KAFKA_HOSTS')
}

export type PreparedCheck = Awaited<ReturnType<typeof prepareCheck>>

/** Joins the options with those of the setup file. @throws UserError if one is wrong */
export async function prepareCheck(given: CheckOptions) {
  const expected = "an object of options, such as { command: ['node', 'billing.js'] }"
  checkShape(options(checkFields(), { expected }), given, 'checkApplication')
  const isInCwd = given.setup && given.cwd && !existsSync(given.setup)
  const file = isInCwd ? resolve(given.cwd ?? '', given.setup ?? '') : given.setup
  const { setup = {}, check: section = {} } = file
    ? await (await import('../testkit/setup-file/setup.ts')).readSetupOfCheck(file, sectionShape())
    : {}
  const { command, programs } = (given.command ?? given.programs) ? given : section
  const all: CheckOptions = {
    ...section,
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
    command,
    programs,
    env: { ...section.env, ...given.env },
  }
  rejectMistakes(all)
  const env = { ...process.env, ...all.env }
  const proxied = listOf(all.proxy)
  return {
    options: all,
    setup,
    settings: settingsOf(all),
    addresses: new Map(proxied.map((name) => [name, addressIn(name, env)])),
    isIgnored: await ignoredAddresses(listOf(all.ignoreAddress)),
    env,
    hide: hidingPasswords(proxied, env),
    folderOf: (option: CommandOption) =>
      file && given[option] === undefined ? dirname(file) : given.cwd,
  }
}

type Hooks = {
  onStarted?(cluster: Cluster): void
  /** The cluster stays as the last run left it until this resolves. */
  onResult?(result: CheckResult, cluster: Cluster): Promise<void>
}

/** @throws UserError if an option of the cluster is wrong */
export async function runCheck(
  prepared: PreparedCheck,
  wanted: ClusterOptions,
  hooks: Hooks = {},
): Promise<CheckResult> {
  const { options: given, settings, addresses, hide, folderOf } = prepared
  if (wanted.dataDir !== undefined)
    throw new UserError('cluster.dataDir: a check deletes all topics before each run; leave it out')
  checkOptions(wanted)
  const ofCluster = { ...withoutRetention(wanted), unmetFaults: 'ignore' } as const
  const cluster = await startObservedCluster(ofCluster, undefined)
  const { env, remove } = await environmentOf(cluster, ofCluster)
  const proxies: Awaited<ReturnType<typeof openProxy>>[] = []
  try {
    for (const [name, address] of addresses) proxies.push(await openProxy(name, address))
    hooks.onStarted?.(cluster)
    const withBroker = (names: string[]) =>
      Object.fromEntries(names.map((name) => [name, cluster.brokers[0]]))
    // With a fixed port, the application's own settings already point to the cluster.
    const hasFixedPort = Boolean(wanted.ports) || 'listeners' in (wanted.config ?? {})
    const ofScripts = { ...env, ...given.env }
    const ofApplication = {
      ...env,
      ...withBroker(hasFixedPort ? [] : usualVariables),
      ...given.env,
      ...withBroker(listOf(given.brokersEnv)),
      ...Object.fromEntries(proxies.flatMap((each) => Object.entries(each.env))),
    }
    const variables = {
      command: ofApplication,
      programs: ofApplication,
      before: ofScripts,
      result: ofScripts,
      ready: ofScripts,
      // Kafka requests of `--drive` would count as the application's. Python would buffer its output.
      drive: { PYTHONUNBUFFERED: '1', ...prepared.env },
    }
    const around = (option: CommandOption) => ({
      env: variables[option],
      cwd: folderOf(option),
      hide,
    })
    const ownPorts = [...portsOf(cluster), ...proxies.map(({ ownPort }) => ownPort)]
    const whyUncovered = explainingPeers({ ...prepared, ownPorts, proxies })
    const programs = programsOf(given, around, { proxies, whyUncovered })
    const result = await findResult(cluster, programs, settings)
    await hooks.onResult?.(result, cluster)
    return result
  } finally {
    for (const each of proxies) each.close()
    await cluster.close().finally(remove)
  }
}
