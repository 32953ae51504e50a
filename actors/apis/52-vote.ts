/**
 * Vote v0-2: a candidate requests a vote. In a pre-vote, it only checks whether it would get the vote
 * (KIP-595, 853, 996).
 *
 * - The response is sent once the vote is durable. If the same candidate repeats its request, it gets the
 *   vote again.
 * - A pre-vote changes neither the epoch nor the vote. (In Kafka, the receiver adopts a newer epoch.)
 * - An observer votes, too, because its own voter set may be outdated (KIP-853).
 */

import { Vote } from '../../transport/messages/52-vote.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import type { MetadataLog } from '../quorum/metadata-log.ts'
import { isAtLeast } from '../quorum/positions.ts'
import type { QuorumHost, QuorumRpc } from '../quorum/rpc.ts'
import { checkRequest, isAddressee, quorumFailure, quorumResponse } from '../quorum/rpc.ts'
import { handler } from '../requests/handler.ts'

type Partition = Request<typeof Vote>['topics'][number]['partitions'][number]

export const handleVote = handler<typeof Vote, QuorumHost>(
  Vote,
  { versions: [0, 2], needs: { 'Cluster:ClusterAction': true } },
  (request, caller, host): Response<typeof Vote> => {
    const { rpc } = host.quorum
    const { replica } = rpc
    const rejected = { voteGranted: false }
    const claimOf = (asked: Partition) => ({
      of: 'candidate' as const,
      epoch: epochOf(asked),
      addressee: { id: request.voterId, directoryId: asked.voterDirectoryId },
    })
    const { partition: asked, rejection } = checkRequest(
      replica,
      caller,
      request,
      claimOf,
      rejected,
    )
    if (rejection) return rejection
    if (!isAddressee(replica, claimOf(asked).addressee)) {
      return quorumResponse(replica, caller, 'INVALID_VOTER_KEY', rejected)
    }
    return quorumResponse(replica, caller, 'NONE', { voteGranted: decide(rpc, asked) })
  },
  (_, error) => quorumFailure(error),
)

/**
 * A candidate's log cannot contain records of the epoch that it wants to lead. A pre-vote carries the
 * previous epoch, so its log may end in that epoch.
 */
const isValid = (requested: Partition): boolean =>
  requested.replicaId >= 0 &&
  requested.replicaEpoch >= 0 &&
  requested.lastOffset >= 0 &&
  requested.lastOffsetEpoch >= 0 &&
  (requested.preVote
    ? requested.lastOffsetEpoch <= requested.replicaEpoch
    : requested.lastOffsetEpoch < requested.replicaEpoch)

const epochOf = (requested: Partition): number => (isValid(requested) ? requested.replicaEpoch : -1)

function decide(rpc: QuorumRpc, requested: Partition): boolean {
  const { replica } = rpc
  const { replicaId: id, replicaDirectoryId: directoryId, replicaEpoch: epoch, preVote } = requested
  replica.newVoter?.requested(requested)
  const isSupported = replica.newVoter?.supports(requested) ?? true
  const upToDate = isSupported && hasAllRecords(requested, replica.log)
  return rpc.vote({ type: 'Vote', candidate: { id, directoryId }, epoch, preVote, upToDate })
}

/**
 * Whether the candidate has every record that this replica may have acknowledged (R7; Raft §5.4). False if this
 * replica may have lost such records.
 */
const hasAllRecords = (requested: Partition, log: MetadataLog): boolean =>
  !log.isSuspect() && isUpToDate(requested, log)

const isUpToDate = (requested: Partition, log: MetadataLog): boolean =>
  isAtLeast(requested, { lastOffsetEpoch: log.lastEpoch(), lastOffset: log.endOffset() })
