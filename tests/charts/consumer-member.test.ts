/** Walks the chart of a member of a consumer group. Its partitions and timers must fit its state. */
import * as assert from 'uvu/assert'
import { isReconciled } from '../../actors/coordinators/group/consumer/group.ts'
import {
  isSameTarget,
  listOf,
  NOTHING,
  targetOf,
} from '../../actors/coordinators/group/consumer/partitions.ts'
import { consumerMember } from '../../machines/consumer-member.ts'
import { walkConsumers } from './consumer-walk.ts'

walkConsumers('consumer-member', consumerMember, (group) => {
  for (const [memberId, member] of group.members) {
    const mustRevoke = member.state === 'unrevokedPartitions'
    assert.is(member.revoking.size > 0, mustRevoke)
    assert.is(group.rebalances.has(memberId), mustRevoke)
    assert.ok(group.sessions.has(memberId))
    if (!isReconciled(group, member)) continue
    assert.ok(
      isSameTarget(targetOf(listOf(member.assigned)), group.targets.get(memberId) ?? NOTHING),
    )
  }
})
