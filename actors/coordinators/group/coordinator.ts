/** The group coordinator of a broker, for the partitions of `__consumer_offsets` that it leads. */

import { compressions } from '../../../transport/records/batch.ts'
import { sleep } from '../../../util/timers.ts'
import { groupConfig, warnOfCapped } from '../../config/group-config.ts'
import { isLoading, isServing, LOADING_RETRY_MS } from '../base/shard.ts'
import { coordinatedTopic } from '../base/topic.ts'
import { addGroupsToCensus } from './census.ts'
import { describeClassicGroup } from './classic/describe-groups.ts'
import { checkGroupId, classicProtocol } from './classic-protocol.ts'
import { checkFetcher, commitOffsets, fetchOffsets } from './commit-offsets.ts'
import { PROTOCOL_TYPE, readSubscription } from './consumer/embedded-protocol.ts'
import { createGroupKinds } from './kinds.ts'
import { groupShards } from './loading.ts'
import { topicHashes } from './modern/topic-hashes.ts'
import {
  deleteGroupAndOffsets,
  deleteGroupOffsets,
  removeExpiredOffsets,
  removeTopics,
} from './remove-offsets.ts'
import type { CoordinatorPorts, GroupEnv } from './shard/environment.ts'
import type { GroupKind } from './shard/group-kind.ts'
import { listShardGroups } from './shard/namespace.ts'
import type { Group, GroupShard } from './shard/shard.ts'
import {
  commitInTransaction,
  completeTransaction,
  confirmOffsets,
} from './transactional-offsets.ts'
import type { GroupCoordinator, GroupOverview, GroupToRebalance } from './types.ts'

/** Connects the kinds of groups with the partitions that this broker leads. */
function assemble(ports: CoordinatorPorts) {
  const { config, image } = ports
  const topic = coordinatedTopic(
    groupShards(() => env),
    {
      partitions: config.int('offsets.topic.num.partitions'),
      compression: compressions[config.int('offsets.topic.compression.codec')] ?? 'none',
      writeTimeoutMs: () => config.int('offsets.commit.timeout.ms'),
    },
    ports,
  )
  const hashes = topicHashes(image)
  const env: GroupEnv = {
    ...ports,
    shardFor: topic.shardFor,
    findShard: topic.find,
    inSlices: topic.inSlices,
    kindOf: (group) => kinds[group.type],
    kindOfRecord: (type) => allKinds.find(({ recordTypes }) => recordTypes.includes(type)),
    groupConfig: (name) =>
      groupConfig(config, image().configs({ type: 'group', name }), warnOfCapped(ports, name)),
    metadataHash: hashes.of,
    metadataVersion: hashes.version,
    topicsVersion: hashes.topicsVersion,
  }
  const kinds = createGroupKinds(env)
  if (ports.transitions) addGroupsToCensus(ports.transitions.census, topic.serving)
  const allKinds: GroupKind<Group>[] = Object.values(kinds)

  const onMetadata: GroupCoordinator['onMetadata'] = (published, delta) => {
    hashes.forget(delta)
    topic.onMetadata(published, delta)
    for (const kind of allKinds) kind.onMetadata?.(published, delta)
    if (delta.deletedTopics.size === 0) return
    const gone = new Map(Array.from(delta.deletedTopics, ([id, { name }]) => [id, name]))
    topic.inSlices((shard) => removeTopics(env, shard, gone))
  }
  return { topic, env, kinds, onMetadata }
}

function* overview(env: GroupEnv, shards: GroupShard[]): Iterable<GroupOverview> {
  for (const { groups, offsets } of shards) {
    for (const group of groups.values()) {
      const { groupId, type, members } = group
      const state = env.kindOf(group).listed(group).groupState
      yield { groupId, type, state, members: members.size, offsets: offsets.allCommitted(groupId) }
    }
  }
}

function toRebalance(
  env: GroupEnv,
  shard: GroupShard,
  groupId: string,
): GroupToRebalance | undefined {
  const group = shard.groups.get(groupId)
  if (!group?.members.size) return undefined
  const { forcedRebalance: forced, listed } = env.kindOf(group)
  return {
    type: group.type,
    state: forced.isReconciling?.(group) ? 'Reconciling' : listed(group).groupState,
    memberIds: [...group.members.keys()],
    assignor: forced.assignor?.(group),
    closedInstance: forced.closedInstance?.(group),
    ownsPartitions(memberId) {
      const metadata = forced.metadataOf?.(group, memberId, PROTOCOL_TYPE)
      const owned = (metadata && readSubscription(metadata)?.ownedPartitions) ?? []
      return owned.some(({ partitions }) => partitions.length > 0)
    },
    take: (step) => forced.take(shard, group, step),
  }
}

export function createGroupCoordinator(ports: CoordinatorPorts): GroupCoordinator {
  const { config, clock } = ports
  const { topic, env, kinds, onMetadata } = assemble(ports)
  const { shardFor } = topic

  function checkedShardFor(groupId: string): GroupShard {
    checkGroupId(groupId)
    return shardFor(groupId)
  }

  let sweep = sweepLater()
  function sweepLater() {
    return clock.setTimeout(() => {
      topic.inSlices((shard) => removeExpiredOffsets(env, shard))
      sweep = sweepLater()
    }, config.int('offsets.retention.check.interval.ms'))
  }

  return {
    onMetadata,
    kinds,
    shardFor,
    partitionFor: topic.partitionFor,
    toRebalance: (groupId) => toRebalance(env, shardFor(groupId), groupId),
    ...classicProtocol(kinds.classic.env),
    commitOffsets: (request, apiVersion) =>
      commitOffsets(env, shardFor(request.groupId), request, apiVersion),
    checkFetcher: (fetcher) => checkFetcher(env, shardFor(fetcher.groupId), fetcher),
    fetchOffsets: (groupId, wanted) => fetchOffsets(shardFor(groupId), groupId, wanted),
    confirmOffsets: (groupId) => confirmOffsets(shardFor(groupId), groupId),
    commitInTransaction: (request) => commitInTransaction(env, shardFor(request.groupId), request),
    async endTransaction(partition, of) {
      // If the shard is loading, the load may have missed the marker, so wait and apply the marker
      // afterwards. If there is no shard, a later load will read the marker from the log.
      const shard = topic.at(partition)
      while (shard !== undefined && isLoading(shard)) {
        await sleep(clock, LOADING_RETRY_MS)
      }
      if (shard !== undefined && isServing(shard)) completeTransaction(shard, of)
    },
    deleteOffsets: (groupId, keys) =>
      deleteGroupOffsets(env, checkedShardFor(groupId), groupId, keys),
    deleteGroup: async (groupId) => deleteGroupAndOffsets(env, shardFor(groupId), groupId),
    describeGroup: (groupId, apiVersion) =>
      describeClassicGroup(shardFor(groupId), groupId, apiVersion),
    listGroups: (states, types) =>
      topic.loaded().flatMap((shard) => [...listShardGroups(env, shard, { states, types })]),
    overview: () => overview(env, topic.serving()),
    stop() {
      clock.clearTimeout(sweep)
      topic.stop()
    },
    abandon() {
      clock.clearTimeout(sweep)
      topic.abandon()
    },
  }
}
