/**
 * The mechanisms SCRAM-SHA-256 and SCRAM-SHA-512: the client proves that it knows a password without sending
 * it. With the extension `tokenauth=true`, name and password are those of a delegation token.
 *
 * Source: RFC 5802, KIP-84, KIP-48. As in Kafka, there is no channel binding.
 */
import { isSameSecret } from '../../util/platform/hashes.ts'
import type { Config } from '../config/config.ts'
import { type CredentialImage, type DelegationToken, scramKey } from '../metadata/credentials.ts'
import type { Clock } from '../ports/clock.ts'
import type { Random } from '../ports/random.ts'
import { isTokenExpired, tokenHmac, tokenSecretOf } from './delegation-tokens.ts'
import {
  checkAuthorizationId,
  invalidCredentials,
  quotedName,
  type SaslExchange,
  type SaslIdentity,
  type SaslStep,
} from './sasl-authenticator.ts'
import {
  ITERATIONS_MIN,
  type Salting,
  type Scram,
  type ScramKeys,
  saltPassword,
  scramDigest,
  scramHmac,
  scramKeysOf,
  scramMechanisms,
  xor,
} from './scram-keys.ts'

export type ScramPorts = {
  credentials(): CredentialImage
  config: Config
  clock: Clock
  random: Random
}

type Credential = Salting & ScramKeys & { identity: SaslIdentity }

type ClientFirst = {
  authorizationId: string
  user: string
  nonce: string
  isToken: boolean
  /** The message without its header. The proof covers it. */
  bare: string
}

/** The first two messages of the SCRAM exchange. */
type Challenge = { first: ClientFirst; serverFirst: string; nonce: string }

const MALFORMED = 'the client sent a malformed SCRAM message'

export function scramMechanism(scram: Scram, ports: ScramPorts): () => SaslExchange {
  const ofToken = tokenAccounts(scram, ports)
  const accountOf = ({ user, isToken }: ClientFirst): Credential =>
    isToken ? ofToken(user) : userAccount(scram, ports, user)

  return () => {
    let challenge: Challenge | undefined
    return (token) => {
      if (challenge !== undefined) {
        // W7: look the credential up again, because it may have been removed since the first message.
        const credential = accountOf(challenge.first)
        return verify(scram, token.toString(), { ...challenge, account: credential })
      }
      const first = parseFirst(token.toString()) ?? invalidCredentials(scram.name, MALFORMED)
      checkAuthorizationId(first.authorizationId, first.user)
      const { salt, iterations } = accountOf(first)
      const nonce = first.nonce + ports.random.uuid()
      const serverFirst = `r=${nonce},s=${salt.toString('base64')},i=${iterations}`
      challenge = { first, serverFirst, nonce }
      return { reply: Buffer.from(serverFirst) }
    }
  }
}

function userAccount(scram: Scram, { credentials }: ScramPorts, name: string): Credential {
  const key = scramKey({ mechanism: scram.code, name })
  const credential = credentials().scram.get(key)
  if (credential !== undefined) {
    const isRevoked = () => !credentials().scram.has(key)
    return { ...credential, identity: { principal: `User:${name}`, isRevoked } }
  }
  const [other] = scramMechanismsOf(credentials(), name)
  const but = other === undefined ? '' : `, but ${other.name} has`
  return invalidCredentials(scram.name, `${scram.name} has no user ${quotedName(name)}${but}`)
}

export const scramMechanismsOf = ({ scram }: CredentialImage, name: string): Scram[] =>
  scramMechanisms.filter(({ code }) => scram.has(scramKey({ mechanism: code, name })))

/** Deriving the keys of a token takes milliseconds, so they are kept as long as its record. */
function tokenAccounts(scram: Scram, { credentials, config, clock }: ScramPorts) {
  const derived = new WeakMap<DelegationToken, ScramKeys>()
  function validToken(tokenId: string): DelegationToken | undefined {
    const token = credentials().tokens.get(tokenId)
    return token && !isTokenExpired(token, clock.now()) ? token : undefined
  }
  return (tokenId: string): Credential => {
    const secret =
      tokenSecretOf(config) ??
      invalidCredentials(scram.name, 'this node has no delegation.token.secret.key')
    const token =
      validToken(tokenId) ??
      invalidCredentials(scram.name, `the token ${quotedName(tokenId)} is unknown or has expired`)
    const salting = { salt: Buffer.from(tokenId), iterations: ITERATIONS_MIN }
    const password = tokenHmac(token, secret).toString('base64')
    const keys = derived.get(token) ?? scramKeysOf(scram, saltPassword(scram, password, salting))
    derived.set(token, keys)
    const identity = {
      principal: token.owner,
      expiresAtMs: token.expirationTimestamp,
      isToken: true,
      isRevoked: () => validToken(tokenId) === undefined,
    }
    return { ...salting, ...keys, identity }
  }
}

const unescaped = (name: string): string => name.replaceAll('=2C', ',').replaceAll('=3D', '=')

function parseFirst(message: string): ClientFirst | undefined {
  const [, actingAs = '', bare, user = '', nonce = '', extensions = ''] =
    /^n,(?:a=([^,]+))?,(n=([^,]+),r=([^,]+)(,.*)?)$/s.exec(message) ?? []
  if (bare === undefined) return undefined
  const isToken = extensions.toLowerCase().split(',').includes('tokenauth=true')
  return { authorizationId: unescaped(actingAs), user: unescaped(user), nonce, isToken, bare }
}

function verify(scram: Scram, message: string, of: Challenge & { account: Credential }): SaslStep {
  const { first, serverFirst, nonce, account } = of
  const [, withoutProof, repeated, proof = ''] =
    /^(c=[^,]*,r=([^,]+)(?:,.*)?),p=([^,]+)$/s.exec(message) ?? []
  // librdkafka before 2.6.1 writes its own nonce twice. The proof covers ours in any case.
  if (repeated !== nonce && repeated !== first.nonce + nonce)
    invalidCredentials(scram.name, MALFORMED)
  const signed = `${first.bare},${serverFirst},${withoutProof}`
  const clientKey = xor(Buffer.from(proof, 'base64'), scramHmac(scram, account.storedKey, signed))
  if (!isSameSecret(scramDigest(scram, clientKey), account.storedKey)) {
    const whose = `${first.isToken ? 'the token' : 'user'} ${quotedName(first.user)}`
    invalidCredentials(scram.name, `wrong ${scram.name} password for ${whose}`)
  }
  const signature = scramHmac(scram, account.serverKey, signed).toString('base64')
  return { reply: Buffer.from(`v=${signature}`), identity: account.identity }
}
