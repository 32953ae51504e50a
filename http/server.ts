/** The HTTP server of the console, the Schema Registry, the control port and the inspector. */

import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { LayeredConfig } from '../actors/config/config.ts'
import type { HttpAddress } from '../runtime/config/console.ts'
import { ownCertificate } from '../runtime/config/listener-security.ts'
import { listenerSettingsOf, protocolsAndSuites } from '../runtime/config/listener-settings.ts'
import { type Renewal, renewalOf } from '../runtime/system/certificate-renewal.ts'
import { backgroundClock } from '../runtime/system/clock.ts'
import { prefersIpv4Stack } from '../runtime/system/ipv4-only.ts'
import { hostToBind, isPortOfIpv6 } from '../transport/tcp/ip.ts'
import type { TlsSettings } from '../transport/tcp/tls.ts'
import { errorMessage } from '../util/error-message.ts'
import { isLoopback } from '../util/ip-addresses.ts'
import { UserError } from '../util/user-error.ts'
import { type MemoryLease, sharedBudget } from './budget.ts'

export type HttpExchange = {
  request: IncomingMessage
  response: ServerResponse
  /** The URL without its query, not decoded. */
  path: string
  /** The listener can be reached from other machines. */
  isExposed: boolean
  /** The server releases it when the request is served and its response has left. */
  share: MemoryLease
}

export type HttpServerOptions = {
  /** For messages, such as `the console`. */
  name: string
  addresses: readonly HttpAddress[]
  /** Otherwise `0.0.0.0` also accepts IPv6, as on a broker. */
  isIpv4Only?: true
  connectionsMax: number
  /** Limits the pipelined requests that wait. Absent: no limit. */
  requestsPerConnectionMax?: number
  /** How long an unused connection stays open. Absent: Node's default. */
  idleMs?: number
  /** Whether a free port replaces one that is taken. */
  mayMove?: boolean
  /** Absent: neither the listeners nor their connections keep the process alive. */
  keepsProcessAlive?: true
  /** Replaces the usual message for an address that cannot be opened. */
  bindError?(cause: NodeJS.ErrnoException): Error
  /** Called only for an address with TLS, and again for later connections. The caller checks the certificates of clients. */
  tls?(changed?: LayeredConfig): TlsSettings
  warn?(text: string): void
  serve(exchange: HttpExchange): void | Promise<void>
  /** Responds if `serve` throws before it has sent anything. Absent: the connection is closed. */
  reject?(exchange: HttpExchange, why: unknown): void
}

export type Listening = {
  urls: string[]
  /** The IP address and the port that each listener is bound to. */
  bound: AddressInfo[]
  isExposed: boolean
  /** Absent: no address has TLS. */
  renewal?: Renewal
  /** Also ends the open connections. */
  close(): Promise<void>
}

async function bind(server: Server, { host, port }: HttpAddress, options: HttpServerOptions) {
  const { name, mayMove, bindError, warn } = options
  const isIpv4Only =
    options.isIpv4Only || prefersIpv4Stack() || isPortOfIpv6(port, options.addresses)
  const listenAt = (at: number) =>
    once(server.listen(at, hostToBind(host, isIpv4Only)), 'listening')
  try {
    await listenAt(port)
  } catch (error) {
    const cause = error as NodeJS.ErrnoException
    if (bindError) throw bindError(cause)
    const { code, message } = cause
    if (port === 0 || (code !== 'EADDRINUSE' && code !== 'EACCES')) {
      throw new UserError(
        `${name} cannot listen on ${host} (${message}); give an address of this machine, such as 127.0.0.1`,
      )
    }
    const why = `port ${port} ${code === 'EACCES' ? 'needs more permissions' : 'is taken'}`
    if (!mayMove) throw new UserError(`${why}; give ${name} another one, or 0 for a free one`)
    await listenAt(0)
    warn?.(`${why}, so ${name} uses port ${(server.address() as AddressInfo).port}`)
  }
  return server.address() as AddressInfo
}

function urlOf({ isTls, host }: HttpAddress, { address, family, port }: AddressInfo): string {
  const isAny = address === '0.0.0.0' || address === '::'
  const shown = isAny ? '127.0.0.1' : family === 'IPv6' && host.includes(':') ? `[${host}]` : host
  return `${isTls ? 'https' : 'http'}://${shown}:${port}`
}

/** `listener.name.<listener>.ssl.*` gives a server its own certificate. Otherwise it has the node's. */
export function httpTlsOf(config: LayeredConfig, listener: string) {
  const settings = listenerSettingsOf(config, listener)
  return { ...ownCertificate(settings), ...protocolsAndSuites(settings.of) }
}

async function secureServer({ name, tls, warn }: HttpServerOptions) {
  const read = (changed?: LayeredConfig): TlsSettings => tls?.(changed) ?? { clientAuth: 'none' }
  const first = read()
  const { checkStores: check, tlsOptionsOf } = await import('../transport/tcp/tls.ts')
  const { trustAsJava } = await import('../transport/tcp/trust.ts')
  try {
    check(first)
  } catch (why) {
    throw new UserError(`the key store of ${name}: ${errorMessage(why)}`)
  }
  const https = await import('node:https')
  // Without a trust store at this point, Node would parse all its root certificates.
  const server = https.createServer({ ...tlsOptionsOf(first), rejectUnauthorized: false })
  function renew(settings: TlsSettings): void {
    server.setSecureContext(tlsOptionsOf(settings))
    trustAsJava(server, settings.ca)
    // The server reads it for each connection.
    Object.assign(server, { requestCert: settings.clientAuth !== 'none' })
  }
  renew(first)
  const failed = (why: string) => warn?.(`${name} keeps its old certificates: ${why}`)
  const renewal = renewalOf(first, { clock: backgroundClock, read, check, renew, failed })
  return { server: server.prependListener('connection', renewal.beforeHandshake), renewal }
}

async function respond(
  exchange: HttpExchange,
  { serve, reject }: HttpServerOptions,
): Promise<void> {
  const { request, response, share } = exchange
  const closed = new Promise((resolve) => response.once('close', resolve))
  try {
    await serve(exchange)
  } catch (why) {
    share.release()
    if (response.headersSent || reject === undefined) throw why
    // Many clients read the response only when they have sent their whole body.
    request.resume()
    reject(exchange, why)
  } finally {
    void closed.then(share.release)
  }
}

/** @throws UserError */
export async function openServer(options: HttpServerOptions): Promise<Listening> {
  const { name, addresses, warn } = options
  const newShare = sharedBudget()
  const servers: Server[] = []
  const listening: Listening = {
    urls: [],
    bound: [],
    isExposed: false,
    async close() {
      const closing = (server: Server) =>
        new Promise((resolve) => server.close(resolve).closeAllConnections())
      await Promise.all(servers.map(closing))
    },
  }

  function accept(request: IncomingMessage, response: ServerResponse, isExposed: boolean): void {
    const [path = '/'] = (request.url ?? '/').split('?')
    const exchange = { request, response, path, isExposed, share: newShare() }
    const begin = () => void respond(exchange, options).catch(() => response.destroy())
    // A pipelined response gets no 'close' before it has the socket, so its work would never stop.
    if (response.socket === null) response.once('socket', () => queueMicrotask(begin))
    else begin()
  }

  try {
    for (const address of addresses) {
      const secure = address.isTls ? await secureServer(options) : undefined
      if (secure) listening.renewal = secure.renewal
      const server = secure?.server ?? createServer()
      servers.push(server)
      if (!options.keepsProcessAlive) server.unref().on('connection', (socket) => socket.unref())
      server.maxConnections = options.connectionsMax
      server.maxRequestsPerSocket = options.requestsPerConnectionMax ?? 0
      server.keepAliveTimeout = options.idleMs ?? server.keepAliveTimeout
      const bound = await bind(server, address, options)
      const isExposed = !isLoopback(bound.address)
      server.on('error', ({ message }) => warn?.(`${name} cannot accept a connection: ${message}`))
      server.on('request', (request, response) => accept(request, response, isExposed))
      listening.urls.push(urlOf(address, bound))
      listening.bound.push(bound)
      listening.isExposed ||= isExposed
    }
  } catch (why) {
    void listening.close()
    throw why
  }
  return listening
}
