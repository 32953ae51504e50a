/** Routes JoinGroup, SyncGroup, Heartbeat and LeaveGroup to a classic or a consumer group. */
import { reject } from '../../../transport/protocol/errors.ts'
import { sleep } from '../../../util/timers.ts'
import type { Config } from '../../config/config.ts'
import type { Caller } from '../../requests/handler.ts'
import { isLoading, LOADING_RETRY_MS } from '../base/shard.ts'
import type { ClassicEnv } from './classic/environment.ts'
import { classicGroupJoin } from './classic/join-group.ts'
import { classicGroupLeave } from './classic/leave-group.ts'
import type { Respond } from './classic/members.ts'
import { classicGroupHeartbeat, classicGroupSync } from './classic/sync-group.ts'
import {
  heartbeatAsClassic,
  joinAsClassic,
  leaveAsClassic,
  syncAsClassic,
} from './consumer/classic-members.ts'
import type { ConsumerGroup } from './consumer/group.ts'
import { findGroup } from './shard/namespace.ts'
import type { GroupCoordinator } from './types.ts'

type ClassicProtocol = Pick<
  GroupCoordinator,
  'joinGroup' | 'syncGroup' | 'heartbeat' | 'leaveGroup'
>

/** Java's client and KafkaJS give a JoinGroup only 5 s more than a rebalance may take. */
const LOAD_WAIT_MS = 2_000

export function classicProtocol(env: ClassicEnv): ClassicProtocol {
  /**
   * Returns a `scope` only if the group is a consumer group with members. In all other cases, the code
   * for classic groups handles the request. There, a JoinGroup replaces an empty consumer group with a
   * classic group.
   */
  function locate(groupId: string) {
    checkGroupId(groupId)
    const shard = env.shardFor(groupId)
    const group = findGroup<ConsumerGroup>(shard, groupId, 'consumer')
    return { shard, scope: group?.members.size ? { env, shard, group } : undefined }
  }

  function isBeingLoaded(groupId: string): boolean {
    const shard = env.findShard(groupId)
    return shard !== undefined && isLoading(shard)
  }

  /**
   * Kafka rejects a JoinGroup at once while it loads. KafkaJS does not repeat that request: it goes on with its old
   * coordinator, and crashes when that broker stops.
   */
  async function awaitLoad(groupId: string, { disconnectSignal }: Caller): Promise<void> {
    let isConnected = true
    const stopWatching = disconnectSignal?.onDisconnect(() => (isConnected = false))
    const deadline = env.clock.monotonic() + LOAD_WAIT_MS
    while (isConnected && isBeingLoaded(groupId) && env.clock.monotonic() < deadline)
      await sleep(env.clock, LOADING_RETRY_MS)
    stopWatching?.()
    // An abandoned request of a static member could fence the member's next process.
    if (!isConnected) reject('COORDINATOR_LOAD_IN_PROGRESS', 'the client has disconnected')
  }

  return {
    async joinGroup(request, caller) {
      checkGroupId(request.groupId)
      checkSessionTimeout(env.config, request.sessionTimeoutMs)
      if (isBeingLoaded(request.groupId)) await awaitLoad(request.groupId, caller)
      const { shard, scope } = locate(request.groupId)
      if (scope) return joinAsClassic(scope, request, caller)
      return whileConnected(caller, (respond) =>
        classicGroupJoin(env, shard, request, caller, respond),
      )
    },
    async syncGroup(request, caller) {
      const { shard, scope } = locate(request.groupId)
      if (scope) return syncAsClassic(scope, request)
      return whileConnected(caller, (respond) => classicGroupSync(env, shard, request, respond))
    },
    heartbeat(request) {
      const { shard, scope } = locate(request.groupId)
      if (scope) return heartbeatAsClassic(scope, request)
      return classicGroupHeartbeat(env, shard, request)
    },
    async leaveGroup(groupId, leavers) {
      const { shard, scope } = locate(groupId)
      if (scope) return { left: await leaveAsClassic(scope, leavers), error: 'NONE' }
      const { left, stored } = classicGroupLeave(env, shard, groupId, leavers)
      return { left, error: (await stored) ?? 'NONE' }
    },
  }
}

/** Drops the response if the client disconnects. The member stays in the group. */
const whileConnected = <Outcome>(
  { disconnectSignal }: Caller,
  send: (respond: Respond<Outcome>) => void,
): Promise<Outcome> =>
  new Promise((resolve) => {
    let there: Respond<Outcome> | undefined = resolve
    const stopWatching = disconnectSignal?.onDisconnect(() => {
      there = undefined
    })
    try {
      send((outcome) => {
        stopWatching?.()
        there?.(outcome)
      })
    } catch (error) {
      stopWatching?.()
      throw error
    }
  })

export function checkGroupId(groupId: string): void {
  if (groupId === '') reject('INVALID_GROUP_ID', 'the group id is empty')
}

function checkSessionTimeout(config: Config, sessionTimeoutMs: number): void {
  const least = config.int('group.min.session.timeout.ms')
  const most = config.int('group.max.session.timeout.ms')
  if (sessionTimeoutMs >= least && sessionTimeoutMs <= most) return
  reject(
    'INVALID_SESSION_TIMEOUT',
    `a session timeout of ${sessionTimeoutMs} ms is not allowed; choose ${least} to ${most} ms`,
  )
}
