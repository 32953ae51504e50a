/**
 * Restricts a voter whose disk is new, but whose key may be that of a lost disk: a static voter, or one that
 * was formatted with --initial-controllers. It may have forgotten records that it had acknowledged, and votes
 * that it had cast (R23; `docs/internals/invariants.md` says why these rules are enough). Kafka trusts such a
 * voter at once.
 *
 * - It supports a candidate, itself included, only if no other voter has a better log or that epoch. The vote
 *   requests of the others tell it both.
 * - If all logs that it knows are empty, it takes the cluster for a new one, and supports an empty log.
 * - Its fetches count only after enough voters have confirmed that its leader is not outdated.
 *
 * The restrictions end when it has the committed records, or takes part in the first election of a cluster.
 * They begin again if a second process has acted as this voter, because that one's disk is as good as lost.
 */
import { includes, isSame, majorityOf } from '../../machines/quorum/votes.ts'
import { warnLimited } from '../../util/warnings.ts'
import type { QuorumStore } from '../ports/quorum-store.ts'
import { findLeaderAt } from './elections.ts'
import { isAtLeast } from './positions.ts'
import {
  currentVoters,
  type RaftReplica,
  type VoteRequest,
  type VoterRestrictions,
} from './replica.ts'

/** An ordinary election is over well within this time. */
const QUIET_MS = 5_000

const WAITING =
  'this controller has a new disk, so it votes only when all other controllers run: one of them may have the only ' +
  'copy of some metadata. Start them. To vote without them, remove samsa-new-voter from __cluster_metadata-0 of ' +
  'this node, and restart it. That is safe if no other disk has ever been used with this node id. Otherwise it ' +
  'gives up that metadata, so do it only if the others are lost for good'

const FOUNDING =
  'a majority of the controllers have empty disks, and begin a new cluster. If this cluster has run before, stop ' +
  'them before you start a node that has its data, and follow the runbook "A lost majority"'

const STOOD_IN =
  'another process with this node id has voted or acknowledged metadata in the name of this controller. Until ' +
  'this one has caught up, it votes only when all other controllers run, as if it had a new disk'

const otherVoters = (replica: RaftReplica) =>
  currentVoters(replica).filter((voter) => !isSame(voter, replica.self))

const isOneOfSeveralVoters = (replica: RaftReplica): boolean =>
  includes(currentVoters(replica), replica.self) && otherVoters(replica).length > 0

/** Call it before the first `quorum-state` is written. */
export function restrictNewVoter(replica: RaftReplica, store: QuorumStore): void {
  const isStatic = replica.voterSets.kraftVersion() === 0 && isOneOfSeveralVoters(replica)
  if (isStatic && store.readState() === undefined) store.setNewVoter(true)
  if (store.isNewVoter()) replica.newVoter = createRestrictions(replica, store)
}

/** Call it when the replica runs. */
export function restrictAfterStandIn(replica: RaftReplica, store: QuorumStore): void {
  replica.link.standIns?.listen(() =>
    replica.spawn(async () => {
      if (!replica.running() || !isOneOfSeveralVoters(replica)) return
      warnLimited({ log: replica.logger, clock: replica.clock }, {}, STOOD_IN)
      store.setNewVoter(true)
      replica.newVoter = createRestrictions(replica, store)
      // The other process may have helped to elect a successor.
      const { state, context } = replica.role()
      if (state === 'leader') replica.send({ type: 'resign', epoch: context.epoch })
    }),
  )
}

function createRestrictions(replica: RaftReplica, store: QuorumStore): VoterRestrictions {
  const { log, clock, logger, link } = replica
  const others = () => otherVoters(replica)
  /** The latest request of each voter since this start. */
  const requests = new Map<number, VoteRequest>()
  let waitingSince: number | undefined
  let isEpochConfirmed = false

  const seemsNewCluster = () =>
    log.endOffset() === 0 && [...requests.values()].every(({ lastOffset }) => lastOffset === 0)

  function supports(candidate: VoteRequest): boolean {
    if (seemsNewCluster()) return true
    const rivals = others().filter(({ id }) => id !== candidate.replicaId)
    const epoch = candidate.replicaEpoch + (candidate.preVote ? 1 : 0)
    const waitsFor = rivals.map(({ id }) => id).filter((id) => !requests.has(id))
    waitingSince ??= clock.monotonic()
    if (waitsFor.length > 0 && clock.monotonic() - waitingSince >= QUIET_MS)
      warnLimited({ log: logger, clock }, { waitsFor }, WAITING, waitsFor.join())
    return rivals.every(({ id }) => {
      const rival = requests.get(id)
      return rival !== undefined && isAtLeast(candidate, rival) && epoch > rival.replicaEpoch
    })
  }

  async function confirmsEpoch(epoch: number): Promise<boolean> {
    if (isEpochConfirmed) return true
    const responses = await Promise.all(others().map(({ id }) => findLeaderAt(replica, id)))
    const epochs = responses.map((response) => response?.currentLeader.leaderEpoch ?? -1)
    const confirming = epochs.filter((each) => each >= 0 && each <= epoch).length
    // Every majority that the lost disk was part of includes one of so many other voters.
    const voters = currentVoters(replica)
    isEpochConfirmed ||= confirming > voters.length - majorityOf(voters)
    return isEpochConfirmed
  }

  function release(): void {
    if (replica.newVoter !== restrictions || log.durableEndOffset() < log.endOffset()) return
    store.setNewVoter(false)
    replica.newVoter = undefined
  }

  /** Notes that this process may now act as the voter. */
  function noting(mayAct: boolean): boolean {
    if (mayAct && isOneOfSeveralVoters(replica)) link.standIns?.begin()
    return mayAct
  }

  const restrictions: VoterRestrictions = {
    supports: (candidate) => noting(supports(candidate)),
    confirmsEpoch: (epoch) => confirmsEpoch(epoch).then(noting),
    release,
    requested(request) {
      requests.set(request.replicaId, request)
      // This candidate has the pre-votes of a majority, so the logs of a majority are empty.
      if (request.preVote || !seemsNewCluster()) return
      logger.info({ candidateId: request.replicaId }, FOUNDING)
      noting(true)
      release()
    },
  }
  return restrictions
}
