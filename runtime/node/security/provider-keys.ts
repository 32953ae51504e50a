/**
 * An identity provider's keys (JWKS, RFC 7517). They are reread when old, or when a token names an unknown key.
 * Unlike with the key set of `jose`, they stay valid while the provider is down.
 */
import { readFile } from 'node:fs/promises'
import { createLocalJWKSet, type JWTVerifyGetKey } from 'jose'
import type { Clock } from '../../../actors/ports/clock.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import { decodeText } from '../../../util/decode-text.ts'
import { misconfigured } from '../../config/config-error.ts'
import type { KeySource } from '../../config/listener-sasl.ts'
import { isOnThisMachine, proxyAdvice, sendHttp } from '../../system/http-request.ts'

export type KeyPorts = { clock: Clock; log: Logger }
type Reply = { status: number; body: AsyncIterable<Uint8Array> | null }

const RESPONSE_TIMEOUT_MS = 5_000
const RESPONSE_BYTES_MAX = 1024 * 1024
const REDIRECTS_MAX = 20
const FILE_REFRESH_MS = 1_000

/** @throws ConfigError if a file cannot be used. A provider may start later than the node. */
export async function providerKeys(
  source: KeySource,
  { clock, log }: KeyPorts,
): Promise<JWTVerifyGetKey> {
  const { setting, url } = source
  const isRemote = url.protocol.startsWith('http')
  const refreshMs = isRemote ? source.refreshMs : FILE_REFRESH_MS
  let keys = createLocalJWKSet({ keys: [] })
  let readAt = Number.NEGATIVE_INFINITY
  let reading: Promise<void> | undefined
  let isFailing = false
  let backoffMs = source.backoffMs
  let notBefore = Number.NEGATIVE_INFINITY

  async function read(): Promise<void> {
    keys = createLocalJWKSet(JSON.parse(await textAt(url)))
    readAt = clock.monotonic()
    isFailing = false
  }

  /** Pauses grow while it is called often, so that clients cannot make this node flood the provider. */
  async function refresh(): Promise<void> {
    if (clock.monotonic() < notBefore) return
    reading ??= read()
      .catch((error: Error) => {
        isFailing = true
        const why = reasonOf(error) + proxyAdvice(url)
        log.warn({ setting, why }, 'cannot read the keys of the identity provider')
      })
      .finally(() => {
        const wasQuiet = clock.monotonic() - notBefore > source.backoffMsMax
        backoffMs =
          wasQuiet || !isRemote ? source.backoffMs : Math.min(backoffMs * 2, source.backoffMsMax)
        notBefore = clock.monotonic() + backoffMs
        reading = undefined
      })
    await reading
  }

  if (isRemote) void refresh()
  else
    await read().catch((error) =>
      misconfigured(`${setting}: cannot read the keys (${reasonOf(error)})`),
    )

  return async (header, token) => {
    if (clock.monotonic() - readAt >= refreshMs) {
      const refreshed = refresh()
      // A key may have been withdrawn, but authentication must not wait for a dead provider.
      if (!isFailing) await refreshed
    }
    return keys(header, token).catch(() => refresh().then(() => keys(header, token)))
  }
}

/** The message of a SyntaxError quotes the text, which may be a secret if the URL is wrong. */
const reasonOf = ({ name, message, cause }: Error): string =>
  name === 'SyntaxError' ? 'it is not JSON' : (cause as Error | undefined)?.message || message

/** `fetch` cannot bypass a proxy, so it serves only for other machines. */
async function responseAt(url: URL, signal: AbortSignal, redirects = 0): Promise<Reply> {
  if (!isOnThisMachine(url)) return fetch(url, { signal })
  const body = await sendHttp(url, { signal })
  const { statusCode: status = 0, headers } = body
  const isRedirect = status >= 300 && status < 400 && redirects < REDIRECTS_MAX
  if (!isRedirect || headers.location === undefined) return { status, body }
  body.destroy()
  return responseAt(new URL(headers.location, url), signal, redirects + 1)
}

async function textAt(url: URL): Promise<string> {
  if (url.protocol === 'file:') return decodeText(await readFile(url))
  if (url.protocol === 'data:') return decodeURIComponent(url.href.slice(url.href.indexOf(',') + 1))
  if (url.username || url.password) throw new Error('the URL must not contain a user or a password')
  const { status, body } = await responseAt(url, AbortSignal.timeout(RESPONSE_TIMEOUT_MS))
  const chunks: Uint8Array[] = []
  let bytes = 0
  for await (const chunk of body ?? []) {
    bytes += chunk.length
    if (bytes > RESPONSE_BYTES_MAX)
      throw new Error(`the response exceeds ${RESPONSE_BYTES_MAX} bytes`)
    chunks.push(chunk)
  }
  if (status >= 300) throw new Error(`HTTP status ${status}`)
  return Buffer.concat(chunks).toString()
}
