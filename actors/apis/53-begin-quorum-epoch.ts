/**
 * BeginQuorumEpoch v0-1: a new leader announces itself to a voter that does not fetch (KIP-595, 853).
 *
 * A leader of an older epoch gets FENCED_LEADER_EPOCH, with the current epoch. A node whose disk was
 * replaced responds with INVALID_VOTER_KEY, but still follows that leader, as in Kafka.
 */

import { BeginQuorumEpoch } from '../../transport/messages/53-begin-quorum-epoch.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import type { QuorumHost } from '../quorum/rpc.ts'
import {
  checkRequest,
  epochOfLeader,
  isAddressee,
  quorumFailure,
  quorumResponse,
} from '../quorum/rpc.ts'
import { handler } from '../requests/handler.ts'

type Partition = Request<typeof BeginQuorumEpoch>['topics'][number]['partitions'][number]

export const handleBeginQuorumEpoch = handler<typeof BeginQuorumEpoch, QuorumHost>(
  BeginQuorumEpoch,
  { versions: [0, 1], needs: { 'Cluster:ClusterAction': true } },
  (request, caller, host): Response<typeof BeginQuorumEpoch> => {
    const { rpc } = host.quorum
    const { replica } = rpc
    const claimOf = (asked: Partition) => ({
      of: 'leader' as const,
      epoch: epochOfLeader(asked),
      addressee: { id: request.voterId, directoryId: asked.voterDirectoryId },
    })
    const { partition: asked, rejection } = checkRequest(replica, caller, request, claimOf, {})
    if (rejection) return rejection
    const { leaderId, leaderEpoch: epoch } = asked
    replica.link.noteEndpoints?.(leaderId, request.leaderEndpoints)
    replica.send({ type: 'BeginQuorumEpoch', leaderId, epoch })
    // The chart ignores a second leader of an epoch, whose process must not be watched in place of the first.
    if (replica.role().context.leaderId === leaderId)
      rpc.noteLeader(leaderId, epoch, caller.incarnationId)
    const error = isAddressee(replica, claimOf(asked).addressee) ? 'NONE' : 'INVALID_VOTER_KEY'
    return quorumResponse(replica, caller, error, {})
  },
  (_, error) => quorumFailure(error),
)
