/**
 * The test kit over HTTP, for tests that are not written in JavaScript. It can stop nodes and delete
 * data, so it listens on the loopback address unless another one is given, and rejects web pages.
 * On any other address, requests need a token.
 */

import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { isSamePassword } from '../../actors/security/plain.ts'
import { parseBody, readBody } from '../../http/body.ts'
import { errorBodyOf, HttpError, httpStatusOf } from '../../http/errors.ts'
import { checkHost } from '../../http/hosts.ts'
import { createRouter } from '../../http/router.ts'
import { type HttpExchange, openServer } from '../../http/server.ts'
import { hostAndPortOf } from '../../runtime/config/console.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { present } from '../../util/invariant.ts'
import { urlDecoded } from '../../util/url-decoded.ts'
import { UserError } from '../../util/user-error.ts'
import { kitOfCluster } from '../cluster/running.ts'
import type { Cluster } from '../cluster/type.ts'
import { inHttpTerms } from './advice.ts'
import { inputOf } from './input.ts'
import { limits } from './limits.ts'
import { isListing, listingBytes } from './listing.ts'
import { keepNumbers } from './records.ts'
import type { RouteContext } from './route.ts'
import { routes } from './routes.ts'

export type ControlServer = {
  /** @example 'http://127.0.0.1:9080' */
  url: string
  /** The token that requests need, unless the caller has chosen it or they need none. */
  generatedToken: string | undefined
  close(): Promise<void>
}

const router = createRouter(routes)

/** Otherwise a web page could control the cluster, also through DNS rebinding. */
function rejectWebPages(request: IncomingMessage, allowedHosts: readonly string[]): void {
  if (request.headers.origin !== undefined) throw new HttpError(403, 'only programs may use this')
  checkHost(request, allowedHosts, (name) => `start the cluster with --allow-host ${name}`)
}

function checkToken({ headers: { authorization = '' } }: IncomingMessage, token: string): void {
  if (isSamePassword(authorization.replace(/^Bearer +/i, ''), token)) return
  throw new HttpError(
    401,
    'send the header Authorization: Bearer TOKEN. The token is the SAMSA_CONTROL_TOKEN of the cluster, or in the file that its start names',
  )
}

function routeFor(method: string | undefined, path: string) {
  const found = router(method, path.split('/').slice(1))
  if (found.route === undefined) {
    const methods = found.methods.join(', ')
    if (methods !== '') throw new HttpError(405, `${path} takes ${methods}`)
    throw new HttpError(404, `there is no ${path}; GET /openapi.json describes all operations`)
  }
  const params = Object.entries(found.params).map(([name, text]) => {
    const value = urlDecoded(text)
    if (value === undefined) throw new HttpError(400, `${text} is no valid part of a path`)
    return [name, value] as const
  })
  return { route: found.route, path: params }
}

const jsonOf = (response: object): Buffer[] => [Buffer.from(`${JSON.stringify(response)}\n`)]

/** Processes that share the cluster take turns. A turn ends with its connection, however the process ends. */
async function takeTurn(context: RouteContext, socket: Socket): Promise<void> {
  const before = context.turnsEnded
  const closed = socket.closed || new Promise((resolve) => socket.once('close', resolve))
  context.turnsEnded = Promise.all([before, closed])
  await before
}

async function respond({ request, share }: HttpExchange, context: RouteContext): Promise<Buffer[]> {
  rejectWebPages(request, context.allowedHosts)
  const { pathname, searchParams: query } = new URL(request.url ?? '/', 'http://localhost')
  if (request.method === 'GET' && pathname === '/openapi.json') {
    return jsonOf((await import('./openapi.ts')).openApi(routes))
  }
  if (request.method === 'POST' && pathname === '/turn') {
    await takeTurn(context, request.socket)
    return jsonOf({})
  }
  const { route, path } = routeFor(request.method, pathname)
  const raw = await readBody(request, route.budget, share)
  return share.inTurn(raw, async () => {
    const input = inputOf(route, { path, query, body: parseBody(raw, { revise: keepNumbers }) })
    // A test in another language may not see the log of this process.
    const warnings: string[] = []
    const stop =
      request.method === 'GET'
        ? undefined
        : kitOfCluster(context.cluster).warnings.listen((text) => warnings.push(inHttpTerms(text)))
    try {
      const result: object = (await route.run(context, input)) ?? {}
      if (isListing(result)) return await listingBytes(result, share)
      return jsonOf(warnings.length > 0 ? { ...result, warnings } : result)
    } finally {
      stop?.()
    }
  })
}

function send(response: ServerResponse, chunks: Buffer[], status = 200, reason = 'OK'): void {
  response.writeHead(status, reason, {
    'content-type': 'application/json',
    'content-length': chunks.reduce((sum, chunk) => sum + chunk.length, 0),
  })
  for (const chunk of chunks) response.write(chunk)
  response.end()
}

function reject({ response }: HttpExchange, why: unknown): void {
  const rejection = errorBodyOf(why)
  rejection.message = inHttpTerms(rejection.message)
  // Many HTTP clients show the status line of an error, but not its body.
  const reason = rejection.message.slice(0, 500).replace(/[^ -~]/g, '?')
  send(response, jsonOf(rejection), httpStatusOf(why), reason)
}

/**
 * @param at - a port of the loopback address, or `host:port`; port 0: any free one
 * @param chosenToken - all requests need it, also on the loopback address
 */
export async function serveControl(
  cluster: Cluster,
  at: string,
  allowedHosts: readonly string[] = [],
  chosenToken?: string,
): Promise<ControlServer> {
  const address = hostAndPortOf(at)
  // An empty host would open the port on all interfaces.
  if (!address?.host) throw new UserError(`--control ${at}: give a port, or host:port`)
  const context: RouteContext = { cluster, allowedHosts, faults: new Map(), faultsMade: 0 }
  const token = chosenToken ?? systemRandom.uuid()
  const { bound, close, isExposed } = await openServer({
    name: 'the control port',
    addresses: [{ isTls: false, ...address }],
    // It opens only on the requested address.
    isIpv4Only: true,
    connectionsMax: limits.connections,
    // A client that sends again just when the server closes an idle connection would get an error.
    idleMs: 0,
    keepsProcessAlive: true,
    bindError: (cause) => cause,
    async serve(exchange) {
      if (exchange.isExposed || chosenToken !== undefined) checkToken(exchange.request, token)
      send(exchange.response, await respond(exchange, context))
    },
    reject,
  })
  const { family, address: host, port } = present(bound[0], 'the server has one listener')
  const generatedToken = isExposed && chosenToken === undefined ? token : undefined
  return { url: `http://${family === 'IPv6' ? `[${host}]` : host}:${port}`, generatedToken, close }
}
