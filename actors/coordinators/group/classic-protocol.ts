/**
 * JoinGroup, SyncGroup, Heartbeat and LeaveGroup. They go to a classic group, or to a consumer group
 * whose members are changing their protocol.
 */
import { refuse } from '../../../transport/protocol/errors.ts'
import type { Config } from '../../config/config.ts'
import type { Asker } from '../../requests/handler.ts'
import type { Environment } from './classic/environment.ts'
import { joinGroup } from './classic/join-group.ts'
import { leaveGroup } from './classic/leave-group.ts'
import type { Waiting } from './classic/members.ts'
import { heartbeat, syncGroup } from './classic/sync-group.ts'
import { findGroup } from './common/namespace.ts'
import * as migrating from './consumer/classic-members.ts'
import type { ConsumerGroup } from './consumer/group.ts'
import type { GroupCoordinator } from './types.ts'

type ClassicProtocol = Pick<
  GroupCoordinator,
  'joinGroup' | 'syncGroup' | 'heartbeat' | 'leaveGroup'
>

export function classicProtocol(env: Environment): ClassicProtocol {
  /** `place` is set for a consumer group with members. An empty one gives way to a classic group. */
  function locate(groupId: string) {
    checkName(groupId)
    const shard = env.shardFor(groupId)
    const group = findGroup<ConsumerGroup>(shard, groupId, 'consumer')
    return { shard, place: group?.members.size ? { env, shard, group } : undefined }
  }

  return {
    async joinGroup(request, asker) {
      checkName(request.groupId)
      checkSessionTimeout(env.config, request.sessionTimeoutMs)
      const { shard, place } = locate(request.groupId)
      if (place) return migrating.joinGroup(place, request, asker)
      return whileThere(asker, (respond) => joinGroup(env, shard, request, asker, respond))
    },
    async syncGroup(request, asker) {
      const { shard, place } = locate(request.groupId)
      if (place) return migrating.syncGroup(place, request)
      return whileThere(asker, (respond) => syncGroup(env, shard, request, respond))
    },
    heartbeat(request) {
      const { shard, place } = locate(request.groupId)
      return place ? migrating.heartbeat(place, request) : heartbeat(env, shard, request)
    },
    async leaveGroup(groupId, leavers) {
      const { shard, place } = locate(groupId)
      if (place) return { left: await migrating.leaveGroup(place, leavers), error: 'NONE' }
      const { left, stored } = leaveGroup(env, shard, groupId, leavers)
      return { left, error: (await stored) ?? 'NONE' }
    },
  }
}

/** The group keeps waiting for the member, but the answer is dropped when the connection ends. */
const whileThere = <Outcome>(
  { departure }: Asker,
  ask: (respond: Waiting<Outcome>) => void,
): Promise<Outcome> =>
  new Promise((resolve) => {
    let there: Waiting<Outcome> | undefined = resolve
    const stay = departure?.whenOver(() => {
      there = undefined
    })
    try {
      ask((outcome) => {
        stay?.()
        there?.(outcome)
      })
    } catch (error) {
      stay?.()
      throw error
    }
  })

export function checkName(groupId: string): void {
  if (groupId === '') refuse('INVALID_GROUP_ID', 'the group id is empty')
}

function checkSessionTimeout(config: Config, sessionTimeoutMs: number): void {
  const least = config.int('group.min.session.timeout.ms')
  const most = config.int('group.max.session.timeout.ms')
  if (sessionTimeoutMs >= least && sessionTimeoutMs <= most) return
  refuse(
    'INVALID_SESSION_TIMEOUT',
    `a session timeout of ${sessionTimeoutMs} ms is not allowed; choose ${least} to ${most} ms`,
  )
}
