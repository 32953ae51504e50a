/** Finds surprising effects of an ACL change, by running the authorizer before and after it. */

import {
  ACL_WILDCARD,
  type Acl,
  aclKey,
  createAclTable,
  patternTypes,
  permissionTypes,
} from '../../../actors/metadata/acls.ts'
import {
  type AclAction,
  type Authorizer,
  CLUSTER_NAME,
  type Requester,
  resourceOperations,
} from '../../../actors/security/authorizer/authorization.ts'
import {
  type AuthorizerSettings,
  standardAuthorizer,
} from '../../../actors/security/authorizer/standard-authorizer.ts'
import { aclPatternText, coversName } from '../../../runtime/client/acls.ts'
import { isLoopback } from '../../../util/ip-addresses.ts'

export const EVERYBODY = 'User:*'
const WARNINGS_MAX = 10
/** No ACL names this user or this address, so only ACLs foreverybody apply. */
const stranger: Requester = { principal: 'User:\0', clientAddress: '/0.0.0.0' }
const defaults: AuthorizerSettings = { superUsers: new Set(), allowsEveryoneIfNoAcl: false }

type Change = { before: readonly Acl[]; add: readonly Acl[]; remove: readonly Acl[] }
type Authorizers = Record<'before' | 'after', Authorizer>

/** A name that the pattern covers, and that no narrower pattern does. */
const exampleOf = ({ patternType, resourceName: name }: Acl): string =>
  patternType === patternTypes.prefixed || name === ACL_WILDCARD ? `${name}\0` : name

function authorizerOf(acls: readonly Acl[], settings: AuthorizerSettings): Authorizer {
  const table = createAclTable()
  for (const acl of acls) table.add({ ...acl, type: 'AccessControlEntryRecord', id: aclKey(acl) })
  return standardAuthorizer(settings, { acls: () => table, log: { info() {} } })
}

const onePerPattern = (acls: readonly Acl[]): Acl[] => [
  ...new Map(acls.map((acl) => [`${acl.resourceType} ${exampleOf(acl)}`, acl])).values(),
]

function lockOuts({ before, after }: Authorizers, add: readonly Acl[], user: Requester): string[] {
  // With `console.password` and without certificates, the brokers see the console as ANONYMOUS.
  const own = user.authorizer ? user : { ...user, principal: 'User:ANONYMOUS' }
  const loses = (right: AclAction) =>
    before.allows(own, right, CLUSTER_NAME) && !after.allows(own, right, CLUSTER_NAME)
  const lost = (['Alter', 'Describe'] as const).filter((each) => loses(`Cluster:${each}`))
  const namesHost = ({ principal, host }: Acl) =>
    host !== ACL_WILDCARD && [own.principal, EVERYBODY].includes(principal)
  const isRemote = user.authorizer !== undefined && !isLoopback(user.clientAddress.slice(1))
  return [
    lost.length > 0 &&
      `This locks you out: ${own.principal} loses ${lost.join(' and ')} on the cluster, so you cannot undo the change here.`,
    isRemote &&
      add.some(namesHost) &&
      "This locks you out: once one of your ACLs names a host, the console serves you only on the node's own machine.",
  ].filter((each) => each !== false)
}

function changesForEverybody({ before, after }: Authorizers, pattern: Acl): string[] {
  const found = Object.entries(resourceOperations).find(
    ([, { code }]) => code === pattern.resourceType,
  )
  if (found === undefined) return []
  const [type, { operations }] = found
  const onlyWith = (one: Authorizer, other: Authorizer) =>
    operations.filter((operation) => {
      const asked = [stranger, `${type}:${operation}` as AclAction, exampleOf(pattern)] as const
      return one.allows(...asked) && !other.allows(...asked)
    })
  const [lost, gained] = [onlyWith(before, after), onlyWith(after, before)]
  const title = type === 'Cluster' ? 'The cluster' : `${type} ${aclPatternText(pattern)}`
  const ofNodes = lost.includes('ClusterAction')
    ? ' This includes nodes that connect over TCP, unless they are super users.'
    : ''
  return [
    lost.length > 0 &&
      `${title} is open to everybody now. After this change, users without an ACL of their own lose ${lost.join(', ')}.${ofNodes}`,
    gained.length > 0 && `${title} becomes open to everybody, for ${gained.join(', ')}.`,
  ].filter((each) => each !== false)
}

function idleDenials(add: readonly Acl[], { superUsers }: AuthorizerSettings): string[] {
  const denied = add.filter(({ permissionType }) => permissionType === permissionTypes.deny)
  return [...new Set(denied.map(({ principal }) => principal))]
    .filter((principal) => superUsers.has(principal))
    .map((principal) => `${principal} is a super user, so no ACL denies it anything.`)
}

export function warningsOf(
  { before, add, remove }: Change,
  { user, settings = defaults }: { user: Requester; settings: AuthorizerSettings | undefined },
): string[] {
  const touched = onePerPattern([...add, ...remove])
  // A cluster may have 100,000 ACLs, of which few can matter.
  const relevant = before.filter(
    (acl) =>
      acl.principal === EVERYBODY ||
      acl.resourceType === resourceOperations.Cluster.code ||
      touched.some((each) => coversName(acl, exampleOf(each))),
  )
  const removed = new Set(remove.map(aclKey))
  const after = [...relevant, ...add].filter((acl) => !removed.has(aclKey(acl)))
  const both = { before: authorizerOf(relevant, settings), after: authorizerOf(after, settings) }
  // A wide pattern also changes the narrow ones below it.
  const patterns = onePerPattern([
    ...touched,
    ...relevant.filter(({ principal }) => principal === EVERYBODY),
  ])
  return [
    ...lockOuts(both, add, user),
    ...idleDenials(add, settings),
    ...patterns.flatMap((pattern) => changesForEverybody(both, pattern)),
  ].slice(0, WARNINGS_MAX)
}
