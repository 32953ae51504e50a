/**
 * Gives a cluster the ACLs of its options, and removes those that only an earlier start had in its options.
 * The id of such an ACL is derived from its content, which tells it from the ACLs that clients have created.
 */
import { type Acl, aclKey } from '../../actors/metadata/acls.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { digestOf } from '../../util/platform/hashes.ts'
import type { Kit } from '../kit.ts'
import { ruleTextOf } from './acl-rules.ts'
import { addedAcls } from './restore.ts'
import { securityFile } from './security-file.ts'

const idOf = (acl: Acl): string =>
  digestOf('sha256', ['option acls ', aclKey(acl)])
    .subarray(0, 16)
    .toString('base64url')

type Start = {
  /** Absent if the directory ends with the cluster. */
  dataDir: string | undefined
  warn(text: string): void
}

export async function applyFirstAcls(
  kit: Kit,
  acls: readonly Acl[],
  { dataDir, warn }: Start,
): Promise<void> {
  const file = securityFile(dataDir)
  // Release 0.7 wrote no such file, and gave the ACLs of the options random ids.
  const adopts = !file.exists()
  const wanted = new Set(acls.map(aclKey))
  const removed = new Set<string>()
  await kit.writeMetadata((cluster) => {
    const changes = [...cluster.image.acls().all()].flatMap((acl): MetadataRecord[] => {
      const removal = { type: 'RemoveAccessControlEntryRecord', id: acl.id } as const
      const isWanted = wanted.has(aclKey(acl))
      if (acl.id !== idOf(acl))
        return isWanted && adopts ? [removal, { ...acl, id: idOf(acl) }] : []
      if (isWanted) return []
      removed.add(ruleTextOf(acl))
      return [removal]
    })
    const added = addedAcls(cluster, acls).map((acl) => ({ ...acl, id: idOf(acl) }))
    return [...changes, ...added]
  })
  if (adopts) file.write([])
  if (removed.size > 0)
    warn(`removed the ACLs that the setup no longer has: ${[...removed].join(', ')}`)
}
