/**
 * Reads and checks a node's configuration, by Kafka's names and rules. Unknown names and missing features
 * cause a warning, or an error if ignoring them is unsafe (security, tiered storage).
 */

import { checkBrokerRules } from '../../actors/config/broker-rules.ts'
import type { Config, LayeredConfig } from '../../actors/config/config.ts'
import {
  brokerConfigDefinition,
  isKnownConfig,
  nodeConfigDefinition,
} from '../../actors/config/definitions.ts'
import { notBuiltAmong } from '../../actors/config/effects.ts'
import { type DynamicLayers, layeredConfig } from '../../actors/config/layered-config.ts'
import type { NodeConfigName } from '../../actors/config/names.ts'
import { AS_KAFKA_3, withOlderBound } from '../../actors/config/of-kafka-3.ts'
import { isOfZooKeeper } from '../../actors/config/tables/zookeeper.ts'
import { checkedValue } from '../../actors/config/validation.ts'
import { MIGRATION_ENABLE } from '../../actors/metadata/zk-migration.ts'
import { RACK_AWARE, replicaSelectors } from '../../actors/replica/fetch/replica-selector.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { present } from '../../util/invariant.ts'
import { resolve } from '../../util/platform/paths.ts'
import { authorizerSettings } from './authorizer.ts'
import { checkBetweenNodes } from './between-nodes.ts'
import { ConfigError, configNameIn, misconfigured } from './config-error.ts'
import { checkConsole } from './console.ts'
import { checkClientAuth, checkListenerPrefixes } from './listener-prefixes.ts'
import { listenersOf } from './listeners.ts'
import { checkCordoned, logDirsOf } from './log-dirs.ts'
import { rejectKeyIn } from './pem.ts'
import { resolveReferences } from './providers.ts'
import { checkRegistry } from './registry.ts'
import {
  closestName,
  isCompanion,
  isRemoved,
  ofOneListener,
  protectionMeantBy,
  unitAdvice,
} from './spelling.ts'
import type { ConfiguredVoter, NatsSettings, NodeConfig, Properties } from './types.ts'
import { checkZooKeeper } from './zookeeper.ts'

function unknownNames(properties: Properties): string[] {
  return [...properties.keys()]
    .filter((name) => !isKnownConfig(name) && !isCompanion(name, properties))
    .map((name) => {
      if (isRemoved(name)) return `${name}: Kafka 4 has removed it, and it has no effect; remove it`
      const close = closestName(name)
      return `${name}: unknown configuration${close === undefined ? '' : `; did you mean ${close}?`}`
    })
}

/** The default would apply instead, and let clients in or lose records. */
function rejectNearMisses(properties: Properties): void {
  for (const name of properties.keys()) {
    const meant = protectionMeantBy(name)
    if (meant !== undefined)
      misconfigured(`${name}: unknown configuration; did you mean ${meant}?${unitAdvice(name)}`)
  }
  if (properties.has('export'))
    misconfigured('export: this file is no shell script; write name=value')
}

function withoutEffect(properties: Properties): string[] {
  const changed = [...properties].flatMap(([name, text]) => {
    const definition = brokerConfigDefinition(name)
    if (definition === undefined) return name.startsWith('listener.name.') ? name : []
    return ['', definition.defaultValue].includes(text.trim()) ? [] : name
  })
  const names = notBuiltAmong(changed)
  return names.length === 0 ? [] : [`no effect yet: ${names.join(', ')}`]
}

function orMisconfigured(check: () => void): void {
  try {
    check()
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    misconfigured(error.message)
  }
}

const isRead = (name: string): boolean =>
  nodeConfigDefinition(name.replace(ofOneListener, '')) !== undefined

function checkValues(properties: Properties): void {
  const isKafka3 = properties.get(AS_KAFKA_3)?.trim().toLowerCase() === 'true'
  const migrates =
    properties.get(MIGRATION_ENABLE)?.trim().toLowerCase() === 'true' &&
    properties.get('process.roles')?.includes('controller')
  for (const [name, text] of properties) {
    // Lines that are left over from ZooKeeper must not keep a node from starting.
    if (!migrates && isOfZooKeeper(name) && name !== MIGRATION_ENABLE) continue
    const definition = nodeConfigDefinition(name.replace(ofOneListener, ''))
    if (definition === undefined) continue
    if (definition.type !== 'password') rejectKeyIn(name, text)
    orMisconfigured(() => checkedValue({ ...withOlderBound(definition, isKafka3), name }, text))
  }
}

function nodeIdOf(properties: Properties, config: Config): number {
  const brokerId = config.int('broker.id')
  if (!properties.has('node.id')) {
    if (brokerId >= 0) return brokerId
    misconfigured('node.id: set it to the number of this node')
  }
  const nodeId = config.int('node.id')
  if (brokerId >= 0 && brokerId !== nodeId) {
    misconfigured(`node.id: ${nodeId} and broker.id ${brokerId} differ; remove broker.id`)
  }
  return nodeId
}

function rolesOf(properties: Properties, config: Config): NodeConfig['roles'] {
  const roles = config.list('process.roles')
  if (roles.length === 0 && properties.has('zookeeper.connect')) {
    misconfigured(
      'process.roles: Samsa has no ZooKeeper mode; run Kafka until the cluster writes to both (samsa migrate --help), then set it to broker',
    )
  }
  if (roles.length === 0) misconfigured('process.roles: set it to broker, controller or both')
  if (new Set(roles).size < roles.length) misconfigured('process.roles: a role is named twice')
  return { broker: roles.includes('broker'), controller: roles.includes('controller') }
}

export function parseVoter(text: string): ConfiguredVoter {
  const [, id, host, port] = /^(\d+)@\[?([^\]]+?)\]?:(\d+)$/.exec(text) ?? []
  if (id === undefined || host === undefined || Number(port) > 65_535) {
    return misconfigured(`controller.quorum.voters: '${text}' is not a voter; write id@host:port`)
  }
  return { id: Number(id), host, port: Number(port) }
}

function votersOf(config: Config, nodeId: number, roles: NodeConfig['roles']): ConfiguredVoter[] {
  if (!roles.controller && config.bool('controller.quorum.auto.join.enable')) {
    misconfigured(
      'controller.quorum.auto.join.enable: only a controller can become a voter; remove it, or add controller to process.roles',
    )
  }
  const voters = config.list('controller.quorum.voters').map(parseVoter)
  if (voters.length === 0) return voters
  const ids = voters.map(({ id }) => id)
  if (new Set(ids).size < ids.length)
    misconfigured('controller.quorum.voters: an id is listed twice')
  if (roles.controller && !ids.includes(nodeId)) {
    misconfigured(`controller.quorum.voters: add node ${nodeId}, or take controller from its roles`)
  }
  if (!roles.controller && ids.includes(nodeId)) {
    misconfigured(`controller.quorum.voters: node ${nodeId} is not a controller; remove it`)
  }
  return voters
}

function bootstrapServersOf(config: Config): string[] {
  const name = 'controller.quorum.bootstrap.servers'
  const servers = config.list(name)
  const wrong = servers.find((server) => !/^(\w+:\/\/)?\[?[\w%.:-]*\]?:\d+$/.test(server))
  if (wrong !== undefined) misconfigured(`${name}: '${wrong}' is not an address; write host:port`)
  return servers
}

function linksOf(config: Config): NodeConfig['links'] {
  const names = config.list('inter.node.link')
  if (names.length === 0) misconfigured('inter.node.link: set it to nats, tcp or nats,tcp')
  return { nats: names.includes('nats'), tcp: names.includes('tcp') }
}

function natsOf(config: Config): NatsSettings {
  const servers = config.list('nats.servers')
  if (servers.length === 0) misconfigured('nats.servers: name one, such as nats://127.0.0.1:4222')
  const user = config.text('nats.user')
  const token = config.text('nats.token')
  const credsFile = config.text('nats.creds.file')
  if (user !== null && token !== null) {
    misconfigured('nats.token: give a token or a user, not both')
  }
  if (credsFile !== null && (user !== null || token !== null)) {
    misconfigured('nats.creds.file: give a credentials file, or nats.user or nats.token, not both')
  }
  const certFile = config.text('nats.tls.cert.file')
  const keyFile = config.text('nats.tls.key.file')
  if ((certFile === null) !== (keyFile === null)) {
    misconfigured('nats.tls.cert.file and nats.tls.key.file belong together; set both')
  }
  return {
    servers,
    user,
    password: config.text('nats.password'),
    token,
    credsFile,
    isSenderInSubject: config.bool('nats.sender.in.subject'),
    tls: {
      caFile: config.text('nats.tls.ca.file'),
      certFile,
      keyFile,
      handshakeFirst: config.bool('nats.tls.handshake.first'),
    },
  }
}

/** Rejects configurations that promise something which would silently not hold. */
function rejectUnbuilt(config: Config): void {
  for (const policy of [
    'create.topic.policy.class.name',
    'alter.config.policy.class.name',
  ] as const) {
    if (config.text(policy)) misconfigured(`${policy}: policies are not built; remove it`)
  }
  if (config.bool('remote.log.storage.system.enable')) {
    misconfigured('remote.log.storage.system.enable: tiered storage is not built; remove it')
  }
}

/**
 * The first value must not exceed the second. Kafka would start, and then fence all brokers or
 * members.
 */
const ascending: [NodeConfigName<'int'>, NodeConfigName<'int'>][] = [
  ['broker.heartbeat.interval.ms', 'broker.session.timeout.ms'],
  ['group.min.session.timeout.ms', 'group.max.session.timeout.ms'],
]

const wrongOrder = (config: Config): string[] =>
  ascending
    .filter(([lower, upper]) => config.int(lower) > config.int(upper))
    .map(([lower, upper]) => {
      return `${lower}: ${config.int(lower)} exceeds ${upper} (${config.int(upper)}); nothing will stay connected`
    })

function riskyValues(config: Config): string[] {
  const intervalMs = config.int('broker.heartbeat.interval.ms')
  const sessionMs = config.int('broker.session.timeout.ms')
  return [
    intervalMs <= sessionMs &&
      2 * intervalMs > sessionMs &&
      `broker.heartbeat.interval.ms: ${intervalMs} is more than half of broker.session.timeout.ms (${sessionMs}), so one lost heartbeat fences the broker; lower it`,
    !config.bool('log.cleaner.enable') &&
      'log.cleaner.enable: without the cleaner, __consumer_offsets and other compacted topics only grow; remove this setting',
  ].filter((warning) => typeof warning === 'string')
}

/** An unknown selector is allowed, since reading from the leader is always right. */
function ofReplicaSelector(config: Config): string[] {
  const name = 'replica.selector.class'
  const selector = config.text(name)
  if (!selector) return []
  if (!replicaSelectors.includes(selector)) {
    return [
      `${name}: ${selector} is not available, so consumers read from leaders; use ${RACK_AWARE}`,
    ]
  }
  if (
    selector !== RACK_AWARE ||
    config.text('broker.rack') ||
    !config.list('process.roles').includes('broker')
  )
    return []
  return [`${name}: no consumer is sent to this broker; set broker.rack to its rack`]
}

/**
 * @param written - the properties as in the file, with references to `config.providers`
 * @param link - 'memory' if the nodes share a process
 * @throws ConfigError with one line that says what to do
 */
export function nodeConfig(written: Properties, link?: 'memory'): NodeConfig {
  const { properties, references, warnings } = resolveReferences(written, isRead)
  try {
    const node = assembled(properties)
    if (link === 'memory' && node.links.tcp) {
      misconfigured('inter.node.link: the nodes of one process talk through memory; remove it')
    }
    checkClientAuth(node)
    if (link !== 'memory') checkBetweenNodes(node)
    const ofRegistry = checkRegistry(node, link === 'memory')
    warnings.push(...node.warnings, ...ofRegistry, ...checkZooKeeper(node))
    return { ...node, warnings }
  } catch (error) {
    const reference =
      error instanceof ConfigError && references.get(configNameIn(error.message) ?? '')
    if (!reference) throw error
    // Do not show the value, since it may be a secret.
    return misconfigured(
      `${configNameIn(error.message)}: the value of ${reference} is not valid here`,
    )
  }
}

/** The same node with the ports that the system has chosen. */
export const withListeners = (node: NodeConfig, listeners: string): NodeConfig =>
  assembled(new Map([...node.properties, ['listeners', listeners]]))

/** @param properties - with all references resolved */
function assembled(properties: Properties): NodeConfig {
  checkValues(properties)
  rejectNearMisses(properties)
  const warnings = unknownNames(properties)
  const nodeId = nodeIdOf(properties, layeredConfig(properties))
  const id = `${nodeId}`
  const numbered = new Map([...properties, ['node.id', id], ['broker.id', id]])
  const config = layeredConfig(numbered)
  const roles = rolesOf(properties, config)
  const listeners = listenersOf(config, roles)
  checkListenerPrefixes(config, properties, listeners)
  const staticVoters = votersOf(config, nodeId, roles)
  const logDirs = logDirsOf(config)
  if (roles.broker) checkCordoned(config, logDirs)
  const metadataLogDir = config.text('metadata.log.dir')
  rejectUnbuilt(config)
  const nats = natsOf(config)
  checkConsole(config)
  orMisconfigured(() => checkBrokerRules(config))
  warnings.push(
    ...wrongOrder(config),
    ...riskyValues(config),
    ...ofReplicaSelector(config),
    ...withoutEffect(properties),
  )
  if (/,\s*User:/.test(config.text('super.users') ?? ''))
    warnings.push('super.users: a comma is part of a name; separate users with a semicolon')
  return {
    config,
    properties: numbered,
    nodeId,
    roles,
    listeners,
    logDirs,
    metadataLogDir:
      metadataLogDir === null
        ? present(logDirs[0], 'log.dirs is not empty')
        : resolve(metadataLogDir),
    staticVoters,
    bootstrapServers: bootstrapServersOf(config),
    authorizer: authorizerSettings(config),
    links: linksOf(config),
    nats,
    warnings,
  }
}

/** Adds the dynamic configuration from the metadata log, which is read at each access. */
export const withDynamic = (node: NodeConfig, dynamic: () => DynamicLayers): LayeredConfig =>
  layeredConfig(node.properties, dynamic)
