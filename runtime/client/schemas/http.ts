/** Sends requests over HTTP or HTTPS to any registry with Confluent's API. */
import type { IncomingMessage } from 'node:http'
import { unescape as percentDecoded } from 'node:querystring'
import type { ConnectionOptions } from 'node:tls'
import type { AskRegistry, RegistryAnswer, RegistryRequest } from '../../schemas/common/rest.ts'
import { UserError } from '../../system/user-error.ts'
import { RegistryError } from './registry.ts'

export type RegistryAddress = {
  /** One URL, or several with commas between them. Each may have a path and `user:password@`. */
  url: string
  /** `user:password`, for Basic authentication. */
  userInfo?: string | undefined
  /** For Bearer authentication. */
  token?: string | undefined
  headers?: Record<string, string> | undefined
  tls?: Pick<ConnectionOptions, 'ca' | 'cert' | 'key' | 'pfx' | 'passphrase'> | undefined
  /** For each request. @default 30000 */
  timeoutMs?: number | undefined
}

const MEDIA_TYPE = 'application/vnd.schemaregistry.v1+json'
const ANSWER_BYTES_MAX = 64 * 1024 * 1024
const TIMEOUT_MS = 30_000

/** The error does not repeat the text, which may hold a password. */
function urlOf(text: string): URL {
  const whole = text.includes('://') ? text : `http://${text}`
  const url = URL.canParse(whole) ? new URL(whole) : undefined
  // A password with / ? or # ends the host early, and would be printed as a part of the path.
  const isSound =
    url && !/^\d*$/.test(text) && !`${url.pathname}${url.search}${url.hash}`.includes('@')
  if (isSound && /^https?:$/.test(url.protocol)) return url
  throw new UserError(
    'the address of the Schema Registry is no URL such as http://localhost:8081; in a password, write / ? # as %2F %3F %23',
  )
}

const baseOf = (url: URL): string => url.pathname.replace(/\/+$/, '')

function authorizationOf(url: URL, { userInfo, token }: RegistryAddress): Record<string, string> {
  const inUrl =
    url.username || url.password ? percentDecoded(`${url.username}:${url.password}`) : ''
  const basic = inUrl || userInfo
  if (basic) return { authorization: `Basic ${Buffer.from(basic).toString('base64')}` }
  return token ? { authorization: `Bearer ${token.trim()}` } : {}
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

/** Redirects are not followed, so that a password reaches only the address that the user gave. */
async function send(url: URL, address: RegistryAddress, { method, path, body }: RegistryRequest) {
  const { request } = await (url.protocol === 'https:' ? import('node:https') : import('node:http'))
  const { timeoutMs = TIMEOUT_MS } = address
  const signal = AbortSignal.timeout(timeoutMs)
  const headers = {
    accept: `${MEDIA_TYPE}, application/json`,
    ...(body === undefined ? {} : { 'content-type': MEDIA_TYPE }),
    ...address.headers,
    ...authorizationOf(url, address),
  }
  const options = { ...address.tls, method, path: baseOf(url) + path, headers, signal }
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url.origin, options, resolve).on('error', reject).end(JSON.stringify(body))
    })
    return await answerOf(response)
  } catch (why) {
    const { message, code } = Object(why)
    const cause = signal.aborted ? `no answer in ${timeoutMs} ms` : message || code
    return `the Schema Registry at ${url.origin}${baseOf(url)} cannot be asked (${cause})`
  }
}

/**
 * A request tries one URL after the other. If none answers, it throws a RegistryError with status 0.
 *
 * @throws UserError for a wrong URL
 */
export function askByHttp(address: RegistryAddress): AskRegistry {
  const hasLogin = address.url.includes('@')
  // A password may hold a comma.
  const texts = address.url.split(hasLogin ? /,(?=\s*https?:\/\/)/ : ',')
  let urls = texts.map((text) => urlOf(text.trim()))
  return async (request) => {
    const problems: string[] = []
    for (const url of urls) {
      const answer = await send(url, address, request)
      if (typeof answer === 'string') {
        problems.push(answer)
        continue
      }
      urls = [url, ...urls.filter((other) => other !== url)]
      return answer
    }
    throw new RegistryError(problems.join('; '), 0, 0)
  }
}
