/** How an HTTP server reaches the brokers, and whether they ask clients who they are. */

import { connect } from 'node:tls'
import { type Client, type ClientOptions, openClient } from '../../runtime/client/client.ts'
import type { Credentials } from '../../runtime/client/sasl.ts'
import { dialTls } from '../../runtime/client/tls-dial.ts'
import { mechanismsOf as mechanismSettingsOf } from '../../runtime/config/listener-sasl.ts'
import { tlsTowards } from '../../runtime/config/listener-security.ts'
import { clientAuthOf, listOf, settingsOf } from '../../runtime/config/listener-settings.ts'
import {
  type SecurityProtocol,
  saslMechanisms,
  securityProtocols,
} from '../../runtime/config/listeners.ts'
import { CONSOLE_CLIENT_ID } from '../../runtime/observe/common/console-client.ts'
import type { NodeParts } from '../../runtime/observe/common/parts.ts'
import { backgroundClock } from '../../runtime/system/clock.ts'
import { type Dial, dialBy, dialTcp } from '../../transport/tcp/dial.ts'
import { dialNobody } from '../../transport/tcp/failed-socket.ts'
import { reachable } from '../../transport/tcp/ip.ts'
import { contextOf } from '../../transport/tcp/tls.ts'
import { HttpError } from '../errors.ts'

export type BrokerPorts = {
  /** The node of this process that has the newest metadata. */
  node(): NodeParts
  /** The nodes that run in this process. */
  local(): NodeParts[]
  /** No broker runs in another process. */
  isEmbedded: boolean
}

type Listener = { name: string; protocol: SecurityProtocol }

export const BY_TOKEN = 'OAUTHBEARER'

const ownListeners = ({ node: { listeners } }: NodeParts, role: 'broker' | 'controller') =>
  listeners[role].map(
    ({ name }): Listener => ({ name, protocol: listeners.protocols.get(name) ?? 'PLAINTEXT' }),
  )

/** The broker listeners of this node, and of all brokers that have registered. */
function listenersOf(parts: NodeParts): Listener[] {
  const registered = [...parts.loader.image().brokers().values()].flatMap(({ endpoints }) =>
    endpoints.map(({ name, securityProtocol }) => ({
      name,
      protocol: securityProtocols[securityProtocol] ?? 'SASL_SSL',
    })),
  )
  return [...ownListeners(parts, 'broker'), ...registered]
}

const isOwn = ({ node: { listeners } }: NodeParts, { name }: Listener): boolean =>
  [...listeners.broker, ...listeners.controller].some((each) => each.name === name)

const hasSasl = ({ protocol }: Listener): boolean => protocol.startsWith('SASL')

/** The metadata does not tell whether the TLS listener of another node asks for certificates. */
const authenticatesAt = (parts: NodeParts, listener: Listener): boolean =>
  hasSasl(listener) ||
  (listener.protocol === 'SSL' &&
    (!isOwn(parts, listener) ||
      clientAuthOf(settingsOf(parts.config, listener.name), 'SSL') !== 'none'))

export const authenticates = (parts: NodeParts): boolean =>
  [...listenersOf(parts), ...ownListeners(parts, 'controller')].some((listener) =>
    authenticatesAt(parts, listener),
  )

/** Whether some listener for clients refuses those who show no login. @throws HttpError 503 if none is known */
export function demandsLogin(parts: NodeParts): boolean {
  const listeners = listenersOf(parts)
  if (listeners.length === 0) throw new HttpError(503, 'No broker has registered yet.')
  const mayOmitCertificate = (listener: Listener) =>
    !hasSasl(listener) &&
    isOwn(parts, listener) &&
    clientAuthOf(settingsOf(parts.config, listener.name), 'SSL') === 'requested'
  return listeners.some((each) => authenticatesAt(parts, each) && !mayOmitCertificate(each))
}

/** Users log in at a listener with SASL. All others need one without it. */
function listenerFor(parts: NodeParts, withSasl: boolean): Listener | undefined {
  const chosen = parts.node.config.text('console.broker.listener.name')?.toUpperCase()
  return listenersOf(parts).find(
    (each) => hasSasl(each) === withSasl && (chosen === undefined || each.name === chosen),
  )
}

/** The mechanisms by which users may log in. Those of another node's listener are not known, so try all. */
export function mechanismsOf(parts: NodeParts): readonly string[] {
  const listener = listenerFor(parts, true)
  if (listener === undefined) return []
  if (isOwn(parts, listener))
    return listOf(settingsOf(parts.config, listener.name).of('sasl.enabled.mechanisms'))
  return saslMechanisms.filter((name) => name !== BY_TOKEN || subjectClaimOf(parts) !== undefined)
}

/**
 * The claim of an OAuth token that names the user. For another node's listener, this node's
 * configuration must name it, since a wrong guess would give the user the rights of another one.
 */
export function subjectClaimOf(parts: NodeParts): string | undefined {
  const listener = listenerFor(parts, true)
  if (listener === undefined) return undefined
  const settings = settingsOf(parts.config, listener.name)
  if (isOwn(parts, listener))
    return mechanismSettingsOf(settings).find((each) => 'bearer' in each)?.bearer.subjectClaim
  const { name, value } = settings.within(BY_TOKEN).of('sasl.oauthbearer.sub.claim.name')
  const isSet = parts.config.layers(name).some(({ source }) => source !== 'default')
  return (isSet && value) || undefined
}

/** Behind a port mapping, this process cannot reach its own brokers at the addresses that they advertise. */
export function dialOf(ports: BrokerPorts, listener: Listener, showsCertificate: boolean): Dial {
  const tls =
    listener.protocol.endsWith('SSL') &&
    contextOf(tlsTowards(ports.node().config, listener.name, showsCertificate))
  // The socket belongs to this process, so nobody can stand between.
  const dialOwn = tls
    ? dialBy((to) => connect({ ...to, ...tls, rejectUnauthorized: false }))
    : dialTcp
  return (address, events) => {
    const own = ports
      .local()
      .flatMap((parts) => parts.listeners())
      .find(
        ({ advertised }) => advertised.host === address.host && advertised.port === address.port,
      )
    if (own !== undefined) return dialOwn(reachable(own.bound), events)
    if (!ports.isEmbedded) return (tls ? dialTls(tls) : dialTcp)(address, events)
    return dialNobody(address, events)
  }
}

export type Identity = {
  credentials?: Credentials
  /** Shows the node's own certificate, if the listener asks for one. */
  isNode?: boolean
}

const API_TIMEOUT_MS = 10_000

/** @throws HttpError if no listener fits */
export function clientOf(ports: BrokerPorts, { credentials, isNode = false }: Identity): Client {
  const parts = ports.node()
  const listener = listenerFor(parts, credentials !== undefined)
  const bootstrapServers = [...parts.loader.image().brokers().values()].flatMap(({ endpoints }) =>
    endpoints
      .filter(({ name }) => name === listener?.name)
      .map(({ host, port }) => `[${host}]:${port}`),
  )
  if (listener === undefined && mechanismsOf(parts).length > 0) {
    throw new HttpError(
      403,
      'The brokers ask for a login. Log out, and log in as a user of the cluster.',
    )
  }
  if (listener === undefined || bootstrapServers.length === 0) {
    const chosen = parts.node.config.text('console.broker.listener.name')
    const at = chosen === null ? '' : ` with the listener ${chosen} (console.broker.listener.name)`
    throw new HttpError(503, `No broker${at} has registered yet.`)
  }
  const options: ClientOptions = {
    bootstrapServers,
    clientId: CONSOLE_CLIENT_ID,
    // Records get the date of the cluster, since retention would delete older ones at once.
    clock: { ...backgroundClock, now: () => ports.node().clock.now() },
    apiTimeoutMs: API_TIMEOUT_MS,
    dial: dialOf(ports, listener, isNode),
  }
  return openClient({ ...options, ...(credentials && { credentials }) })
}
