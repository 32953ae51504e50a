/** Removes members that send no heartbeats, or that hold up a rebalance. */
import { changeInBackground } from '../common/change.ts'
import { isServed, type Member, type Place } from './group.ts'
import { removeMembers } from './membership.ts'

export function renewSession({ env, shard, group }: Place, { memberId, terms }: Member): void {
  const ms =
    terms.classic?.sessionTimeoutMs ??
    env.groupConfig(group.groupId).int('consumer.session.timeout.ms')
  group.sessions.set(memberId, ms, () =>
    expire({ env, shard, group }, memberId, {
      why: 'no heartbeat within its session timeout',
      isStillLate: () => !group.sessions.has(memberId),
    }),
  )
}

/** The member must now revoke its partitions or, if it is a classic one, join or sync. */
export function startRebalanceTimeout({ env, shard, group }: Place, member: Member): void {
  const { memberId } = member
  group.rebalances.set(memberId, Math.max(0, member.terms.rebalanceTimeoutMs), () => {
    const late = group.members.get(memberId)
    expire({ env, shard, group }, memberId, {
      why: 'no progress within its rebalance timeout',
      isStillLate: () => group.members.get(memberId) === late,
    })
  })
}

/** Starts the timers of a group that was loaded or upgraded. */
export function startTimeouts(place: Place): void {
  for (const member of place.group.members.values()) {
    renewSession(place, member)
    if (member.revoking.size > 0) startRebalanceTimeout(place, member)
  }
}

function expire(
  place: Place,
  memberId: string,
  { why, isStillLate }: { why: string; isStillLate: () => boolean },
): void {
  const { env, shard, group } = place
  const { groupId } = group
  changeInBackground(env, { shard, groupId }, (c) => {
    const member = group.members.get(memberId)
    if (member === undefined || !isServed(place) || !isStillLate()) return
    removeMembers({ ...place, c }, [member])
    c.afterwards(() => env.log.info({ groupId, memberId }, `group member removed: ${why}`))
  })
}
