/** `samsa acls`: lists, adds and deletes ACLs. */
import type { Acl } from '../../actors/metadata/acls.ts'
import {
  aclPatternText,
  createAcls,
  deleteAcls,
  describedAcl as described,
  groupedAcls,
  listAcls,
} from '../../runtime/client/acls.ts'
import { UserError } from '../../util/user-error.ts'
import { plainCounted, table } from '../output/table.ts'
import {
  type AclOptions,
  aclsApplying,
  aclsNamed,
  newAcls,
  type Permission,
  resourcesIn,
} from './acl-selection.ts'
import { type Confirming, confirm } from './confirm.ts'
import { printResult, withClient } from './with-client.ts'

/** The operations of ACLs that are otherwise equal share a row. */
function rowOf(same: Acl[]): string[][] {
  const operations = same.map((acl) => described(acl).operation).join(',')
  return same.slice(0, 1).map((acl) => {
    const { principal, host, permission, resourceType, name, patternType } = described(acl)
    // Other tools can create a literal name that looks like a prefix.
    const note = patternType === 'literal' && /.\*$/s.test(name) ? ' (literal)' : ''
    return [principal, host, permission, operations, resourceType, aclPatternText(acl) + note]
  })
}

const aclTable = (acls: Acl[]): string =>
  table(
    ['PRINCIPAL', 'HOST', 'PERMISSION', 'OPERATIONS', 'RESOURCE', 'NAME'],
    groupedAcls(acls).flatMap(rowOf),
  )

function showAcls(options: AclOptions, acls: Acl[], done?: string): void {
  printResult(options, groupedAcls(acls).flat().map(described), () => {
    if (acls.length === 0) return 'no ACLs'
    const rows = aclTable(acls)
    return done === undefined ? rows : `${rows}\n${done} ${plainCounted(acls.length, 'ACL')}`
  })
}

export const printAcls = (options: AclOptions): Promise<void> =>
  withClient(options, async (client) =>
    showAcls(options, aclsApplying(await listAcls(client), options)),
  )

export const grantAcls = (permission: Permission, options: AclOptions): Promise<void> =>
  withClient(options, async (client) => {
    const acls = newAcls(permission, options)
    await createAcls(client, acls)
    showAcls(options, acls, 'added')
  })

export const removeAcls = (
  options: AclOptions & Confirming & { all?: boolean; dryRun?: boolean },
): Promise<void> =>
  withClient(options, async (client) => {
    if (!options.all && options.user === undefined && resourcesIn(options).length === 0) {
      throw new UserError(
        'name a --user or a resource, such as a --topic; to delete the ACLs of all users and resources, add --all',
      )
    }
    const acls = aclsNamed(await listAcls(client), options)
    if (acls.length === 0 && !options.all) {
      throw new UserError('no ACL has exactly these names; samsa acls lists them')
    }
    if (!options.dryRun && (acls.length > 1 || (options.all && acls.length > 0))) {
      await confirm(options, `${aclTable(acls)}\nDelete ${plainCounted(acls.length, 'ACL')}?`)
    }
    if (!options.dryRun) await deleteAcls(client, acls)
    showAcls(options, acls, options.dryRun ? 'would delete' : 'deleted')
  })
