/** Streams groups (KIP-1071): the coordinator assigns the tasks of a Kafka Streams application. */

import { STATIC_LEAVE_EPOCH } from '../consumer/group.ts'
import { memberEpochOffsets } from '../modern/member-epochs.ts'
import { dropPlan, planForAll } from '../modern/target-assignment.ts'
import type { GroupEnv } from '../shard/environment.ts'
import type { GroupKind } from '../shard/group-kind.ts'
import { existingGroup } from '../shard/namespace.ts'
import { changeNow, onceCommitted } from '../shard/transact.ts'
import { describeStreamsGroup } from './describe.ts'
import { updateDescription } from './description.ts'
import {
  addHolder,
  type DescriptionUpdate,
  groupState,
  isTopologyReady,
  type StreamsGroup,
  type StreamsMember,
  type StreamsScope,
} from './group.ts'
import { streamsHeartbeat } from './heartbeat.ts'
import type { TopicCreator } from './internal-topics.ts'
import { renewStreamsSession, watchRevocation } from './members.ts'
import { activeSince } from './reconcile.ts'
import {
  replayStreamsRecord,
  streamsGroupTombstones,
  streamsRecordTypes,
  streamsTargetRecord,
} from './records.ts'
import type { StreamsHeartbeat } from './request.ts'
import { progressEvent, sendToStreamsGroup } from './target.ts'
import { type Tasks, taskId } from './tasks.ts'
import { sourceTopicsOf } from './topology.ts'

export function streamsGroups(env: GroupEnv) {
  const kind: GroupKind<StreamsGroup> = {
    recordTypes: streamsRecordTypes,
    replay: (shard, key, value) => replayStreamsRecord(env.clock, shard, { key, value }),
    resume: (shard, group) => resumeGroup({ env, shard, group }),
    stop(_, { sessions, revocations, delays }) {
      for (const timers of [sessions, revocations, delays]) timers.endAll()
    },
    listed: (group) => ({ protocolType: 'streams', groupState: groupState(group) }),
    isEmpty: ({ members }) => members.size === 0,
    tombstones: streamsGroupTombstones,
    forcedRebalance: {
      take: (shard, group, step) =>
        changeNow(shard, group.groupId, (change) => {
          const scope = { env, shard, group, change }
          sendToStreamsGroup(scope, {
            type: 'groupChanged',
            isTopologyReady: isTopologyReady(group, group.metadata),
          })
          if (step === 'assign') return
          const { epoch } = group.metadata
          const none: Tasks = new Map()
          const plan = planForAll(group, epoch, none, (id) => streamsTargetRecord(group, id, none))
          dropPlan(scope)
          sendToStreamsGroup(
            scope,
            { type: 'assignmentDue', groupEpoch: epoch, assignmentEpoch: epoch },
            { plan },
          )
        }),
      closedInstance: ({ members }) =>
        members.values().find(({ memberEpoch }) => memberEpoch === STATIC_LEAVE_EPOCH)?.metadata
          .instanceId,
    },
    offsets: memberEpochOffsets<StreamsGroup, StreamsMember>({
      subscribedTopics: ({ members, topology }) =>
        new Set(members.size === 0 ? [] : topology?.subtopologies.flatMap(sourceTopicsOf)),
      assignmentEpoch,
    }),
  }
  return {
    ...kind,
    heartbeat: (request: StreamsHeartbeat, creator: TopicCreator) =>
      streamsHeartbeat(env, request, creator),
    updateDescription: (request: DescriptionUpdate) => updateDescription(env, request),
    describe(groupId: string, withDescription: boolean) {
      const shard = env.shardFor(groupId)
      const group = existingGroup<StreamsGroup>(shard, groupId, 'streams')
      return onceCommitted(shard, groupId, describeStreamsGroup(group, withDescription))
    },
  }
}

function resumeGroup(scope: StreamsScope): void {
  const { env, shard, group } = scope
  if (group.members.size > 0)
    changeNow(shard, group.groupId, (change) =>
      sendToStreamsGroup({ ...scope, change }, progressEvent(group)),
    )
  // Start with a random endpoint epoch. If each new coordinator started at 0, its epoch could equal one that a member
  // got from the old coordinator. That member would then miss a change of the endpoints.
  group.endpointEpoch = env.random.below(2 ** 30)
  for (const member of group.members.values()) {
    addHolder(group, member)
    renewStreamsSession(scope, member)
    watchRevocation(scope, member)
  }
}

/** The epoch at which the member got the active task that reads this partition (G20). */
function assignmentEpoch(
  { topology }: StreamsGroup,
  member: StreamsMember,
  { topic, partition }: { topic: string; partition: number },
): number | undefined {
  const reader = topology?.subtopologies.find((of) => sourceTopicsOf(of).includes(topic))
  return reader && activeSince(member, taskId(reader.subtopologyId, partition))
}
