/** Authenticates an HTTP request. The registry accepts only users that the brokers accept. */

import type { IncomingMessage } from 'node:http'
import { TLSSocket } from 'node:tls'
import type { HttpLogin } from '../../http/access/authentication.ts'
import { httpRequesterOf } from '../../http/access/authorization.ts'
import { type BrokerAccess, demandsLogin, userMechanisms } from '../../http/access/brokers.ts'
import { createSessions, type HttpSession, rejectionLog } from '../../http/access/sessions.ts'
import { HttpError } from '../../http/errors.ts'
import { checkHost } from '../../http/hosts.ts'
import type { HttpExchange } from '../../http/server.ts'
import {
  type ListenerSecurity,
  listenerSecurityOf,
} from '../../runtime/config/listener-security.ts'
import type { NodeParts } from '../../runtime/observe/sources/node-parts.ts'
import { backgroundClock } from '../../runtime/system/clock.ts'
import { certifiedNameOf } from '../../transport/tcp/tls.ts'
import { errorMessage } from '../../util/error-message.ts'
import { sleep } from '../../util/timers.ts'

/** A user whose password has changed, or whose token has expired, is rejected within this time. */
const RECHECK_MS = 5_000
/** How long a request waits while other logins are being checked. */
const TURN = { tries: 100, everyMs: 100 }

/** The node's listener that authenticates by certificate. The registry trusts the same issuers. */
export const certifyingListener = ({ config, node: { listeners } }: NodeParts) =>
  listeners.broker
    .filter(({ name }) => listeners.protocols.get(name) === 'SSL')
    .map(({ name }) => listenerSecurityOf({ config, listeners }, name))
    .find(({ tls }) => tls?.clientAuth !== 'none')

/** No web page can come from such a name, since nobody can register it: `kafka`, `registry.default.svc`. */
const PRIVATE_NAME =
  /^[\w-]+(\.([\w-]+\.)*(localhost|local|localdomain|internal|svc|test|home\.arpa)\.?)?(:\d+)?$/i

/** A page can change these headers, but cannot make its browser leave out all of them. */
const mayBeBrowser = ({ headers }: IncomingMessage): boolean =>
  ['accept-language', 'origin', 'referer'].some((name) => name in headers) ||
  /^Mozilla/.test(headers['user-agent'] ?? '')

type Ports = {
  brokers: BrokerAccess
  certifying(): ListenerSecurity | undefined
  allowedHosts: readonly string[]
  hostAdvice(name: string): string
  warn(text: string): void
}

export function createAccess({ brokers, certifying, allowedHosts, hostAdvice, warn }: Ports) {
  const { node } = brokers
  const sessions = createSessions({
    ...brokers,
    password: () => undefined,
    recheckMs: RECHECK_MS,
    warn,
  })
  const logRejection = rejectionLog({ warn })

  function byCertificate({ socket }: IncomingMessage): HttpLogin | undefined {
    const { nameOfSubject } = certifying() ?? {}
    if (!(socket instanceof TLSSocket) || nameOfSubject === undefined) return undefined
    try {
      const name = certifiedNameOf(socket, nameOfSubject)
      return name === undefined ? undefined : { principal: `User:${name}` }
    } catch (why) {
      logRejection(socket.remoteAddress ?? '', errorMessage(why))
      throw new HttpError(401, errorMessage(why))
    }
  }

  /** The services of one machine often start together, and not every client repeats a request after a 429. */
  async function sessionInTurn(header: string | undefined, address: string): Promise<HttpSession> {
    for (let tries = 1; ; tries++) {
      try {
        return await sessions.of(header, address)
      } catch (why) {
        if (!(why instanceof HttpError) || why.status !== 429 || tries === TURN.tries) throw why
        await sleep(backgroundClock, TURN.everyMs)
      }
    }
  }

  /** @throws HttpError */
  async function requesterOf({ request, isExposed }: HttpExchange) {
    const { headers, socket } = request
    const address = socket.remoteAddress ?? ''
    const hasUsers = userMechanisms(node()).length > 0
    // Programs may send their production credentials. A cluster without users ignores them.
    const header = hasUsers ? headers.authorization : undefined
    const { login: byHeader, isConfirmed } = await sessionInTurn(header, address)
    const login = byHeader ?? byCertificate(request)
    if (login === undefined && demandsLogin(node(), isExposed)) {
      const how = hasUsers
        ? 'Send a user of the cluster by Basic authentication, or an OAuth token as Bearer.'
        : 'Show a client certificate, over https.'
      throw new HttpError(401, `The Schema Registry needs credentials. ${how}`)
    }
    // A foreign page has no password, but its browser may show a certificate for it.
    if (byHeader === undefined && mayBeBrowser(request) && !PRIVATE_NAME.test(headers.host ?? '')) {
      const advertised = node().node.listeners.advertisedBroker.map(({ host }) =>
        host.toLowerCase(),
      )
      checkHost(request, [...allowedHosts, ...advertised], hostAdvice)
    }
    return { user: httpRequesterOf(node(), login, address), isConfirmed }
  }

  return { askerOf: requesterOf, forgetLogins: sessions.endAll }
}
