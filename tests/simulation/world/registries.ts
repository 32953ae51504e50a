/** The production Schema Registry on each broker, without HTTP. It pauses and dies with its node. */

import { reservationPortsOf } from '../../../registry/log/reserved-ids.ts'
import { createRegistry, type SchemaRegistry } from '../../../registry/registry.ts'
import { openClient } from '../../../runtime/client/client.ts'
import type { RegistryRequest, RegistryResponse } from '../../../runtime/client/registry/rest.ts'
import type { NodeParts } from '../../../runtime/observe/sources/node-parts.ts'
import { parserOf } from '../../../runtime/schema-formats/parsers.ts'
import type { SimNode } from './cluster.ts'
import { dialFrom } from './product-client.ts'
import { loggerOf } from './traced-log.ts'
import type { World } from './world.ts'

export type Registries = {
  /** The status is 0 if the node does not run, or does not respond in time. */
  ask(node: SimNode, request: RegistryRequest): Promise<RegistryResponse>
  /** Closes the registry of the node. The next request gets one that has read nothing yet. */
  close(node: SimNode): void
  /** Gets each request of a registry to a broker. If it returns true, the request is not sent. */
  intercept: ((node: SimNode, frame: Buffer) => boolean) | undefined
}

type Open = { parts: NodeParts; registry: SchemaRegistry }

const noResponse: RegistryResponse = { status: 0, body: undefined }
const responseMs = 20_000

export async function startRegistries(world: World): Promise<Registries> {
  const { cluster, scheduler, trace, fail } = world
  // Loading a module takes real time, which would change the history.
  const parse = await parserOf('AVRO')
  const opened = new Map<SimNode, Open>()
  let count = 0

  function registryOf(node: SimNode, parts: NodeParts) {
    const known = opened.get(node)
    if (known?.parts === parts) return known.registry
    registries.close(node)
    const { clock, transitions } = parts
    const random = world.random.fork(`registry ${++count}`)
    const dial = dialFrom(cluster.sockets, node.machine, {
      isOver: () => parts.isOver(),
      drops: (frame) => registries.intercept?.(node, frame),
    })
    const registry = createRegistry({
      clock,
      random,
      transitions,
      ...reservationPortsOf(parts),
      halt: fail,
      parserOf: async () => parse,
      client: openClient({ bootstrapServers: node.address, clock, random, dial }),
      log: loggerOf(trace, { node: node.id }),
      minReplicas: parts.config.int('offsets.topic.replication.factor'),
    })
    opened.set(node, { parts, registry })
    return registry
  }

  const registries: Registries = {
    intercept: undefined,
    ask: (node, request) =>
      new Promise((resolve) => {
        const timeout = scheduler.after(responseMs, () => resolve(noResponse))
        function respond(given: RegistryResponse): void {
          scheduler.cancel(timeout)
          resolve(given)
        }
        node.machine.setTimeout(() => {
          if (node.parts === undefined) respond(noResponse)
          else registryOf(node, node.parts).ask(request).then(respond, fail)
        }, 0)
      }),
    close(node) {
      opened.get(node)?.registry.close()
      opened.delete(node)
    },
  }
  return registries
}
