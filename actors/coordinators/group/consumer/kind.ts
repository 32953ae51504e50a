/**
 * Consumer groups: the coordinator computes a target assignment, and each member reconciles with it
 * while the others keep consuming.
 *
 * Source: KIP-848, 1082, 1101, 1251, 1263; GroupMetadataManager of Kafka 4.4.
 */

import type { Caller } from '../../../requests/handler.ts'
import { prefixOf } from '../../base/records.ts'
import { memberEpochOffsets } from '../modern/member-epochs.ts'
import { dropPlan, planForAll } from '../modern/target-assignment.ts'
import type { GroupEnv } from '../shard/environment.ts'
import type { GroupKind } from '../shard/group-kind.ts'
import { changeNow } from '../shard/transact.ts'
import { PROTOCOL_TYPE } from './embedded-protocol.ts'
import {
  type ConsumerGroup,
  type ConsumerMember,
  STATIC_LEAVE_EPOCH,
  topicsOfGroup,
} from './group.ts'
import { type ConsumerHeartbeat, consumerHeartbeat } from './heartbeat.ts'
import { NOTHING_OWNED } from './partitions.ts'
import { consumerReplayers, groupTombstones, targetRecord } from './records.ts'
import { reportLoaded, sendToGroup } from './target.ts'
import { startTimeouts } from './timeouts.ts'

type ConsumerGroups = GroupKind<ConsumerGroup> & {
  heartbeat(request: ConsumerHeartbeat, caller: Caller): ReturnType<typeof consumerHeartbeat>
}

export const consumerGroups = (env: GroupEnv): ConsumerGroups => ({
  heartbeat: (request, caller) => consumerHeartbeat(env, request, caller),
  recordTypes: [...consumerReplayers.keys()],
  replay: (shard, key, value) =>
    consumerReplayers.get(prefixOf(key))?.(env.clock, shard, { key, value }),
  resume(shard, group) {
    changeNow(shard, group.groupId, (change) => reportLoaded({ env, shard, group, change }))
    startTimeouts({ env, shard, group })
  },
  stop(_, { sessions, rebalances }) {
    sessions.endAll()
    rebalances.endAll()
  },
  listed: ({ state }) => ({ protocolType: PROTOCOL_TYPE, groupState: state }),
  isEmpty: ({ members }) => members.size === 0,
  tombstones: groupTombstones,
  forcedRebalance: {
    take: (shard, group, step) =>
      changeNow(shard, group.groupId, (change) => {
        const scope = { env, shard, group, change }
        sendToGroup(scope, { type: 'subscriptionsChanged' })
        if (step === 'assign') return
        const { groupId, groupEpoch } = group
        const plan = planForAll(group, groupEpoch, NOTHING_OWNED, (id) =>
          targetRecord(groupId, id, NOTHING_OWNED),
        )
        dropPlan(scope)
        sendToGroup(scope, { type: 'assignmentDue', groupEpoch, assignmentEpoch: groupEpoch }, plan)
      }),
    closedInstance: ({ members }) =>
      members.values().find(({ memberEpoch }) => memberEpoch === STATIC_LEAVE_EPOCH)?.settings
        .instanceId,
  },
  offsets: memberEpochOffsets<ConsumerGroup, ConsumerMember>({
    // While a regular expression is not resolved yet, the group may be subscribed to any topic.
    subscribedTopics: (group) =>
      group.resolved.size < group.counts.regexes.size ? undefined : topicsOfGroup(group),
    assignmentEpoch: (_, { assigned, revoking }, { topicId, partition }) =>
      assigned.get(topicId)?.get(partition) ?? revoking.get(topicId)?.get(partition),
    isClassic: ({ settings }) => settings.classic !== null,
  }),
})
