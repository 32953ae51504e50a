/** The Schema Registry of `samsa node`. It is loaded only if `schema.registry.listeners` is set. */

import type { Logger } from '../actors/ports/logger.ts'
import type { BrokerAccess } from '../http/access/brokers.ts'
import { dialOf } from '../http/access/clients.ts'
import { reservationPortsOf } from '../registry/log/reserved-ids.ts'
import { openRegistry, type RunningRegistry } from '../registry/open.ts'
import { openClient } from '../runtime/client/client.ts'
import { registryAddressesOf, registryChannelOf } from '../runtime/config/registry.ts'
import type { RunningNode } from '../runtime/node/node.ts'
import type { NodeParts } from '../runtime/observe/sources/node-parts.ts'
import { present } from '../util/invariant.ts'

type NodeRegistry = {
  observe(parts: NodeParts): void
  /**
   * Call it when the node is ready, because its ACLs and users may be outdated before (A3). A failure stops the node.
   * @returns the addresses of the registry
   */
  open(node: RunningNode): Promise<string[]>
  /** Resolves with the reason why the registry cannot open, after the node has stopped. */
  failed: Promise<Error>
  running(): RunningRegistry | undefined
  close(): void
}

export function nodeRegistry(log: Logger): NodeRegistry {
  let observed: NodeParts | undefined
  let running: RunningRegistry | undefined
  const { promise: failed, resolve: fail } = Promise.withResolvers<Error>()
  return {
    observe(parts) {
      observed = parts
      if (parts.broker) parts.broker.host.registryUrl = () => running?.advertisedUrl
    },
    async open(node) {
      try {
        running = await openAt(present(observed, 'a node is observed before it is ready'), log)
        running.readInBackground()
        return running.urls
      } catch (why) {
        await node.stop().finally(() => fail(why as Error))
        throw why
      }
    },
    failed,
    running: () => running,
    close: () => running?.close(),
  }
}

function openAt(parts: NodeParts, log: Logger): Promise<RunningRegistry> {
  const { node, config, clock, transitions, halt } = parts
  const brokers: BrokerAccess = { node: () => parts, local: () => [parts], isEmbedded: false }
  const { listener: name, protocol, login } = registryChannelOf(node)
  const own = parts.listeners().find((each) => each.name === name)
  const { host, port } = present(own, 'the listener of the registry is bound').advertised
  const client = openClient({
    bootstrapServers: `[${host}]:${port}`,
    clientId: `samsa-schema-registry-${node.nodeId}`,
    clock,
    // Each connection reads the stores again, so that it uses renewed certificates.
    dial: (address, events) => dialOf(brokers, { name, protocol }, true)(address, events),
    ...(login && { credentials: login }),
  })
  return openRegistry({
    client,
    brokers,
    ...reservationPortsOf(parts),
    eachNode: (visit) => visit(parts),
    log,
    transitions,
    halt,
    addresses: registryAddressesOf(node),
    // The first broker of a new cluster would otherwise create `_schemas` with a single replica.
    minReplicas: config.int('offsets.topic.replication.factor'),
    warn: (text) => log.warn({}, text),
  })
}
