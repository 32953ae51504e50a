/** Opens the console of a node or of an embedded cluster. Before its first request, it only listens. */

import type { LoginPorts } from '../http/access/authentication.ts'
import { authenticates, userMechanisms } from '../http/access/brokers.ts'
import { type HttpExchange, httpTlsOf } from '../http/server.ts'
import { hostNamesOf } from '../runtime/config/console.ts'
import type { EachNode, NodeParts } from '../runtime/observe/sources/node-parts.ts'
import { systemRandom } from '../runtime/system/random.ts'
import type { TlsSettings } from '../transport/tcp/tls.ts'
import type { ConsoleRoutePorts, routesOf } from './routes.ts'
import { type HttpPorts, listenHttp } from './server/http.ts'

type ConsolePorts = ConsoleRoutePorts &
  Pick<HttpPorts, 'addresses' | 'hostAdvice'> & {
    /** The node of this process that has the newest metadata. It may have stopped. */
    node(): NodeParts
    eachNode: EachNode
    /** An embedded cluster generates a password if it needs one. */
    isEmbedded: boolean
  }

export type RunningConsole = {
  urls: string[]
  /** Set only if the password was generated. */
  password: string | undefined
  /** The console requires a login, but has no way to log in. */
  isLocked: boolean
  close(): void
}

export async function openConsole(ports: ConsolePorts): Promise<RunningConsole> {
  const { observer, node, isEmbedded } = ports
  const { authorizer } = node()
  const { config } = node().node
  let password = config.text('console.password') ?? undefined
  const logins: LoginPorts = {
    node,
    isEmbedded,
    password: () => password,
    warn: ports.warn,
    local: () => observer.local().map(({ observed }) => observed),
  }
  let routes: ReturnType<typeof routesOf> | undefined
  let isClosed = false
  async function serve(exchange: HttpExchange): Promise<void> {
    if (routes === undefined) {
      const { routesOf } = await import('./routes.ts')
      if (isClosed) return
      routes ??= routesOf(ports, logins)
    }
    await routes.serve(exchange)
  }
  const allowedHosts = hostNamesOf('console.allowed.hosts', config.list('console.allowed.hosts'))
  const tls = (from = node().config): TlsSettings => ({
    ...httpTlsOf(from, 'CONSOLE'),
    clientAuth: 'none',
  })
  const listening = await listenHttp({ ...ports, allowedHosts, tls, serve })
  const { renewal } = listening
  if (renewal) ports.eachNode(({ renewals }) => renewals.set('CONSOLE', renewal))
  const hasNoLogin = password === undefined && userMechanisms(node()).length === 0
  const needsLogin = listening.isExposed || authenticates(node())
  const makesPassword = isEmbedded && hasNoLogin && (needsLogin || authorizer !== undefined)
  if (makesPassword) password = systemRandom.uuid()
  return {
    urls: listening.urls,
    password: makesPassword ? password : undefined,
    isLocked: hasNoLogin && needsLogin && !makesPassword,
    close() {
      isClosed = true
      void listening.close()
      routes?.close()
    },
  }
}
