/**
 * EndQuorumEpoch v0-1: a leader resigns and names its preferred successors (KIP-595, 853).
 *
 * The receiver starts no election at once. It waits a shorter time for the next one, according to its
 * rank among the successors, and may grant pre-votes immediately.
 */

import { isSame } from '../../machines/quorum/votes.ts'
import { EndQuorumEpoch } from '../../transport/messages/54-end-quorum-epoch.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import type { QuorumHost } from '../quorum/rpc.ts'
import { checkRequest, epochOfLeader, quorumFailure, quorumResponse } from '../quorum/rpc.ts'
import type { ReplicaKey } from '../quorum/types.ts'
import { handler } from '../requests/handler.ts'

type Partition = Request<typeof EndQuorumEpoch>['topics'][number]['partitions'][number]

export const handleEndQuorumEpoch = handler<typeof EndQuorumEpoch, QuorumHost>(
  EndQuorumEpoch,
  { versions: [0, 1], needs: { 'Cluster:ClusterAction': true } },
  (request, caller, host): Response<typeof EndQuorumEpoch> => {
    const { replica } = host.quorum.rpc
    const claimOf = (asked: Partition) => ({
      of: 'resignedLeader' as const,
      epoch: epochOfLeader(asked),
      addressee: successors(asked).find(({ id }) => id === replica.self.id),
    })
    const { partition: asked, rejection } = checkRequest(replica, caller, request, claimOf, {})
    if (rejection) return rejection
    const { leaderId, leaderEpoch: epoch } = asked
    const place = successorRank(replica.self, asked)
    replica.link.noteEndpoints?.(leaderId, request.leaderEndpoints)
    replica.send({ type: 'EndQuorumEpoch', leaderId, epoch, place })
    return quorumResponse(replica, caller, 'NONE', {})
  },
  (_, error) => quorumFailure(error),
)

const successors = ({ preferredCandidates }: Partition): ReplicaKey[] =>
  preferredCandidates.map(({ candidateId: id, candidateDirectoryId: directoryId }) => ({
    id,
    directoryId,
  }))

/** v0 names node ids, v1 node ids with directory ids. */
function successorRank(self: ReplicaKey, requested: Partition): number {
  const byKey = successors(requested).findIndex((successor) => isSame(self, successor))
  return byKey >= 0 ? byKey : requested.preferredSuccessors.indexOf(self.id)
}
