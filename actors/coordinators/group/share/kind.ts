/** Share groups (KIP-932). They commit no offsets: their progress is in `../../share-state/`. */

import type { SlicedTask } from '../../base/shard.ts'
import { listOfTarget } from '../consumer/partitions.ts'
import { dropPlan, planForAll, storeTargets } from '../modern/target-assignment.ts'
import type { GroupEnv } from '../shard/environment.ts'
import type { GroupKind } from '../shard/group-kind.ts'
import { inHashOrder } from '../shard/hash-order.ts'
import { existingGroup, findGroup, isOfType } from '../shard/namespace.ts'
import type { GroupShard } from '../shard/shard.ts'
import { changeInBackground, changeNow, onceCommitted } from '../shard/transact.ts'
import { raiseEpoch } from './assignment.ts'
import { noShareAssignment, type ShareGroup, shareGroupState } from './group.ts'
import { renewShareSession, type ShareHeartbeat, shareHeartbeat } from './heartbeat.ts'
import { sendEvent, shareGroupChart } from './host.ts'
import { alterShareOffsets, deleteShareOffsets, deleteWithState } from './offsets.ts'
import {
  replayShareRecord,
  shareGroupTombstones,
  shareRecordTypes,
  shareTargetEpochRecord,
  shareTargetRecord,
} from './records.ts'
import { ASSIGNOR_NAME } from './simple-assignor.ts'
import { forgetTopics, type StartOffsets } from './state.ts'

export function shareGroups(env: GroupEnv) {
  const kind: GroupKind<ShareGroup> = {
    recordTypes: shareRecordTypes,
    replay: (shard, key, value) => replayShareRecord(env, shard, { key, value }),
    resume(shard, group) {
      const scope = { env, shard, group }
      if (group.members.size > 0) shareGroupChart(scope)
      for (const member of group.members.values()) renewShareSession(scope, member)
    },
    stop(_, group) {
      group.sessions.endAll()
      sendEvent(group, 'stopped')
    },
    listed: (group) => ({ protocolType: 'share', groupState: shareGroupState(group) }),
    isEmpty: ({ members }) => members.size === 0,
    tombstones: shareGroupTombstones,
    forcedRebalance: {
      take: (shard, group, step) =>
        changeNow(shard, group.groupId, (change) => {
          const scope = { env, shard, group, change }
          raiseEpoch(scope, change)
          if (step === 'assign') return
          const plan = planForAll(group, group.epoch, noShareAssignment, (id) =>
            shareTargetRecord(group, id, noShareAssignment),
          )
          dropPlan(scope)
          storeTargets(scope, plan)
          change.assign(group, { assignmentEpoch: group.epoch })
          change.write(shareTargetEpochRecord(group))
        }),
      // Kafka calls a share group stable whenever it has members.
      isReconciling: ({ members, epoch }) =>
        members.values().some(({ memberEpoch }) => memberEpoch < epoch),
    },
    deleteWithState: (shard, group, remove) => deleteWithState({ env, shard, group }, remove),
    onMetadata(_, { deletedTopics }) {
      if (deletedTopics.size > 0) env.inSlices((shard) => forgetDeletedTopics(env, shard))
    },
  }
  return {
    ...kind,
    heartbeat: (request: ShareHeartbeat) => shareHeartbeat(env, request),
    alterOffsets: (groupId: string, starts: StartOffsets) =>
      alterShareOffsets(env, groupId, starts),
    deleteOffsets: (groupId: string, topicIds: string[]) =>
      deleteShareOffsets(env, groupId, topicIds),
    describe(groupId: string) {
      const shard = env.shardFor(groupId)
      const group = existingGroup<ShareGroup>(shard, groupId, 'share')
      return onceCommitted(shard, groupId, described(env, group))
    },
    /** The partitions that have state at the share coordinators. An unknown group has none. */
    initializedPartitions(groupId: string) {
      const topics = findGroup<ShareGroup>(env.shardFor(groupId), groupId, 'share')?.topics ?? []
      return [...topics].flatMap(([topicId, { topicName, initialized: partitions }]) =>
        partitions.length > 0 && env.image().topicById(topicId) ? { topicName, partitions } : [],
      )
    },
  }
}

const described = ({ image }: GroupEnv, group: ShareGroup) => ({
  groupState: shareGroupState(group),
  groupEpoch: group.epoch,
  assignmentEpoch: group.assignmentEpoch,
  assignorName: ASSIGNOR_NAME,
  members: Array.from(
    inHashOrder(group.members),
    ({ memberId, memberEpoch, subscription, assigned }) => {
      const topicPartitions = listOfTarget(assigned).flatMap((each) => {
        const topic = image().topicById(each.topicId)
        return topic === undefined ? [] : { ...each, topicName: topic.name }
      })
      return { memberId, memberEpoch, ...subscription, assignment: { topicPartitions } }
    },
  ),
})

/**
 * Removes deleted topics from all share groups. The share coordinators delete the state of those
 * topics on their own.
 */
function* forgetDeletedTopics(env: GroupEnv, shard: GroupShard): SlicedTask {
  for (const group of [...shard.groups.values()]) {
    if (!isOfType<ShareGroup>(group, 'share')) continue
    changeInBackground(env, { shard, groupId: group.groupId }, (change) => {
      const deleted = [...group.topics.keys()].filter((id) => !env.image().topicById(id))
      forgetTopics({ env, shard, group }, change, deleted)
    })
    yield
  }
}
