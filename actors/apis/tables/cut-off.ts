/**
 * How a broker that is cut off rejects requests for its coordinators and share partitions (L10). Produce, Fetch and
 * Metadata do that in their own handlers, because one request can name partitions that are still served.
 */
import { OffsetCommit } from '../../../transport/messages/08-offset-commit.ts'
import { OffsetFetch } from '../../../transport/messages/09-offset-fetch.ts'
import { JoinGroup } from '../../../transport/messages/11-join-group.ts'
import { Heartbeat } from '../../../transport/messages/12-heartbeat.ts'
import { LeaveGroup } from '../../../transport/messages/13-leave-group.ts'
import { SyncGroup } from '../../../transport/messages/14-sync-group.ts'
import { InitProducerId } from '../../../transport/messages/22-init-producer-id.ts'
import { AddPartitionsToTxn } from '../../../transport/messages/24-add-partitions-to-txn.ts'
import { AddOffsetsToTxn } from '../../../transport/messages/25-add-offsets-to-txn.ts'
import { EndTxn } from '../../../transport/messages/26-end-txn.ts'
import { TxnOffsetCommit } from '../../../transport/messages/28-txn-offset-commit.ts'
import { ConsumerGroupHeartbeat } from '../../../transport/messages/68-consumer-group-heartbeat.ts'
import { ShareGroupHeartbeat } from '../../../transport/messages/76-share-group-heartbeat.ts'
import { ShareFetch } from '../../../transport/messages/78-share-fetch.ts'
import { ShareAcknowledge } from '../../../transport/messages/79-share-acknowledge.ts'
import { StreamsGroupHeartbeat } from '../../../transport/messages/88-streams-group-heartbeat.ts'
import type { Api, Request } from '../../../transport/protocol/api.ts'
import type { PartitionState } from '../../metadata/image.ts'
import { OFFSETS_TOPIC, TRANSACTION_TOPIC } from '../../metadata/topic-names.ts'
import type { Caller, Handler } from '../../requests/handler.ts'
import { maySee } from '../../security/authorizer/authorization.ts'
import type { BrokerHost } from '../hosts/broker.ts'

type Handle = Handler<BrokerHost>['handle']
/** Returns the function that handles a request while the broker is cut off. */
type Rule = (handler: Handler<BrokerHost>) => Handle
type CoordinatorPartitions = (PartitionState | undefined)[]

/** A client without any right on a group or transactional id goes on to the handler, which denies it. */
const ofGroups = (
  groupIds: string[],
  caller: Caller,
  { image, groups }: BrokerHost,
): CoordinatorPartitions =>
  groupIds
    .filter((id) => maySee(caller, 'Group:Describe', id))
    .map((id) => image().topicByName(OFFSETS_TOPIC)?.partition(groups.partitionFor(id)))

const ofGroup = ({ groupId }: { groupId: string }, caller: Caller, host: BrokerHost) =>
  ofGroups([groupId], caller, host)

function ofTransaction(
  { transactionalId: id }: { transactionalId: string | null },
  caller: Caller,
  { image, transactions }: BrokerHost,
): CoordinatorPartitions {
  if (id === null || !maySee(caller, 'TransactionalId:Describe', id)) return []
  return [image().topicByName(TRANSACTION_TOPIC)?.partition(transactions.partitionFor(id))]
}

const isOfMember = ({ memberEpoch }: { memberEpoch: number }): boolean => memberEpoch > 0

/**
 * @param keepsSession - whether to handle the request although it is rejected. If no other broker has taken over,
 *   the member comes back, and must not have expired meanwhile.
 */
function atCoordinator<A extends Api>(
  api: A,
  partitionsOf: (request: Request<A>, caller: Caller, host: BrokerHost) => CoordinatorPartitions,
  keepsSession?: (request: Request<A>) => boolean,
): [Api, Rule] {
  const rule: Rule = (handler) => (request, caller, host, log) => {
    const partitions = partitionsOf(request as Request<A>, caller, host)
    const { memberId } = request as { memberId?: string | null }
    if (!partitions.some((state) => host.cutOff.rejects(caller, state, memberId ?? undefined)))
      return handler.handle(request, caller, host, log)
    const ignored = keepsSession?.(request as Request<A>)
      ? handler.handle(request, caller, host, log)
      : undefined
    if (ignored instanceof Promise) ignored.catch(host.halt)
    return handler.errorResponse(request, 'NOT_COORDINATOR', null, caller)
  }
  return [api, rule]
}

const atSharePartitions: Rule = (handler) => (request, caller, host, log) => {
  const { injectedError } = caller
  caller.injectedError = (of) =>
    host.cutOff.rejects(caller, host.image().topicById(of.topicId)?.partition(of.partition))
      ? 'NOT_LEADER_OR_FOLLOWER'
      : injectedError?.(of)
  return handler.handle(request, caller, host, log)
}

const rules = new Map<Api, Rule>([
  atCoordinator(OffsetCommit, ofGroup),
  atCoordinator(OffsetFetch, ({ groupId, groups }, caller, host) =>
    ofGroups(groups.length > 0 ? groups.map((group) => group.groupId) : [groupId], caller, host),
  ),
  atCoordinator(JoinGroup, ofGroup),
  atCoordinator(SyncGroup, ofGroup),
  atCoordinator(LeaveGroup, ofGroup),
  atCoordinator(Heartbeat, ofGroup, () => true),
  atCoordinator(ConsumerGroupHeartbeat, ofGroup, isOfMember),
  atCoordinator(ShareGroupHeartbeat, ofGroup, isOfMember),
  atCoordinator(StreamsGroupHeartbeat, ofGroup, isOfMember),
  atCoordinator(TxnOffsetCommit, ofGroup),
  atCoordinator(InitProducerId, ofTransaction),
  // From v4 on, only brokers send this request.
  atCoordinator(AddPartitionsToTxn, ({ v3AndBelowTransactionalId: id }, caller, host) =>
    ofTransaction({ transactionalId: id || null }, caller, host),
  ),
  atCoordinator(AddOffsetsToTxn, ofTransaction),
  atCoordinator(EndTxn, ofTransaction),
  [ShareFetch, atSharePartitions],
  [ShareAcknowledge, atSharePartitions],
])

/** Adds the rule of its API to a handler, if the API has one. */
export function withCutOffRule(handler: Handler<BrokerHost>): Handler<BrokerHost> {
  const whileCutOff = rules.get(handler.api)?.(handler)
  if (whileCutOff === undefined) return handler
  return {
    ...handler,
    handle: (request, caller, host, log) =>
      host.cutOff.isActive()
        ? whileCutOff(request, caller, host, log)
        : handler.handle(request, caller, host, log),
  }
}
