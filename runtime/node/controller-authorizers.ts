/**
 * The active controller authorizes the requests that a broker forwards. So a broker with an authorizer never
 * runs beside a controller without one: the node that comes later stops. The exception is the rolling restart
 * that turns ACLs on or off, in which the controller is a combined node and the broker allows by default.
 *
 * The broker asks the running controllers. A note in the metadata log could be outdated, and would then keep
 * a cluster from starting after all its files have changed.
 */
import { callInEnvelope } from '../../actors/broker/controller-channel.ts'
import { ownCaller } from '../../actors/requests/node-caller.ts'
import { type Authorizer, deniesByDefault } from '../../actors/security/authorizer/authorization.ts'
import { DescribeAcls } from '../../transport/messages/29-describe-acls.ts'
import { ListPartitionReassignments } from '../../transport/messages/46-list-partition-reassignments.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { rethrowIfBroken } from '../../util/invariant.ts'
import { UserError } from '../../util/user-error.ts'
import type { NodeBase } from './base.ts'
import type { NodeMetadata } from './metadata.ts'

const CALL = { timeoutMs: 10_000, lane: 'control', mayLackInbox: true } as const
const ANY = 1
const ACLS_OF_NOBODY = {
  resourceTypeFilter: ANY,
  resourceNameFilter: null,
  patternTypeFilter: ANY,
  principalFilter: 'User:',
  hostFilter: null,
  operation: ANY,
  permissionType: ANY,
}
/** A request that changes nothing, for an Envelope that only announces the broker's authorizer. */
const HARMLESS = { api: ListPartitionReassignments, request: { timeoutMs: 1_000, topics: [] } }

/** Call it when the broker has caught up. It resolves when the active controller has responded. */
export async function checkControllerAuthorizers(
  { node: { nodeId }, link, log, halt }: NodeBase,
  { loader, quorum, leader }: NodeMetadata,
  authorizer: Authorizer,
): Promise<void> {
  const isCombined = (id: number) => loader.image().brokers().has(id)

  /** Kafka's controllers respond to this, too. One that does not respond is checked when it registers again. */
  const lacksAuthorizer = (id: number): Promise<boolean> =>
    link.call(DescribeAcls, 3, id, ACLS_OF_NOBODY, CALL).then(
      ({ errorCode }) => errorCode === errorCodes.SECURITY_DISABLED,
      (why) => {
        rethrowIfBroken(why)
        return false
      },
    )

  async function checkEarlier(id: number): Promise<void> {
    if (!(await lacksAuthorizer(id))) return
    const why = `this broker has an authorizer, but controller ${id} has none, and would let every user delete topics`
    const refuse = (advice: string) =>
      halt(new UserError(`authorizer.class.name: ${why}; ${advice}`))
    if (!isCombined(id)) refuse('set it on the controllers first')
    else if (deniesByDefault(authorizer))
      refuse('set it on all nodes, or set allow.everyone.if.no.acl.found=true until all have one')
    else log.warn({}, `${why}; set authorizer.class.name on all nodes`)
  }

  /** Samsa's controller stops when it gets the Envelope. Kafka's would go on, so this broker logs the fault. */
  async function checkLater(id: number): Promise<void> {
    if (!(await lacksAuthorizer(id))) return
    log.warn({ controllerId: id }, 'a controller has started without authorizer.class.name')
    const caller = { ...ownCaller(nodeId, 0), authorizer }
    await callInEnvelope(link, id, { ...HARMLESS, caller }, CALL).catch(rethrowIfBroken)
  }

  const incarnations = new Map<number, string>()
  for (const { id, incarnationId } of loader.image().controllers().values())
    incarnations.set(id, incarnationId)
  const others = quorum.voters().flatMap(({ id }) => (id === nodeId ? [] : id))
  const checks = new Map(others.map((id) => [id, checkEarlier(id).catch(halt)]))
  loader.listen((image) => {
    for (const { id, incarnationId } of image.controllers().values()) {
      if (incarnations.get(id) !== incarnationId && id !== nodeId) checkLater(id).catch(halt)
      incarnations.set(id, incarnationId)
    }
  })
  // A controller that is down must not delay the start.
  await checks.get(leader.current().leaderId)
}
