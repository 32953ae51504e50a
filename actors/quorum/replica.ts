/**
 * The state that all parts of one quorum replica share: its identity, ports, log and chart.
 *
 * During a transition, `role` still returns the old state. So an action must read the epoch and the
 * leader from the chart's context.
 */

import type { QuorumContext, QuorumEvent } from '../../machines/quorum/types.ts'
import { supportedKraftVersions } from '../../machines/quorum/voter-changes.ts'
import { isSame } from '../../machines/quorum/votes.ts'
import type { Link } from '../../transport/links/link.ts'
import type { Transitions } from '../hosting/transitions.ts'
import type { Clock } from '../ports/clock.ts'
import type { Logger } from '../ports/logger.ts'
import type { QuorumStore } from '../ports/quorum-store.ts'
import type { MetadataLog } from './metadata-log.ts'
import type { VoterLogEnd } from './positions.ts'
import type { QuorumEndpoint, ReplicaKey, Voter } from './types.ts'
import type { VoterSets } from './voter-sets.ts'

export const TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAQ'

/** The values of Kafka's `controller.quorum.*` and `metadata.*`. */
export type QuorumConfig = {
  electionTimeoutMs: number
  fetchTimeoutMs: number
  electionBackoffMaxMs: number
  requestTimeoutMs: number
  retryBackoffMs: number
  fetchMaxBytes: number
  fetchSnapshotMaxBytes: number
  /** metadata.max.retention.bytes, for log and snapshots together; negative: unlimited. */
  retentionBytes: number
  /**
   * metadata.max.retention.ms, compared with the age of a snapshot's last record; negative:
   * unlimited.
   */
  retentionMs: number
  /** controller.quorum.auto.join.enable */
  autoJoin?: boolean
}

export type QuorumRole =
  'unattached' | 'prospective' | 'candidate' | 'follower' | 'leader' | 'resigned'

/**
 * Set if voters were added to `controller.quorum.voters` since the last run, and they can form a
 * majority without the former voters (`same-log.ts`).
 */
export type ChangedVoters = {
  former: number[]
  /** The error with which the node halts if the leader has the log of another cluster. */
  rejection: Error
}

export type VoteRequest = VoterLogEnd & {
  replicaId: number
  replicaEpoch: number
  preVote: boolean
}

/** A voter may have voted up to this epoch, and may have acknowledged the log up to this position. */
export type Promised = VoterLogEnd & { epoch: number }

/** The restrictions of a voter that may have replaced a lost disk (`new-voter.ts`). */
export type VoterRestrictions = {
  /** Notes what a second process may have promised in the name of this voter (`stand-in.ts`). */
  told(promised: Promised): void
  /** Notes the request of another voter. */
  requested(request: VoteRequest): void
  /** Whether the candidate has all that the lost disk may have acknowledged. */
  supports(candidate: VoteRequest): boolean
  /** Whether the lost disk cannot have helped to elect a leader after this epoch. */
  confirmsEpoch(epoch: number): Promise<boolean>
  /** The log has reached the high watermark of a counted fetch. */
  caughtUp(): void
  /** The log has all committed records. This ends the restrictions if it is synced. */
  release(): void
}

export type RaftReplica = {
  readonly clusterId: string
  readonly self: ReplicaKey
  readonly endpoints: QuorumEndpoint[]
  readonly link: Link
  readonly clock: Clock
  /** The time by which old snapshots and segments may expire (S31). */
  expiryNow(): number
  readonly config: QuorumConfig
  readonly logger: Logger
  readonly log: MetadataLog
  readonly snapshots: QuorumStore
  readonly voterSets: VoterSets
  readonly transitions?: Transitions | undefined
  /**
   * Set until a check has shown that the leader's log and this replica's log belong to the same
   * cluster.
   */
  changedVoters?: ChangedVoters | undefined
  /** The leader of this epoch belongs to another cluster (`same-log.ts`). */
  foreignEpoch?: number | undefined
  newVoter?: VoterRestrictions | undefined
  /** Ids of nodes other than the voters that may know the leader. */
  bootstrapIds(): readonly number[]
  /** State and context of the chart after its last transition. */
  role(): { state: QuorumRole; context: QuorumContext }
  send(event: QuorumEvent): void
  /**
   * Undefined if the chart's epoch, vote and leader are durable. Otherwise it resolves with true when
   * they are, or with false if the disk takes too long.
   */
  storing(): Promise<boolean> | undefined
  /**
   * The high watermark of the quorum, exclusive; -1 while unknown. It never decreases, and never
   * exceeds the log end offset (R8, R9).
   */
  highWatermark(): number
  raiseHighWatermark(to: number): void
  running(): boolean
  /** Runs work in the background. An error that it throws halts the node. */
  spawn(work: () => Promise<void>): void
  sleep(ms: number): Promise<void>
  halt(why: unknown): void
}

export const currentVoters = ({ voterSets }: RaftReplica): Voter[] => voterSets.inForce().voters

export const otherVoters = (replica: RaftReplica): Voter[] =>
  currentVoters(replica).filter((voter) => !isSame(voter, replica.self))

export const voterKeys = (replica: RaftReplica): ReplicaKey[] =>
  currentVoters(replica).map(({ id, directoryId }) => ({ id, directoryId }))

/** This replica, as the voter set should describe it. */
export const ownVoter = ({ self, endpoints }: RaftReplica): Voter => ({
  ...self,
  endpoints,
  kraftVersion: supportedKraftVersions,
})

/**
 * Picks one of another voter's endpoints: the endpoint with the same name as this node's first
 * listener.
 */
export const defaultEndpoint = ({ endpoints: [own] }: RaftReplica, endpoints: QuorumEndpoint[]) =>
  endpoints.find(({ name }) => name.toUpperCase() === own?.name.toUpperCase())

export const voterEndpoints = (replica: RaftReplica, id: number): QuorumEndpoint[] =>
  id === replica.self.id
    ? replica.endpoints
    : (currentVoters(replica).find((voter) => voter.id === id)?.endpoints ?? [])

export const followsForeignLeader = ({ foreignEpoch, role }: RaftReplica): boolean =>
  foreignEpoch === role().context.epoch

/**
 * The leader that this node reports to other nodes and to its controller. It is -1 if this node has
 * resigned, or if the leader is foreign.
 */
export function advertisedLeader(replica: RaftReplica): { leaderId: number; epoch: number } {
  const { state, context } = replica.role()
  const { epoch, leaderId } = context
  const hasResigned = leaderId === replica.self.id && state !== 'leader'
  return { leaderId: hasResigned || followsForeignLeader(replica) ? -1 : leaderId, epoch }
}
