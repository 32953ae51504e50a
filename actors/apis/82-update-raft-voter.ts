/**
 * UpdateRaftVoter v0: a voter reports its endpoints and kraft.version range to the leader
 * (KIP-853).
 *
 * - The leader makes one change of the voter set at a time, and the first one only after a record
 *   of its own epoch is committed (R12). Until then it answers REQUEST_TIMED_OUT, and the voter
 *   tries again.
 * - The answer comes once the new set is committed, or at once if nothing changes.
 * - With static voters (kraft.version 0), the set cannot change: UNSUPPORTED_VERSION.
 */
import { isSame } from '../../machines/quorum/votes.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes } from '../../transport/protocol/errors.ts'
import { UpdateRaftVoter } from '../../transport/schemas/82-update-raft-voter.ts'
import { advertisedLeader, endpointsOf, type Replica, voters } from '../quorum/replica.ts'
import { isOwnCluster, type QuorumHost } from '../quorum/rpc.ts'
import { NotLeaderError, type Voter } from '../quorum/types.ts'
import { handler } from '../requests/handler.ts'

type Host = QuorumHost & { readonly quorum: { committed(offset: number): Promise<void> } }
type UpdateVoterRequest = Request<typeof UpdateRaftVoter>
type Answer = Response<typeof UpdateRaftVoter>

export const updateRaftVoter = handler<typeof UpdateRaftVoter, Host>(
  UpdateRaftVoter,
  { versions: [0, 0], needs: { 'Cluster:ClusterAction': true } },
  async (request, _, host) => {
    const { replica, leadership } = host.quorum.rpc
    const respond = (error: ErrorName) => answer(replica, error)
    if (!isOwnCluster(replica, request)) return failure('INCONSISTENT_CLUSTER_ID')
    const led = leadership()
    const { epoch } = replica.role().context
    if (request.currentLeaderEpoch < epoch) return respond('FENCED_LEADER_EPOCH')
    if (request.currentLeaderEpoch > epoch) return respond('UNKNOWN_LEADER_EPOCH')
    if (led === undefined) return respond('NOT_LEADER_OR_FOLLOWER')
    if (replica.voterSets.kraftVersion() < 1) return respond('UNSUPPORTED_VERSION')

    const set = voters(replica)
    const changed = withUpdate(set, request)
    if (changed === undefined) return respond('VOTER_NOT_FOUND')
    if (!isSound(request, replica)) return respond('INVALID_REQUEST')
    if (JSON.stringify(changed) === JSON.stringify(set)) return respond('NONE')
    if (!led.mayChangeVoters()) return respond('REQUEST_TIMED_OUT')
    try {
      await host.quorum.committed(led.appendVoters(changed))
      return respond('NONE')
    } catch (error) {
      if (!(error instanceof NotLeaderError)) throw error
      return respond('NOT_LEADER_OR_FOLLOWER')
    }
  },
  (_, error) => failure(error),
)

function withUpdate(set: Voter[], asked: UpdateVoterRequest): Voter[] | undefined {
  const key = { id: asked.voterId, directoryId: asked.voterDirectoryId }
  const { minSupportedVersion: min, maxSupportedVersion: max } = asked.kRaftVersionFeature
  if (!set.some((voter) => isSame(voter, key))) return undefined
  return set.map((voter) =>
    isSame(voter, key)
      ? { ...voter, endpoints: asked.listeners, kraftVersion: { min, max } }
      : voter,
  )
}

/** A voter must have endpoints and support the current kraft.version. */
function isSound(
  { listeners, kRaftVersionFeature: range }: UpdateVoterRequest,
  { voterSets }: Replica,
) {
  const level = voterSets.kraftVersion()
  return (
    listeners.length > 0 && range.minSupportedVersion <= level && level <= range.maxSupportedVersion
  )
}

function answer(replica: Replica, error: ErrorName): Answer {
  const { leaderId, epoch: leaderEpoch } = advertisedLeader(replica)
  const [endpoint] = endpointsOf(replica, leaderId)
  const { host, port } = endpoint ?? { host: '', port: 0 }
  return { ...failure(error), currentLeader: { leaderId, leaderEpoch, host, port } }
}

const failure = (error: ErrorName): Answer => ({
  throttleTimeMs: 0,
  errorCode: errorCodes[error],
  currentLeader: { leaderId: -1, leaderEpoch: -1, host: '', port: 0 },
})
