/**
 * ListConfigResources v0-1: the resources that DescribeConfigs can describe, from the metadata
 * image (KIP-1142).
 *
 * v0 lists client metrics only. v1 lists the requested types, or all if the request names none.
 */

import { ListConfigResources } from '../../transport/messages/74-list-config-resources.ts'
import { errorCodes, reject } from '../../transport/protocol/errors.ts'
import { type ConfigResource, configResourceCodes } from '../config/types.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { handler } from '../requests/handler.ts'
import type { BrokerHost } from './hosts/broker.ts'

const all = Object.values(configResourceCodes)

export const handleListConfigResources = handler<typeof ListConfigResources, BrokerHost>(
  ListConfigResources,
  { versions: [0, 1], needs: { 'Cluster:DescribeConfigs': true } },
  ({ resourceTypes }, { apiVersion }, host) => {
    const requested = resourceTypes.length > 0 ? resourceTypes : all
    const wanted = new Set(apiVersion === 0 ? [configResourceCodes['client-metrics']] : requested)
    for (const type of wanted) {
      if (all.includes(type)) continue
      reject('UNSUPPORTED_VERSION', `config resources of type ${type} cannot be listed`)
    }
    return {
      throttleTimeMs: 0,
      errorCode: errorCodes.NONE,
      configResources: [...wanted].flatMap((resourceType) =>
        namesOf(resourceType, host.image()).map((resourceName) => ({ resourceName, resourceType })),
      ),
    }
  },
  (_, error) => ({ throttleTimeMs: 0, errorCode: errorCodes[error], configResources: [] }),
)

function namesOf(type: number, image: MetadataImage): string[] {
  if (type === configResourceCodes.topic) return Array.from(image.topics(), ({ name }) => name)
  if (type === configResourceCodes.broker || type === configResourceCodes['broker-logger'])
    return [...image.brokers().keys()].map(String)
  return configured(image, type === configResourceCodes.group ? 'group' : 'client-metrics')
}

const configured = (image: MetadataImage, wanted: ConfigResource['type']): string[] =>
  Array.from(image.configResources())
    .filter(({ type }) => type === wanted)
    .map(({ name }) => name)
