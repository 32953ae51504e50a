/**
 * Hosts the charts of classic groups (`machines/group.ts`). An empty group has no actor until a
 * client joins.
 */
import type { SnapshotFrom } from 'xstate'
import { type GroupState, group as groupChart } from '../../../../machines/group.ts'
import { type ErrorName, errorCodes } from '../../../../transport/protocol/errors.ts'
import { invariant } from '../../../../util/invariant.ts'
import { hostChart } from '../../../hosting/host-chart.ts'
import type { GroupEnv } from '../shard/environment.ts'
import { findGroup } from '../shard/namespace.ts'
import type { ClassicEnv, ClassicScope, JoinCall, JoinOrSync, SyncCall } from './environment.ts'
import {
  acceptJoin,
  completeJoinPhase,
  dropUnjoined,
  respondWithGeneration,
  storeReplacement,
} from './joining.ts'
import {
  type ClassicGroup,
  type ClassicMember,
  memberCounts,
  removeClassicMember,
} from './members.ts'
import { sessionTimers } from './sessions.ts'
import {
  delaySync,
  dropUnsynced,
  failSyncs,
  propagateAssignment,
  respondToSync,
  storeAssignment,
  storeEmpty,
  syncError,
} from './syncing.ts'

const states: readonly GroupState[] = [
  'Empty',
  'PreparingRebalance',
  'CompletingRebalance',
  'Stable',
  'Dead',
]

function stateOf(snapshot: SnapshotFrom<typeof groupChart>): GroupState {
  const state = states.find((name) => snapshot.hasTag(name))
  invariant(state !== undefined, 'a group is in one of its states')
  return state
}

export function hostGroups(ports: GroupEnv): ClassicEnv {
  const { clock, config, log } = ports
  const calls = new Map<number, JoinOrSync>()
  let nextCall = 0

  const scopeOf = ({ groupId }: { groupId: string }): ClassicScope => {
    const shard = ports.findShard(groupId)
    const group = shard && findGroup<ClassicGroup>(shard, groupId, 'classic')
    invariant(shard !== undefined && group !== undefined, 'a chart has its group', { groupId })
    return { shard, group }
  }
  const joinCall = (request: number): JoinCall => {
    const call = calls.get(request)
    invariant(call?.type === 'join', 'an effect finds its JoinGroup', { request })
    return call
  }
  const syncCall = (request: number): SyncCall => {
    const call = calls.get(request)
    invariant(call?.type === 'sync', 'an effect finds its SyncGroup', { request })
    return call
  }

  const sessions = sessionTimers(clock, {
    memberExpired(group, member) {
      // Do not remove a member that waits for a JoinGroup or SyncGroup response, because it sends
      // no heartbeats meanwhile. Its session restarts with the response.
      if (!member.isNew && (member.join !== null || member.sync !== null)) return
      const scope = scopeOf(group)
      const { groupId } = group
      log.info(
        { groupId, memberId: member.memberId },
        'group member removed: no heartbeat within its session timeout',
      )
      env.evict(scope, member)
      env.onEviction?.({ groupId, member, missed: 'session', timeoutMs: member.sessionTimeoutMs })
      env.sendEvent(scope, { type: 'sessionExpired', roster: memberCounts(group) })
    },
    pendingExpired(group) {
      env.sendEvent(scopeOf(group), { type: 'promiseGone', roster: memberCounts(group) })
    },
  })

  const charts = hostChart(ports, groupChart, {
    actions: {
      takeJoin: ({ context }, { request }) => acceptJoin(env, scopeOf(context), joinCall(request)),
      respondWithGeneration: ({ context }, { request }) =>
        respondWithGeneration(scopeOf(context), joinCall(request)),
      storeReplacement: ({ context }, { request }) =>
        storeReplacement(env, scopeOf(context), joinCall(request)),
      respondToJoins: ({ context }) =>
        completeJoinPhase(env, scopeOf(context), context.generationId),
      dropUnjoined: ({ context }) => dropUnjoined(env, scopeOf(context)),
      dropUnsynced: ({ context }) => dropUnsynced(env, scopeOf(context)),
      parkSync: ({ context }, { request }) => delaySync(env, scopeOf(context), syncCall(request)),
      storeAssignment: ({ context }, { request }) =>
        storeAssignment(env, scopeOf(context), syncCall(request)),
      respondToSync: ({ context }, { request }) =>
        respondToSync(env, scopeOf(context), syncCall(request)),
      respondToSyncs: ({ context }) => propagateAssignment(env, scopeOf(context)),
      rejectSync: (_, { request, error }) =>
        syncCall(request).respond(syncError(asErrorName(error))),
      rejectSyncs: ({ context }, { error }) => failSyncs(env, scopeOf(context), asErrorName(error)),
      storeEmpty: ({ context }) => storeEmpty(env, scopeOf(context), context.generationId),
      rejectAll: ({ context }) => {
        const { group } = scopeOf(context)
        for (const member of group.members.values()) respond(member, 'NOT_COORDINATOR')
        sessions.endAll(group)
      },
    },
  })

  function respond(member: ClassicMember, error: ErrorName) {
    const { join, sync } = member
    member.join = null
    member.sync = null
    join?.({ error, memberId: error === 'UNKNOWN_MEMBER_ID' ? '' : member.memberId })
    sync?.(syncError(error))
  }

  function wake(group: ClassicGroup, actorOf = charts.wake) {
    const actor = actorOf({
      id: `group ${group.groupId}`,
      entity: { groupId: group.groupId },
      onSnapshot: (snapshot) => observe(group, stateOf(snapshot)),
      input: {
        groupId: group.groupId,
        generationId: group.generationId,
        roster: memberCounts(group),
        initialDelayMs: config.int('group.initial.rebalance.delay.ms'),
        crowded: group.members.size > config.int('group.max.size'),
      },
    })
    group.actor = actor
    actor.start()
    return actor
  }

  function observe(group: ClassicGroup, state: GroupState) {
    if (state === group.state) return
    const { groupId, generationId, state: from } = group
    group.state = state
    group.stateTimestampMs = clock.now()
    log.debug({ groupId, generationId, from, to: state }, 'group changed its state')
    if (state !== 'Empty' && state !== 'Dead') return
    group.actor?.sleep()
    group.actor = null
  }

  const env: ClassicEnv = {
    ...ports,
    sessions,
    sendEvent({ shard, group }, event) {
      // Ignore late events of a group that is dead or was created again.
      if (shard.groups.get(group.groupId) !== group || group.state === 'Dead') return
      // An empty group has no actor, and only a JoinGroup creates one.
      if (group.actor === null && event.type !== 'JoinGroup') return
      const actor = group.actor ?? wake(group)
      actor.send(event)
      const snapshot = actor.getSnapshot()
      // If the chart has failed, the node is already halting. Do not throw, because the caller may
      // be a timer.
      if (snapshot.status === 'error') return
      // Check the chart's member counts only after an event that carries them. After another event, such as
      // the result of a write, the chart may not have the latest counts yet.
      if (!('roster' in event)) return
      const { roster } = snapshot.context
      const isInSync = group.actor === null || roster.members === group.members.size
      invariant(isInSync, 'a chart counts the members that its group has', { event, roster })
    },
    sendRequest(scope, call, event) {
      const request = nextCall++
      calls.set(request, call)
      try {
        env.sendEvent(scope, { ...event, request })
      } finally {
        calls.delete(request)
      }
    },
    resume(group) {
      for (const member of group.members.values()) sessions.renew(group, member)
      wake(group, charts.create)
    },
    stop(scope) {
      const { group } = scope
      env.sendEvent(scope, { type: 'unloaded' })
      // If a JoinGroup or SyncGroup is still waiting, the group was upgraded to a consumer group.
      // This error makes the member rejoin.
      for (const member of group.members.values()) respond(member, 'REBALANCE_IN_PROGRESS')
      sessions.endAll(group)
      observe(group, 'Dead')
    },
    evict({ group }, member) {
      sessions.end(member)
      respond(member, 'UNKNOWN_MEMBER_ID')
      removeClassicMember(group, member)
    },
  }
  return env
}

function asErrorName(error: string): ErrorName {
  invariant(error in errorCodes, 'a chart names errors as Kafka does', { error })
  return error as ErrorName
}
