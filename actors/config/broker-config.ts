/**
 * Checks dynamic configurations of brokers (KIP-226): which may be set, for one broker or for all.
 *
 * Errors are INVALID_REQUEST, unlike those for topics. Unknown names are accepted, since plug-ins
 * may know them.
 */

import { KafkaError, reject } from '../../transport/protocol/errors.ts'
import { checkBrokerRules, withValues } from './broker-rules.ts'
import type { Config } from './config.ts'
import { brokerConfigDefinition, overriddenBy, samsaDefinitions } from './definitions.ts'
import { layeredConfig } from './layered-config.ts'
import { AS_KAFKA_3, withOlderBound } from './of-kafka-3.ts'
import type { ConfigDefinition } from './types.ts'
import { checkedValue, holdsPrivateKey } from './validation.ts'

const definitionOf = (name: string) => brokerConfigDefinition(name) ?? samsaDefinitions.get(name)

/** Nodes read these only at startup. Kafka can change most of them at run time. */
const boundAtStart =
  /^(listeners|listener\.security\.protocol\.map|config\.providers|listener\.name\.[^.]+\.(.+\.)?sasl\..+)$/
/** Kafka rejects dynamic values for these, too: they control authentication and principals. */
const ofAuthentication =
  /^listener\.name\..+\.(ssl\.client\.auth|ssl\.principal\.mapping\.rules|principal\.builder\.class|connections\.max\.reauth\.ms)$/

const isBound = (name: string): boolean => boundAtStart.test(name) || ofAuthentication.test(name)

/** Kafka may have stored such a configuration for a broker, but Samsa takes it only from the file. */
export function isOnlyForFile(name: string): boolean {
  const mode = definitionOf(name)?.mode
  return mode === 'read-only' || mode === 'internal' || isBound(name)
}

function asInvalidRequest(check: () => void): void {
  try {
    check()
  } catch (error) {
    throw error instanceof KafkaError ? new KafkaError('INVALID_REQUEST', error.message) : error
  }
}

/**
 * Checks the rules between several configurations. The controller does not know the files of the
 * brokers, so it rejects only values that match neither this node's file nor Kafka's defaults.
 */
function checkTogether(values: ReadonlyMap<string, string>, config: Config): void {
  try {
    checkBrokerRules(withValues(layeredConfig(new Map()), values))
  } catch {
    checkBrokerRules(withValues(config, values))
  }
}

const CONNECTION_RATE = 'max.connection.creation.rate'

/** Whether it must be set per broker. Of a listener's settings, only limits may be cluster-wide. */
function isOfOneListener(name: string): boolean {
  const overridden = overriddenBy(name)
  const limits = ['max.connections', CONNECTION_RATE, 'num.network.threads']
  return overridden !== undefined && !limits.includes(overridden)
}

/**
 * @param values - all values that the resource would have
 * @param clusterWide - whether they apply to all brokers (resource name '') instead of one
 * @param config - the configuration below them
 * @throws KafkaError INVALID_REQUEST
 */
export function validateBrokerConfigs(
  values: ReadonlyMap<string, string>,
  clusterWide: boolean,
  config: Config,
): void {
  const definitions = [...values.keys()].flatMap((name) => definitionOf(name) ?? [])
  const names = (modes: ConfigDefinition['mode'][]) =>
    definitions.filter(({ mode }) => modes.includes(mode)).map(({ name }) => name)
  const fixed = names(['read-only', 'internal'])
  if (fixed.length > 0) {
    reject('INVALID_REQUEST', `Cannot update these configs dynamically: [${fixed.join(', ')}]`)
  }
  const single = clusterWide
    ? [...names(['per-broker']), ...[...values.keys()].filter(isOfOneListener)]
    : []
  if (single.length > 0) {
    reject('INVALID_REQUEST', `[${single.join(', ')}] can be set for one broker only; name its id`)
  }
  const bound = [...values.keys()].filter(isBound)
  if (bound.length > 0) {
    reject(
      'INVALID_REQUEST',
      `[${bound.join(', ')}] change when a broker starts: write them to its file, and restart it`,
    )
  }
  const stores = [...values.keys()].filter((name) => /^ssl\.(key\.|keystore|truststore)/.test(name))
  if (stores.length > 0) {
    reject(
      'INVALID_REQUEST',
      `[${stores.join(', ')}] can be dynamically updated only per-listener, as listener.name.NAME.${stores[0]}`,
    )
  }
  const rates = [...values.keys()].filter((name) => name.endsWith(CONNECTION_RATE))
  const closed = ['max.connections', ...rates].find(
    (name) => values.has(name) && Number(values.get(name)) <= 0,
  )
  if (closed !== undefined) {
    reject(
      'INVALID_REQUEST',
      `Invalid ${closed} ${values.get(closed)}: no client could connect to change it back`,
    )
  }
  asInvalidRequest(() => {
    for (const [name, value] of values) {
      const definition = definitionOf(overriddenBy(name) ?? name)
      if (definition === undefined) continue
      if (definition.type !== 'password' && holdsPrivateKey(value)) {
        reject(
          'INVALID_REQUEST',
          `${name}: the value is a private key; save it in a file, and name that file here`,
        )
      }
      checkedValue(withOlderBound(definition, config.bool(AS_KAFKA_3)), value)
    }
    checkTogether(values, config)
  })
}
