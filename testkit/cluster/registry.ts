/** The Schema Registry of an embedded cluster. It is loaded only if the cluster has the option `schemaRegistry`. */

import { SCHEMAS_TOPIC } from '../../actors/metadata/topic-names.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import { newestOf } from '../../http/access/authorization.ts'
import type { RegistryContents } from '../../registry/decisions/delete.ts'
import { SchemaLogError } from '../../registry/log/failure.ts'
import { registryErrorResponse } from '../../registry/model/errors.ts'
import { type InterceptRegistry, openRegistry } from '../../registry/open.ts'
import type { RegistryRequest } from '../../runtime/client/registry/rest.ts'
import type { NodeParts } from '../../runtime/observe/sources/node-parts.ts'
import { backgroundClock } from '../../runtime/system/clock.ts'
import { sleep } from '../../util/timers.ts'
import { UserError } from '../../util/user-error.ts'
import type { Kit } from '../kit.ts'
import { serverAddressOf } from '../security/server-address.ts'
import { deleteInBatches } from '../topics/topics.ts'
import type { ClusterOptions } from './start-options.ts'

function fitsGlob(text: string, glob: string): boolean {
  const [first = '', ...parts] = glob.split('*')
  const last = parts.pop()
  if (last === undefined || !text.startsWith(first)) return text === glob
  let at = first.length
  for (const part of parts) {
    at = text.indexOf(part, at)
    if (at < 0) return false
    at += part.length
  }
  return text.slice(at).endsWith(last)
}

/** A client may or may not encode the characters of a subject. */
const decoded = (path: string): string =>
  path.replace(/(%[\da-f]{2})+/gi, (bytes) =>
    Buffer.from(bytes.replaceAll('%', ''), 'hex').toString(),
  )

/** @param pattern - a method, a path, or both */
function fits({ method, path }: RegistryRequest, pattern: string): boolean {
  const [, wanted = method, glob = ''] = /^([A-Z]+)? ?(.*)$/s.exec(pattern) ?? []
  return wanted === method && fitsGlob(decoded(path.split('?')[0] ?? ''), decoded(glob || '*'))
}

const withFaults =
  (kit: Kit): InterceptRegistry =>
  async (request, handle) => {
    await kit.whenResumed()
    const requestLine = `${request.method} ${request.path}`
    const fault = kit.faults.takeForRegistry(requestLine, (pattern) => fits(request, pattern))
    if (fault === undefined) return handle()
    const { httpError, disconnect, after = false, silent } = fault.effect
    if (!after) await fault.wait()
    if (disconnect === 'before') return undefined
    const given = httpError === undefined || after ? await handle() : undefined
    if (after) await fault.wait()
    if (disconnect === 'after') return undefined
    if (silent) return new Promise(() => {})
    return httpError === undefined ? given : registryErrorResponse(httpError, 'injected fault')
  }

/** A test may change the topic's layout to make the registry fail. */
function layoutOf(kit: Kit): string {
  const image = kit.image()
  const topic = image?.topicByName(SCHEMAS_TOPIC)
  const configs = [...(image?.configs({ type: 'topic', name: SCHEMAS_TOPIC }) ?? [])]
  return JSON.stringify([topic?.partitionCount(), topic?.partition(0)?.replicas, configs])
}

/** Resolves when no broker would let the registry write to the old topic. */
async function deleteSchemasTopic(kit: Kit): Promise<void> {
  const id = kit.image()?.topicByName(SCHEMAS_TOPIC)?.id
  if (id === undefined) return
  await deleteInBatches(kit.client(), [SCHEMAS_TOPIC])
  const hasIt = (node: NodeParts) => !node.isOver() && node.loader.image().topicById(id)
  while (kit.nodes().some(hasIt)) await sleep(backgroundClock, 1)
}

const inWordsOfUser = (why: unknown): Promise<never> =>
  Promise.reject(
    why instanceof SchemaLogError ? new UserError(`schemaRegistry: ${why.message}`) : why,
  )

/** @returns a function that opens the registry. Call it when the brokers run. */
export function prepareRegistry(
  { schemaRegistry: at, security }: ClusterOptions,
  { kit, log, warn }: { kit: Kit; log: Logger; warn(text: string): void },
): () => Promise<void> {
  const given = typeof at === 'string' || typeof at === 'number' ? String(at) : '0'
  const address = serverAddressOf('schemaRegistry', given, security)
  return async () => {
    const isEarlier = kit.image()?.topicByName(SCHEMAS_TOPIC) !== undefined
    const registry = await openRegistry({
      addresses: [address],
      client: kit.client().fork(),
      image: kit.image,
      log,
      warn,
      isOnlyWriter: true,
      // The console lists charts by node, so this chart appears at the first node until that stops.
      transitions: kit.nodes()[0]?.transitions,
      // This registry belongs to all nodes.
      halt(why) {
        for (const node of kit.nodes()) node.halt(why)
      },
      intercept: withFaults(kit),
      eachNode: kit.eachNode,
      brokers: {
        isEmbedded: true,
        node: () => newestOf(kit.nodes()),
        local: () => kit.nodes().filter((parts) => !parts.isOver()),
      },
    })
    let usual: string | undefined
    let earlier: RegistryContents | undefined
    async function reset(): Promise<void> {
      registry.forgetLogins()
      registry.keepIds()
      if (!isEarlier && layoutOf(kit) !== usual) await deleteSchemasTopic(kit)
      await registry.clear(earlier)
      usual = layoutOf(kit)
    }
    kit.registry = { ...registry, reset: () => reset().catch(inWordsOfUser) }
    await registry.caughtUp().catch(inWordsOfUser)
    earlier = registry.contents()
    usual = layoutOf(kit)
  }
}
