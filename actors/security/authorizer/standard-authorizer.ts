/**
 * Kafka's StandardAuthorizer (KIP-801): authorizes by the ACLs of the metadata image.
 *
 * A super user may do everything. Otherwise an ACL that denies wins over one that allows. If a
 * resource has no ACL for any principal, `allow.everyone.if.no.acl.found` decides. No result is
 * cached, so a change applies as soon as the image has it (A1).
 */

import { present } from '../../../util/invariant.ts'
import { addressBits } from '../../../util/ip-addresses.ts'
import {
  type AclEntry,
  type AclImage,
  type AclRecord,
  patternTypes,
  permissionTypes,
} from '../../metadata/acls.ts'
import type { Logger } from '../../ports/logger.ts'
import {
  type AclAction,
  type AclOperation,
  type Authorizer,
  operationCodes,
  type Requester,
  resourceOperations,
  splitAction,
} from './authorization.ts'

export type AuthorizerSettings = {
  superUsers: ReadonlySet<string>
  allowsEveryoneIfNoAcl: boolean
}

type Ports = {
  /** @throws KafkaError if they are not loaded yet */
  acls(): AclImage
  log: Pick<Logger, 'info'>
}

const EVERYONE = 'User:*'
const ADDRESSES_KEPT_MAX = 4_096
/** No topic or group in practice has this in its name, so no literal pattern covers such a name. */
const UNUSED_NAME = '\0'

/** Allowing a listed operation also allows the key's operation. A denial implies nothing. */
const impliedBy: Partial<Record<AclOperation, AclOperation[]>> = {
  Describe: ['Read', 'Write', 'Delete', 'Alter'],
  DescribeConfigs: ['AlterConfigs'],
}

/** An action as codes. The masks have a bit for each ACL operation that allows or denies it. */
type Coded = { resourceType: number; allowedBy: number; deniedBy: number }

const bitsOf = (operations: AclOperation[]): number =>
  operations.reduce((bits, operation) => bits | (1 << operationCodes[operation]), 0)

function* codedActions(): Generator<[string, Coded]> {
  for (const [resource, { code: resourceType }] of Object.entries(resourceOperations)) {
    for (const operation of Object.keys(operationCodes) as AclOperation[]) {
      const deniedBy = bitsOf(['All', operation])
      const allowedBy = deniedBy | bitsOf(impliedBy[operation] ?? [])
      yield [`${resource}:${operation}`, { resourceType, allowedBy, deniedBy }]
    }
  }
}

/** The results of several ACLs are combined with bitwise OR. */
const ALLOWED = 1
const DENIED = 2
const isGranted = (result: number): boolean => result === ALLOWED

export function standardAuthorizer(settings: AuthorizerSettings, { acls, log }: Ports): Authorizer {
  const actions = new Map(codedActions())
  const codesOf = (action: AclAction) => present(actions.get(action), 'each operation has codes')
  const isFrom = hostMatcher()

  function verdictOf(entries: readonly AclEntry[], requester: Requester, action: Coded) {
    let result = 0
    for (const entry of entries) {
      const isAllow = entry.permissionType === permissionTypes.allow
      const operations = isAllow ? action.allowedBy : action.deniedBy
      if ((operations & (1 << entry.operation)) === 0) continue
      if (isFrom(requester, entry)) result |= isAllow ? ALLOWED : DENIED
    }
    return result
  }

  function allows(requester: Requester, action: AclAction, name: string): boolean {
    if (settings.superUsers.has(requester.principal)) return true
    const coded = codesOf(action)
    const { resourceType } = coded
    const { covering, isCovered } = acls()
    const result =
      verdictOf(covering(requester.principal, resourceType, name), requester, coded) |
      verdictOf(covering(EVERYONE, resourceType, name), requester, coded)
    if (result !== 0) return isGranted(result)
    return settings.allowsEveryoneIfNoAcl && !isCovered(resourceType, name)
  }

  return {
    ...(settings.allowsEveryoneIfNoAcl && {
      denyingByDefault: standardAuthorizer(
        { ...settings, allowsEveryoneIfNoAcl: false },
        { acls, log },
      ),
    }),
    allows,
    allowsSome(requester, action) {
      if (allows(requester, action, UNUSED_NAME)) return true
      for (const acl of acls().all()) {
        const isOwn = acl.principal === requester.principal || acl.principal === EVERYONE
        if (isOwn && allows(requester, action, exampleOf(acl))) return true
      }
      return false
    },
    logDenial({ principal, clientAddress }, action, name) {
      const [resource, operation] = splitAction(action)
      const host = clientAddress.slice(1)
      log.info({ principal, host, operation, resource: `${resource}:${name}` }, 'Denied operation')
    },
  }
}

/** A name that the pattern of this ACL covers, and no narrower pattern. */
const exampleOf = ({ patternType, resourceName }: AclRecord): string =>
  patternType === patternTypes.prefixed ? resourceName + UNUSED_NAME : resourceName

/** Keeps the parsed addresses of clients, because parsing one takes longer than a decision. */
function hostMatcher() {
  const parsed = new Map<string, string>()
  return ({ clientAddress }: Requester, { range }: AclEntry): boolean => {
    if (!range) return range === ''
    let bits = parsed.get(clientAddress)
    if (bits === undefined) {
      if (parsed.size >= ADDRESSES_KEPT_MAX) parsed.clear()
      bits = addressBits(clientAddress)
      parsed.set(clientAddress, bits)
    }
    return bits.startsWith(range)
  }
}
