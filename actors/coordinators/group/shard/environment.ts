/** The ports and services that the coordinator gives to all kinds of groups. */

import type { GroupConfig } from '../../../config/group-config.ts'
import type { NodePorts } from '../../../node-ports.ts'
import type { ReplicaManager } from '../../../replica/state/types.ts'
import type { SlicedTask } from '../../base/shard.ts'
import type { Persister } from '../../share-state/types.ts'
import type { GroupKind } from './group-kind.ts'
import type { Group, GroupShard } from './shard.ts'

/** The coordinator has removed a member that missed a deadline. */
export type Eviction = {
  groupId: string
  member: { memberId: string; clientId: string; clientHost: string }
  missed: 'session' | 'rebalance'
  timeoutMs: number
}

export type CoordinatorPorts = NodePorts<
  'nodeId' | 'config' | 'clock' | 'expiryNow' | 'random' | 'log' | 'image' | 'halt' | 'transitions'
> & {
  replicas: ReplicaManager
  /** The client of the share coordinators. */
  persister: Pick<Persister, 'initialize' | 'delete'>
  onEviction?(eviction: Eviction): void
}

export type GroupEnv = CoordinatorPorts & {
  /** @throws KafkaError if the group cannot be served here now */
  shardFor(groupId: string): GroupShard
  /**
   * Returns the group's shard, even if it is loading or has failed. Undefined if this broker does
   * not lead the group's partition.
   */
  findShard(groupId: string): GroupShard | undefined
  /** Runs a task on every loaded shard, in slices between which the event loop runs. */
  inSlices(task: (shard: GroupShard) => SlicedTask): void
  kindOf(group: Group): GroupKind<Group>
  kindOfRecord(type: number): GroupKind<Group> | undefined
  groupConfig(groupId: string): GroupConfig
  /** Changes when one of the topics is created or deleted, or gets other partitions or racks. */
  metadataHash(topicNames: Iterable<string>): string
  /**
   * Rises whenever a `metadataHash` may have changed. While it stays the same, heartbeats need not
   * compute the hash.
   */
  metadataVersion(): number
  /** Rises when topics are created or deleted. */
  topicsVersion(): number
}
