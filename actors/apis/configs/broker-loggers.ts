/**
 * The loggers of this node as configurations of type BROKER_LOGGER (KIP-412). DescribeConfigs lists
 * them, and IncrementalAlterConfigs changes their levels. A node does this for its own loggers
 * only.
 */

import type { IncrementalAlterConfigs } from '../../../transport/messages/44-incremental-alter-configs.ts'
import type { Request } from '../../../transport/protocol/api.ts'
import { KafkaError, reject } from '../../../transport/protocol/errors.ts'
import { configSources, type DescribedConfig } from '../../config/describe.ts'
import { configResourceCodes, configOperations as operations } from '../../config/types.ts'
import { errorFields, noError } from '../../controller/cluster.ts'
import type { LogLevels } from '../../ports/logger.ts'
import {
  type AclAction,
  authorize,
  type Requester,
} from '../../security/authorizer/authorization.ts'
import { type AlterConfigsResult, alterSome } from './split-resources.ts'

export const BROKER_LOGGER = configResourceCodes['broker-logger']

export type LoggersHost = {
  readonly nodeId: number
  /** If absent, the node has no loggers whose levels can change. */
  readonly logLevels?: LogLevels
}

const levelNames = ['FATAL', 'ERROR', 'WARN', 'INFO', 'DEBUG', 'TRACE']
const ROOT = 'root'
/** The config type UNKNOWN of DescribeConfigs. */
const UNKNOWN_TYPE = 0

function checkNode(resourceName: string, nodeId: number): void {
  if (!/^[+-]?\d+$/.test(resourceName)) {
    reject('INVALID_REQUEST', `Node id must be an integer, but it is: ${resourceName}`)
  }
  if (Number(resourceName) !== nodeId) {
    reject(
      'INVALID_REQUEST',
      `Unexpected broker id, expected ${nodeId}, but received ${resourceName}`,
    )
  }
}

export function describeLoggers(host: LoggersHost, resourceName: string): DescribedConfig[] {
  if (resourceName === '') reject('INVALID_REQUEST', 'Broker id must not be empty')
  checkNode(resourceName, host.nodeId)
  return Array.from(host.logLevels?.all() ?? [], ([name, value]) => ({
    name,
    value,
    readOnly: false,
    configSource: configSources.dynamicBrokerLogger,
    isSensitive: false,
    synonyms: [],
    configType: UNKNOWN_TYPE,
  }))
}

type Altering = Request<typeof IncrementalAlterConfigs>
type Resource = Altering['resources'][number]
type Change = Resource['configs'][number]

function checkChange({ name, configOperation, value }: Change, levels: LogLevels | undefined) {
  if (configOperation !== operations.set && configOperation !== operations.delete) {
    const operation = ['SET', 'DELETE', 'APPEND', 'SUBTRACT'][configOperation] ?? configOperation
    reject(
      'INVALID_REQUEST',
      `${operation} operation is not allowed for the BROKER_LOGGER resource`,
    )
  }
  if (!levels?.all().has(name)) reject('INVALID_CONFIG', `Logger ${name} does not exist!`)
  if (configOperation === operations.delete) {
    if (name !== ROOT) return
    reject('INVALID_REQUEST', `Removing the log level of the ${ROOT} logger is not allowed`)
  }
  if (!levelNames.includes(value ?? '')) {
    reject(
      'INVALID_CONFIG',
      `Cannot set the log level of ${name} to ${value} as it is not a supported log level. ` +
        `Valid log levels are ${levelNames.join(', ')}`,
    )
  }
}

/** As in Kafka, brokers and controllers require different ACLs. */
type AlterContext = { host: LoggersHost; caller: Requester; action: AclAction }

/** Checks all changes of a resource before it makes the first one. */
function alterLoggers(
  resource: Resource,
  { host, caller, action: right }: AlterContext,
  validateOnly: boolean,
) {
  try {
    authorize(caller, right)
    checkNode(resource.resourceName, host.nodeId)
    for (const change of resource.configs) checkChange(change, host.logLevels)
    if (validateOnly) return noError
    for (const { name, configOperation, value } of resource.configs) {
      if (configOperation === operations.set) host.logLevels?.set(name, value ?? '')
      else host.logLevels?.unset(name)
    }
    return noError
  } catch (error) {
    if (error instanceof KafkaError) return errorFields(error.code, error.message)
    throw error
  }
}

/** @param alterOthers - alters the other resources; not called if there are none */
export const alterWithLoggers = (
  request: Altering,
  context: AlterContext,
  alterOthers: (rest: Altering) => Promise<AlterConfigsResult>,
): Promise<AlterConfigsResult> =>
  alterSome<Resource, Altering>(
    request,
    (resource) =>
      resource.resourceType === BROKER_LOGGER
        ? alterLoggers(resource, context, request.validateOnly)
        : undefined,
    alterOthers,
  )
