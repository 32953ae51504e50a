/** How the brokers authenticate clients. An HTTP server demands the same of its users. */

import { mechanismsOf as mechanismSettingsOf } from '../../runtime/config/listener-sasl.ts'
import {
  clientAuthOf,
  listenerSettingsOf,
  settingList,
} from '../../runtime/config/listener-settings.ts'
import {
  type SecurityProtocol,
  saslMechanisms,
  securityProtocols,
} from '../../runtime/config/listeners.ts'
import type { NodeParts } from '../../runtime/observe/sources/node-parts.ts'
import { HttpError } from '../errors.ts'

export type BrokerAccess = {
  /** The node of this process that has the newest metadata. */
  node(): NodeParts
  local(): NodeParts[]
  /** No broker runs in another process. */
  isEmbedded: boolean
}

export type ListenerChoice = { name: string; protocol: SecurityProtocol }

export const BY_TOKEN = 'OAUTHBEARER'

const ownListeners = ({ node: { listeners } }: NodeParts, role: 'broker' | 'controller') =>
  listeners[role].map(
    ({ name }): ListenerChoice => ({
      name,
      protocol: listeners.protocols.get(name) ?? 'PLAINTEXT',
    }),
  )

/** The broker listeners of this node, and of all brokers that have registered. */
function listenersOf(parts: NodeParts): ListenerChoice[] {
  const registered = [...parts.loader.image().brokers().values()].flatMap(({ endpoints }) =>
    endpoints.map(({ name, securityProtocol }) => ({
      name,
      protocol: securityProtocols[securityProtocol] ?? 'SASL_SSL',
    })),
  )
  return [...ownListeners(parts, 'broker'), ...registered]
}

const isOwn = ({ node: { listeners } }: NodeParts, { name }: ListenerChoice): boolean =>
  [...listeners.broker, ...listeners.controller].some((each) => each.name === name)

const hasSasl = ({ protocol }: ListenerChoice): boolean => protocol.startsWith('SASL')

/** The metadata does not tell whether the TLS listener of another node asks for certificates. */
const authenticatesAt = (parts: NodeParts, listener: ListenerChoice): boolean =>
  hasSasl(listener) ||
  (listener.protocol === 'SSL' &&
    (!isOwn(parts, listener) ||
      clientAuthOf(listenerSettingsOf(parts.config, listener.name), 'SSL') !== 'none'))

export const authenticates = (parts: NodeParts): boolean =>
  [...listenersOf(parts), ...ownListeners(parts, 'controller')].some((listener) =>
    authenticatesAt(parts, listener),
  )

/**
 * Whether a client listener requires authentication.
 *
 * @param isExposed - other machines reach the server, so an optional certificate counts as required
 * @throws HttpError 503 if no listener is known
 */
export function demandsLogin(parts: NodeParts, isExposed: boolean): boolean {
  const listeners = listenersOf(parts)
  if (listeners.length === 0) throw new HttpError(503, 'No broker has registered yet.')
  const mayOmitCertificate = (listener: ListenerChoice) =>
    !isExposed &&
    !hasSasl(listener) &&
    isOwn(parts, listener) &&
    clientAuthOf(listenerSettingsOf(parts.config, listener.name), 'SSL') === 'requested'
  return listeners.some((each) => authenticatesAt(parts, each) && !mayOmitCertificate(each))
}

/** Users log in at a listener with SASL. All others need one without it. */
export function listenerFor(parts: NodeParts, withSasl: boolean): ListenerChoice | undefined {
  const chosen = parts.node.config.text('console.broker.listener.name')?.toUpperCase()
  return listenersOf(parts).find(
    (each) => hasSasl(each) === withSasl && (chosen === undefined || each.name === chosen),
  )
}

/** The mechanisms by which users may log in. Those of another node's listener are not known, so try all. */
export function userMechanisms(parts: NodeParts): readonly string[] {
  const listener = listenerFor(parts, true)
  if (listener === undefined) return []
  if (isOwn(parts, listener))
    return settingList(
      listenerSettingsOf(parts.config, listener.name).of('sasl.enabled.mechanisms'),
    )
  return saslMechanisms.filter((name) => name !== BY_TOKEN || subjectClaimOf(parts) !== undefined)
}

/**
 * The OAuth claim that names the user. It is never guessed for another node's listener, because a
 * wrong guess would grant another user's permissions.
 */
export function subjectClaimOf(parts: NodeParts): string | undefined {
  const listener = listenerFor(parts, true)
  if (listener === undefined) return undefined
  const settings = listenerSettingsOf(parts.config, listener.name)
  if (isOwn(parts, listener))
    return mechanismSettingsOf(settings).find((each) => 'bearer' in each)?.bearer.subjectClaim
  const { name, value } = settings.within(BY_TOKEN).of('sasl.oauthbearer.sub.claim.name')
  const isSet = parts.config.layers(name).some(({ source }) => source !== 'default')
  return (isSet && value) || undefined
}
