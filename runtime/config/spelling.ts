import {
  authorizerDefinitions,
  brokerDefinitions,
  groupDefinitions,
  nodeConfigDefinition,
  samsaDefinitions,
  topicConfigDefinition,
} from '../../actors/config/definitions.ts'
import { configEffectOf } from '../../actors/config/effects.ts'
import { editDistance, nearestName } from '../../util/edit-distance.ts'
import { isNearMiss, plainName } from './near-miss.ts'

/** The prefix that limits a configuration to one listener, or to one of its mechanisms. */
export const ofOneListener = /^listener\.name\.[^.]+\.((plain|scram-sha-\d+|oauthbearer)\.)?/

/** Kafka 4 has removed these, but old files still contain them. */
const removed = [
  'auto.include.jmx.reporter',
  'broker.id.generation.enable',
  'control.plane.listener.name',
  'controlled.shutdown.max.retries',
  'controlled.shutdown.retry.backoff.ms',
  'delegation.token.master.key',
  'inter.broker.protocol.version',
  'log.message.downconversion.enable',
  'log.message.format.version',
  'log.message.timestamp.difference.max.ms',
  'offsets.commit.required.acks',
  'reserved.broker.max.id',
]

export const isRemoved = (name: string): boolean => removed.includes(name)

/** Prefixes of names that Helm charts write for other programs, each with the configuration that it accompanies. */
const companions = Object.entries({
  // The class of a plug-in has a warning of its own.
  'cruise.control.metrics.': 'metric.reporters',
  'prometheus.metrics.reporter.': 'metric.reporters',
  'client.quota.callback.static.': 'client.quota.callback.class',
  // Bitnami's directory for log4j. Alone, it is more likely a misspelt directory for the data.
  'logs.dir.': 'log.dir',
})

export const isCompanion = (name: string, properties: ReadonlyMap<string, string>): boolean =>
  companions.some(([prefix, of]) => `${name}.`.startsWith(prefix) && properties.has(of))

const knownNames = (): string[] => [
  ...brokerDefinitions.keys(),
  ...samsaDefinitions.keys(),
  ...authorizerDefinitions.keys(),
]

/** @returns undefined if no name is similar enough */
export function closestName(name: string): string | undefined {
  const ofResource = topicConfigDefinition(name) ?? groupDefinitions.get(name)
  if (ofResource?.brokerSynonym) return ofResource.brokerSynonym
  const meant = plainName(name)
  return nearestName(meant, knownNames(), Math.min(3, Math.floor(meant.length / 3)))
}

const ofSecurity =
  /^(ssl|sasl|security|authorizer|principal|super|allow|delegation)\.|reauth|^(nats|console)\.(user|password|token|creds|tls|sender)/
/** By default, a node listens without security on all addresses. */
const ofListeners = /^listeners$|\.listener\.names?$|protocol\.map$/
const ofRecords =
  /retention|cleanup\.policy|compaction\.lag|replication\.factor|insync|min\.isr|^unclean|^replica\.lag|^broker\.rack|^delete\.topic|log\.dirs?$/
/** They have no effect, but a value that would keep out clients stops the start. */
const ofPlugIns = /\.class$|^ssl\.trustmanager\./

const protects = (name: string): boolean =>
  [ofSecurity, ofListeners, ofRecords].some((pattern) => pattern.test(name)) &&
  // The JAAS line works only with the prefix of a listener.
  (configEffectOf(name).effect === 'works' || ofPlugIns.test(name) || name === 'sasl.jaas.config')

/** Names that people shorten so much that they are no typos. */
const shortened = new Map([
  ['authorizer', 'authorizer.class.name'],
  ['min.isr', 'min.insync.replicas'],
  ['replication.factor', 'default.replication.factor'],
])

function generalMeantBy(name: string): string | undefined {
  const given = plainName(name).replace(/\breplicas?\.factor$/, 'replication.factor')
  if (shortened.has(given)) return shortened.get(given)
  // Bitnami's image and chart have these names.
  if (/^logs\.dirs?$/.test(given)) return undefined
  const near = knownNames().filter((meant) => protects(meant) && isNearMiss(given, meant))
  if (near.length > 0) return nearestName(given, near, Number.POSITIVE_INFINITY)
  // Units that Kafka does not have, such as log.retention.days.
  if (/^(log|offsets)\.retention(\.|$)/.test(given))
    return `${given.split('.')[0]}.retention.minutes`
  // The names that topics have for a broker's configurations, such as retention.ms.
  const synonym = topicConfigDefinition(given)?.brokerSynonym
  return synonym && protects(synonym) ? synonym : undefined
}

/** A corrected name with the old value would keep records for a much shorter time. */
export const unitAdvice = (name: string): string =>
  /retention.(days?|weeks?|months?|years?)$/i.test(name) ? ' Convert the value to that unit' : ''

/** @returns the configuration for security, retention or replication that an unknown name nearly is */
export function protectionMeantBy(name: string): string | undefined {
  const [prefix = ''] = ofOneListener.exec(name) ?? []
  const general = name.slice(prefix.length)
  if (nodeConfigDefinition(general) !== undefined || isRemoved(general)) return undefined
  const isProtecting = (key: string) => nodeConfigDefinition(key) !== undefined && protects(key)
  // After listener.name.ssl., the second ssl is easily left out.
  const meant =
    prefix && isProtecting(`ssl.${general}`) ? `ssl.${general}` : generalMeantBy(general)
  if (meant !== undefined) return prefix + meant
  const [, start = '', rest = ''] = /^([^.]+\.[^.]+)\.(.+)$/.exec(name) ?? []
  const corrected = `listener.name.${rest}`
  const hasWrongPrefix = editDistance(plainName(start), 'listener.name') <= 2
  return hasWrongPrefix && isProtecting(corrected.replace(ofOneListener, ''))
    ? corrected
    : undefined
}
