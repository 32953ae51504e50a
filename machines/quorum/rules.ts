/**
 * The rules by which a replica of the quorum votes, stands for election and leads.
 *
 * Source: KIP-595, 853, 996.
 */
import type { QuorumContext, QuorumEvent } from './types.ts'
import { includes, isSame, tally } from './votes.ts'

/** The id of a leader that is unknown. */
export const nobody = -1

export const epochOf = (event: QuorumEvent): number => ('epoch' in event ? event.epoch : -1)

export const leaderOf = (event: QuorumEvent): number =>
  'leaderId' in event ? event.leaderId : nobody

/**
 * A replica that is not a voter is an observer: it fetches the log, but does not count in an
 * election.
 */
const isVoter = ({ voters, self }: QuorumContext): boolean => includes(voters, self)

/**
 * A removed voter must still campaign until its removal is committed. It may be the only node that has the removal
 * record. It would then reject all other candidates, because their logs are shorter. Its own vote does not count
 * (Raft thesis, 4.2.2).
 */
const isStillNeeded = ({ isLeaving }: QuorumContext): boolean => isLeaving === true

/** A voter whose disk lost data may lack committed records, so it must not lead (S2). */
export const mayCampaign = (context: QuorumContext): boolean =>
  (isVoter(context) || isStillNeeded(context)) && !context.isSuspect

export const isOnlyVoter = (context: QuorumContext): boolean =>
  context.voters.length === 1 && isVoter(context) && mayCampaign(context)

export const isPreVote = (event: QuorumEvent): boolean => event.type === 'Vote' && event.preVote

/**
 * Whether to grant a vote (Kafka's canGrantVote). A voter votes for one candidate in an epoch, but may grant that
 * candidate's request again (R2).
 */
export function mayVote({ epoch, leaderId, voted }: QuorumContext, event: QuorumEvent): boolean {
  if (event.type !== 'Vote' || isPreVote(event) || event.epoch !== epoch) return false
  if (voted !== null) return isSame(voted, event.candidate)
  // If the leader of an epoch is known, no other node can win it, so reject the vote.
  return leaderId === nobody && event.upToDate
}

/** An epoch has one leader, so never follow a second one (R4). */
export const mayFollow = (
  { self, epoch, leaderId, resignedEpoch }: QuorumContext,
  event: QuorumEvent,
): boolean =>
  epochOf(event) === epoch &&
  epoch !== resignedEpoch &&
  leaderOf(event) !== nobody &&
  leaderOf(event) !== self.id &&
  (leaderId === nobody || leaderOf(event) === leaderId)

/** A follower whose fetches succeed rejects pre-votes (R13). */
export const isInContact = ({ fetched }: QuorumContext): boolean => fetched

/** A majority has granted the vote or the pre-vote that this replica requested. */
export const hasWon = ({ voters, responses }: QuorumContext): boolean =>
  tally(voters, responses).won

/** Each candidacy gets a new epoch, because an epoch has at most one leader (R1; Raft §5.2, KAFKA-10527). */
export const epochOfCandidacy = ({ epoch }: QuorumContext): number => epoch + 1
