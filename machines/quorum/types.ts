/** The context and the events of the quorum chart. */
import type { ReplicaKey, VoteResponses } from './votes.ts'

/** In ms, as Kafka's `controller.quorum.*`. */
export type QuorumTiming = {
  electionTimeoutMs: number
  fetchTimeoutMs: number
  electionBackoffMaxMs: number
  /**
   * The pause before a pre-vote is repeated. Other voters may reject it at first, because they
   * detect the dead leader a little later.
   */
  preVoteRetryMs: number
}

export type QuorumInput = {
  self: ReplicaKey
  /** The voter set in force: the newest one in the log or the snapshot. */
  voters: ReplicaKey[]
  /**
   * True if the newest voter set has removed this node, and that set is not known to be committed.
   */
  isLeaving?: boolean | undefined
  /** The file quorum-state stores these three fields. `leaderId` is -1 if no leader is known. */
  epoch: number
  leaderId: number
  voted: ReplicaKey | null
  timing: QuorumTiming
  /**
   * The disk has lost acknowledged records. The node neither votes nor campaigns until it has fetched
   * them again (S2).
   */
  isSuspect: boolean
  /**
   * The first election timeout after a start. It can be short, because a pre-vote does not disturb
   * a healthy leader.
   */
  firstTimeoutMs: number
  seed: number
}

export type QuorumContext = Omit<QuorumInput, 'firstTimeoutMs'> & {
  /** If set, the next election timeout uses this value instead of a random one. */
  nextTimeoutMs: number | null
  /** The timeout of the current state, in ms. It is set whenever a waiting state is entered. */
  waitMs: number
  /** The responses to this node's vote or pre-vote requests. */
  responses: VoteResponses
  /** Elections that were lost in a row. */
  retries: number
  /** This follower has had a valid response from its leader, so it is in contact. */
  fetched: boolean
  /** This node has led that epoch, although `leaderId` no longer says so. */
  resignedEpoch?: number
}

export type QuorumEvent =
  | {
      type: 'Vote'
      candidate: ReplicaKey
      epoch: number
      preVote: boolean
      /** The candidate's last epoch and end offset are at least those of this node. */
      upToDate: boolean
    }
  | { type: 'VoteResponse'; from: ReplicaKey; epoch: number; preVote: boolean; granted: boolean }
  | { type: 'BeginQuorumEpoch'; leaderId: number; epoch: number }
  | {
      type: 'EndQuorumEpoch'
      leaderId: number
      epoch: number
      /** This node's index among the preferred successors; -1 if it is not among them. */
      place: number
    }
  /** A response has named an epoch and its leader. leaderId is -1 if the sender knows no leader. */
  | { type: 'learned'; leaderId: number; epoch: number; fromId: number }
  /** The leader sent a valid response to a fetch, or a further part of a large one. */
  | { type: 'fetched'; epoch: number }
  /** The probe found the leader's process dead. */
  | { type: 'leaderGone'; leaderId: number; epoch: number }
  /** For a leader's check quorum: a majority has fetched since the last event of this kind. */
  | { type: 'majorityFetched'; epoch: number }
  /** For a leader: a majority has the first record of its epoch, and the leader has applied it. */
  | { type: 'epochCommitted'; epoch: number }
  | { type: 'resign'; epoch: number }
  /** The node has fetched the records that its disk had lost. */
  | { type: 'refetched' }
  | { type: 'votersChanged'; voters: ReplicaKey[]; isLeaving?: boolean }
