/**
 * BeginQuorumEpoch v0-1: a new leader announces itself to a voter that does not fetch (KIP-595, 853).
 *
 * A leader of an older epoch gets FENCED_LEADER_EPOCH, with the current epoch. A node whose disk was
 * replaced responds with INVALID_VOTER_KEY, but still follows that leader, as in Kafka.
 */

import { BeginQuorumEpoch } from '../../transport/messages/53-begin-quorum-epoch.ts'
import type { Response } from '../../transport/protocol/api.ts'
import { otherVoters } from '../quorum/replica.ts'
import type { QuorumHost } from '../quorum/rpc.ts'
import {
  checkRequest,
  epochOfLeader,
  isAddressee,
  quorumFailure,
  quorumResponse,
} from '../quorum/rpc.ts'
import { handler } from '../requests/handler.ts'

const SECOND_QUORUM =
  'another node leads the metadata quorum, although this node has led as its only voter, so their metadata does not ' +
  'match. Stop this node. If it has replaced a disk and was formatted with --standalone, give it empty log.dirs, and ' +
  'format them with --no-initial-controllers'

export const handleBeginQuorumEpoch = handler<typeof BeginQuorumEpoch, QuorumHost>(
  BeginQuorumEpoch,
  { versions: [0, 1], needs: { 'Cluster:ClusterAction': true } },
  (request, caller, host): Response<typeof BeginQuorumEpoch> => {
    const { rpc } = host.quorum
    const { replica } = rpc
    const { partition: asked, rejection } = checkRequest(
      replica,
      caller,
      request,
      epochOfLeader,
      {},
    )
    if (rejection) return rejection
    const { leaderId, leaderEpoch: epoch } = asked
    // It must not halt here: each restart would raise its epoch, until the real voters followed it.
    if (rpc.leadership() !== undefined && otherVoters(replica).length === 0)
      replica.logger.error({ leaderId, epoch }, SECOND_QUORUM)
    replica.link.noteEndpoints?.(leaderId, request.leaderEndpoints)
    replica.send({ type: 'BeginQuorumEpoch', leaderId, epoch })
    rpc.noteLeader(leaderId, epoch, caller.incarnationId)
    const voter = { id: request.voterId, directoryId: asked.voterDirectoryId }
    const error = isAddressee(replica, voter) ? 'NONE' : 'INVALID_VOTER_KEY'
    return quorumResponse(replica, caller, error, {})
  },
  (_, error) => quorumFailure(error),
)
