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
 */
import { includes, majorityOf } from '../../machines/quorum/votes.ts'
import { warnLimited } from '../../util/warnings.ts'
import type { QuorumStore } from '../ports/quorum-store.ts'
import { findLeaderAt } from './elections.ts'
import { isAtLeast } from './positions.ts'
import {
  currentVoters,
  otherVoters,
  type Promised,
  type RaftReplica,
  type VoteRequest,
  type VoterRestrictions,
} from './replica.ts'

/** An ordinary election is over well within this time. */
const QUIET_MS = 5_000

const WAITING =
  'this controller has a new disk, or has met a second process with its id, so it votes only when all other ' +
  'controllers run: one of them may have the only copy of some metadata. Start them. To vote without them, remove ' +
  'samsa-new-voter from __cluster_metadata-0 of this node, and restart it. That is safe if no other disk has ever ' +
  'been used with this node id. Otherwise it gives up that metadata, so do it only if the others are lost for good'

const FOUNDING =
  'a majority of the controllers have empty disks, and begin a new cluster. If this cluster has run before, stop ' +
  'them before you start a node that has its data, and follow the runbook "A lost majority"'

export const hasReached = ({ log }: RaftReplica, promised: Promised): boolean =>
  isAtLeast(
    { lastOffsetEpoch: log.lastDurableEpoch(), lastOffset: log.durableEndOffset() },
    promised,
  )

/** Call it before the first `quorum-state` is written. @returns undefined if the voter is not restricted */
export function restrictNewVoter(
  replica: RaftReplica,
  store: QuorumStore,
): VoterRestrictions | undefined {
  const { self, voterSets } = replica
  const isStatic = voterSets.kraftVersion() === 0 && includes(currentVoters(replica), self)
  const hasOthers = otherVoters(replica).length > 0
  if (isStatic && hasOthers && store.readState() === undefined) store.setNewVoter(true)
  return store.isNewVoter() ? createRestrictions(replica, store, { isNewDisk: true }) : undefined
}

/** @param isNewDisk - false if the voter lacks only what it is `told`, and so need not wait for all other voters */
export function createRestrictions(
  replica: RaftReplica,
  store: QuorumStore,
  { isNewDisk }: { isNewDisk: boolean },
): VoterRestrictions {
  const { log, clock, logger } = replica
  const others = () => otherVoters(replica)
  /** The latest request of each voter since this start, or since the last promise. */
  const requests = new Map<number, VoteRequest>()
  let waitingSince: number | undefined
  let isEpochConfirmed = !isNewDisk
  let promised: Promised = { epoch: 0, lastOffsetEpoch: 0, lastOffset: 0 }

  const seemsNewCluster = () =>
    promised.lastOffset === 0 &&
    log.endOffset() === 0 &&
    [...requests.values()].every(({ lastOffset }) => lastOffset === 0)

  function supports(candidate: VoteRequest): boolean {
    const epoch = candidate.replicaEpoch + (candidate.preVote ? 1 : 0)
    if (epoch <= promised.epoch) return false
    if (seemsNewCluster() || (!isNewDisk && isAtLeast(candidate, promised))) return true
    const rivals = others().filter(({ id }) => id !== candidate.replicaId)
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
    if (log.durableEndOffset() < log.endOffset()) return
    store.setNewVoter(false)
    replica.newVoter = undefined
  }

  return {
    supports,
    confirmsEpoch,
    release,
    caughtUp() {
      if (hasReached(replica, promised)) release()
    },
    told(more) {
      // A voter may have led with the other process's help since its last request.
      if (more.lastOffset > 0) requests.clear()
      const epoch = Math.max(promised.epoch, more.epoch)
      promised = { ...(isAtLeast(more, promised) ? more : promised), epoch }
    },
    requested(request) {
      requests.set(request.replicaId, request)
      // This candidate has the pre-votes of a majority, so the logs of a majority are empty.
      if (request.preVote || request.replicaEpoch <= promised.epoch || !seemsNewCluster()) return
      logger.info({ candidateId: request.replicaId }, FOUNDING)
      release()
    },
  }
}
