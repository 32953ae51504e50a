/** Lists and changes ACLs with the user's client, so the brokers authorize the requests. */

import {
  ACL_WILDCARD,
  type Acl,
  patternTypes,
  permissionTypes,
} from '../../../actors/metadata/acls.ts'
import {
  operationCodes,
  resourceOperations,
} from '../../../actors/security/authorizer/authorization.ts'
import { aclRoles } from '../../../actors/security/authorizer/roles.ts'
import { aclFault } from '../../../actors/security/authorizer/validation.ts'
import {
  coversName,
  createAcls,
  deleteAcls,
  describedAcl,
  groupedAcls,
  listAcls,
  resourceCodes,
} from '../../../runtime/client/acls.ts'
import { unlessCode } from '../../../runtime/client/failures.ts'
import { rangeBits } from '../../../util/ip-addresses.ts'
import { list, name, oneOf, options, ruled, text } from '../../../util/shape.ts'
import { UserError } from '../../../util/user-error.ts'
import type { CallTable } from '../../context/call.ts'
import type { AclChange, AclChoices, AclRow } from '../../model/access.ts'
import { EVERYBODY, warningsOf } from './acl-warnings.ts'
import { contains, limitedList } from './security-settings.ts'

/** The check compares each row with all ACLs. */
const CHANGED_MAX = 20

const choices: AclChoices = {
  ...aclRoles,
  all: Object.fromEntries(
    Object.entries(resourceOperations).map(([type, { operations }]) => [
      type,
      ['All', ...operations],
    ]),
  ),
}

const rowOf = (same: Acl[]): AclRow[] =>
  same.slice(0, 1).map((acl) => {
    const { operation: _, ...row } = describedAcl(acl)
    return { ...row, operations: same.map((each) => describedAcl(each).operation) }
  })

const codeOf = (codes: Record<string, number>, name: string): number => codes[name] ?? 0

const aclsOf = (row: AclRow): Acl[] =>
  row.operations.map((operation) => ({
    principal: row.principal,
    host: row.host,
    resourceName: row.name,
    resourceType: codeOf(resourceCodes, row.resourceType),
    patternType: codeOf(patternTypes, row.patternType),
    permissionType: codeOf(permissionTypes, row.permission),
    operation: codeOf(operationCodes, operation),
  }))

/** Kafka stores most of these too, but they never apply, and so give a false sense of safety. */
function faultOf(acl: Acl): string | undefined {
  const { principal, host, resourceName: name, patternType } = acl
  if (principal.endsWith(ACL_WILDCARD) && principal !== EVERYBODY) {
    return `${principal}: principals have no prefixes; write a name, or * for everybody`
  }
  const [, user] = /^user\s*:\s*(.*)$/is.exec(principal) ?? []
  if (user !== undefined && (user === '' || principal !== `User:${user}`)) {
    return `${principal}: write User:${user || 'NAME'}`
  }
  if (user === undefined) {
    return `${principal}: each principal begins with User:, so write User:${principal.replace(/^users\s*:\s*/i, '')}`
  }
  if (host !== ACL_WILDCARD && rangeBits(host) === undefined) {
    return `${host}: write an IP address, a range such as 10.0.0.0/8, or * for all hosts`
  }
  if (
    name.includes(ACL_WILDCARD) &&
    (name !== ACL_WILDCARD || patternType !== patternTypes.literal)
  ) {
    return `${name}: a * may stand only at the end of a name`
  }
  if (
    acl.resourceType === resourceOperations.Topic.code &&
    name !== ACL_WILDCARD &&
    /[^\w.-]/.test(name)
  ) {
    return `${name}: give one topic; its name has only letters, digits, ".", "_" and "-"`
  }
  return aclFault(acl)
}

function aclsIn(change: AclChange) {
  const [add, remove] = [change.add.flatMap(aclsOf), change.remove.flatMap(aclsOf)]
  const fault = add.map(faultOf).find(Boolean)
  if (fault !== undefined) throw new UserError(fault)
  return { add, remove }
}

function changeShape() {
  const row = options({
    principal: name('principal'),
    host: name('host'),
    permission: oneOf('permission', Object.keys(permissionTypes)),
    resourceType: oneOf('resource', Object.keys(resourceOperations)),
    name: name('resource'),
    patternType: oneOf<string>('pattern', ['literal', 'prefixed']),
    operations: list(oneOf('operation', Object.keys(operationCodes)), 'a list'),
  })
  const rows = ruled(list(row, 'a list'), ({ length }) =>
    length > CHANGED_MAX ? `give at most ${CHANGED_MAX} rows` : undefined,
  )
  return options({ add: rows, remove: rows })
}

export const aclCalls: CallTable = {
  aclList: {
    needs: [],
    input: () => options({ principal: text(), resource: text() }),
    async run({ client }, { principal, resource }) {
      const acls = await listAcls(client).catch(unlessCode('SECURITY_DISABLED'))
      if (acls === undefined) return { list: null, choices }
      // A filter by user or topic also shows the wildcards and prefixes that apply.
      const passes = (acl: Acl) =>
        (contains(acl.principal, principal) || acl.principal === EVERYBODY) &&
        (contains(acl.resourceName, resource) || coversName(acl, resource.trim()))
      const { rows, ...counts } = limitedList(groupedAcls(acls), (same) => same.some(passes))
      return { list: { ...counts, rows: rows.flatMap(rowOf) }, choices }
    },
  },
  checkAcls: {
    // Kafka's protocol does not expose the authorizer's settings, so they come from this node.
    needs: ['Cluster:Alter'],
    input: changeShape,
    async run({ client, observer, user }, change) {
      const changed = aclsIn(change)
      const before = await listAcls(client)
      const settings = observer.local()[0]?.observed.node.authorizer
      return { warnings: warningsOf({ before, ...changed }, { user, settings }) }
    },
  },
  changeAcls: {
    needs: [],
    input: changeShape,
    async run({ client }, change) {
      const { add, remove } = aclsIn(change)
      // Create first, so that clients never lose a permission that they have before and after.
      await createAcls(client, add)
      await deleteAcls(client, remove)
      return {}
    },
  },
}
