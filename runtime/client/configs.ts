/** Reads and changes the configurations of topics, brokers, groups and subscriptions to client metrics. */
import { refuse } from '../../transport/protocol/errors.ts'
import { DescribeConfigs } from '../../transport/schemas/32-describe-configs.ts'
import { IncrementalAlterConfigs } from '../../transport/schemas/44-incremental-alter-configs.ts'
import type { Client, To } from './client.ts'
import { check } from './failures.ts'

/** An empty name of a broker stands for the defaults of all brokers. */
export type Resource = { type: 'topic' | 'broker' | 'group' | 'client-metrics'; name: string }

export type ConfigEntry = {
  name: string
  /** Null for passwords, which brokers do not tell. */
  value: string | null
  /** Where the value was set, in Kafka's words: DYNAMIC_TOPIC_CONFIG, DEFAULT_CONFIG and so on. */
  source: string
  isReadOnly: boolean
}

const types = { topic: 2, broker: 4, group: 32, 'client-metrics': 16 }

const sources = [
  'UNKNOWN',
  'DYNAMIC_TOPIC_CONFIG',
  'DYNAMIC_BROKER_CONFIG',
  'DYNAMIC_DEFAULT_BROKER_CONFIG',
  'STATIC_BROKER_CONFIG',
  'DEFAULT_CONFIG',
  'DYNAMIC_BROKER_LOGGER_CONFIG',
  'DYNAMIC_CLIENT_METRICS_CONFIG',
  'DYNAMIC_GROUP_CONFIG',
]

const SET = 0
const DELETE = 1

/** A broker knows its own configuration, and only it can check a change. */
const placeOf = ({ type, name }: Resource, otherwise?: 'controller'): To => {
  const node = type === 'broker' && name !== '' ? Number(name) : otherwise
  return node === undefined ? {} : { node }
}

const title = ({ type, name }: Resource): string =>
  name === '' ? `all ${type}s` : `${type} ${name}`

/** @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION, INVALID_REQUEST for an unknown broker */
export function describeConfigs(client: Client, resource: Resource): Promise<ConfigEntry[]> {
  const { type, name } = resource
  const body = {
    resources: [{ resourceType: types[type], resourceName: name, configurationKeys: null }],
  }
  return client.retrying(async () => {
    const { results } = await client.request(DescribeConfigs, body, placeOf(resource))
    const found = results[0] ?? refuse('UNKNOWN_SERVER_ERROR', 'an empty answer')
    check(found.errorCode, title(resource), found.errorMessage)
    return found.configs
      .map((config) => ({
        name: config.name,
        value: config.value,
        source: sources[config.configSource] ?? 'UNKNOWN',
        isReadOnly: config.readOnly,
      }))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  })
}

/**
 * Sets configurations, and deletes those whose new value is null. The others stay.
 *
 * @throws KafkaError INVALID_CONFIG
 */
export async function alterConfigs(
  client: Client,
  resource: Resource,
  changes: ReadonlyMap<string, string | null>,
): Promise<void> {
  const configs = [...changes].map(([name, value]) => ({
    name,
    value,
    configOperation: value === null ? DELETE : SET,
  }))
  const { type, name: resourceName } = resource
  const body = { resources: [{ resourceType: types[type], resourceName, configs }] }
  const to = placeOf(resource, 'controller')
  await client.retrying(async () => {
    const { responses } = await client.request(IncrementalAlterConfigs, body, to)
    const changed = responses[0] ?? refuse('UNKNOWN_SERVER_ERROR', 'an empty answer')
    check(changed.errorCode, title(resource), changed.errorMessage)
  })
}
