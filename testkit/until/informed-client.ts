/**
 * The client with which `until` looks at the cluster. A broker that is cut off does not learn that it is fenced, and
 * goes on reporting its old groups and offsets, so a wait must not ask it.
 */
import type { MetadataImage } from '../../actors/metadata/image.ts'
import type { Client } from '../../runtime/client/client.ts'
import type { NodeParts } from '../../runtime/observe/sources/node-parts.ts'

type Ports = {
  client(): Client
  nodes(): NodeParts[]
  image(): MetadataImage | undefined
  running(): readonly number[]
  bootstrapServers(except: readonly number[]): string
}

export function informedClient({ client, nodes, image, running, bootstrapServers }: Ports) {
  let fork: { client: Client; without: string } | undefined

  const isOutdated = ({ node: { nodeId }, loader }: NodeParts) =>
    running().includes(nodeId) &&
    loader.image().brokers().get(nodeId)?.fenced === false &&
    image()?.brokers().get(nodeId)?.fenced !== false

  return {
    client(): Client {
      const outdated = nodes().flatMap((parts) => (isOutdated(parts) ? parts.node.nodeId : []))
      if (outdated.length === 0 || outdated.length === running().length) return client()
      if (fork?.without !== outdated.join()) {
        fork?.client.close()
        // The other brokers do not list a fenced one, and a new client has cached nothing.
        fork = { client: client().fork(bootstrapServers(outdated)), without: outdated.join() }
      }
      return fork.client
    },
    close: () => fork?.client.close(),
  }
}
