/**
 * The mechanism OAUTHBEARER: the client sends a token of an identity provider. If the token is invalid, the
 * broker responds with a status, the client acknowledges that, and only then does the authentication fail.
 *
 * Source: RFC 7628, KIP-255. Extensions (KIP-342) are accepted and ignored.
 */
import { type WarningPorts, warnLimited } from '../../util/warnings.ts'
import {
  checkAuthorizationId,
  invalidCredentials,
  rejectLogin,
  type SaslExchange,
} from './sasl-authenticator.ts'

export type BearerResult =
  | { subject: string; expiresAtMs: number }
  /** The client gets the status, the log also gets the reason. Neither contains a part of the token. */
  | { status: 'invalid_token' | 'insufficient_scope'; why: string }

export type ValidateBearer = (token: string) => Promise<BearerResult>

export const oauthBearer = (validate: ValidateBearer, ports: WarningPorts) => (): SaslExchange => {
  let rejection: { told: string; why: string } | undefined
  return async (message) => {
    if (rejection !== undefined) rejectLogin(rejection.told, rejection.why)
    const [header = '', ...pairs] = message.toString().split('\x01')
    const actingAs = /^n,(?:a=([^,]*))?,$/.exec(header)
    const [token] = pairs.flatMap((pair) => /^auth=bearer +(\S+)$/i.exec(pair)?.[1] ?? [])
    if (actingAs === null || token === undefined)
      return invalidCredentials('OAUTHBEARER', 'the client sent no bearer token')
    const result = await validate(token)
    if ('status' in result) {
      // Some clients leave without acknowledging the status, so the authentication never fails.
      warnLimited(ports, result, 'bearer token rejected')
      rejection = { told: JSON.stringify({ status: result.status }), why: result.why }
      return { reply: Buffer.from(rejection.told) }
    }
    const { subject, expiresAtMs } = result
    checkAuthorizationId(actingAs[1] ?? '', subject)
    return { reply: Buffer.alloc(0), identity: { principal: `User:${subject}`, expiresAtMs } }
  }
}
