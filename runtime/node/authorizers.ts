/** Neither authorizer uses ACLs that are older than the start of the node (A3). */

import type { Controller } from '../../actors/controller/controller.ts'
import type { AclImage } from '../../actors/metadata/acls.ts'
import type { MetadataLoader } from '../../actors/metadata/loader.ts'
import type { ClientIncident } from '../../actors/ports/client-incident.ts'
import type { Authorizer } from '../../actors/security/authorizer/authorization.ts'
import { standardAuthorizer } from '../../actors/security/authorizer/standard-authorizer.ts'
import { reject } from '../../transport/protocol/errors.ts'
import type { Tap } from '../../util/tap.ts'
import { UserError } from '../../util/user-error.ts'
import type { NodeBase } from './base.ts'

const authorizerOver = (
  { node, loggers }: NodeBase,
  acls: () => AclImage,
): Authorizer | undefined =>
  node.authorizer && standardAuthorizer(node.authorizer, { acls, log: loggers.of('authorizer') })

/** A broker opens its listeners only after it has replayed its own registration. */
export function brokerAuthorizer(
  base: NodeBase,
  loader: MetadataLoader,
  incidents: Tap<ClientIncident>,
): Authorizer | undefined {
  const authorizer = authorizerOver(base, () => loader.image().acls())
  return (
    authorizer && {
      ...authorizer,
      logDenial(client, right, name) {
        authorizer.logDenial(client, right, name)
        incidents.report({ kind: 'denial', client, right, name })
      },
    }
  )
}

/** A controller serves only super users until it has caught up. */
export function controllerAuthorizer(base: NodeBase, controller: Controller) {
  const { nodeId, incarnationId } = base.self
  let isLoaded = false
  return authorizerOver(base, () => {
    const image = controller.image()
    isLoaded ||=
      controller.isActive() || image.controllers().get(nodeId)?.incarnationId === incarnationId
    if (!isLoaded)
      reject('NOT_CONTROLLER', 'this controller has not loaded the ACLs yet; ask again')
    return image.acls()
  })
}

/**
 * A controller without an authorizer would allow all requests that the brokers forward. A rolling restart
 * changes both roles of a combined node together, so that node goes on while the broker allows by default.
 */
export function endWithoutAuthorizer({ node, halt }: NodeBase, deniesByDefault: boolean): void {
  if (node.authorizer !== undefined || (node.roles.broker && !deniesByDefault)) return
  const otherwise = node.roles.broker
    ? 'set allow.everyone.if.no.acl.found=true on the brokers first'
    : 'remove it from the brokers first'
  halt(
    new UserError(
      `authorizer.class.name: a broker has an authorizer, but this controller has none, and would let every user delete topics; set it and super.users here, or ${otherwise}`,
    ),
  )
  reject('NOT_CONTROLLER', 'this controller stops, because it has no authorizer')
}
