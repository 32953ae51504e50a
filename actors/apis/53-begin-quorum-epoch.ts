/**
 * BeginQuorumEpoch v0-1: a new leader announces itself to a voter that does not fetch (KIP-595,
 * 853).
 *
 * A leader of an older epoch gets FENCED_LEADER_EPOCH, with the current epoch. A node whose disk was
 * replaced is not the voter that the leader means, but it follows that leader, as in Kafka.
 */
import type { Request, Response } from '../../transport/protocol/api.ts'
import { BeginQuorumEpoch } from '../../transport/schemas/53-begin-quorum-epoch.ts'
import type { QuorumHost } from '../quorum/rpc.ts'
import {
  isAddressee,
  isOwnCluster,
  onlyPartition,
  quorumAnswer,
  quorumFailure,
} from '../quorum/rpc.ts'
import { handler } from '../requests/handler.ts'

type Partition = Request<typeof BeginQuorumEpoch>['topics'][number]['partitions'][number]

export const beginQuorumEpoch = handler<typeof BeginQuorumEpoch, QuorumHost>(
  BeginQuorumEpoch,
  { versions: [0, 1], needs: { 'Cluster:ClusterAction': true } },
  (request, caller, host): Response<typeof BeginQuorumEpoch> => {
    const { rpc } = host.quorum
    const { replica } = rpc
    if (!isOwnCluster(replica, request)) return quorumFailure('INCONSISTENT_CLUSTER_ID')
    const asked = onlyPartition<Partition>(request.topics)
    if (asked === undefined) return quorumFailure('INVALID_REQUEST')
    if (asked.leaderId < 0 || asked.leaderEpoch < 0) {
      return quorumAnswer(replica, caller, 'INVALID_REQUEST', {})
    }
    const { leaderId, leaderEpoch: epoch } = asked
    if (epoch < replica.role().context.epoch) {
      return quorumAnswer(replica, caller, 'FENCED_LEADER_EPOCH', {})
    }
    replica.link.noteEndpoints?.(leaderId, request.leaderEndpoints)
    replica.send({ type: 'BeginQuorumEpoch', leaderId, epoch })
    rpc.noteLeader(leaderId, epoch, caller.incarnationId)
    const voter = { id: request.voterId, directoryId: asked.voterDirectoryId }
    return quorumAnswer(
      replica,
      caller,
      isAddressee(replica, voter) ? 'NONE' : 'INVALID_VOTER_KEY',
      {},
    )
  },
  (_, error) => quorumFailure(error),
)
