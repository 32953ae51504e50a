/** Turns the options of an embedded cluster into the configuration of each of its nodes. */
import { STANDARD_AUTHORIZER } from '../../runtime/config/authorizer.ts'
import { nodeConfig } from '../../runtime/config/config.ts'
import { isNearMiss } from '../../runtime/config/near-miss.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { UserError } from '../../util/user-error.ts'
import { nodeDir } from '../data-directory/node-list.ts'
import type { ClusterOptions } from './start-options.ts'

export type { ClusterOptions }

const HOST = '127.0.0.1'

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

const dirs = ['log.dirs', 'log.dir', 'metadata.log.dir']
const ids = ['node.id', 'broker.id']

/** In a directory that is kept, a single node lies in `node-1` whatever its id, as in earlier releases. */
const isSingleAndKept = ({ brokers = 3, controllers = 0, dataDir }: ClusterOptions) =>
  brokers + controllers === 1 && dataDir !== undefined

/** The node's own check rejects an id that is no number. */
function givenIdOf({ config = {} }: ClusterOptions): number {
  const given = String(config['node.id'] ?? config['broker.id']).trim()
  return /^\+?[0-9]+$/.test(given) ? Number(given) : 1
}

/** `node.id` in `config` is the id of the first node. */
export const firstIdOf = (options: ClusterOptions): number =>
  isSingleAndKept(options) ? 1 : givenIdOf(options)

type Part = { id: number; roles: string; listeners: string | undefined }

/** The brokers come first, and dedicated controllers follow. */
export function clusterLayout(options: ClusterOptions, controllerIds: readonly number[]): Part[] {
  const { brokers = 3, controllers = 0, ports = 0, security = 'PLAINTEXT' } = options
  const roles = controllers === 0 ? 'broker,controller' : 'broker'
  const port = (index: number) => (ports === 0 ? 0 : ports + index)
  return [
    ...Array.from({ length: brokers }, (_, index) => ({
      id: firstIdOf(options) + index,
      roles,
      listeners: `${security}://${HOST}:${port(index)}`,
    })),
    ...controllerIds.map((id) => partOf(id, 'controller', options)),
  ]
}

/** A node with one role. A broker listens on a free port. */
export function partOf(id: number, roles: 'broker' | 'controller', options: ClusterOptions): Part {
  if (firstIdOf(options) !== givenIdOf(options)) {
    throw new UserError(
      'node.id: a single node with its own id cannot get others beside it in dataDir; start two nodes, or leave out node.id or dataDir',
    )
  }
  const { security = 'PLAINTEXT' } = options
  return { id, roles, listeners: roles === 'broker' ? `${security}://${HOST}:0` : undefined }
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
      return `${address}:${Number(port) + id - firstIdOf(options)}`
    })
  return own.length === 0 ? undefined : own.join(',')
}

/** Whether the configuration names directories that stay when a temporary directory is removed. */
export const namesLogDirs = ({ config = {} }: ClusterOptions): boolean =>
  dirs.some((name) => name in config)

export function embeddedConfigOf(part: Part, dataDir: string, options: ClusterOptions): NodeConfig {
  const { brokers = 3, controllers = 0, racks = [], config = {} } = options
  const index = part.id - firstIdOf(options)
  const rack = racks[index % racks.length]
  const own = dirs.find((name) => name in config)
  if (own !== undefined && (brokers + controllers > 1 || index !== 0)) {
    throw new UserError(
      `${own}: each node of the cluster has its own; leave it out, and name a directory as dataDir`,
    )
  }
  const isKept = options.dataDir !== undefined || own !== undefined
  const properties = new Map<string, string>([
    ...Object.entries(defaults(brokers)),
    ...(isKept ? [] : [['log.flush.before.commit', 'false'] as const]),
    ...(options.acls === undefined ? [] : Object.entries(withAcls)),
    ...['consumer', 'share', 'streams'].flatMap((kind) =>
      Object.entries(quickRebalances(config, kind)),
    ),
    ['process.roles', part.roles],
    ['node.id', String(config['broker.id'] ?? part.id)],
    ['controller.listener.names', 'CONTROLLER'],
    ['log.dirs', nodeDir(dataDir, part.id)],
    ...(part.listeners === undefined ? [] : [['listeners', part.listeners] as const]),
    ...(rack === undefined ? [] : [['broker.rack', rack] as const]),
    ...Object.entries(config).map(([name, value]) => [name, String(value)] as const),
  ])
  if (index !== 0) for (const name of ids) properties.set(name, String(part.id))
  for (const key of ['listeners', 'advertised.listeners'].filter((each) => each in config)) {
    const listeners = ownListeners(key, part, options)
    if (listeners === undefined) properties.delete(key)
    else properties.set(key, listeners)
  }
  const node = nodeConfig(properties, 'memory')
  checkSpelling(node)
  checkSecurity(node, options)
  return node
}

/**
 * Kafka only warns of unknown names, which plug-ins may use. A test would miss the warning, so reject a name
 * that is clearly misspelt.
 */
function checkSpelling({ warnings }: NodeConfig): void {
  for (const warning of warnings) {
    const [, name = '', meant] =
      /^(.*): unknown configuration; did you mean (.*)\?$/.exec(warning) ?? []
    if (meant && isNearMiss(name, meant, { onlyTypos: true })) throw new UserError(warning)
  }
}

/** Listeners in `config` replace the one that `security` would open. */
function checkSecurity({ listeners }: NodeConfig, { security }: ClusterOptions): void {
  const { broker, protocols } = listeners
  if (security === undefined || broker.length === 0) return
  if (broker.some(({ name }) => protocols.get(name) === security)) return
  throw new UserError(
    `security: none of the listeners in config uses ${security}; write ${security}://host:port there, or leave security out`,
  )
}
