/** The listeners of the console, with the checks and headers that all its answers have. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { SecureContextOptions } from 'node:tls'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import type { HttpAddress } from '../../config/console.ts'
import { HttpError } from '../../http/budget.ts'
import { checkHost, checkOrigin, isLoopback } from '../../http/hosts.ts'
import { UserError } from '../../system/user-error.ts'
import type { Refusal } from '../model/calls.ts'

export type Exchange = {
  request: IncomingMessage
  response: ServerResponse
  path: string
  /** The listener can be reached from other machines. */
  isExposed: boolean
}

export type HttpPorts = {
  addresses: readonly HttpAddress[]
  allowedHosts: readonly string[]
  /** Tells how to allow a host name. */
  hostAdvice(name: string): string
  /** Called only for an address with TLS. */
  tls?(): SecureContextOptions
  warn(text: string): void
}

export type Listening = { urls: string[]; isExposed: boolean; close(): void }

const CONNECTIONS_MAX = 256
/** This bounds the pipelined requests that wait for their turn. */
const REQUESTS_PER_CONNECTION_MAX = 100
const MESSAGE_MAX = 10_000

const headers = new Map([
  [
    'content-security-policy',
    "default-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  ],
  ['x-content-type-options', 'nosniff'],
  ['referrer-policy', 'same-origin'],
  ['cross-origin-resource-policy', 'same-origin'],
  ['cache-control', 'no-store'],
])

export function sendJson(response: ServerResponse, answer: unknown, status = 200): void {
  const text = `${JSON.stringify(answer ?? {})}\n`
  response.writeHead(status, { 'content-type': 'application/json' }).end(text)
}

/** @throws HttpError 405 */
export function checkMethod({ request, response, path }: Exchange, method: 'GET' | 'POST'): void {
  if (request.method === method || (method === 'GET' && request.method === 'HEAD')) return
  response.setHeader('allow', method)
  throw new HttpError(405, `${path} takes ${method}`)
}

function statusOf(why: unknown): number {
  if (why instanceof HttpError) return why.status
  if (why instanceof KafkaError && why.code === 'NOT_CONTROLLER') return 503
  if (why instanceof KafkaError) return why.code.endsWith('AUTHORIZATION_FAILED') ? 403 : 400
  return why instanceof UserError ? 400 : 500
}

function refuse(request: IncomingMessage, response: ServerResponse, why: unknown): void {
  if (response.headersSent) return void response.destroy()
  // Many clients read the answer only when they have sent their whole body.
  request.resume()
  const message = (why instanceof Error ? why.message : String(why)).slice(0, MESSAGE_MAX)
  const refusal: Refusal = { message, ...(why instanceof KafkaError && { code: why.code }) }
  sendJson(response, refusal, statusOf(why))
}

/** A port that is taken must not stop a cluster, so a free one replaces it. */
async function bind(server: Server, { host, port }: HttpAddress, warn: HttpPorts['warn']) {
  const listen = (at: number) => once(server.listen(at, host || undefined), 'listening')
  try {
    await listen(port)
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    if (port === 0 || (code !== 'EADDRINUSE' && code !== 'EACCES')) {
      throw new UserError(
        `the console cannot listen on ${host} (${message}); give an address of this machine, such as 127.0.0.1`,
      )
    }
    await listen(0)
    const why = code === 'EACCES' ? 'needs more rights' : 'is taken'
    warn(`port ${port} ${why}, so the console uses port ${(server.address() as AddressInfo).port}`)
  }
  return server.address() as AddressInfo
}

function urlOf({ isTls, host }: HttpAddress, { address, family, port }: AddressInfo): string {
  const isAny = address === '0.0.0.0' || address === '::'
  const shown = isAny ? '127.0.0.1' : family === 'IPv6' && host.includes(':') ? `[${host}]` : host
  return `${isTls ? 'https' : 'http'}://${shown}:${port}`
}

/** The listeners never keep the process alive. @throws UserError */
export async function listenHttp(
  ports: HttpPorts,
  serve: (exchange: Exchange) => Promise<void>,
): Promise<Listening> {
  const { addresses, hostAdvice, tls, warn } = ports
  const allowedHosts = [...ports.allowedHosts, ...addresses.map(({ host }) => host.toLowerCase())]
  const servers: Server[] = []
  const listening: Listening = {
    urls: [],
    isExposed: false,
    close() {
      for (const server of servers) server.close().closeAllConnections()
    },
  }

  async function guarded(request: IncomingMessage, response: ServerResponse, isExposed: boolean) {
    // A pipelined answer gets no 'close' before it has the socket, so its work would never be ended.
    if (response.socket === null) await once(response, 'socket')
    for (const [name, value] of headers) response.setHeader(name, value)
    checkHost(request, allowedHosts.filter(Boolean), hostAdvice)
    checkOrigin(request)
    const [path = '/'] = (request.url ?? '/').split('?')
    await serve({ request, response, path, isExposed })
  }

  try {
    for (const address of addresses) {
      const server = address.isTls
        ? (await import('node:https')).createServer(tls?.() ?? {})
        : createServer()
      servers.push(server.unref().on('connection', (socket) => socket.unref()))
      server.maxConnections = CONNECTIONS_MAX
      server.maxRequestsPerSocket = REQUESTS_PER_CONNECTION_MAX
      const bound = await bind(server, address, warn)
      const isExposed = !isLoopback(bound.address)
      server.on('error', ({ message }) =>
        warn(`the console cannot accept a connection: ${message}`),
      )
      server.on('request', (request, response) => {
        guarded(request, response, isExposed).catch((why) => refuse(request, response, why))
      })
      listening.urls.push(urlOf(address, bound))
      listening.isExposed ||= isExposed
    }
  } catch (why) {
    listening.close()
    throw why
  }
  return listening
}
