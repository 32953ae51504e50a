/** Gives a broker with ZooKeeper-mode variables its roles and its controller listener. */
import { parseVoter } from '../../runtime/config/config.ts'
import { misconfigured } from '../../runtime/config/config-error.ts'
import { jaasLineOf } from '../../runtime/config/jaas.ts'
import type { Address } from '../../transport/tcp/socket.ts'
import { hostAndPort } from '../../util/ip-addresses.ts'
import {
  commaSeparated,
  configNameOf,
  interBrokerOf,
  type PropertiesDraft,
  protocolAt,
  setIfAbsent,
  takeVariable,
  variableOf,
} from './variables.ts'

const CONTROLLER = 'CONTROLLER'
const CONNECT = 'zookeeper.connect'
const VOTERS = 'controller.quorum.voters'
export const ZOOKEEPER_LOGIN = 'zookeeper.sasl.jaas.config'

export type NamedZooKeeper = {
  variable: string
  /** Kafka's `zookeeper.*`. */
  settings: Map<string, string>
  hasId: boolean
  /** Set if the variables need more replicas than one broker can hold. */
  needs: { variable: string; brokers: number } | undefined
  looksSingle: boolean
}

/** The result of the discovery in ZooKeeper. */
export type Membership = {
  nodeId: number
  clusterId: string
  several?: { controller: Address & { id: number }; brokers: number }
}

export function neededBrokers({ properties, sources }: PropertiesDraft): NamedZooKeeper['needs'] {
  const names = ['offsets.topic.replication.factor', 'default.replication.factor']
  const name = names.find((each) => Number(properties.get(each)) > 1)
  if (name === undefined) return undefined
  return { variable: sources.get(name) ?? name, brokers: Number(properties.get(name)) }
}

/** @returns undefined unless the variables name ZooKeeper, and no roles */
export function takeZooKeeper(draft: PropertiesDraft): NamedZooKeeper | undefined {
  const { left, properties, sources } = draft
  const variable =
    ['KAFKA_ZOOKEEPER_CONNECT', 'KAFKA_CFG_ZOOKEEPER_CONNECT'].find((each) => left.has(each)) ??
    sources.get(CONNECT)
  if (variable === undefined || properties.has('process.roles')) return undefined
  const isUsed = (name: string) => /^zookeeper\.(connect$|set\.acl$|ssl\.)/.test(name)
  const settings = new Map([...properties].filter(([name]) => isUsed(name)))
  for (const name of settings.keys()) for (const map of [properties, sources]) map.delete(name)
  for (const each of [...left.keys()].filter((name) => isUsed(configNameOf(name)))) {
    settings.set(configNameOf(each), takeVariable(draft, each) ?? '')
  }
  const [username, password] = ['USER', 'PASSWORD'].map((of) =>
    takeVariable(draft, `KAFKA_ZOOKEEPER_${of}`),
  )
  if (username && password) {
    const options = new Map(Object.entries({ username, password }))
    const name = 'org.apache.zookeeper.server.auth.DigestLoginModule'
    settings.set(ZOOKEEPER_LOGIN, jaasLineOf({ name, options }))
  }
  return {
    variable,
    settings,
    hasId: properties.has('node.id'),
    needs: neededBrokers(draft),
    looksSingle: properties.get('offsets.topic.replication.factor') === '1',
  }
}

const nameOf = (listener: string): string => listener.replace(/:.*/, '').toUpperCase()

/** @param own - where this node listens as a controller; undefined if it is only a broker */
function takeRole(draft: PropertiesDraft, own: Address | undefined, brokers: number): void {
  const { properties } = draft
  properties.set('process.roles', own ? 'broker,controller' : 'broker')
  const between = commaSeparated(properties.get('listeners')).find(
    (each) => nameOf(each) === interBrokerOf(draft),
  )
  const bound = between?.replace(/^.*\/\/|:\d+$/g, '') ?? ''
  const added = own && {
    listeners: `${bound}:${own.port}`,
    'advertised.listeners': hostAndPort(own),
  }
  for (const key of ['listeners', 'advertised.listeners'] as const) {
    const kept = commaSeparated(properties.get(key)).filter((each) => nameOf(each) !== CONTROLLER)
    const all = [...kept, ...(added ? [`${CONTROLLER}://${added[key]}`] : [])]
    if (all.length > 0) properties.set(key, all.join())
  }
  // Some images set 1 here, and Kafka's 3 would stop the groups of two brokers.
  for (const topic of ['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic']) {
    setIfAbsent(draft, `${topic}.replication.factor`, String(Math.min(3, brokers)))
    if (topic !== 'offsets.topic') setIfAbsent(draft, `${topic}.min.isr`, '1')
  }
}

export function joinController(
  draft: PropertiesDraft,
  { nodeId, several }: Required<Membership>,
): void {
  const { controller, brokers } = several
  draft.properties.set('controller.quorum.bootstrap.servers', hostAndPort(controller))
  takeRole(draft, controller.id === nodeId ? controller : undefined, brokers)
}

/**
 * One line with the voters is enough to replace ZooKeeper.
 *
 * @returns false if there is no such line, or if the variables have a controller listener of their own
 */
export function joinVoters(draft: PropertiesDraft): boolean {
  const { properties } = draft
  const listeners = commaSeparated(properties.get('listeners')).map(nameOf)
  const names = commaSeparated(properties.get('controller.listener.names')?.toUpperCase())
  if (!properties.has(VOTERS) || names.some((name) => listeners.includes(name))) return false
  const voters = commaSeparated(properties.get(VOTERS)).map(parseVoter)
  const id = properties.get('node.id')
  if (id === undefined) {
    const advice = `${variableOf(draft, VOTERS)} needs KAFKA_BROKER_ID; give each broker its own, and the controller the id of this line`
    if (voters.length > 1 || neededBrokers(draft)) misconfigured(advice)
    draft.warnings.push(`this broker is a cluster of its own. If there are several, ${advice}`)
    return false
  }
  const own = voters.find((voter) => String(voter.id) === id)
  takeRole(draft, own, Math.max(voters.length, neededBrokers(draft)?.brokers ?? 1))
  return true
}

/**
 * With ZooKeeper, the controller used the inter-broker listener, so the controller listener gets the same
 * protocol, users and certificates. Call it after the users are set.
 */
export function secureController(draft: PropertiesDraft): void {
  const { properties } = draft
  const MAP = 'listener.security.protocol.map'
  const between = interBrokerOf(draft)
  const names = [...new Set([...commaSeparated(properties.get('listeners')).map(nameOf), between])]
  const pairs = names
    .filter((name) => name !== CONTROLLER)
    .map((name) => `${name}:${protocolAt(draft, name)}`)
  properties.set(MAP, [...pairs, `${CONTROLLER}:${protocolAt(draft, between)}`].join())
  const [from, to] = [`listener.name.${between.toLowerCase()}.`, 'listener.name.controller.']
  for (const name of [...properties.keys()]) if (name.startsWith(to)) properties.delete(name)
  for (const [name, value] of [...properties]) {
    if (name.startsWith(from)) setIfAbsent(draft, name.replace(from, to), value)
  }
  const mechanism = properties.get('sasl.mechanism.inter.broker.protocol')
  setIfAbsent(draft, 'sasl.mechanism.controller.protocol', mechanism)
}
