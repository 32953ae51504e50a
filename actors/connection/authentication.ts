/** Reports SASL authentication to the chart of a connection, and rejects other requests before it. */

import { SaslHandshake } from '../../transport/messages/17-sasl-handshake.ts'
import { ApiVersions } from '../../transport/messages/18-api-versions.ts'
import { SaslAuthenticate } from '../../transport/messages/36-sasl-authenticate.ts'
import { type Api, framed } from '../../transport/protocol/api.ts'
import type { Socket } from '../../transport/tcp/socket.ts'
import { rethrowIfBroken } from '../../util/invariant.ts'
import { evaluateToken, hasExpired, type SaslState } from '../security/sasl-authenticator.ts'
import { type ConnectionChart, isAuthenticating, isConnected } from './state.ts'

type Connection = ConnectionChart & { socket: Socket; sendRejection(): void }

/** A client without a SASL session may send only these APIs. */
const allowedBeforeSession: ReadonlySet<Api> = new Set<Api>([
  ApiVersions,
  SaslHandshake,
  SaslAuthenticate,
])

/** Closes the connection if the request needs a session and there is none (W7, W8; KIP-554, KIP-48, KIP-368). */
export function requireAuthentication(connection: Connection, sasl: SaslState, api: Api): boolean {
  const { actor } = connection
  const isUnauthenticated = isAuthenticating(connection)
  if ((!isUnauthenticated && !hasExpired(sasl)) || allowedBeforeSession.has(api)) return true
  if (isUnauthenticated)
    actor.send({ type: 'malformed', why: `${api.name} came before authentication` })
  else actor.send({ type: 'expired' })
  return false
}

/** Sends a response at once, unless it reports a failed authentication. */
export function respondToSasl(
  connection: Connection,
  { rejection, session }: SaslState,
  respond: () => void,
): void {
  if (rejection !== undefined) {
    connection.sendRejection = respond
    connection.actor.send({ type: 'rejected', why: rejection })
    return
  }
  if (session !== undefined && isAuthenticating(connection))
    connection.actor.send({ type: 'authenticated' })
  respond()
}

/**
 * Clients before Kafka 1.0 send SASL tokens without a request header. If the authentication fails, the connection just
 * closes.
 */
export async function handleBareToken(
  connection: Connection,
  sasl: SaslState,
  token: Buffer,
): Promise<void> {
  if (sasl.rejection !== undefined) return
  // Pause, because the result decides whether the next frame is a token or a request.
  connection.socket.pause()
  let reply: Buffer | undefined
  try {
    reply = (await evaluateToken(sasl, token)).authBytes
  } catch (error) {
    // `sasl.rejection` has the reason.
    rethrowIfBroken(error)
  }
  if (!isConnected(connection)) return
  respondToSasl(connection, sasl, () => {
    if (reply === undefined) return
    connection.socket.write(framed([reply]))
    connection.socket.resume()
  })
}
