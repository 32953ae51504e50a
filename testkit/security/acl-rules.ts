/** The short form in which a test writes ACLs, and its translation into Kafka's. */

import * as v from 'valibot'
import {
  ACL_WILDCARD,
  type Acl,
  patternTypes,
  permissionTypes,
} from '../../actors/metadata/acls.ts'
import {
  type AclOperation,
  CLUSTER_NAME,
  operationCodes,
  resourceOperations,
} from '../../actors/security/authorizer/authorization.ts'
import { aclFault } from '../../actors/security/authorizer/validation.ts'
import {
  flag,
  list,
  name,
  type OptionsOf,
  oneOf,
  oneOrList,
  options,
  type Shape,
} from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'

const operations = (): Shape<AclOperation | readonly AclOperation[]> =>
  oneOrList(oneOf('operation', Object.keys(operationCodes) as AclOperation[]))

export const ruleFields = () => ({
  /** Unauthenticated clients are `ANONYMOUS`. @default everybody */
  user: v.optional(name('user')),
  /** An IP address, or a range such as `10.0.0.0/8`. @default all hosts */
  host: v.optional(name('host')),
  allow: v.optional(operations()),
  deny: v.optional(operations()),
  topic: v.optional(name('topic')),
  group: v.optional(name('group')),
  transactionalId: v.optional(name('transactional id')),
  cluster: v.optional(flag()),
})
/**
 * Allows or denies operations on each resource that it names. A name that ends with `*` is a prefix.
 * @example { user: 'client', allow: 'Read', topic: 'orders-*', group: 'billing' }
 */
export type AclRule = OptionsOf<typeof ruleFields>

const EXAMPLE = "{ user: 'client', allow: 'Read', topic: 'orders' }"

export const ruleList = (): Shape<readonly AclRule[]> =>
  list(options(ruleFields()), `a list, such as [${EXAMPLE}]`)

/** @throws UserError that says what is wrong with a rule */
export function aclsOf(rules: readonly AclRule[]): Acl[] {
  return rules.flatMap((rule) => {
    const { user = ACL_WILDCARD, host = ACL_WILDCARD } = rule
    const principal = user.startsWith('User:') ? user : `User:${user}`
    const acls = patternsOf(rule).flatMap((pattern) =>
      permissionsOf(rule).map((permission) => ({ ...pattern, principal, host, ...permission })),
    )
    const [, meant] = /^(?:users?|groups?)\s*:\s*(.*)/i.exec(user) ?? []
    // Such a rule would match nobody, so a denial would deny nothing.
    if (meant !== undefined && !user.startsWith('User:'))
      throw new UserError(
        `${user}: a rule names one user; write ${meant}, or User:${user} if that is the name`,
      )
    const fault =
      acls.length === 0
        ? `name an operation and a resource, as in ${EXAMPLE}`
        : acls.map(aclFault).find(Boolean)
    if (fault !== undefined) throw new UserError(`${JSON.stringify(rule)}: ${fault}`)
    return acls
  })
}

const nameOf = (codes: Record<string, number | { code: number }>, code: number) =>
  Object.entries(codes).find(([, of]) => (typeof of === 'number' ? of : of.code) === code)?.[0]

/** @example allow User:shop Read on Topic orders-* */
export function ruleTextOf(acl: Acl): string {
  const host = acl.host === ACL_WILDCARD ? '' : ` from ${acl.host}`
  const name = acl.resourceName + (acl.patternType === patternTypes.prefixed ? ACL_WILDCARD : '')
  const who = `${nameOf(permissionTypes, acl.permissionType)} ${acl.principal}${host}`
  return `${who} ${nameOf(operationCodes, acl.operation)} on ${nameOf(resourceOperations, acl.resourceType)} ${name}`
}

export const aclCount = (rules: readonly AclRule[]): number =>
  rules.reduce((sum, rule) => sum + patternsOf(rule).length * permissionsOf(rule).length, 0)

const patternsOf = ({ topic, group, transactionalId, cluster }: AclRule) => [
  ...patternOf(resourceOperations.Topic.code, topic),
  ...patternOf(resourceOperations.Group.code, group),
  ...patternOf(resourceOperations.TransactionalId.code, transactionalId),
  ...patternOf(resourceOperations.Cluster.code, cluster ? CLUSTER_NAME : undefined),
]

function patternOf(resourceType: number, name: string | undefined) {
  if (name === undefined) return []
  const isPrefix = name !== ACL_WILDCARD && name.endsWith(ACL_WILDCARD)
  const patternType = isPrefix ? patternTypes.prefixed : patternTypes.literal
  return [{ resourceType, resourceName: isPrefix ? name.slice(0, -1) : name, patternType }]
}

const permissionsOf = (rule: AclRule) =>
  (['allow', 'deny'] as const).flatMap((permission) =>
    Array.from(new Set([rule[permission] ?? []].flat()), (operation) => ({
      operation: operationCodes[operation],
      permissionType: permissionTypes[permission],
    })),
  )
