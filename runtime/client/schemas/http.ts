/** Sends requests over HTTP or HTTPS to any registry with Confluent's API. */
import type { IncomingMessage } from 'node:http'
import type { ConnectionOptions } from 'node:tls'
import type { AskRegistry, RegistryAnswer, RegistryRequest } from '../../schemas/common/rest.ts'
import { RegistryError } from './registry.ts'

export type RegistryAccess = {
  /** One or more addresses of one registry, without login and without a slash at the end. */
  urls: string[]
  /** For HTTP Basic. */
  login?: { username: string; password: string }
  /** For HTTP Bearer. */
  token?: string
  /** Absent: the trust of Node. */
  tls?: ConnectionOptions
  /** For each request. @default 30000 */
  timeoutMs?: number
}

const MEDIA_TYPE = 'application/vnd.schemaregistry.v1+json'
const ANSWER_BYTES_MAX = 64 * 1024 * 1024
const TIMEOUT_MS = 30_000

function authorizationOf({ login, token }: RegistryAccess): Record<string, string> {
  if (login === undefined) return token ? { authorization: `Bearer ${token}` } : {}
  const basic = Buffer.from(`${login.username}:${login.password}`).toString('base64')
  return { authorization: `Basic ${basic}` }
}

async function answerOf(response: IncomingMessage): Promise<RegistryAnswer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response) {
    bytes += chunk.length
    if (bytes > ANSWER_BYTES_MAX) throw new Error(`the answer exceeds ${ANSWER_BYTES_MAX} bytes`)
    chunks.push(chunk)
  }
  const status = response.statusCode ?? 0
  try {
    return { status, body: JSON.parse(Buffer.concat(chunks).toString()) }
  } catch {
    // Proxies refuse a login with a page of HTML.
    const isRefusal = status === 401 || status === 403
    return { status, body: isRefusal ? { message: response.statusMessage } : undefined }
  }
}

/**
 * Redirects are not followed, so that a password reaches only the address that the user gave.
 *
 * @returns the answer, or why there is none
 */
async function send(url: string, access: RegistryAccess, { method, path, body }: RegistryRequest) {
  const { origin, protocol, pathname } = new URL(url)
  const { request } = await (protocol === 'https:' ? import('node:https') : import('node:http'))
  const { timeoutMs = TIMEOUT_MS } = access
  const signal = AbortSignal.timeout(timeoutMs)
  const headers = {
    accept: `${MEDIA_TYPE}, application/json`,
    ...(body === undefined ? {} : { 'content-type': MEDIA_TYPE }),
    ...authorizationOf(access),
  }
  const base = pathname.replace(/\/$/, '')
  const options = { ...access.tls, method, path: base + path, headers, signal }
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(origin, options, resolve).on('error', reject).end(JSON.stringify(body))
    })
    return await answerOf(response)
  } catch (why) {
    const { message, code } = Object(why)
    const cause = signal.aborted ? `no answer in ${timeoutMs} ms` : message || code
    return `cannot ask the Schema Registry at ${origin}${base} (${String(cause).trim()})`
  }
}

/** A request tries one URL after the other. If none answers, it throws a RegistryError with status 0. */
export function askByHttp(access: RegistryAccess): AskRegistry {
  let { urls } = access
  return async (request) => {
    const problems: string[] = []
    for (const url of urls) {
      const answer = await send(url, access, request)
      if (typeof answer !== 'string') {
        urls = [url, ...urls.filter((other) => other !== url)]
        return answer
      }
      problems.push(answer)
    }
    throw new RegistryError(problems.join('; '), 0, 0)
  }
}
