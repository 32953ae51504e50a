/** The client's side of PLAIN (RFC 4616), SCRAM (RFC 5802, 7677) and OAUTHBEARER (RFC 7628). */

import type { Random } from '../../actors/ports/random.ts'
import {
  clientKeyOf,
  ITERATIONS_MIN,
  saltPassword,
  scramHmac,
  scramKeysOf,
  scramMechanisms,
  scramNamed,
  xor,
} from '../../actors/security/scram-keys.ts'
import type { SaslClient, SaslDialogue } from '../../transport/client/handshake.ts'
import { reject } from '../../transport/protocol/errors.ts'
import { isSameSecret } from '../../util/platform/hashes.ts'

export type SaslCredentials = {
  mechanism: string
  username: string
  /** With OAUTHBEARER, the token. */
  password: string
  /** Name and password are id and HMAC of a delegation token. */
  isToken?: boolean
  /** With OAUTHBEARER: gives the token for each login, in place of `password`. */
  fetchToken?(): Promise<string>
  /** With OAUTHBEARER: SASL extensions as `name=value` (KIP-342). */
  extensions?: readonly string[]
}

/** The mechanisms with a user name and a password. */
export const mechanisms: readonly string[] = ['PLAIN', ...scramMechanisms.map(({ name }) => name)]

/** A broker must not keep the client busy for a long time. */
const ITERATIONS_MAX = 1_000_000

const escaped = (name: string): string => name.replaceAll('=', '=3D').replaceAll(',', '=2C')

/** `r=...,s=...,i=...` by its letters. */
const fieldsOf = (message: string): Map<string, string> =>
  new Map(message.split(',').map((field) => [field.slice(0, 1), field.slice(2)]))

const broken = (why: string): never =>
  reject('SASL_AUTHENTICATION_FAILED', `the broker's SCRAM response ${why}`)

export const saslClientOf = (credentials: SaslCredentials, random: Random): SaslClient => ({
  mechanism: credentials.mechanism,
  username: credentials.username,
  begin: () => dialogue(credentials, random.uuid()),
})

/** @param nonce - random text without commas */
export function* dialogue(credentials: SaslCredentials, nonce: string): SaslDialogue {
  const { mechanism, username, password } = credentials
  if (mechanism === 'OAUTHBEARER') {
    const pairs = [`auth=Bearer ${password}`, ...(credentials.extensions ?? [])]
    const rejection = yield Buffer.from(`n,,\x01${pairs.join('\x01')}\x01\x01`)
    // The broker reports the failure only after the client has confirmed the rejection.
    if (rejection.length > 0) yield Buffer.from('\x01')
    return
  }
  const scram = scramNamed(mechanism)
  if (scram === undefined) {
    yield Buffer.from(`\0${username}\0${password}`)
    return
  }
  const first = `n=${escaped(username)},r=${nonce}${credentials.isToken ? ',tokenauth=true' : ''}`
  const offered = (yield Buffer.from(`n,,${first}`)).toString()
  const fields = fieldsOf(offered)
  const both = fields.get('r') ?? ''
  const iterations = Number(fields.get('i'))
  if (!both.startsWith(nonce)) broken('belongs to another exchange')
  // Few rounds would help a false broker to guess the password from the client's response.
  if (!(iterations >= ITERATIONS_MIN && iterations <= ITERATIONS_MAX)) {
    broken(`asks for ${iterations} rounds`)
  }
  const salt = Buffer.from(fields.get('s') ?? '', 'base64')
  const salted = saltPassword(scram, password, { salt, iterations })
  const { storedKey, serverKey } = scramKeysOf(scram, salted)
  const last = `c=biws,r=${both}`
  const whole = `${first},${offered},${last}`
  const proof = xor(clientKeyOf(scram, salted), scramHmac(scram, storedKey, whole))
  const response = fieldsOf((yield Buffer.from(`${last},p=${proof.toString('base64')}`)).toString())
  const verified = Buffer.from(response.get('v') ?? '', 'base64')
  if (!isSameSecret(verified, scramHmac(scram, serverKey, whole))) {
    broken('shows that it does not know the password')
  }
}
