/**
 * Classic groups: in each rebalance all members rejoin, and the leader assigns the partitions.
 *
 * Source: KIP-62, 134, 345, 394; the classic protocol in GroupMetadataManager of Kafka 4.4.
 */

import { GroupMetadataKey } from '../../../../transport/messages/records/classic-group.ts'
import type { GroupEnv } from '../shard/environment.ts'
import type { GroupKind } from '../shard/group-kind.ts'
import { findGroup } from '../shard/namespace.ts'
import type { ClassicEnv } from './environment.ts'
import { hostGroups } from './host.ts'
import { type ClassicGroup, memberCounts } from './members.ts'
import { offsetRules } from './offset-rules.ts'
import { groupTombstone, readGroupRecord } from './records.ts'

export function classicGroups(common: GroupEnv): GroupKind<ClassicGroup> & { env: ClassicEnv } {
  const env = hostGroups(common)
  /** This event starts a rebalance, although no member has left. */
  const rejoin = (scope: Parameters<ClassicEnv['sendEvent']>[0]) =>
    env.sendEvent(scope, { type: 'LeaveGroup', roster: memberCounts(scope.group) })
  return {
    env,
    recordTypes: [GroupMetadataKey.key],
    replay(shard, key, value) {
      const { groupId, group } = readGroupRecord(key, value)
      if (group !== null) shard.groups.set(groupId, group)
      else if (findGroup<ClassicGroup>(shard, groupId, 'classic')) shard.groups.delete(groupId)
    },
    resume(shard, group) {
      if (group.members.size === 0) return
      env.resume(group)
      // A group without a leader was downgraded from a consumer group, and still needs a rebalance.
      if (group.leaderId === null) rejoin({ shard, group })
    },
    stop: (shard, group) => env.stop({ shard, group }),
    listed: ({ protocolType, state }) => ({ protocolType: protocolType ?? '', groupState: state }),
    isEmpty: ({ state }) => state === 'Empty',
    tombstones: ({ groupId }) => [groupTombstone(groupId)],
    offsets: offsetRules(env),
    forcedRebalance: {
      take: (shard, group) => rejoin({ shard, group }),
      assignor: ({ protocolName }) => protocolName,
      metadataOf: ({ members, protocolType, protocolName }, memberId, type) =>
        protocolType === type
          ? members.get(memberId)?.protocols.find(({ name }) => name === protocolName)?.metadata
          : undefined,
    },
  }
}
