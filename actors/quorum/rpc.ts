/** Shared by the handlers of the quorum's APIs. */
import type { QuorumEvent } from '../../machines/quorum/types.ts'
import { isSame } from '../../machines/quorum/votes.ts'
import { type ErrorName, errorCodes } from '../../transport/protocol/errors.ts'
import { METADATA_TOPIC } from '../metadata/topic-names.ts'
import type { LeaderState } from './leader-state.ts'
import { advertisedLeader, type RaftReplica, voterEndpoints } from './replica.ts'
import { type Claim, rejectsRival } from './rivals.ts'
import type { ReplicaKey } from './types.ts'

export type QuorumRpc = {
  readonly replica: RaftReplica
  /** Set while this replica leads. */
  leadership(): LeaderState | undefined
  /**
   * Returns whether the vote is granted. Wait for `RaftReplica.storing` before sending the
   * response.
   */
  vote(event: Extract<QuorumEvent, { type: 'Vote' }>): boolean
  /** Records the leader's incarnation. It comes from a request that the leader has sent. */
  noteLeader(leaderId: number, epoch: number, incarnationId: string | undefined): void
}

export type QuorumHost = { readonly quorum: { readonly rpc: QuorumRpc } }

type Topics<P> = { topicName: string; partitions: (P & { partitionIndex: number })[] }[]

/** Returns the only partition of a request: the quorum has just one. */
export function onlyPartition<P>(topics: Topics<P>): P | undefined {
  const [topic] = topics
  const partition = topic?.partitions[0]
  const isOurs = topics.length === 1 && topic?.topicName === METADATA_TOPIC
  return isOurs && topic.partitions.length === 1 && partition?.partitionIndex === 0
    ? partition
    : undefined
}

export const isOwnCluster = (
  { clusterId }: RaftReplica,
  request: { clusterId: string | null },
): boolean => request.clusterId === null || request.clusterId === clusterId

/** Whether a request is for this replica. A voter id of -1 or the zero uuid matches any. */
export const isAddressee = ({ self }: RaftReplica, voter: ReplicaKey): boolean =>
  voter.id < 0 || isSame(voter, self)

/** `listenerName` is empty for a request that came over the link. */
type RequestContext = { listenerName: string; apiVersion: number }

/**
 * The leader for a response, with its address on the request's listener. A Kafka node crashes if a response
 * names a leader without an address, so such a leader is reported as unknown.
 *
 * @param endpointsSince - the first version of the response that has addresses
 */
export function leaderFor(replica: RaftReplica, context: RequestContext, endpointsSince = 1) {
  const { listenerName, apiVersion } = context
  const { leaderId, epoch: leaderEpoch } = advertisedLeader(replica)
  const endpoints = voterEndpoints(replica, leaderId)
  const at =
    listenerName === '' ? endpoints[0] : endpoints.find(({ name }) => name === listenerName)
  const hasAddress = at !== undefined && apiVersion >= endpointsSince
  return {
    leaderId: listenerName === '' || endpoints.length > 0 ? leaderId : -1,
    leaderEpoch,
    nodeEndpoints: hasAddress ? [{ nodeId: leaderId, host: at.host, port: at.port }] : [],
  }
}

/** A response of Vote, BeginQuorumEpoch or EndQuorumEpoch, with the current epoch and leader. */
export function quorumResponse<E extends object>(
  replica: RaftReplica,
  context: RequestContext,
  error: ErrorName,
  extra: E,
) {
  const { nodeEndpoints, ...leader } = leaderFor(replica, context)
  const partition = { partitionIndex: 0, errorCode: errorCodes[error], ...leader, ...extra }
  return {
    errorCode: errorCodes.NONE,
    topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
    nodeEndpoints,
  }
}

/** The response to a request that was rejected as a whole. */
export const quorumFailure = (error: ErrorName) => ({
  errorCode: errorCodes[error],
  topics: [],
  nodeEndpoints: [],
})

/** The checks that Vote, BeginQuorumEpoch and EndQuorumEpoch begin with. */
export function checkRequest<P, E extends object>(
  replica: RaftReplica,
  context: RequestContext,
  request: { clusterId: string | null; topics: Topics<P> },
  claimOf: (partition: NoInfer<P>) => Claim,
  extra: E,
) {
  if (!isOwnCluster(replica, request))
    return { rejection: quorumFailure('INCONSISTENT_CLUSTER_ID') }
  const partition = onlyPartition(request.topics)
  if (partition === undefined) return { rejection: quorumFailure('INVALID_REQUEST') }
  const claim = claimOf(partition)
  // This response names no epoch and no leader, which the other quorum would follow.
  if (rejectsRival(replica, claim)) return { rejection: quorumFailure('INCONSISTENT_VOTER_SET') }
  const { epoch } = claim
  if (epoch >= 0 && epoch >= replica.role().context.epoch) return { partition }
  const error = epoch < 0 ? 'INVALID_REQUEST' : 'FENCED_LEADER_EPOCH'
  return { rejection: quorumResponse(replica, context, error, extra) }
}

export const epochOfLeader = (request: { leaderId: number; leaderEpoch: number }): number =>
  request.leaderId < 0 ? -1 : request.leaderEpoch
