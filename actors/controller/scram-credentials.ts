/** Decides changes of SCRAM credentials (KIP-554). Each user is decided alone, and may be named once in a request. */

import type { AlterUserScramCredentials } from '../../transport/messages/51-alter-user-scram-credentials.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { KafkaError, reject } from '../../transport/protocol/errors.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { type CredentialImage, type ScramCredential, scramKey } from '../metadata/credentials.ts'
import { metadataVersion, STORES_SCRAM } from '../metadata/metadata-version.ts'
import { scramMechanismsOf } from '../security/scram.ts'
import {
  ITERATIONS_MAX,
  ITERATIONS_MIN,
  type Scram,
  scramKeysOf,
  scramMechanisms,
} from '../security/scram-keys.ts'
import { type ClusterState, type Decision, errorFields, noError } from './cluster.ts'

type Changes = Request<typeof AlterUserScramCredentials>
type Upsertion = Changes['upsertions'][number]
type Change = Changes['deletions'][number] | Upsertion
type Results = Response<typeof AlterUserScramCredentials>['results']

export function alterCredentials(
  cluster: ClusterState,
  { deletions, upsertions }: Changes,
  keepsTokens = false,
): Decision<Results> {
  const byUser = new Map<string, Change | 'twice'>()
  for (const change of [...deletions, ...upsertions]) {
    byUser.set(change.name, byUser.has(change.name) ? 'twice' : change)
  }
  const records: MetadataRecord[] = []
  const response = [...byUser].map(([user, change]) => {
    try {
      records.push(recordOf(cluster, change))
      return { user, ...noError }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      return { user, ...errorFields(error.code, error.message) }
    }
  })
  const credentials = cluster.image.credentials()
  const withoutPassword = records.flatMap((record) =>
    record.type === 'RemoveUserScramCredentialRecord' &&
    scramMechanismsOf(credentials, record.name).length === 1
      ? record.name
      : [],
  )
  if (!keepsTokens) records.push(...tokenRemovals(credentials, withoutPassword))
  return { records, response }
}

/** A deleted user could otherwise go on with a token that it owns or has requested. */
export function tokenRemovals({ tokens }: CredentialImage, users: string[]): MetadataRecord[] {
  const deleted = new Set(users.map((name) => `User:${name}`))
  return [...tokens.values()]
    .filter(({ owner, requester }) => deleted.has(owner) || deleted.has(requester))
    .map(({ tokenId }) => ({ type: 'RemoveDelegationTokenRecord', tokenId }))
}

function recordOf({ image }: ClusterState, change: Change | 'twice'): MetadataRecord {
  if (change === 'twice') {
    reject('DUPLICATE_RESOURCE', 'A user credential cannot be altered twice in the same request')
  }
  if (metadataVersion(image) < STORES_SCRAM) {
    reject('UNSUPPORTED_VERSION', 'The current metadata.version does not support SCRAM')
  }
  const { name, mechanism } = change
  if (name === '') reject('UNACCEPTABLE_CREDENTIAL', 'Username must not be empty')
  const scram =
    scramMechanisms.find(({ code }) => code === mechanism) ??
    reject('UNSUPPORTED_SASL_MECHANISM', 'Unknown SCRAM mechanism')
  if ('salt' in change) {
    if (change.iterations < ITERATIONS_MIN) reject('UNACCEPTABLE_CREDENTIAL', 'Too few iterations')
    if (change.iterations > ITERATIONS_MAX) reject('UNACCEPTABLE_CREDENTIAL', 'Too many iterations')
    if (change.saltedPassword.length === 0)
      reject('UNACCEPTABLE_CREDENTIAL', 'The salted password is empty')
    return credentialRecord(scram, change)
  }
  if (!image.credentials().scram.has(scramKey(change))) {
    reject('RESOURCE_NOT_FOUND', 'Attempt to delete a user credential that does not exist')
  }
  return { type: 'RemoveUserScramCredentialRecord', name, mechanism }
}

export const credentialRecord = (
  scram: Scram,
  { name, salt, iterations, saltedPassword }: Omit<Upsertion, 'mechanism'>,
): ScramCredential => ({
  type: 'UserScramCredentialRecord',
  name,
  mechanism: scram.code,
  salt,
  ...scramKeysOf(scram, saltedPassword),
  iterations,
})
