/** One kind of group. All kinds share the group ids and the store of committed offsets. */

import type { MetadataListener } from '../../../metadata/image.ts'
import type { KeyValue } from '../../base/log.ts'
import type { CommitRequest } from './offsets.ts'
import type { GroupShard } from './shard.ts'

export type GroupKind<G> = {
  /** The types of the kind's records in `__consumer_offsets`. */
  recordTypes: readonly number[]
  /**
   * Applies one record during loading. Compaction may have removed any earlier record of the group.
   * The buffers will be reused, so copy what you keep.
   */
  replay(shard: GroupShard, key: Buffer, value: Buffer | null): void
  /** Starts a loaded group. Every member gets a full session timeout. */
  resume(shard: GroupShard, group: G): void
  /** Cancels the timers and open requests of a group that was unloaded, deleted or replaced. */
  stop(shard: GroupShard, group: G): void
  listed(group: G): { protocolType: string; groupState: string }
  /** Only an empty group can be deleted. */
  isEmpty(group: G): boolean
  /** The records that delete the group, in Kafka's order. */
  tombstones(group: G): KeyValue[]
  /** Deletes the group's state at the share coordinators. If that succeeds, it calls `remove`. */
  deleteWithState?(shard: GroupShard, group: G, remove: () => void): Promise<void>
  onMetadata?: MetadataListener
  forcedRebalance: ForcedRebalance<G>
  /** Absent if the groups commit no offsets. Such groups never expire. */
  offsets?: OffsetRules<G>
}

/**
 * Members of the newer kinds would not notice a new epoch alone, because their assignors are sticky. So `revoke` gives
 * them an empty target assignment, and `assign` one from the assignor. A classic group rejoins at both steps.
 */
export type RebalanceStep = 'revoke' | 'assign'

/** Lets a test make every member give up its partitions. Kafka has no such operation. */
export type ForcedRebalance<G> = {
  take(shard: GroupShard, group: G, step: RebalanceStep): void
  /** Whether a member lags, although the group is listed as stable. */
  isReconciling?(group: G): boolean
  /** The instance id of a static member that has closed, and still has its session. */
  closedInstance?(group: G): string | null | undefined
  /** For groups whose leader assigns the partitions. */
  assignor?(group: G): string | null
  /** What a member has sent to that assignor at its last join, if the group has this protocol type. */
  metadataOf?(group: G, memberId: string, protocolType: string): Buffer | undefined
}

export type CommitCall = { apiVersion: number; isTransactional: boolean }

/**
 * The sender of OffsetFetch. Tools and classic members send the member id null and the epoch -1.
 */
export type OffsetFetcher = { groupId: string; memberId: string | null; memberEpoch: number }

/** The checks throw a KafkaError. */
export type OffsetRules<G> = {
  checkCommit(group: G, request: CommitRequest, call: CommitCall): void
  checkFetch?(group: G, fetcher: OffsetFetcher): void
  checkDelete?(group: G): void
  /** The topics whose offsets are in use; undefined if that may be any topic. */
  subscribedTopics(group: G): { has(topic: string): boolean } | undefined
  /**
   * The retention of an offset counts from this time or from its offset commit, whichever is later.
   * Undefined if no offset of the group may expire now.
   */
  retainedSinceMs(group: G): number | undefined
  /** Whether a client is about to join. If so, the empty group must not expire. */
  isAwaited?(group: G): boolean
}
