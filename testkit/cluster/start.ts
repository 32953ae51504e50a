/** Starts the nodes of an embedded cluster, in a world that the caller provides. */

import { TIMESTAMP_WARNING } from '../../actors/apis/00-produce.ts'
import type { Clock } from '../../actors/ports/clock.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import type { NodeOptions } from '../../runtime/node/node.ts'
import type { World } from '../../runtime/node/world.ts'
import { removeFile } from '../../runtime/storage/files/small-files.ts'
import { formatNodes } from '../../runtime/storage/format/format.ts'
import { hasMetadata } from '../../runtime/storage/format/lost-log.ts'
import type { Disk } from '../../runtime/system/disk/disk.ts'
import { silentLogger } from '../../runtime/system/logging.ts'
import type { TemporaryDir } from '../../runtime/system/temporary-directory.ts'
import type { Carry } from '../../transport/links/memory/memory.ts'
import { memoryNetwork } from '../../transport/links/memory/memory.ts'
import type { Dial } from '../../transport/tcp/dial.ts'
import { dialNobody } from '../../transport/tcp/failed-socket.ts'
import { reachableHost } from '../../transport/tcp/ip.ts'
import { printable } from '../../util/printable.ts'
import { emitWarning } from '../controls/process.ts'
import {
  claimDataDir,
  electSurvivors,
  rejectLogDirectory,
} from '../data-directory/data-directory.ts'
import {
  createFirstTopics,
  hasUnfinishedTopics,
  keepingOldRecords,
} from '../data-directory/first-topics.ts'
import { checkAnyMetadata, checkAnyVoterWhole } from '../data-directory/lost-directories.ts'
import { applyChangedMinIsr } from '../data-directory/min-isr.ts'
import { createNodeDirs, type NodeDirs } from '../data-directory/node-directories.ts'
import { firstNodeList, type NodeList, nodeIdsOf } from '../data-directory/node-list.ts'
import {
  keepProtection,
  PROTECTION_FILE,
  securityOfClients,
  type Traces,
} from '../data-directory/protection.ts'
import { waitForFollowers } from '../data-directory/rejoin.ts'
import { createKit, type Kit } from '../kit.ts'
import { chanceOf, withSeededPlacement } from '../ports/seeded-random.ts'
import type { Encoding } from '../registry/serializers.ts'
import { watchEarlierData } from '../reset/earlier-data.ts'
import { aclsOf } from '../security/acl-rules.ts'
import type { OwnCredentials } from '../security/own-credentials.ts'
import { SECURITY_FILE, securityStateOf } from '../security/restore.ts'
import { isExposed } from '../security/server-address.ts'
import { withReplicas } from '../topics/topics.ts'
import { type ClusterUse, watchLife } from './life.ts'
import { type EmbeddedNode, hostMember } from './member.ts'
import { addressesOf, memberList } from './members.ts'
import type { ConsoleParts } from './observe.ts'
import {
  type ClusterOptions,
  clusterLayout,
  embeddedConfigOf,
  firstIdOf,
  namesLogDirs,
  partOf,
} from './options.ts'
import { runningCluster } from './running.ts'
import { settingsOf } from './settings.ts'
import { readyInTime } from './start-limit.ts'
import type { Cluster } from './type.ts'

/** The clock, disk and network of a cluster: those of a Node process, or of the playground. */
export type ClusterWorld = Omit<World, 'disk'> & {
  /** The same time as that of `clock`, with timers that do not keep a process alive. */
  timers: Clock
  /** @param beforeExit - synchronously stops everything that uses a temporary directory */
  openDataDir(beforeExit: () => void): { dataDir: string; disk: Disk; temporary?: TemporaryDir }
  /** Absent: messages between nodes arrive at once. */
  carry?: Carry
}

export type Observing = ClusterUse & {
  /** Gets the parts of each node before they start, also if it restarts or joins later. */
  observe?: NodeOptions['observe']
  /** For users of PLAIN that come from `config`, and not from `security`. */
  checkPassword?: NodeOptions['checkPassword']
  /** Gets the kit and the nodes before these start. */
  onCreated?(parts: ConsoleParts): void
}

/** @param given - options that were checked */
export async function startClusterIn(
  world: ClusterWorld,
  given: ClusterOptions,
  { observe, onCreated, checkPassword, ...use }: Observing,
): Promise<Cluster> {
  const setting = await settingOf(world, given, use)
  const { options, all, dataDir, temporary, secured, seeds, offer, log, warn } = setting
  const opened: { close(): void }[] = secured ? [secured] : []
  try {
    // The options are checked before anything is written.
    const planned = plan(setting)
    const { kit, network } = kitFor(setting, await ownLoginFor(planned.configs), use.isControlled)
    opened.push(kit)
    if (observe !== undefined) kit.starts.listen(observe)
    const { clusterId, configs, nodeDirs, isElectionDue } = openDir(setting, planned, kit)
    const life = watchLife(kit.operations, { ...use, isTemporary: temporary !== undefined })
    const host = (config: NodeConfig) =>
      hostMember(config, {
        link: (self, onHandlerError) => network.link({ clusterId, self, onHandlerError }),
        log,
        inspect: options.inspect,
        checkPassword: secured?.users?.check ?? checkPassword,
        fail: (why) => life.noteFailure(config.nodeId, why),
        ...(offer && { offer }),
        nodeDirs,
        kit: kit.nodeKit(config.nodeId),
      })
    all.push(...configs.map(host))
    const parts = { clusterId, members: all, kit, warn }
    onCreated?.(parts)
    const openConsole = await consoleOf(given, parts)
    const {
      earlier,
      topics: wanted,
      encodedRecords,
    } = await launch(setting, {
      kit,
      nodeDirs,
      failed: life.failed,
      isElectionDue,
    }).catch((why) => rethrowWithAdvice(why, setting, configs))
    const image = kit.image()
    const topics = image === undefined ? {} : withReplicas(wanted, image)
    const members = memberList(all, { kit, nodeDirs }, (id, role) => {
      const config = embeddedConfigOf(partOf(id, role, options), dataDir, options)
      nodeDirs.format(config)
      return host(config)
    })
    const beginning = {
      topics,
      seeds,
      encodedRecords,
      earlier,
      settings: settingsOf(image),
      security: securityStateOf(image),
      isKept: temporary === undefined,
    }
    const started = {
      clusterId,
      members,
      nodeDirs,
      kit,
      life,
      temporary,
      secured,
      beginning,
    }
    return await runningCluster({ ...started, warn, unmetFaults: given.unmetFaults }, openConsole)
  } catch (why) {
    for (const each of opened) each.close()
    for (const { node } of all) node.kill()
    temporary?.remove()
    throw why
  }
}

/** Without the option `log`, it shows only the one rejection whose cause many clients do not show. */
function loggerOfTests(): Logger {
  const log: Logger = {
    ...silentLogger,
    child: () => log,
    warn(fields, message) {
      if (message === TIMESTAMP_WARNING)
        emitWarning(printable(`${message} ${JSON.stringify(fields)}`))
    },
  }
  return log
}

type Setting = Awaited<ReturnType<typeof settingOf>>

/**
 * Derives the settings from the options. Code for schemas, security and older releases loads on
 * demand.
 */
async function settingOf(world: ClusterWorld, given: ClusterOptions, use: ClusterUse) {
  const { schemas, security, kafkaVersion, apiVersions, log = loggerOfTests() } = given
  const seeds = schemas && (await import('../registry/seeds.ts')).readSeeds(schemas)
  const secured =
    security && (await (await import('../security/secured.ts')).secured(security, given))
  const isNarrowed = (kafkaVersion ?? apiVersions) !== undefined
  const releases = isNarrowed ? await import('../releases/advertised-versions.ts') : undefined
  const implied = kafkaVersion && releases?.optionsOfRelease(kafkaVersion)
  const config: NonNullable<ClusterOptions['config']> = {
    ...implied?.config,
    ...secured?.config,
    ...given.config,
  }
  const options = {
    ...given,
    waitForNewTopics: given.waitForNewTopics ?? implied?.waitForNewTopics,
    config,
  }
  const offer = releases?.advertisedVersions({ kafkaVersion, apiVersions })
  const features = releases?.featuresToFormat(kafkaVersion) ?? []
  const acls = aclsOf(options.acls ?? [])
  // Without a log, the user would not see that a configuration has no effect.
  const warn = (text: string) =>
    options.log === undefined ? emitWarning(printable(text)) : log.warn({}, text)
  const all: EmbeddedNode[] = []
  const place = world.openDataDir(() => {
    for (const { node } of all) node.kill()
  })
  return { world, options, use, seeds, secured, offer, features, acls, log, warn, all, ...place }
}

const configsOf = ({ options, dataDir }: Setting, nodeList: NodeList): NodeConfig[] =>
  [
    ...clusterLayout(options, nodeList.controllerIds),
    ...nodeList.addedBrokerIds.map((id) => partOf(id, 'broker', options)),
  ].map((part) => embeddedConfigOf(part, dataDir, options))

/** The nodes that the options ask for. @throws UserError if a configuration is wrong */
function plan(setting: Setting) {
  const { brokers = 3, controllers = 0 } = setting.options
  const nodeList = firstNodeList({ brokers, controllers, firstId: firstIdOf(setting.options) })
  let configs = configsOf(setting, nodeList)
  const address = configs[0] && setting.secured?.addressFor?.(configs[0])
  if (address) {
    setting.options.config['advertised.listeners'] = address
    configs = configsOf(setting, nodeList)
  }
  for (const warning of new Set(configs.flatMap(({ warnings }) => warnings))) setting.warn(warning)
  return { nodeList, configs }
}

async function ownLoginFor([first]: NodeConfig[]): Promise<OwnCredentials> {
  const protocols = [...(first?.listeners.protocols.values() ?? [])]
  if (first === undefined || protocols.every((protocol) => protocol === 'PLAINTEXT')) return {}
  // The brokers know the kit's client by its id.
  return (await import('../security/own-credentials.ts')).ownCredentialsFor(first, false)
}

async function rethrowWithAdvice(
  why: unknown,
  { secured }: Setting,
  [first]: NodeConfig[],
): Promise<never> {
  if (secured === undefined || first === undefined) throw why
  throw (await import('../security/own-credentials.ts')).withCertificateAdvice(why, first)
}

function kitFor(setting: Setting, login: OwnCredentials, keepsRequests: boolean) {
  const { options, disk, all, log } = setting
  const { timers, carry, openDataDir: _, ...given } = setting.world
  const { brokers = 3, controllers = 0, seed = 1 } = options
  const world = {
    ...given,
    disk,
    random: withSeededPlacement(given.random, seed),
    nodesInProcess: brokers + controllers,
    isEmbedded: true,
    keepsDeletedUsers: options.dataDir === undefined,
  }
  const chance = chanceOf(seed)
  const network = memoryNetwork({ clock: timers, chance, ...(carry && { carry }) })
  const kit = createKit({
    world,
    timers,
    network,
    log,
    warn: setting.warn,
    chance,
    keepsRequests,
    waitsForNewTopics: options.waitForNewTopics ?? false,
    login: { ...login, dial: ownDial(all, login.dial ?? world.dial) },
    bootstrapServers: (except = []) =>
      addressesOf(all.filter(({ node }) => !except.includes(node.id))).join(','),
    running: () =>
      all
        .filter((member) => member.address() !== undefined && member.node.isRunning())
        .map(({ node }) => node.id),
  })
  return { kit, network }
}

/**
 * Connects the kit's own client directly to the brokers' sockets. Behind a port mapping, the advertised
 * addresses are unreachable from this process, or lead to another program.
 */
const ownDial =
  (members: readonly EmbeddedNode[], dial: Dial): Dial =>
  (address, events) => {
    const advertisers = members.filter(
      (member) => member.address() === `${address.host}:${address.port}`,
    )
    const bound = advertisers.find(({ node }) => node.isRunning())?.boundAddress()
    return bound === undefined ? dialNobody(address, events) : dial(reachableHost(bound), events)
  }

/**
 * Formats the directories of new nodes. A directory of an earlier run may list other nodes than the plan.
 */
function openDir(setting: Setting, planned: ReturnType<typeof plan>, kit: Kit) {
  const { world, options, features, dataDir, disk, warn } = setting
  const isKept = setting.temporary === undefined
  if (isKept && !namesLogDirs(options)) rejectLogDirectory(disk, dataDir, planned.nodeList.firstId)
  const { nodeList, knownVoters, isElectionDue } = claimDataDir(
    { disk, dataDir, isKept },
    planned.nodeList,
    warn,
  )
  const isAsPlanned =
    nodeIdsOf(nodeList).join() === nodeIdsOf(planned.nodeList).join() &&
    nodeList.addedBrokerIds.length === 0
  const configs = isAsPlanned ? planned.configs : configsOf(setting, nodeList)
  checkAnyMetadata(disk, dataDir, configs)
  if (isKept) {
    const isNew = !configs.some((node) => hasMetadata(disk, node))
    // These describe a cluster whose nodes were removed. Its users would count as deleted.
    if (isNew) for (const name of [SECURITY_FILE, PROTECTION_FILE]) removeFile(disk, dataDir, name)
    protect(setting, configs, isNew ? {} : { security: securityOfClients(disk, dataDir) })
  }
  const formatting = { ignoreFormatted: true, disk, clusterId: options.clusterId, features }
  const { clusterId } = formatNodes(
    configs,
    { ...formatting, knownVoters, random: world.random },
    world.clock.now(),
  )
  const current = () => configsOf(setting, nodeList)
  const nodeDirs = createNodeDirs({
    ...setting,
    clusterId,
    isKept,
    nodeList,
    kit,
    configs: current,
  })
  return { clusterId, configs, nodeDirs, isElectionDue }
}

function protect(
  { disk, dataDir, options, use }: Setting,
  configs: readonly NodeConfig[],
  traces: Traces,
): void {
  const broker = configs.find(({ roles }) => roles.broker)
  if (options.dataDir === undefined || broker === undefined) return
  const mayOpen = use.startedBy === 'library' && !isExposed(options)
  keepProtection(
    { disk, dataDir, options, broker, isOfNode: namesLogDirs(options), mayOpen },
    traces,
  )
}

/** A start that lists no users or ACLs says nothing about those of earlier starts, so it removes none. */
const lists = ({ use, options }: Setting, name: 'users' | 'acls'): boolean =>
  use.hasSetup ?? options[name] !== undefined

type Launch = { kit: Kit; nodeDirs: NodeDirs; failed: Promise<Error>; isElectionDue: boolean }

/** Starts the nodes, and gives the cluster the ACLs, users, schemas and topics of the options. */
async function launch(setting: Setting, { kit, nodeDirs, failed, isElectionDue }: Launch) {
  const { options, all, secured, seeds, dataDir, disk, log, warn } = setting
  const { schemaRegistry = false } = options
  const brokers = all.filter(({ isBroker }) => isBroker).length
  const registry = schemaRegistry === false ? undefined : await import('./registry.ts')
  const openRegistry = registry?.prepareRegistry(options, { kit, log, warn })
  // A client that comes too early would create a topic with the defaults, or take the id of a schema.
  const hasContents = (options.topics ?? options.schemas) || hasUnfinishedTopics(disk, dataDir)
  // Until the options are applied, the users and ACLs of the last start are in force.
  const resume = hasContents || options.dataDir !== undefined ? kit.pauseClients('all') : undefined
  // Wait until all nodes have started or failed, so that a failure leaves no other node behind.
  const launched = await Promise.allSettled(all.map((member) => member.launch()))
  for (const each of launched) if (each.status === 'rejected') throw each.reason
  checkAnyVoterWhole(kit.nodes())
  const ready = Promise.all(all.map((member) => member.ready(brokers)))
  await readyInTime(ready, { clock: kit.world.clock, images: kit.images, failed })
  for (const { node } of all) await nodeDirs.giveDueVote(node.id)
  if (isElectionDue) await electSurvivors(kit, disk, dataDir)
  await applyChangedMinIsr(kit, disk, dataDir, log)
  await setFirstAcls(setting, kit)
  await secured?.addUsers(kit, { listsUsers: lists(setting, 'users'), warn })
  const earlier = watchEarlierData(kit, openRegistry !== undefined)
  await openRegistry?.()
  const formerIds = kit.registry && (await seeds?.(kit.registry.send))
  const topics = keepingOldRecords(kit, options)
  const encodedRecords: Encoding['cache'] = new WeakMap()
  await createFirstTopics(
    kit,
    topics,
    { dataDir, disk, warn },
    { formerIds, cache: encodedRecords },
  )
  resume?.()
  await waitForFollowers(kit)
  return { earlier, topics, encodedRecords }
}

async function setFirstAcls(setting: Setting, kit: Kit): Promise<void> {
  const { options, acls, warn } = setting
  const [any] = kit.image()?.acls().all() ?? []
  const configs = kit.nodes().map(({ node }) => node)
  if (any !== undefined) protect(setting, configs, { hasAcls: true })
  if (!lists(setting, 'acls') || (any === undefined && options.acls === undefined)) return
  const { applyFirstAcls } = await import('../security/first-acls.ts')
  await applyFirstAcls(kit, acls, { dataDir: options.dataDir, warn })
}

/** Without the option `console`, no code of the console is loaded. */
async function consoleOf(options: ClusterOptions, parts: ConsoleParts) {
  const { console: at = false, config = {} } = options
  const unused = Object.keys(config).filter((name) =>
    at === false ? /^console\.(?!allowed\.hosts)/.test(name) : name === 'console.listeners',
  )
  for (const name of unused) {
    const advice = at === false ? 'there is no console; turn it on by' : 'give the address to'
    parts.warn(`${name} has no effect: ${advice} the option console (--console)`)
  }
  return at === false
    ? undefined
    : (await import('./console.ts')).prepareConsole(at, options.security, parts)
}
