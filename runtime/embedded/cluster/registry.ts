/** The Schema Registry of an embedded cluster. It is loaded only if the cluster has the option `schemaRegistry`. */
import type { Logger } from '../../../actors/ports/logger.ts'
import { httpAddressOf } from '../../config/console.ts'
import { newestOf } from '../../console/access/rights.ts'
import { errorAnswer } from '../../registry/common/errors.ts'
import { SchemaLogError } from '../../registry/log/failure.ts'
import { type InterceptRegistry, openRegistry } from '../../registry/open.ts'
import type { RegistryRequest } from '../../schemas/common/rest.ts'
import { UserError } from '../../system/user-error.ts'
import type { Kit } from '../kit/kit.ts'
import type { ClusterOptions } from './start-options.ts'

/** A `*` stands for any characters. */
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

/** @param pattern a method, a path, or both */
function fits({ method, path }: RegistryRequest, pattern: string): boolean {
  const [, wanted = method, glob = ''] = /^([A-Z]+)? ?(.*)$/s.exec(pattern) ?? []
  return wanted === method && fitsGlob(decoded(path.split('?')[0] ?? ''), decoded(glob || '*'))
}

const withFaults =
  (kit: Kit): InterceptRegistry =>
  async (request, handle) => {
    await kit.whenResumed()
    const asked = `${request.method} ${request.path}`
    const fault = kit.faults.takeForRegistry(asked, (pattern) => fits(request, pattern))
    if (fault === undefined) return handle()
    const { httpError, disconnect, after = false, silent } = fault.effect
    if (!after) await fault.wait()
    if (disconnect === 'before') return undefined
    const given = httpError === undefined || after ? await handle() : undefined
    if (after) await fault.wait()
    if (disconnect === 'after') return undefined
    if (silent) return new Promise(() => {})
    return httpError === undefined ? given : errorAnswer(httpError, 'injected fault')
  }

const inWordsOfUser = (why: unknown): Promise<never> =>
  Promise.reject(
    why instanceof SchemaLogError ? new UserError(`schemaRegistry: ${why.message}`) : why,
  )

/** @returns a function that opens the registry. Call it when the brokers run. @throws UserError */
export function prepareRegistry(
  { schemaRegistry: at, security }: ClusterOptions,
  { kit, log, warn }: { kit: Kit; log: Logger; warn(text: string): void },
): () => Promise<void> {
  const given = typeof at === 'string' || typeof at === 'number' ? String(at) : '0'
  const address = httpAddressOf('schemaRegistry', given)
  // The users of such a cluster have only certificates.
  if (security === 'SSL' && !given.includes('://')) address.isTls = true
  return async () => {
    const registry = await openRegistry({
      ...{ addresses: [address], client: kit.client().fork(), log, warn },
      isOnlyWriter: true,
      intercept: withFaults(kit),
      brokers: {
        isEmbedded: true,
        node: () => newestOf(kit.nodes()),
        local: () => kit.nodes().filter((parts) => !parts.isOver()),
      },
    })
    kit.registry = { ...registry, reset: () => registry.reset().catch(inWordsOfUser) }
    await registry.caughtUp().catch(inWordsOfUser)
  }
}
