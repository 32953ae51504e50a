/**
 * The only voter of a quorum gets the requests of an election, so a second quorum has the same cluster id (R10).
 * In Kafka, the quorum with the older epoch follows the other one, and their logs mix.
 */
import { includes, isSame } from '../../machines/quorum/votes.ts'
import { UserError } from '../../util/user-error.ts'
import { warnLimited } from '../../util/warnings.ts'
import type { RaftReplica } from './replica.ts'
import { TWO_CLUSTERS } from './same-log.ts'
import type { ReplicaKey } from './types.ts'

const MORE_STATIC_VOTERS =
  'this node is the only voter, and rejects another that wants to lead; stop the nodes whose controller.quorum.voters names further voters. samsa nodes add-controller adds a voter'

const SECOND_QUORUM = `this node was formatted with --standalone, but another quorum with the same cluster id counts it as a voter. ${TWO_CLUSTERS}`

/** These fields of a Vote, BeginQuorumEpoch or EndQuorumEpoch show whether its sender belongs to another quorum. */
export type Claim = {
  of: 'candidate' | 'leader' | 'resignedLeader'
  /** Negative if the request is malformed. */
  epoch: number
  /** The key that the sender has for this node, if the request names one. */
  addressee: ReplicaKey | undefined
}

/**
 * This node has begun its quorum alone, and is alone still. The first voters matter, because an outdated voter of a
 * shrunk or recovered quorum may know a former disk of this node. A damaged log may have lost the added voters.
 */
const isLoneFounder = ({ voterSets, self, log }: RaftReplica): boolean =>
  voterSets.kraftVersion() > 0 &&
  !log.isSuspect() &&
  [voterSets.before(0), voterSets.inForce()].every(
    ({ voters }) => voters.length === 1 && includes(voters, self),
  )

/** The sender knows this node with another disk, or has reached an epoch without this node. */
function contradictsFounder({ self, role }: RaftReplica, { of, epoch, addressee }: Claim): boolean {
  if (addressee?.id === self.id && !isSame(addressee, self)) return true
  const { state, context } = role()
  const isAhead = of === 'candidate' ? epoch > context.epoch : epoch >= context.epoch
  return isAhead && state === 'leader'
}

/** Only this node can lead or add voters. */
function isOnlyStaticVoter({ voterSets, self }: RaftReplica): boolean {
  const { voters } = voterSets.inForce()
  return voterSets.kraftVersion() === 0 && voters.length === 1 && voters[0]?.id === self.id
}

/** @throws UserError if this disk has met the leader of the other quorum */
export function refuseSecondQuorum({ snapshots: store }: RaftReplica): void {
  if (store.isSecondQuorum()) throw new UserError(SECOND_QUORUM)
}

/**
 * Whether the sender belongs to another quorum. A founder halts where it would have to follow that quorum's leader.
 * The disk remembers that, because each restart would raise this node's epoch, until the others took it for their leader.
 */
export function rejectsRival(replica: RaftReplica, claim: Claim): boolean {
  const isFounder = isLoneFounder(replica) && contradictsFounder(replica, claim)
  if (!isFounder && !isOnlyStaticVoter(replica)) return false
  if (isFounder && claim.of === 'leader' && claim.epoch >= replica.role().context.epoch) {
    replica.spawn(async () => {
      replica.snapshots.markSecondQuorum()
      refuseSecondQuorum(replica)
    })
  } else {
    const advice = isFounder ? SECOND_QUORUM : MORE_STATIC_VOTERS
    warnLimited({ log: replica.logger, clock: replica.clock }, {}, advice, 'rival')
  }
  return true
}
