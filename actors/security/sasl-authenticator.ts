/**
 * Kafka's SaslServerAuthenticator, for one connection: the client chooses a mechanism, and sends tokens until
 * it is authenticated. Before its session expires, it may re-authenticate.
 *
 * Source: KIP-43 (SaslHandshake), KIP-152 (SaslAuthenticate), KIP-368 (re-authentication). After SaslHandshake
 *         v0, clients send their tokens as bare frames.
 */
import { KafkaError, reject } from '../../transport/protocol/errors.ts'
import type { Clock } from '../ports/clock.ts'

export type SaslIdentity = {
  principal: string
  /** When the credential expires, by the wall clock. Absent: never. */
  expiresAtMs?: number
  /** The credential is a delegation token. */
  isToken?: boolean
  /** Whether the credential was removed after the authentication. Absent: only a restart removes it. */
  isRevoked?(): boolean
}

/** The response of a mechanism to a token. With an identity, the client is authenticated. */
export type SaslStep = { reply: Buffer; identity?: SaslIdentity }

/** Called for each token of the client. @throws KafkaError if the authentication fails */
export type SaslExchange = (token: Buffer) => SaslStep | Promise<SaslStep>

export type SaslMechanism = {
  /** Starts the exchange for one authentication. */
  begin(): SaslExchange
  /** `connections.max.reauth.ms`. Absent or 0: a session lasts as long as its credential. */
  sessionMsMax?: number
}

export type SaslListener = {
  mechanisms: ReadonlyMap<string, SaslMechanism>
  /** `sasl.server.max.receive.size`, for frames before the authentication. */
  frameBytesMax(): number
  /** `connection.failed.authentication.delay.ms` */
  failureDelayMs(): number
}

/** `sessionLifetimeMs` is 0 until the client is authenticated, and if the session never expires. */
export type SaslReply = { authBytes: Buffer; sessionLifetimeMs: number }

export type SaslState = {
  readonly mechanisms: SaslListener['mechanisms']
  readonly clock: Clock
  /** The result of the last authentication. `endsAt` is on the monotonic clock. */
  session?: SaslIdentity & { mechanism: string; endsAt: number | undefined }
  /** The authentication in progress. */
  attempt?: Attempt | undefined
  /** Why the authentication failed. The connection is then closed. */
  rejection?: string
}

type Attempt = { mechanism: string; exchange: SaslExchange; takesBareTokens: boolean }

/** The client gets Kafka's message, which does not reveal whether the name or the password was wrong. */
class FailedAuthentication extends KafkaError {
  /** For the log. */
  readonly why: string
  constructor(message: string, why: string) {
    super('SASL_AUTHENTICATION_FAILED', message)
    this.why = why
  }
}

export function rejectLogin(message: string, why: string): never {
  throw new FailedAuthentication(message, why)
}

export const failAuthentication = (told: string, why = told): never =>
  rejectLogin(`Authentication failed: ${told}`, why)

export const invalidCredentials = (mechanism: string, why: string): never =>
  rejectLogin(
    `Authentication failed during authentication due to invalid credentials with SASL mechanism ${mechanism}`,
    why,
  )

/** For the log. The client has chosen the name, so it may have any length. */
export const quotedName = (name: string): string => `'${name.slice(0, 100)}'`

/** SASL lets a client ask to act as another user. Kafka does not. */
export function checkAuthorizationId(authorizationId: string, user: string): void {
  if (authorizationId !== '' && authorizationId !== user) {
    failAuthentication('Client requested an authorization id that is different from username')
  }
}

/** W8: after its session has expired, a client may only re-authenticate. */
export const hasExpired = ({ session, clock }: SaslState): boolean =>
  session?.endsAt !== undefined && clock.monotonic() >= session.endsAt

/** Ends the session if its user or token was removed (W8). @returns whether it did */
export function endIfRevoked(sasl: SaslState): boolean {
  const { session } = sasl
  if (!session?.isRevoked?.() || session.endsAt === Number.NEGATIVE_INFINITY) return false
  session.endsAt = Number.NEGATIVE_INFINITY
  return true
}

/** Fails a first authentication that another request interrupts. @returns whether it did */
export function interruptsSasl(sasl: SaslState | undefined, request: string): boolean {
  if (sasl?.attempt === undefined || sasl.session !== undefined) return false
  sasl.rejection = `${request} came during authentication`
  return true
}

/** @returns the error of the SaslHandshake */
export function chooseMechanism(sasl: SaslState, mechanism: string, takesBareTokens: boolean) {
  const { session, attempt } = sasl
  if (attempt !== undefined) {
    sasl.rejection = 'a second SaslHandshake came during authentication'
    return 'ILLEGAL_SASL_STATE'
  }
  if (session !== undefined && (session.endsAt === undefined || takesBareTokens)) {
    return 'ILLEGAL_SASL_STATE'
  }
  const exchange = sasl.mechanisms.get(mechanism)?.begin()
  if (exchange === undefined) {
    sasl.rejection = `the listener does not offer ${quotedName(mechanism)}, only ${[...sasl.mechanisms.keys()].join(', ')}`
    return 'UNSUPPORTED_SASL_MECHANISM'
  }
  sasl.attempt = { mechanism, exchange, takesBareTokens }
  return 'NONE'
}

/** Returns a promise only if the mechanism has to wait. @throws KafkaError if it fails */
export function evaluateToken(sasl: SaslState, token: Buffer): SaslReply | Promise<SaslReply> {
  const { session, attempt } = sasl
  if (session !== undefined && attempt === undefined) {
    reject('ILLEGAL_SASL_STATE', 'The client is already authenticated.')
  }
  const failed = (error: unknown): never => {
    const told = error instanceof KafkaError ? error.message : 'the mechanism failed'
    sasl.rejection = error instanceof FailedAuthentication ? error.why : told
    throw error
  }
  try {
    if (attempt === undefined) reject('ILLEGAL_SASL_STATE', 'SaslHandshake comes first')
    const step = attempt.exchange(token)
    const reply = ({ reply, identity }: SaslStep): SaslReply => ({
      authBytes: reply,
      sessionLifetimeMs: identity ? beginSession(sasl, attempt.mechanism, identity) : 0,
    })
    return step instanceof Promise ? step.then(reply).catch(failed) : reply(step)
  } catch (error) {
    return failed(error)
  }
}

/** @returns the lifetime of the session in ms; 0 if it has no end */
function beginSession(sasl: SaslState, mechanism: string, identity: SaslIdentity): number {
  const { session, clock } = sasl
  if (session !== undefined && session.mechanism !== mechanism) {
    failAuthentication(
      `SASL mechanism '${mechanism}' requested by client is not supported for re-authentication of mechanism '${session.mechanism}'`,
    )
  }
  if (session !== undefined && session.principal !== identity.principal) {
    failAuthentication(
      `Cannot change principals during re-authentication from ${session.principal} to ${identity.principal}`,
    )
  }
  const { sessionMsMax = 0 } = sasl.mechanisms.get(mechanism) ?? {}
  const leftMs = Math.min(
    sessionMsMax > 0 ? sessionMsMax : Number.POSITIVE_INFINITY,
    (identity.expiresAtMs ?? Number.POSITIVE_INFINITY) - clock.now(),
  )
  const isEndless = leftMs >= Number.MAX_SAFE_INTEGER
  const endsAt = isEndless ? undefined : clock.monotonic() + leftMs
  sasl.session = { ...identity, mechanism, endsAt }
  sasl.attempt = undefined
  return isEndless ? 0 : Math.max(1, Math.floor(leftMs))
}
