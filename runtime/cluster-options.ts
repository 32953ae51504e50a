/**
 * The options of an embedded cluster, and the configuration of each of its nodes. Plain JavaScript has
 * no types that would find a mistake, so every option is checked here.
 */
import { join } from 'node:path'
import type { InspectionEvent } from 'xstate'
import type { Logger } from '../actors/log.ts'
import { STANDARD_AUTHORIZER } from './config/authorizer.ts'
import { type NodeConfig, nodeConfig } from './config/config.ts'
import { nearest } from './config/edit-distance.ts'
import {
  type SaslMechanism,
  type SecurityProtocol,
  saslMechanisms,
  securityProtocols,
} from './config/listeners.ts'
import { UserError } from './config/user-error.ts'
import type { ApiLimits } from './kit/releases/offering.ts'
import type { KafkaVersion } from './kit/releases/table.ts'
import type { AclRule } from './kit/security/acl-rules.ts'
import type { TopicsToCreate } from './kit/topics.ts'

export type ClusterOptions = {
  /**
   * How many brokers, with the ids 1, 2, 3 and so on. Without `controllers`, each is a controller, too.
   * @default 3
   */
  brokers?: number
  /**
   * How many nodes are only controllers. Their ids follow those of the brokers.
   * @default 0
   */
  controllers?: number
  /**
   * The port of the first broker; the others take the next ones. 0: the system chooses free ports.
   * @default 0
   */
  ports?: number
  /** Keeps topics, records and offsets in this folder, where the next start finds them again. */
  dataDir?: string
  /**
   * Uses a temporary folder, which `close()` removes.
   * @default true without `dataDir`
   */
  ephemeral?: boolean
  /**
   * The `broker.rack` of each broker in turn. A shorter list begins again.
   * @example ['a', 'b', 'c']
   */
  racks?: string[]
  /**
   * Kafka's configurations, for all nodes.
   * @example { 'num.partitions': 6, 'auto.create.topics.enable': false }
   */
  config?: Record<string, string | number | boolean>
  /**
   * A uuid in Kafka's notation, such as 'MkU3OEVBNTcwNTJENDM2Qg'.
   * @default a random one
   */
  clusterId?: string
  /**
   * Lets clients in only with TLS, or with a password, or both. `access()` of the cluster has what they need.
   * @default 'PLAINTEXT'
   */
  security?: SecurityProtocol
  /**
   * Turns authorization on: clients may do only what ACLs allow. The user `admin` may do everything.
   * @example [{ user: 'client', allow: ['Read', 'Write'], topic: 'orders', group: 'billing' }]
   */
  acls?: readonly AclRule[]
  /**
   * How clients log in if `security` is SASL_SSL or SASL_PLAINTEXT.
   * @default 'PLAIN'
   */
  saslMechanism?: SaslMechanism
  /**
   * Topics that exist from the beginning, with their records.
   * @example { orders: { partitions: 6, records: [{ key: 'a', value: '1' }] }, audit: {} }
   */
  topics?: TopicsToCreate
  /**
   * Decides which requests meet a fault with a `chance`, and which messages are lost or late.
   * @default 1
   */
  seed?: number
  /**
   * Offers clients only the apis and versions that brokers of this Kafka release have, as far as Samsa
   * has them.
   * @default those of Kafka 4.4
   */
  kafkaVersion?: KafkaVersion
  /**
   * Offers clients fewer versions of single apis: up to a version, from one to another, or none.
   * @example { Fetch: 11, Metadata: [4, 8], DescribeTopicPartitions: false }
   */
  apiVersions?: ApiLimits
  /**
   * A pino logger, or `streamLogger(process.stderr, { level: 'info' })`. Without it, nothing is logged.
   */
  log?: Logger
  /** Gets the events of all statecharts, as `inspect` of XState's `createActor` does. */
  inspect?: (event: InspectionEvent) => void
  /**
   * Whether the process stays up until the cluster is closed.
   * @default true, but false in a test framework
   */
  keepAlive?: boolean
}

const host = '127.0.0.1'
export const anyPort = ({ security = 'PLAINTEXT' }: ClusterOptions): string =>
  `${security}://${host}:0`

/** Suitable for tests: small and fast. `config` overrides them. */
const defaults = (brokers: number): Record<string, string> => ({
  'group.initial.rebalance.delay.ms': '0',
  'group.streams.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '4',
  'offsets.topic.replication.factor': String(Math.min(3, brokers)),
  'transaction.state.log.num.partitions': '4',
  'transaction.state.log.replication.factor': String(Math.min(3, brokers)),
  'transaction.state.log.min.isr': '1',
  'share.coordinator.state.topic.num.partitions': '4',
  'share.coordinator.state.topic.replication.factor': String(Math.min(3, brokers)),
  'share.coordinator.state.topic.min.isr': '1',
  'default.replication.factor': String(Math.min(3, brokers)),
  'min.insync.replicas': '1',
})

const withAcls = { 'authorizer.class.name': STANDARD_AUTHORIZER, 'super.users': 'User:admin' }

/**
 * With Kafka's intervals, a second consumer waits 10 s for its partitions. The shorter ones do not
 * apply if `config` sets limits, which they might violate.
 */
const quickRebalances = (config: object, kind: string): Record<string, string> =>
  Object.keys(config).some(
    (name) => /^group\.(\w+)\.(min|max)\..*interval/.exec(name)?.[1] === kind,
  )
    ? {}
    : {
        [`group.${kind}.heartbeat.interval.ms`]: '500',
        [`group.${kind}.min.heartbeat.interval.ms`]: '1',
        [`group.${kind}.assignment.interval.ms`]: '100',
      }

const folders = ['log.dirs', 'log.dir', 'metadata.log.dir']
/** Properties that differ for each node, so `config` must not set them. */
const ofOneNode = ['node.id', 'broker.id', ...folders]

type Kind = 'number' | 'text' | 'boolean' | 'object' | 'array' | 'function'

const kinds: Record<keyof ClusterOptions, Kind> = {
  brokers: 'number',
  controllers: 'number',
  ports: 'number',
  dataDir: 'text',
  ephemeral: 'boolean',
  racks: 'array',
  config: 'object',
  clusterId: 'text',
  kafkaVersion: 'text',
  apiVersions: 'object',
  security: 'text',
  acls: 'array',
  saslMechanism: 'text',
  topics: 'object',
  seed: 'number',
  log: 'object',
  inspect: 'function',
  keepAlive: 'boolean',
}

function kindOf(value: unknown): string {
  if (typeof value === 'string') return 'text'
  if (Array.isArray(value)) return 'array'
  return value === null ? 'null' : typeof value
}

function unknownOption(name: string): never {
  const names = Object.keys(kinds)
  const closest = nearest(name, names, 2)
  if (closest !== undefined) {
    throw new UserError(`${name}: there is no such option; did you mean ${closest}?`)
  }
  const isKafkas = name.includes('.')
  const hint = isKafkas ? `write config: { '${name}': ... }` : `there are ${names.join(', ')}`
  throw new UserError(`${name}: there is no such option; ${hint}`)
}

/** @throws UserError that names the option */
export function checkOptions(options: ClusterOptions): void {
  if (kindOf(options) !== 'object') {
    throw new UserError(`startCluster(${options}): give an object, such as { brokers: 3 }`)
  }
  for (const [name, value] of Object.entries(options)) {
    const kind = kinds[name as keyof ClusterOptions] ?? unknownOption(name)
    // Loggers may be functions with methods.
    const isFitting = kindOf(value) === kind || (name === 'log' && typeof value === 'function')
    if (value !== undefined && !isFitting) {
      throw new UserError(`${name}: ${JSON.stringify(value)} is not of type ${kind}`)
    }
  }
  const { brokers = 3, controllers = 0, ports = 0, racks = [], log } = options
  checkSecurity(options)
  const isWithin = (count: number, min: number, max: number) =>
    Number.isInteger(count) && count >= min && count <= max
  if (!isWithin(brokers, 1, 100)) throw new UserError(`${brokers} brokers: choose 1 to 100`)
  if (!isWithin(controllers, 0, 100)) {
    throw new UserError(`${controllers} controllers: choose 0 to 100`)
  }
  const portMax = 65_536 - brokers
  if (!isWithin(ports, 0, portMax)) {
    throw new UserError(`ports: ${ports} is not a port; choose 1 to ${portMax}, or 0 for free ones`)
  }
  const strange = racks.find((rack) => typeof rack !== 'string' || rack === '')
  if (strange !== undefined) {
    throw new UserError(
      `racks: ${JSON.stringify(strange)} is not a rack; write names, such as ['a', 'b']`,
    )
  }
  if (log !== undefined && typeof log.child !== 'function') {
    throw new UserError(
      `log: give a pino logger, or streamLogger(process.stderr, { level: 'info' })`,
    )
  }
}

type Part = { id: number; roles: string; listeners: string | undefined }

/** Brokers have the ids 1 to N. Dedicated controllers follow. */
export function layout(options: ClusterOptions): Part[] {
  const { brokers = 3, controllers = 0, ports = 0, security = 'PLAINTEXT' } = options
  const roles = controllers === 0 ? 'broker,controller' : 'broker'
  const port = (index: number) => (ports === 0 ? 0 : ports + index)
  return [
    ...Array.from({ length: brokers }, (_, index) => ({
      id: index + 1,
      roles,
      listeners: `${security}://${host}:${port(index)}`,
    })),
    ...Array.from({ length: controllers }, (_, index) => ({
      id: brokers + index + 1,
      roles: 'controller',
      listeners: undefined,
    })),
  ]
}

const listenerPattern = /^(.*):(\d+)$/

/**
 * The configured listeners apply to the first node. Each further node takes the next port, so that
 * clients find every broker at its own address.
 *
 * @returns undefined if none of them is for a node of this kind
 */
function ownListeners(key: string, { id, roles }: Part, options: ClusterOptions) {
  const { brokers = 3, controllers = 0, config = {} } = options
  const nodes = brokers + controllers
  const controllerNames = String(config['controller.listener.names'] ?? 'CONTROLLER').split(',')
  const isForController = (listener: string) =>
    controllerNames.some((name) => listener.startsWith(`${name.trim()}:`))
  const ports = new Map<string, number>()
  const own = String(config[key])
    .split(',')
    .map((listener) => listener.trim())
    .filter((listener) => roles.includes(isForController(listener) ? 'controller' : 'broker'))
    .map((listener) => {
      const [, address = '', port = ''] = listenerPattern.exec(listener) ?? []
      if (Number(port) === 0 || nodes === 1) return listener
      const host = address.replace(/^.*:\/\//, '')
      const other = ports.get(host)
      if (other !== undefined && Math.abs(other - Number(port)) < nodes) {
        throw new UserError(
          `${key}: each node takes the next port; leave ${nodes} ports between ${other} and ${port}`,
        )
      }
      ports.set(host, Number(port))
      return `${address}:${Number(port) + id - 1}`
    })
  return own.length === 0 ? undefined : own.join(',')
}

/** Whether the configuration names folders that stay when a temporary folder is removed. */
export const namesFolders = ({ config = {} }: ClusterOptions): boolean =>
  folders.some((name) => name in config)

export function configOf(part: Part, folder: string, options: ClusterOptions): NodeConfig {
  const { brokers = 3, controllers = 0, racks = [], config = {} } = options
  const rack = racks[(part.id - 1) % racks.length]
  const own = ofOneNode.find((name) => name in config)
  if (own !== undefined && brokers + controllers > 1) {
    throw new UserError(
      `${own}: each node of the cluster has its own; leave it out, and name a folder as dataDir`,
    )
  }
  const properties = new Map<string, string>([
    ...Object.entries(defaults(brokers)),
    ...(options.acls === undefined ? [] : Object.entries(withAcls)),
    ...['consumer', 'share', 'streams'].flatMap((kind) =>
      Object.entries(quickRebalances(config, kind)),
    ),
    ['process.roles', part.roles],
    ['node.id', String(part.id)],
    ['controller.listener.names', 'CONTROLLER'],
    ['log.dirs', join(folder, `node-${part.id}`)],
    ...(part.listeners === undefined ? [] : [['listeners', part.listeners] as const]),
    ...(rack === undefined ? [] : [['broker.rack', rack] as const]),
    ...Object.entries(config).map(([name, value]) => [name, String(value)] as const),
  ])
  for (const key of ['listeners', 'advertised.listeners'].filter((each) => each in config)) {
    const listeners = ownListeners(key, part, options)
    if (listeners === undefined) properties.delete(key)
    else properties.set(key, listeners)
  }
  return nodeConfig(properties, 'memory')
}

function checkSecurity({ security, saslMechanism }: ClusterOptions): void {
  if (security !== undefined && !securityProtocols.includes(security)) {
    throw new UserError(`security: ${security} is none of ${securityProtocols.join(', ')}`)
  }
  if (saslMechanism === undefined) return
  if (!saslMechanisms.includes(saslMechanism)) {
    throw new UserError(`SASL mechanism ${saslMechanism} is none of ${saslMechanisms.join(', ')}`)
  }
  if (!security?.startsWith('SASL')) {
    throw new UserError(`${saslMechanism} needs the security SASL_SSL or SASL_PLAINTEXT`)
  }
}
