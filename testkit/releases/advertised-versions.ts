/**
 * Makes brokers advertise the APIs of an older Kafka release, or fewer versions of single APIs. Other
 * requests close the connection, as in Kafka. Requests between nodes are not affected.
 */

import { FIRST_OWN_KEY } from '../../actors/apis/18-api-versions.ts'
import { AS_KAFKA_3 } from '../../actors/config/of-kafka-3.ts'
import { ELR_FEATURE } from '../../actors/metadata/elr-version.ts'
import type { Features } from '../../actors/metadata/features.ts'
import { type HandlerTable, handlerTable } from '../../actors/requests/dispatch.ts'
import type { Handler, ResponseOrNone, VersionRange } from '../../actors/requests/handler.ts'
import { ApiVersions } from '../../transport/messages/18-api-versions.ts'
import type { Api, Response } from '../../transport/protocol/api.ts'
import { UserError } from '../../util/user-error.ts'
import type { ApiName } from './api-name.ts'
import { commonVersions, type Release, releaseOf } from './release.ts'
import { withRemovedVersions } from './removed-versions.ts'
import type { ReleaseName } from './table.ts'

/** The highest version of an API, a range of versions, or false to remove the API. */
export type ApiLimits = Partial<Record<ApiName, number | readonly [number, number] | false>>

type VersionOptions = {
  kafkaVersion?: ReleaseName | undefined
  apiVersions?: ApiLimits | undefined
}

/**
 * @returns a function that narrows the table of a listener
 * @throws UserError if there is no such release
 */
export function advertisedVersions({ kafkaVersion = '4.4', apiVersions = {} }: VersionOptions) {
  const release = releaseOf(kafkaVersion)
  return <Host extends Features>(table: HandlerTable<Host>) => narrowed(table, release, apiVersions)
}

/** Other features show only in ApiVersions, but ELR changes what happens after a failure. */
export const featuresToFormat = (kafkaVersion: ReleaseName = '4.4'): string[] =>
  releaseOf(kafkaVersion).features.has(ELR_FEATURE) ? [] : [`${ELR_FEATURE}=0`]

function narrowed<Host extends Features>(
  table: HandlerTable<Host>,
  release: Release,
  limits: ApiLimits,
): HandlerTable<Host> {
  const apis = new Map<number, VersionRange>()
  /** The lowest versions, where they are below those of Kafka 4. */
  const restored = new Map<number, number>()
  const available: Handler<Host>[] = []
  for (const current of table.values()) {
    const { key, name } = current.api
    const handler = release.apis.get(key)?.[0] === 0 ? withRemovedVersions(current) : current
    if (handler !== current) restored.set(key, handler.versions[0])
    const limit = limits[name as ApiName]
    // Only Samsa's own client sees Samsa's own APIs, so they stay.
    const ofRelease = key >= FIRST_OWN_KEY ? handler.versions : release.apis.get(key)
    const both = commonVersions(handler.versions, ofRelease)
    if (limit === false || ofRelease === undefined || both === undefined) continue
    const wanted = typeof limit === 'number' ? ([0, limit] as const) : (limit ?? ofRelease)
    const allowed = commonVersions(wanted, ofRelease)
    const versions = commonVersions(both, allowed)
    if (versions === undefined || allowed === undefined) {
      throw new UserError(`apiVersions: ${name}: choose from versions ${both[0]} to ${both[1]}`)
    }
    apis.set(key, allowed)
    available.push(
      handler.api === ApiVersions
        ? {
            ...handler,
            versions,
            handle: (...of) => asRelease(handler.handle(...of), { ...release, apis }, restored),
          }
        : { ...handler, versions },
    )
  }
  return handlerTable(available)
}

type ApiVersionsResponse = Response<typeof ApiVersions>
type Later = ResponseOrNone<Api> | Promise<ResponseOrNone<Api>>

/** The response to an ApiVersions request, as a broker of this release gives it. */
function asRelease(response: Later, release: Release, restored: Map<number, number>): Later {
  if (response instanceof Promise)
    return response.then((given) => asRelease(given, release, restored))
  const { apiKeys, supportedFeatures, finalizedFeatures, ...rest } = response as ApiVersionsResponse
  return {
    ...rest,
    apiKeys: apiKeys.flatMap(({ apiKey, minVersion, maxVersion }) => {
      const lowest = restored.get(apiKey) ?? minVersion
      const versions = commonVersions([lowest, maxVersion], release.apis.get(apiKey))
      return versions ? [{ apiKey, minVersion: versions[0], maxVersion: versions[1] }] : []
    }),
    supportedFeatures: supportedFeatures.flatMap(({ name, minVersion, maxVersion }) => {
      const highest = Math.min(maxVersion, release.features.get(name) ?? -1)
      return highest >= minVersion ? [{ name, minVersion, maxVersion: highest }] : []
    }),
    finalizedFeatures: finalizedFeatures.flatMap(({ name, maxVersionLevel }) => {
      const level = Math.min(maxVersionLevel, release.features.get(name) ?? 0)
      return level > 0 ? [{ name, minVersionLevel: level, maxVersionLevel: level }] : []
    }),
  } satisfies ApiVersionsResponse
}

/** The differences of older brokers on which many test suites rely. */
export const optionsOfRelease = (kafkaVersion: ReleaseName) => ({
  // Releases without features have ZooKeeper.
  waitForNewTopics: releaseOf(kafkaVersion).features.size === 0,
  config: kafkaVersion < '4' && {
    'log.message.timestamp.after.max.ms': '9223372036854775807',
    [AS_KAFKA_3]: true,
  },
})
