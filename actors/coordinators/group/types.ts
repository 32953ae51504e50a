/**
 * The interface of a broker's group coordinator: one method for each group API, and its life cycle.
 */

import type { JoinGroup } from '../../../transport/messages/11-join-group.ts'
import type { Heartbeat } from '../../../transport/messages/12-heartbeat.ts'
import type { SyncGroup } from '../../../transport/messages/14-sync-group.ts'
import type { Request } from '../../../transport/protocol/api.ts'
import type { ErrorName } from '../../../transport/protocol/errors.ts'
import type { MetadataListener } from '../../metadata/image.ts'
import type { Caller } from '../../requests/handler.ts'
import type { EndedTransaction } from '../base/shard.ts'
import type { DescribedGroup } from './classic/describe-groups.ts'
import type { LeaveResult, LeavingMember } from './classic/leave-group.ts'
import type { JoinOutcome, SyncOutcome } from './classic/members.ts'
import type { FetchedOffset } from './commit-offsets.ts'
import type { GroupKinds } from './kinds.ts'
import type { OffsetFetcher, RebalanceStep } from './shard/group-kind.ts'
import type { ListedGroup } from './shard/namespace.ts'
import type { CommitRequest, CommittedOffset, OffsetKey } from './shard/offsets.ts'
import type { GroupShard, GroupType } from './shard/shard.ts'
import type { TransactionalCommit } from './transactional-offsets.ts'

export type GroupOverview = {
  groupId: string
  type: GroupType
  state: string
  members: number
  offsets: Iterable<[OffsetKey, CommittedOffset]>
}

/** A group with members, for a test that forces its rebalance. `ForcedRebalance` explains the parts. */
export type GroupToRebalance = {
  type: GroupType
  state: string
  memberIds: string[]
  assignor: string | null | undefined
  closedInstance: string | null | undefined
  /** Whether a classic member has said at its last join that it owns partitions. */
  ownsPartitions(memberId: string): boolean
  take(step: RebalanceStep): void
}

/**
 * Methods throw a KafkaError, or reject with one, if the group cannot be served here:
 * NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, or an error of the
 * protocol. Promises settle at the latest when the group moves to another broker.
 */
export type GroupCoordinator = {
  /**
   * Loads partitions of `__consumer_offsets` that this broker now leads, and unloads the others.
   */
  onMetadata: MetadataListener
  /** The partition of `__consumer_offsets` that a group belongs to. */
  partitionFor(groupId: string): number
  shardFor(groupId: string): GroupShard
  /** Undefined if the group has no members. */
  toRebalance(groupId: string): GroupToRebalance | undefined
  /**
   * The four kinds of groups. Each has the methods for its own APIs, such as
   * ConsumerGroupHeartbeat.
   */
  kinds: GroupKinds
  joinGroup(request: Request<typeof JoinGroup>, caller: Caller): Promise<JoinOutcome>
  syncGroup(request: Request<typeof SyncGroup>, caller: Caller): Promise<SyncOutcome>
  heartbeat(request: Request<typeof Heartbeat>): ErrorName
  /** `error` is NONE, unless the group became empty and this could not be stored. */
  leaveGroup(
    groupId: string,
    leavers: LeavingMember[],
  ): Promise<{ left: LeaveResult[]; error: ErrorName }>
  /** Returns an error for each offset, in their order. */
  commitOffsets(request: CommitRequest, apiVersion: number): ErrorName[] | Promise<ErrorName[]>
  /** The offsets take effect when the transaction is committed. */
  commitInTransaction(request: TransactionalCommit): ErrorName[] | Promise<ErrorName[]>
  checkFetcher(fetcher: OffsetFetcher): void
  /** @param wanted - null: all offsets of the group */
  fetchOffsets(groupId: string, wanted: (OffsetKey & { topicId: string })[] | null): FetchedOffset[]
  /**
   * Whether fetched offsets may be returned to the client. False if another broker may have become
   * the coordinator.
   */
  confirmOffsets(groupId: string): boolean | Promise<boolean>
  /**
   * Applies a transaction marker in this partition of `__consumer_offsets`. Call this when the high
   * watermark has passed the marker.
   */
  endTransaction(partition: number, of: EndedTransaction): Promise<void>
  /** Returns an error for each key, in their order. */
  deleteOffsets(groupId: string, keys: OffsetKey[]): ErrorName[] | Promise<ErrorName[]>
  deleteGroup(groupId: string): Promise<ErrorName>
  describeGroup(groupId: string, apiVersion: number): DescribedGroup
  /** Lists the groups in partitions that this broker leads. */
  listGroups(states: string[], types: string[]): ListedGroup[]
  /** The groups of the loaded partitions. It never throws. */
  overview(): Iterable<GroupOverview>
  /** Stops, and responds to waiting clients. */
  stop(): void
  /**
   * Stops as if the process was killed. It sends no responses to clients, and no events to the groups' charts, because
   * one of those charts may have failed.
   */
  abandon(): void
}
