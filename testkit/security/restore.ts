/**
 * Sets the ACLs, SCRAM users and delegation tokens of a test cluster through the active controller.
 * Kafka's APIs cannot replace all ACLs at once, read a credential, or expire another user's token.
 */
import { createAcls } from '../../actors/controller/acls.ts'
import type { ClusterState } from '../../actors/controller/cluster.ts'
import { type Acl, type AclRecord, aclKey } from '../../actors/metadata/acls.ts'
import type { CredentialImage } from '../../actors/metadata/credentials.ts'
import type { MetadataImage } from '../../actors/metadata/image.ts'
import { checkErrorCode } from '../../runtime/client/failures.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import type { Kit } from '../kit.ts'

/** Holds the users of the last start, in a data directory that is kept. */
export const SECURITY_FILE = 'embedded-security.json'

/** Holds the key and the certificate of its authority. */
export const AUTHORITY_FILE = 'embedded-authority.pem'

export type SecurityState = CredentialImage & { acls: readonly AclRecord[] }

export const securityStateOf = (image: MetadataImage | undefined): SecurityState => ({
  acls: Array.from(image?.acls().all() ?? []),
  scram: new Map(image?.credentials().scram),
  tokens: new Map(image?.credentials().tokens),
})

export function addedAcls(cluster: ClusterState, acls: readonly Acl[]): AclRecord[] {
  const { records, response } = createAcls(cluster, acls)
  for (const { errorCode, errorMessage } of response)
    checkErrorCode(errorCode, 'an ACL', errorMessage)
  return records.filter((record) => record.type === 'AccessControlEntryRecord')
}

function* changedAcls(cluster: ClusterState, acls: readonly Acl[]): Generator<MetadataRecord> {
  const wanted = new Set(acls.map(aclKey))
  for (const acl of cluster.image.acls().all()) {
    if (!wanted.has(aclKey(acl))) yield { type: 'RemoveAccessControlEntryRecord', id: acl.id }
  }
  yield* addedAcls(cluster, acls)
}

/** The ACLs get their old ids back, by which the next start knows those of the options. */
function* restoredAcls(
  { image }: ClusterState,
  acls: readonly AclRecord[],
): Generator<MetadataRecord> {
  const missing = new Map(acls.map((acl) => [acl.id, acl]))
  for (const { id } of image.acls().all()) {
    if (!missing.delete(id)) yield { type: 'RemoveAccessControlEntryRecord', id }
  }
  yield* missing.values()
}

function* changedCredentials(
  now: CredentialImage,
  wanted: CredentialImage,
): Generator<MetadataRecord> {
  for (const [key, { name, mechanism }] of now.scram) {
    if (!wanted.scram.has(key)) yield { type: 'RemoveUserScramCredentialRecord', name, mechanism }
  }
  for (const [key, credential] of wanted.scram) {
    if (!now.scram.get(key)?.storedKey.equals(credential.storedKey)) yield credential
  }
  for (const tokenId of now.tokens.keys()) {
    if (!wanted.tokens.has(tokenId)) yield { type: 'RemoveDelegationTokenRecord', tokenId }
  }
}

export const replaceAcls = (kit: Kit, acls: readonly Acl[]): Promise<void> =>
  kit.writeMetadata((cluster) => [...changedAcls(cluster, acls)])

/** The state of the start, without what has been deleted since, and with the passwords of now. */
function withRevocations(start: SecurityState, now: SecurityState): SecurityState {
  const rules = new Set(now.acls.map(aclKey))
  const users = new Set(Array.from(start.scram.values(), ({ name }) => name))
  return {
    acls: start.acls.filter((acl) => rules.has(aclKey(acl))),
    scram: new Map([...now.scram].filter(([, { name }]) => users.has(name))),
    tokens: start.tokens,
  }
}

/** @param isKept - people share such a cluster, so a reset must not let anybody back in */
export const restoreSecurity = (kit: Kit, start: SecurityState, isKept: boolean): Promise<void> =>
  kit.writeMetadata((cluster) => {
    const state = isKept ? withRevocations(start, securityStateOf(cluster.image)) : start
    return [
      ...restoredAcls(cluster, state.acls),
      ...changedCredentials(cluster.image.credentials(), state),
    ]
  })
