/**
 * The broker's part in changes of configurations. A broker's own configuration can be changed
 * through that broker only, because it has to validate the change. All other changes are forwarded
 * to the active controller.
 */
import { type ErrorName, KafkaError } from '../../../transport/protocol/errors.ts'
import { isOnlyForFile } from '../../config/broker-config.ts'
import { checkBrokerRules, withValues } from '../../config/broker-rules.ts'
import { type Config, logDirsName } from '../../config/config.ts'
import { configOperations } from '../../config/types.ts'
import { splitList } from '../../config/validation.ts'
import { errorOf } from '../../controller/cluster.ts'
import { resourceTypes } from '../../metadata/apply.ts'
import type { LogDirectory } from '../../ports/partition-log.ts'
import type { Forwarder } from './forwarded.ts'
import { type AlterAnswer, alterSome, type NamedResource } from './split-resources.ts'

export type ConfigForwarder = Forwarder & {
  readonly nodeId: number
  readonly config: Config
  readonly replicas: { directories(): LogDirectory[] }
}

export const ALTER_TIMEOUT_MS = 30_000

type Changed = NamedResource & {
  configs: { name: string; value: string | null; configOperation?: number }[]
}

/** The controller does not know the paths of a broker's directories, so the broker checks them. */
function checkCordoned({ configs }: Changed, { config, replicas }: ConfigForwarder): string | null {
  const name = 'cordoned.log.dirs'
  const change = configs.find((one) => one.name === name)
  const { configOperation = configOperations.set, value = null } = change ?? {}
  const isAppended = configOperation === configOperations.append
  if (value === null || (configOperation !== configOperations.set && !isAppended)) return null
  const kept = isAppended ? config.list(name) : []
  const paths = new Set([...kept, ...splitList(value)])
  if (paths.has('*')) {
    return paths.size > 1 ? `When ${name} is set to *, it must not contain other values` : null
  }
  const known = replicas.directories().map(({ path }) => path)
  // Accept a relative path, too, as the properties file has it.
  known.push(...config.list(logDirsName(config)))
  const unknown = [...paths].filter((path) => !known.includes(path))
  if (unknown.length === 0) return null
  return `Invalid entry in ${name}: ${unknown.join(', ')}. All must be entries of log.dirs`
}

/**
 * The controller does not know the broker's file either. A request that also removes values is left to
 * the controller, since the values below them would apply.
 */
function checkWithFile({ configs }: Changed, { config }: ConfigForwarder): string | null {
  const values = new Map<string, string>()
  for (const { name, value, configOperation } of configs) {
    if (configOperation !== configOperations.set || value === null || isOnlyForFile(name))
      return null
    values.set(name, value)
  }
  const why = brokenRule(withValues(config, values))
  // A default of the cluster may break a rule already. That must not block a throttle, for example.
  return why === brokenRule(config) ? null : why
}

function brokenRule(config: Parameters<typeof checkBrokerRules>[0]): string | null {
  try {
    checkBrokerRules(config)
    return null
  } catch (why) {
    if (why instanceof KafkaError) return why.message
    throw why
  }
}

/** Says why this broker refuses a change, or null if it forwards it. */
function refusal(resource: Changed, host: ConfigForwarder): string | null {
  const { resourceType, resourceName } = resource
  if (resourceTypes.get(resourceType) !== 'broker' || resourceName === '') return null
  if (resourceName === String(host.nodeId))
    return checkCordoned(resource, host) ?? checkWithFile(resource, host)
  return `Unexpected broker id, expected ${host.nodeId}, but received ${resourceName}`
}

/** The same error for every resource in the request. */
export const failedConfigs = (
  { resources }: { resources: readonly NamedResource[] },
  error: ErrorName,
  message: string | null,
): AlterAnswer => ({
  throttleTimeMs: 0,
  responses: resources.map(({ resourceType, resourceName }) => ({
    resourceType,
    resourceName,
    ...errorOf(error, message),
  })),
})

/** @param forward sends the rest of the request; not called if nothing is left */
export const alterThrough = <Q extends { resources: Changed[] }>(
  request: Q,
  host: ConfigForwarder,
  forward: (rest: Q) => Promise<AlterAnswer>,
): Promise<AlterAnswer> =>
  alterSome<Changed, Q>(
    request,
    (resource) => {
      const why = refusal(resource, host)
      return why === null ? undefined : errorOf('INVALID_REQUEST', why)
    },
    forward,
  )
