/** The routes of the console, and who may use them. */
import type { ServerResponse } from 'node:http'
import { authorize, maySee, type Requester } from '../actors/security/authorizer/authorization.ts'
import { BASIC_CHALLENGE, type LoginPorts, loginKindsOf } from '../http/access/authentication.ts'
import { checkHostAcls, httpRequesterOf } from '../http/access/authorization.ts'
import { authenticates } from '../http/access/brokers.ts'
import type { SessionInfo } from '../http/access/model.ts'
import { createSessions, type HttpSession } from '../http/access/sessions.ts'
import { HttpError } from '../http/errors.ts'
import type { HttpExchange } from '../http/server.ts'
import type { LocalRegistry } from '../runtime/client/registry/rest.ts'
import type { ClusterObserver } from '../runtime/observe/cluster.ts'
import { hasOutdatedMetadata } from '../runtime/observe/counters/contact.ts'
import type { CallTable } from './context/call.ts'
import { serveAsset } from './server/assets.ts'
import type { serveCalls } from './server/calling.ts'
import { checkMethod, sendJson } from './server/http.ts'
import { statusStream } from './server/stream.ts'

/** Serves a GET that is not for the page, such as `/metrics`. */
type Endpoint = {
  /** The endpoint reveals no data, so it needs no login. Others need Describe on the cluster. */
  isPublic: boolean
  serve(response: ServerResponse, user?: Requester): void | Promise<void>
}

export type ConsoleRoutePorts = {
  observer: ClusterObserver
  warn(text: string): void
  /** Called with the first call of a page. */
  moreCalls?(): Promise<CallTable>
  registry(): LocalRegistry | undefined
  endpointAt?(path: string): Endpoint | undefined
}

const addressOf = ({ request }: HttpExchange): string => request.socket.remoteAddress ?? ''

/** Finds the user of a request, and serves logins. */
function accessOf(logins: LoginPorts, observer: ClusterObserver) {
  const { node } = logins
  const sessions = createSessions(logins)
  // A generated password does not count: it only adds a login for administrators.
  const hasOwnPassword = node().node.config.text('console.password') !== null

  const sessionOf = (exchange: HttpExchange): Promise<HttpSession> =>
    sessions.of(exchange.request.headers.authorization, addressOf(exchange))

  const lacksLogin = ({ isExposed }: HttpExchange, { login }: HttpSession): boolean =>
    login === undefined && (isExposed || hasOwnPassword || authenticates(node()))

  function userOf(exchange: HttpExchange, session: HttpSession): Requester {
    if (lacksLogin(exchange, session)) throw new HttpError(401, 'The console needs a login.')
    return httpRequesterOf(node(), session.login, addressOf(exchange))
  }

  async function serveSession(exchange: HttpExchange): Promise<void> {
    const { request, response } = exchange
    const header = request.headers.authorization ?? ''
    if (request.method === 'DELETE') return sendJson(response, sessions.logOut(header))
    if (request.method === 'POST') {
      return sendJson(response, { token: await sessions.logIn(header, addressOf(exchange)) })
    }
    checkMethod(exchange, 'GET')
    const session = await sessionOf(exchange)
    const needsLogin = lacksLogin(exchange, session)
    const user = needsLogin ? undefined : userOf(exchange, session)
    const seesStatus = user !== undefined && maySee(user, 'Cluster:Describe')
    const isOutdated =
      !needsLogin &&
      !seesStatus &&
      observer.local().every(({ observed }) => hasOutdatedMetadata(observed))
    sendJson(response, {
      user: (session.login && user?.principal) ?? null,
      needsLogin,
      logins: loginKindsOf(logins),
      seesStatus,
      ...(isOutdated && { isOutdated }),
    } satisfies SessionInfo)
  }

  return { sessionOf, userOf, serveSession, close: sessions.close }
}

export function routesOf(ports: ConsoleRoutePorts, logins: LoginPorts) {
  const { observer, endpointAt, moreCalls } = ports
  const { node } = logins
  const { sessionOf, userOf, serveSession, close } = accessOf(logins, observer)
  const stream = statusStream(observer, ports.warn)
  let calling: Promise<ReturnType<typeof serveCalls>> | undefined

  async function serveStream(exchange: HttpExchange): Promise<void> {
    checkMethod(exchange, 'GET')
    const session = await sessionOf(exchange)
    authorize(userOf(exchange, session), 'Cluster:Describe')
    const isAllowed = async () =>
      (await session.isValid()) && maySee(userOf(exchange, session), 'Cluster:Describe')
    stream(exchange.response, isAllowed)
  }

  async function serveCall(exchange: HttpExchange): Promise<void> {
    const session = await sessionOf(exchange)
    const user = userOf(exchange, session)
    calling ??= Promise.all([import('./server/calling.ts'), moreCalls?.() ?? {}]).then(
      ([{ serveCalls }, more]) => serveCalls(more),
    )
    function client() {
      checkHostAcls(node(), user)
      return session.client()
    }
    const registry = ports.registry()?.sendAs(user)
    await (await calling)(exchange, { observer, user, client, registry })
  }

  async function serveEndpoint(exchange: HttpExchange, endpoint: Endpoint): Promise<void> {
    checkMethod(exchange, 'GET')
    const { response } = exchange
    if (endpoint.isPublic) return endpoint.serve(response)
    response.setHeader('www-authenticate', BASIC_CHALLENGE)
    const user = userOf(exchange, await sessionOf(exchange))
    response.removeHeader('www-authenticate')
    authorize(user, 'Cluster:Describe')
    await endpoint.serve(response, user)
  }

  function serve(exchange: HttpExchange): Promise<void> {
    const { path } = exchange
    if (path === '/session') return serveSession(exchange)
    if (path === '/stream') return serveStream(exchange)
    if (path.startsWith('/api/')) return serveCall(exchange)
    const endpoint = endpointAt?.(path)
    return endpoint === undefined ? serveAsset(exchange) : serveEndpoint(exchange, endpoint)
  }

  return { serve, close }
}
