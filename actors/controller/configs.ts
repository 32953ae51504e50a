/**
 * Changes the configurations of topics, brokers and groups (KIP-226, 339). The changes of one
 * resource succeed or fail together, and all values that it would then have are validated together.
 */

import { match } from 'ts-pattern'
import type { AlterConfigs } from '../../transport/messages/33-alter-configs.ts'
import type { IncrementalAlterConfigs } from '../../transport/messages/44-incremental-alter-configs.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { errorCodes, KafkaError, reject } from '../../transport/protocol/errors.ts'
import { STRING_BYTES_MAX } from '../../transport/protocol/reader.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { duplicatesIn } from '../../util/duplicates.ts'
import { isOnlyForFile, validateBrokerConfigs } from '../config/broker-config.ts'
import {
  brokerConfigDefinition,
  clientMetricsDefinitions,
  groupDefinitions,
  overriddenBy,
  topicConfigDefinition,
} from '../config/definitions.ts'
import { validateClientMetrics, validateGroupConfigs } from '../config/group-config.ts'
import { RESERVED_IDS_PREFIX } from '../config/reserved-ids.ts'
import { inheritedTopicConfig, validateTopicConfigs } from '../config/topic-config.ts'
import {
  type ConfigDefinition,
  type ConfigResource,
  configOperations as operations,
} from '../config/types.ts'
import { splitList } from '../config/validation.ts'
import { resourceTypes } from '../metadata/apply.ts'
import { MIN_ISR } from '../metadata/elr-version.ts'
import { isValidTopicName } from '../metadata/topic-names.ts'
import { type ClusterState, type Decision, noSuchTopic } from './cluster.ts'
import { checkCordonedLogDirs } from './cordoned.ts'
import { checkMinIsrChange, clearingRecords } from './min-isr.ts'
import { checkStorable } from './zk-storable.ts'

type Resource = { resourceType: number; resourceName: string }
type Altered = Response<typeof AlterConfigs>['responses']
type Values = ReadonlyMap<string, string>
type AlterRequest<R> = {
  resources: readonly R[]
  validateOnly: boolean
  /** A broker forwarded the request, and has checked the values for its own directories. */
  isForwarded: boolean
}

/** If a resource is rejected, its error is in the response. The function does not throw for it. */
export function incrementalAlterConfigs(
  cluster: ClusterState,
  request: AlterRequest<Request<typeof IncrementalAlterConfigs>['resources'][number]>,
): Decision<Altered> {
  return alterAll(cluster, request, (of, before, { configs }) => {
    checkNamedOnce(configs)
    const after = new Map(before)
    for (const { name, configOperation, value } of configs) {
      const next = valueAfter(cluster, of, name, before.get(name), configOperation, value)
      if (next === undefined) after.delete(name)
      else after.set(name, next)
    }
    return { after, touched: configs.map(({ name }) => name) }
  })
}

/** Properties that the request does not name return to their defaults. Reserved schema ids stay. */
export function legacyAlterConfigs(
  cluster: ClusterState,
  request: AlterRequest<Request<typeof AlterConfigs>['resources'][number]>,
): Decision<Altered> {
  return alterAll(cluster, request, (_, before, { configs }) => {
    checkNamedOnce(configs)
    const after = new Map<string, string>()
    for (const { name, value } of configs) {
      after.set(name, value ?? reject('INVALID_REQUEST', `Null value not supported for : ${name}`))
    }
    const touched = [...after.keys()]
    for (const [name, value] of before) {
      if (!name.startsWith(RESERVED_IDS_PREFIX)) touched.push(name)
      else if (!after.has(name)) after.set(name, value)
    }
    return { after, touched }
  })
}

function checkNamedOnce(configs: readonly { name: string }[]): void {
  if (duplicatesIn(configs.map(({ name }) => name)).size > 0) {
    reject('INVALID_REQUEST', 'Error due to duplicate config keys')
  }
}

type Change = { after: Values; touched: string[] }

function alterAll<R extends Resource>(
  cluster: ClusterState,
  { resources, validateOnly, isForwarded }: AlterRequest<R>,
  change: (of: ConfigResource, before: Values, request: R) => Change,
): Decision<Altered> {
  const records: MetadataRecord[] = []
  const repeated = duplicatesIn(resources.map(resourceKey))
  const response = resources.map((request) => {
    const { resourceType, resourceName } = request
    try {
      if (repeated.has(resourceKey(request))) {
        reject('INVALID_REQUEST', 'Each resource must appear at most once.')
      }
      const of = resourceOf(request)
      const before = cluster.image.configs(of)
      const { after, touched } = change(of, before, request)
      if (touched.includes(MIN_ISR)) checkMinIsrChange(cluster.image, of, after.get(MIN_ISR))
      validate(cluster, of, withoutInherited(of, after, new Set(touched)))
      if (of.type === 'broker') checkCordonedLogDirs(cluster, { before, after, isForwarded })
      checkExists(cluster, of)
      const changed = changes(request, of, before, after, touched)
      checkStorable(cluster, changed)
      if (!validateOnly) records.push(...changed)
      return { resourceType, resourceName, errorCode: errorCodes.NONE, errorMessage: null }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      const { code, message: errorMessage } = error
      return { resourceType, resourceName, errorCode: errorCodes[code], errorMessage }
    }
  })
  return { records: [...records, ...clearingRecords(cluster.image, records)], response }
}

/**
 * Skips the validation of untouched values that are invalid today, so that they do not block other changes.
 * Examples are a config that Kafka 4.4 has removed, such as `message.format.version`, one that Samsa reads
 * only from a broker's file, and listener settings that earlier releases accepted.
 */
function withoutInherited(of: ConfigResource, values: Values, touched: Set<string>): Values {
  const isChecked = (name: string) =>
    of.type === 'broker' ? !isOnlyForFile(name) && !overriddenBy(name) : definitionOf(of, name)
  return new Map([...values].filter(([name]) => touched.has(name) || isChecked(name)))
}

const resourceKey = ({ resourceType, resourceName }: Resource): string =>
  `${resourceType} ${resourceName}`

/** An unchanged broker config gets a record, too: it makes the broker reload its key stores. */
function changes(
  { resourceType, resourceName }: Resource,
  of: ConfigResource,
  before: Values,
  after: Values,
  touched: readonly string[],
): MetadataRecord[] {
  return [...new Set(touched)].flatMap((name): MetadataRecord[] => {
    const value = after.get(name) ?? null
    const same = value === (before.get(name) ?? null)
    if (same && (of.type !== 'broker' || value === null)) return []
    return [{ type: 'ConfigRecord', resourceType, resourceName, name, value }]
  })
}

/** @throws KafkaError if the name is invalid, or if this type has no configuration */
function resourceOf({ resourceType, resourceName }: Resource): ConfigResource {
  const type =
    resourceTypes.get(resourceType) ??
    reject('INVALID_REQUEST', `Unknown resource type ${resourceType}`)
  if (type !== 'broker' && resourceName === '') {
    reject('INVALID_REQUEST', `Default ${type} resources are not allowed.`)
  }
  if (type === 'topic' && !isValidTopicName(resourceName)) {
    reject('INVALID_TOPIC_EXCEPTION', `Topic name is invalid: '${resourceName}'`)
  }
  if (type === 'broker' && !/^\d*$/.test(resourceName)) {
    reject('INVALID_REQUEST', `Node id must be an integer, but it is: ${resourceName}`)
  }
  return { type, name: resourceName }
}

/**
 * Called last, as in Kafka: an invalid value is reported even if the resource does not exist.
 *
 * @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION, BROKER_ID_NOT_REGISTERED
 */
function checkExists({ image }: ClusterState, { type, name }: ConfigResource): void {
  if (type === 'topic' && image.topicByName(name) === undefined) {
    reject('UNKNOWN_TOPIC_OR_PARTITION', noSuchTopic(name))
  }
  if (type !== 'broker' || name === '') return
  if (!image.brokers().has(Number(name)) && !image.controllers().has(Number(name))) {
    reject('BROKER_ID_NOT_REGISTERED', `No such broker or controller: ${name} is not registered`)
  }
}

function definitionOf({ type }: ConfigResource, name: string): ConfigDefinition | undefined {
  return match(type)
    .with('topic', () => topicConfigDefinition(name))
    .with('broker', () => brokerConfigDefinition(name))
    .with('group', () => groupDefinitions.get(name))
    .with('client-metrics', () => clientMetricsDefinitions.get(name))
    .exhaustive()
}

/** Returns the value after one operation, or undefined if it is no longer set. */
function valueAfter(
  cluster: ClusterState,
  of: ConfigResource,
  name: string,
  before: string | undefined,
  operation: number,
  value: string | null,
): string | undefined {
  if (operation === operations.delete) return undefined
  const given = value ?? reject('INVALID_REQUEST', `Null value not supported for : ${name}`)
  if (operation === operations.set) return given
  if (operation !== operations.append && operation !== operations.subtract) {
    reject('UNKNOWN_SERVER_ERROR', `Unknown operation type ${operation}`) // as Kafka
  }
  const definition = definitionOf(of, name)
  if (definition?.type !== 'list') {
    reject(
      'INVALID_CONFIG',
      `Can't append to or subtract from key ${name} because its type is not LIST.`,
    )
  }
  const items = splitList(before ?? initial(cluster, of, definition) ?? '')
  const named = splitList(given)
  const [present, mentioned] = [new Set(items), new Set(named)]
  const next =
    operation === operations.append
      ? [...items, ...named.filter((item) => !present.has(item))]
      : items.filter((item) => !mentioned.has(item))
  return next.join(',')
}

/** The value of a list that the resource has not set itself. */
const initial = (
  { config }: ClusterState,
  { type }: ConfigResource,
  { name, defaultValue }: ConfigDefinition,
) => (type === 'topic' ? inheritedTopicConfig(config, name) : defaultValue)

/** @throws KafkaError INVALID_CONFIG; INVALID_REQUEST for brokers and client metrics */
function validate(cluster: ClusterState, of: ConfigResource, after: Values): void {
  const { config } = cluster
  for (const [name, value] of after) {
    // By appending, a list can become longer than a value in a request can be.
    if (Buffer.byteLength(value) > STRING_BYTES_MAX) {
      reject(
        'INVALID_CONFIG',
        `The configuration value of ${name} exceeds the maximum value size of ${STRING_BYTES_MAX} bytes.`,
      )
    }
  }
  match(of.type)
    .with('topic', () =>
      validateTopicConfigs(config, after, cluster.image.zkMigrationState() === 'migration'),
    )
    .with('broker', () => validateBrokerConfigs(after, of.name === '', config))
    .with('group', () => validateGroupConfigs(config, after))
    .with('client-metrics', () => validateClientMetrics(after))
    .exhaustive()
}
