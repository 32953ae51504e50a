/**
 * A digest of what readers see in an image. It does not depend on how production code hashes or
 * stores it.
 */
import { createHash } from 'node:crypto'
import type { MutableImage } from '../../../actors/metadata/create-image.ts'

const byKey = ([a]: [string | number, unknown], [b]: [string | number, unknown]) => (a < b ? -1 : 1)
const sorted = <V>(map: ReadonlyMap<string, V> | ReadonlyMap<number, V>) =>
  [...(map as ReadonlyMap<string | number, V>)].sort(byKey)

export function imageDigest(image: MutableImage): string {
  const hash = createHash('sha256')
  const add = (what: unknown) => hash.update(JSON.stringify(what))
  add([sorted(image.features()), sorted(image.brokers()), sorted(image.controllers())])
  add([sorted(image.credentials().scram), sorted(image.credentials().tokens)])
  for (const topic of [...image.topics()].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    const partitions = Array.from({ length: topic.partitionCount() }, (_, at) =>
      topic.partition(at),
    )
    add([topic.id, topic.name, partitions])
  }
  for (const table of Object.values(image.quotas())) {
    for (const [key, { values }] of sorted(table)) add([key, sorted(values)])
  }
  const configs = [...image.configResources()].map((resource): [string, unknown] => [
    `${resource.type}/${resource.name}`,
    sorted(image.configs(resource)),
  ])
  add([
    configs.sort(byKey),
    image.nextProducerId(),
    [...image.acls().all()].sort((a, b) => (a.id < b.id ? -1 : 1)),
  ])
  return hash.digest('base64url')
}
