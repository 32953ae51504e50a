/**
 * Creates, renews and expires delegation tokens (KIP-48): a token expires unless its owner or a
 * renewer renews it, and no renewal takes it beyond its maximal lifetime.
 */

import { reject } from '../../transport/protocol/errors.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { isSameSecret } from '../../util/platform/hashes.ts'
import type { DelegationToken } from '../metadata/credentials.ts'
import { metadataVersion, STORES_TOKENS } from '../metadata/metadata-version.ts'
import { isTokenExpired, requiredTokenSecret, tokenHmac } from '../security/delegation-tokens.ts'
import type { ClusterState, Decision } from './cluster.ts'

type TokenRequest = Pick<DelegationToken, 'owner' | 'requester' | 'renewers'> & {
  maxLifetimeMs: number
}

/** A request to let a token expire `periodMs` from now. */
export type NewExpiry = { hmac: Buffer; principal: string; periodMs: number }

export function createToken(
  cluster: ClusterState,
  { owner, requester, renewers, maxLifetimeMs }: TokenRequest,
): Decision<DelegationToken & { hmac: Buffer }> {
  const { config, random } = cluster
  const secret = secretOf(cluster)
  const nowMs = cluster.now()
  const lifetimeMs = limited(maxLifetimeMs, config.int('delegation.token.max.lifetime.ms'))
  const maxTimestamp = Math.min(Number.MAX_SAFE_INTEGER, nowMs + lifetimeMs)
  const token: DelegationToken = {
    type: 'DelegationTokenRecord',
    owner,
    requester,
    renewers,
    issueTimestamp: nowMs,
    maxTimestamp,
    expirationTimestamp: Math.min(maxTimestamp, nowMs + renewalMsMax(cluster)),
    tokenId: random.uuid(),
  }
  return { records: [token], response: { ...token, hmac: tokenHmac(token, secret) } }
}

/** The response is the new time of expiry. */
export const renewToken = (cluster: ClusterState, request: NewExpiry): Decision<number> =>
  expireIn(cluster, tokenOf(cluster, request), limited(request.periodMs, renewalMsMax(cluster)))

/** A negative period removes the token at once. The response is the new time of expiry. */
export function expireToken(cluster: ClusterState, request: NewExpiry): Decision<number> {
  const token = tokenOf(cluster, request)
  if (request.periodMs >= 0) return expireIn(cluster, token, request.periodMs)
  return { records: [removal(token)], response: cluster.now() }
}

export const expiredTokenRecords = ({ image }: ClusterState, nowMs: number): MetadataRecord[] =>
  [...image.credentials().tokens.values()]
    .filter((token) => isTokenExpired(token, nowMs))
    .map(removal)

function secretOf({ config, image }: ClusterState): string {
  const secret = requiredTokenSecret(config)
  if (metadataVersion(image) < STORES_TOKENS) {
    reject('UNSUPPORTED_VERSION', 'this metadata.version has no delegation tokens; upgrade it')
  }
  return secret
}

function tokenOf(cluster: ClusterState, { hmac, principal }: NewExpiry): DelegationToken {
  const secret = secretOf(cluster)
  const tokens = [...cluster.image.credentials().tokens.values()]
  const token =
    tokens.find((each) => isSameSecret(tokenHmac(each, secret), hmac)) ??
    reject('DELEGATION_TOKEN_NOT_FOUND', 'no token has this HMAC')
  if (token.owner !== principal && !token.renewers.includes(principal)) {
    reject('DELEGATION_TOKEN_OWNER_MISMATCH', `${principal} is neither owner nor renewer`)
  }
  return token
}

function expireIn(
  { now }: ClusterState,
  token: DelegationToken,
  periodMs: number,
): Decision<number> {
  if (isTokenExpired(token, now())) reject('DELEGATION_TOKEN_EXPIRED', 'the token has expired')
  const expirationTimestamp = Math.min(token.maxTimestamp, now() + periodMs)
  return { records: [{ ...token, expirationTimestamp }], response: expirationTimestamp }
}

const removal = ({ tokenId }: DelegationToken): MetadataRecord => ({
  type: 'RemoveDelegationTokenRecord',
  tokenId,
})

const renewalMsMax = ({ config }: ClusterState): number =>
  config.int('delegation.token.expiry.time.ms')

/** A value of 0 or less requests the maximum. */
const limited = (requestedMs: number, maxMs: number): number =>
  requestedMs > 0 ? Math.min(requestedMs, maxMs) : maxMs
