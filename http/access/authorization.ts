/** The permissions of a console user, by the node's ACLs. */

import { ACL_WILDCARD } from '../../actors/metadata/acls.ts'
import type { Requester } from '../../actors/security/authorizer/authorization.ts'
import type { NodeParts } from '../../runtime/observe/sources/node-parts.ts'
import { present } from '../../util/invariant.ts'
import { isLoopback, withoutIpv6Prefix } from '../../util/ip-addresses.ts'
import { HttpError } from '../errors.ts'
import type { HttpLogin } from './authentication.ts'

const ANONYMOUS = 'User:ANONYMOUS'

/** A broker must not use ACLs from before its start (A3). A controller checks that itself. */
const hasCurrentAcls = ({ broker, loader, endpoint }: NodeParts): boolean =>
  broker === undefined ||
  loader.image().brokers().get(endpoint.nodeId)?.incarnationId === endpoint.incarnationId

/** The node that has the newest metadata, of those in one process. */
export function newestOf(nodes: readonly NodeParts[]): NodeParts {
  const rankOf = (parts: NodeParts) => (hasCurrentAcls(parts) ? parts.loader.image().offset : -2)
  return present(nodes.toSorted((a, b) => rankOf(b) - rankOf(a))[0], 'a node has started')
}

/** @param address - of the browser. @throws HttpError */
export function httpRequesterOf(
  parts: NodeParts,
  login: HttpLogin | undefined,
  address: string,
): Requester {
  const clientAddress = `/${withoutIpv6Prefix(address)}`
  const { authorizer } = parts
  if (login?.isNode) return { principal: `node ${parts.node.nodeId}`, clientAddress }
  if (authorizer !== undefined && !hasCurrentAcls(parts)) {
    throw new HttpError(503, 'This node has not loaded the ACLs yet. Try again in a moment.')
  }
  return { principal: login?.principal ?? ANONYMOUS, clientAddress, authorizer }
}

/**
 * The brokers see the address of the console, not that of the browser. An ACL with a host could
 * therefore allow a user on another machine what it is meant to forbid.
 *
 * @throws HttpError 403
 */
export function checkHostAcls({ loader }: NodeParts, user: Requester): void {
  if (user.authorizer === undefined || isLoopback(user.clientAddress.slice(1))) return
  for (const { principal, host } of loader.image().acls().all()) {
    if (host === ACL_WILDCARD || (principal !== user.principal && principal !== 'User:*')) continue
    throw new HttpError(
      403,
      `An ACL of ${principal} names a host, and the brokers cannot see yours through the console. Open the console on the node's own machine.`,
    )
  }
}
