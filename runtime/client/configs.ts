import { configResourceCodes } from '../../actors/config/types.ts'
import { DescribeConfigs } from '../../transport/messages/32-describe-configs.ts'
import { IncrementalAlterConfigs } from '../../transport/messages/44-incremental-alter-configs.ts'
import { ListConfigResources } from '../../transport/messages/74-list-config-resources.ts'
import { errorCodes, reject } from '../../transport/protocol/errors.ts'
import { chunksOf } from '../../util/lists.ts'
import type { Client, SendTarget } from './client.ts'
import { checkErrorCode } from './failures.ts'

/** An empty name of a broker stands for the defaults of all brokers. */
export type ConfigTarget = { type: keyof typeof configResourceCodes; name: string }

export type ConfigEntry = {
  name: string
  /** Null for passwords. */
  value: string | null
  /** Where the value was set, in Kafka's words: DYNAMIC_TOPIC_CONFIG, DEFAULT_CONFIG and so on. */
  source: string
  isReadOnly: boolean
}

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

const TOPICS_PER_REQUEST = 500

type Changes = ReadonlyMap<string, string | null>

const operationsOf = (changes: Changes) =>
  [...changes].map(([name, value]) => ({
    name,
    value,
    configOperation: value === null ? DELETE : SET,
  }))

/** Only the broker itself can describe or validate its configuration. */
const placeOf = ({ type, name }: ConfigTarget, otherwise?: 'controller'): SendTarget => {
  const node = type.startsWith('broker') && name !== '' ? Number(name) : otherwise
  return node === undefined ? {} : { node }
}

const title = ({ type, name }: ConfigTarget): string =>
  name === '' ? `all ${type}s` : `${type} ${name}`

function askFor(client: Client, resource: ConfigTarget, more = {}) {
  const { type, name } = resource
  const resources = [
    { resourceType: configResourceCodes[type], resourceName: name, configurationKeys: null },
  ]
  return client.retrying(async () => {
    const body = { resources, ...more }
    const { results } = await client.request(DescribeConfigs, body, placeOf(resource))
    const found = results[0] ?? reject('UNKNOWN_SERVER_ERROR', 'an empty response')
    checkErrorCode(found.errorCode, title(resource), found.errorMessage)
    return found.configs.sort((a, b) => (a.name < b.name ? -1 : 1))
  })
}

const sourceOf = (code: number): string => sources[code] ?? 'UNKNOWN'

/** @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION, INVALID_REQUEST for an unknown broker */
export const describeConfigs = async (
  client: Client,
  resource: ConfigTarget,
): Promise<ConfigEntry[]> =>
  (await askFor(client, resource)).map(({ name, value, configSource, readOnly }) => ({
    name,
    value,
    source: sourceOf(configSource),
    isReadOnly: readOnly,
  }))

/** As `describeConfigs`, with the values that each one hides, in the order of their precedence. */
export const configsWithSynonyms = async (
  client: Client,
  resource: ConfigTarget,
  includeDocumentation = false,
) =>
  (await askFor(client, resource, { includeSynonyms: true, includeDocumentation })).map(
    ({ configSource, synonyms, ...config }) => ({
      ...config,
      source: sourceOf(configSource),
      synonyms: synonyms.map((synonym) => ({ ...synonym, source: sourceOf(synonym.source) })),
    }),
  )

export const listResources = (client: Client, type: ConfigTarget['type']): Promise<string[]> =>
  client.retrying(async () => {
    const response = await client.request(ListConfigResources, {
      resourceTypes: [configResourceCodes[type]],
    })
    checkErrorCode(response.errorCode, `the configurations of each ${type}`)
    return response.configResources.map(({ resourceName }) => resourceName)
  })

/** A null value deletes a configuration. @throws KafkaError INVALID_CONFIG */
export async function alterConfigs(
  client: Client,
  resource: ConfigTarget,
  changes: Changes,
): Promise<void> {
  const configs = operationsOf(changes)
  const { type, name: resourceName } = resource
  const body = { resources: [{ resourceType: configResourceCodes[type], resourceName, configs }] }
  const to = placeOf(resource, 'controller')
  await client.retrying(async () => {
    const { responses } = await client.request(IncrementalAlterConfigs, body, to)
    const changed = responses[0] ?? reject('UNKNOWN_SERVER_ERROR', 'an empty response')
    checkErrorCode(changed.errorCode, title(resource), changed.errorMessage)
  })
}

type TopicResult = { errorCode: number; errorMessage: string | null; resourceName: string }

/** Sends a request for each portion of the topics, and leaves out those that do not exist. */
async function forTopics<Result extends TopicResult>(
  client: Client,
  topics: readonly string[],
  ask: (resources: { resourceType: number; resourceName: string }[]) => Promise<Result[]>,
): Promise<Result[]> {
  const all: Result[] = []
  for (const names of chunksOf(topics, TOPICS_PER_REQUEST)) {
    await client.retrying(async () => {
      const results = await ask(
        names.map((name) => ({ resourceType: configResourceCodes.topic, resourceName: name })),
      )
      const found = results.filter(
        (each) => each.errorCode !== errorCodes.UNKNOWN_TOPIC_OR_PARTITION,
      )
      for (const each of found)
        checkErrorCode(each.errorCode, `topic ${each.resourceName}`, each.errorMessage)
      all.push(...found)
    })
  }
  return all
}

export async function topicConfigValues(
  client: Client,
  topics: readonly string[],
  names: string[],
) {
  const results = await forTopics(client, topics, async (named) => {
    const resources = named.map((resource) => ({ ...resource, configurationKeys: names }))
    return (await client.request(DescribeConfigs, { resources })).results
  })
  return new Map(
    results.map(({ resourceName, configs }) => [
      resourceName,
      new Map(configs.map(({ name, value }) => [name, value ?? ''])),
    ]),
  )
}

/** As `alterConfigs`, for many topics. */
export async function alterTopicConfigs(client: Client, changes: ReadonlyMap<string, Changes>) {
  await forTopics(client, [...changes.keys()], async (named) => {
    const resources = named.map((resource) => ({
      ...resource,
      configs: operationsOf(changes.get(resource.resourceName) ?? new Map()),
    }))
    const to = { node: 'controller' } as const
    return (await client.request(IncrementalAlterConfigs, { resources }, to)).responses
  })
}
