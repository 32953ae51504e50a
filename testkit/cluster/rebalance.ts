/**
 * Rebalances a group at its coordinator, so that every member gives up its partitions and gets new ones.
 * Cooperative members of a classic group keep their partitions, until a response to SyncGroup lacks them.
 */
import type { GroupToRebalance } from '../../actors/coordinators/group/types.ts'
import { OFFSETS_TOPIC } from '../../actors/metadata/topic-names.ts'
import { UserError } from '../../util/user-error.ts'
import { poll, type TimeoutOptions } from '../controls/timeout.ts'
import type { Kit } from '../kit.ts'
import { unlessRejected } from '../requests/unless-rejected.ts'
import { eagerAssignors } from '../reset/group-members.ts'
import { meantGroup } from '../until/misspelt.ts'

type Wait = (look: () => boolean) => Promise<unknown>

/** @returns undefined while no running broker coordinates the group */
function coordinated(kit: Kit, groupId: string) {
  for (const { nodeId, groups } of kit.brokers()) {
    if (!kit.running().includes(nodeId) || kit.nodeKit(nodeId).isFrozen()) continue
    const found = unlessRejected(() => ({ group: groups.toRebalance(groupId) }))
    if (found) return found
  }
  return undefined
}

/** @returns the group, once its coordinator has applied the step */
function take(kit: Kit, groupId: string, step: Parameters<GroupToRebalance['take']>[0]) {
  const group = coordinated(kit, groupId)?.group
  return unlessRejected(() => {
    group?.take(step)
    return group
  })
}

function stateOf(kit: Kit, groupId: string): string {
  const found = coordinated(kit, groupId)
  return found ? (found.group?.state ?? 'without members') : 'without a coordinator'
}

/** Kafka Streams fails unless the assigned partitions match the tasks in the user data. */
const STREAMS_ASSIGNOR = 'stream'

/** Some clients list their former partitions with eager assignors too, although they have given them up. */
const keepsPartitions = (group: GroupToRebalance | undefined, memberId: string): boolean =>
  group?.ownsPartitions(memberId) === true &&
  ![...eagerAssignors, STREAMS_ASSIGNOR].includes(group.assignor)

/** Waits until each member has synced once, and gives the cooperative ones no partitions then. */
async function revokeClassic(
  kit: Kit,
  groupId: string,
  { memberIds, assignor }: GroupToRebalance,
  wait: Wait,
): Promise<void> {
  if (assignor === STREAMS_ASSIGNOR) {
    kit.warnings.report(
      `rebalance: the Kafka Streams application ${groupId} keeps its tasks through a rebalance of a classic group; to revoke them, give it group.protocol=streams, or start a second instance`,
    )
  }
  const current = () => coordinated(kit, groupId)?.group
  const awaited = new Set(memberIds)
  let hasEmptied = false
  kit.consumers.revoking.set(groupId, (memberId) => {
    const mustGiveUp = awaited.delete(memberId) && keepsPartitions(current(), memberId)
    hasEmptied ||= mustGiveUp
    return mustGiveUp
  })
  try {
    await wait(() => !(current()?.memberIds ?? memberIds).some((each) => awaited.has(each)))
  } finally {
    kit.consumers.revoking.delete(groupId)
    // Members join again by themselves, but the group would seem stable until then.
    if (hasEmptied) take(kit, groupId, 'assign')
  }
}

/** Waits until all members have reached their empty targets. A join or leave replaces the targets. */
function revokeTargets(kit: Kit, groupId: string, wait: Wait) {
  const members = () => coordinated(kit, groupId)?.group?.memberIds.join()
  let emptied = members()
  return wait(() => {
    if (members() !== emptied && take(kit, groupId, 'revoke')) emptied = members()
    return members() === emptied && stateOf(kit, groupId) === 'Stable'
  })
}

export async function rebalanceGroup(kit: Kit, groupId: string, options?: TimeoutOptions) {
  const waiting = { ...options, clock: kit.world.clock, closed: kit.closed }
  const state = () => stateOf(kit, groupId)
  const why = () =>
    `group ${groupId} has not rebalanced; it is ${state()}. Each consumer must keep polling meanwhile, so poll in another thread than the one that waits`
  if (state() === 'without members' || !kit.image()?.topicByName(OFFSETS_TOPIC)) {
    const groups = kit.brokers().flatMap((each) => [...each.groups.overview()])
    throw new UserError(
      `rebalance: group ${groupId} has no members${meantGroup(groupId, groups)}; first await cluster.until.group('${groupId}', 'Stable')`,
    )
  }
  // A closed static member cannot revoke, so the others would have no partitions until it times out.
  const closed = coordinated(kit, groupId)?.group?.closedInstance
  if (closed) {
    throw new UserError(
      `rebalance: the static member ${closed} of group ${groupId} has closed, and keeps its partitions; start it again, or wait until its session has timed out`,
    )
  }
  const wait: Wait = (look) =>
    poll({ look: () => look() || state() === 'without members', why }, waiting)
  const group = await poll({ look: () => take(kit, groupId, 'revoke'), why }, waiting)
  if (group.type === 'classic') {
    // Two calls at the same time share one rebalance.
    const isFree = () => !kit.consumers.revoking.has(groupId)
    await (isFree() ? revokeClassic(kit, groupId, group, wait) : wait(isFree))
  } else {
    const isAssigning = () => take(kit, groupId, 'assign') ?? state() === 'without members'
    // Also after a timeout, the group must not stay without partitions.
    await revokeTargets(kit, groupId, wait).finally(() => poll({ look: isAssigning, why }, waiting))
  }
  await wait(() => state() === 'Stable')
}
