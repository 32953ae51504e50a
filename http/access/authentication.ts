/** Checks the `Authorization` header. The brokers verify the credentials of cluster users. */

import { createHash, timingSafeEqual } from 'node:crypto'
import { scramMechanismsOf } from '../../actors/security/scram.ts'
import type { SaslCredentials } from '../../runtime/client/sasl.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { HttpError } from '../errors.ts'
import { type BrokerAccess, BY_TOKEN, subjectClaimOf, userMechanisms } from './brokers.ts'
import { type ClientIdentity, clientOf } from './clients.ts'
import type { LoginKind } from './model.ts'

export type HttpLogin = ClientIdentity & {
  /** Absent for `console.password`, which stands for the node itself. */
  principal?: string
}

export type LoginPorts = BrokerAccess & {
  password(): string | undefined
  warn?(text: string): void
}

/** The header `WWW-Authenticate`, which tells a program to send a name and a password. */
export const BASIC_CHALLENGE = 'Basic realm="Samsa", charset="UTF-8"'

export const textDigest = (text: string): Buffer => createHash('sha256').update(text).digest()

export function loginKindsOf(ports: LoginPorts): LoginKind[] {
  const mechanisms = userMechanisms(ports.node())
  return [
    ...(mechanisms.some((name) => name !== BY_TOKEN) ? (['user'] as const) : []),
    ...(mechanisms.includes(BY_TOKEN) ? (['token'] as const) : []),
    ...(ports.password() === undefined ? [] : (['password'] as const)),
  ]
}

/** The SCRAM mechanisms for which this node's metadata has the user. */
export const storedMechanisms = ({ node }: BrokerAccess, username: string): string[] =>
  scramMechanismsOf(node().loader.image().credentials(), username).map(({ name }) => name)

/** @throws HttpError 503 if no broker responds */
export async function isAccepted(
  ports: BrokerAccess,
  credentials: SaslCredentials,
): Promise<boolean> {
  const client = clientOf(ports, { credentials })
  try {
    await client.metadata([])
    return true
  } catch (why) {
    if (why instanceof KafkaError && /SASL/.test(why.code)) return false
    const { message } = why as Error
    throw new HttpError(503, `No broker can check the credentials now: ${message}`)
  } finally {
    client.close()
  }
}

/** Call it only for a token that a broker has accepted. */
function subjectOf(token: string, claim: string | undefined): string {
  const [, payload = ''] = token.split('.')
  const named: unknown = claim && JSON.parse(Buffer.from(payload, 'base64url').toString())[claim]
  return typeof named === 'string' ? named.trim() : ''
}

/** `Basic` has a name and a password. `Bearer` has an OAuth token. Both may have `console.password`. */
function offered(header: string): { username: string | undefined; secret: string } {
  const [, scheme = '', value = ''] = /^(\w+) +(.*)$/.exec(header) ?? []
  if (scheme.toLowerCase() === 'bearer') return { username: undefined, secret: value }
  const pair = scheme.toLowerCase() === 'basic' ? Buffer.from(value, 'base64').toString() : ''
  const colon = pair.indexOf(':')
  return { username: pair.slice(0, Math.max(0, colon)), secret: pair.slice(colon + 1) }
}

/** @returns undefined if the login is wrong */
export async function authenticateHeader(
  ports: LoginPorts,
  header: string,
): Promise<HttpLogin | undefined> {
  const { username, secret } = offered(header)
  const password = ports.password()
  if (password !== undefined && timingSafeEqual(textDigest(secret), textDigest(password))) {
    return { isNode: true }
  }
  // In PLAIN, a zero byte ends the name, so the broker would check a different user.
  if (secret === '' || username === '' || `${username}${secret}`.includes('\0')) return undefined
  // The brokers log each failed attempt, so begin with the mechanisms that know the user.
  const known = storedMechanisms(ports, username ?? '')
  const rank = (mechanism: string) =>
    known.includes(mechanism) ? 0 : mechanism === 'PLAIN' ? 1 : 2
  for (const mechanism of userMechanisms(ports.node()).toSorted((a, b) => rank(a) - rank(b))) {
    if ((mechanism === BY_TOKEN) !== (username === undefined)) continue
    if (mechanism === BY_TOKEN && !/^[\w.~+/=-]+$/.test(secret)) continue
    const credentials = { mechanism, username: username ?? 'of the token', password: secret }
    if (!(await isAccepted(ports, credentials))) continue
    const name = username ?? subjectOf(secret, subjectClaimOf(ports.node()))
    if (name !== '') return { credentials, principal: `User:${name}` }
  }
  return undefined
}
