/** The filters by which DescribeAcls and DeleteAcls select ACLs (KIP-140, KIP-290). */

import type { DescribeAcls } from '../../../transport/messages/29-describe-acls.ts'
import type { Request } from '../../../transport/protocol/api.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import {
  ACL_WILDCARD,
  type Acl,
  type AclImage,
  type AclRecord,
  patternTypes,
} from '../../metadata/acls.ts'

export type AclFilter = Request<typeof DescribeAcls>

/** The wildcard for resource type, pattern type, operation and permission type. */
export const ANY = 1

const fits = <T>(wanted: T | null, found: T): boolean =>
  wanted === null || wanted === ANY || wanted === found

/** `match` selects all patterns that cover the name. The other types compare the name as it is. */
function fitsPattern({ patternTypeFilter, resourceNameFilter: name }: AclFilter, acl: Acl) {
  if (patternTypeFilter !== patternTypes.match) {
    return fits(patternTypeFilter, acl.patternType) && fits(name, acl.resourceName)
  }
  if (name === null) return true
  if (acl.patternType === patternTypes.prefixed) return name.startsWith(acl.resourceName)
  return acl.resourceName === name || acl.resourceName === ACL_WILDCARD
}

export const selectAcls = (acls: AclImage, filter: AclFilter): AclRecord[] =>
  selectAmong([...acls.all()], filter)

const selectAmong = (acls: readonly AclRecord[], filter: AclFilter): AclRecord[] =>
  acls.filter(
    (acl) =>
      fits(filter.resourceTypeFilter, acl.resourceType) &&
      fits(filter.principalFilter, acl.principal) &&
      fits(filter.hostFilter, acl.host) &&
      fits(filter.operation, acl.operation) &&
      fits(filter.permissionType, acl.permissionType) &&
      fitsPattern(filter, acl),
  )

/** How many ACLs the filters of one request may be compared with, in sum. */
const COMPARED_MAX = 5_000_000

/**
 * For the many filters of one request. A filter is compared only with the ACLs of its resource name or
 * its principal, if it has one.
 *
 * @returns a function that throws KafkaError INVALID_REQUEST after too many comparisons
 */
export function aclSelector(acls: AclImage): (filter: AclFilter) => AclRecord[] {
  const all = [...acls.all()]
  const byName = Map.groupBy(all, ({ resourceName }) => resourceName)
  const byPrincipal = Map.groupBy(all, ({ principal }) => principal)
  let compared = 0
  return (filter) => {
    const { resourceNameFilter: name, principalFilter: principal } = filter
    const isExact = name !== null && filter.patternTypeFilter !== patternTypes.match
    const ofName = isExact ? (byName.get(name) ?? []) : all
    const ofPrincipal = principal === null ? all : (byPrincipal.get(principal) ?? [])
    const candidates = ofName.length < ofPrincipal.length ? ofName : ofPrincipal
    compared += candidates.length
    if (compared > COMPARED_MAX) {
      reject(
        'INVALID_REQUEST',
        `The filters need more than ${COMPARED_MAX} comparisons. Send fewer.`,
      )
    }
    return selectAmong(candidates, filter)
  }
}
