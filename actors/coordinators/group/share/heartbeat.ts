/** Members of a share group join, stay and leave by heartbeats, which also drive the assignment. */

import type { Request, Response } from '../../../../transport/protocol/api.ts'
import { refuse } from '../../../../transport/protocol/errors.ts'
import type { ShareGroupHeartbeat } from '../../../../transport/schemas/76-share-group-heartbeat.ts'
import { type Change, change, changeInBackground } from '../common/change.ts'
import type { Environment } from '../common/environment.ts'
import { claimGroup, existingGroup, findGroup } from '../common/namespace.ts'
import { isSameTarget, listOfTarget } from '../consumer/partitions.ts'
import { assign, msUntilAssignment, raiseEpoch, reconcile } from './assignment.ts'
import {
  firstEpoch,
  isSameList,
  type Member,
  newGroup,
  newMember,
  type Place,
  type ShareGroup,
  subscribedTopics,
} from './group.ts'
import { chartOf, dropIdleChart, tell } from './host.ts'
import { memberRecord, memberTombstones } from './records.ts'
import { missingState, noteNewTopics } from './state.ts'

export const JOINING = 0
export const LEAVING = -1
const INTERVAL_MS_MIN = 20

export type Heartbeat = Request<typeof ShareGroupHeartbeat> & {
  clientId: string
  clientHost: string
}
export type Beaten = Pick<
  Response<typeof ShareGroupHeartbeat>,
  'memberEpoch' | 'heartbeatIntervalMs' | 'assignment'
>

/** Throws a KafkaError, or rejects with one. */
export function heartbeat(env: Environment, request: Heartbeat): Beaten | Promise<Beaten> {
  const { groupId, memberId, memberEpoch } = request
  const shard = env.shardFor(groupId)
  return change(shard, groupId, (c) => {
    if (memberEpoch === JOINING && findGroup<ShareGroup>(shard, groupId, 'share') === undefined) {
      claimGroup({ env, shard, c }, newGroup(env, groupId, firstEpoch(shard, groupId)))
    }
    const place = { env, shard, group: existingGroup<ShareGroup>(shard, groupId, 'share') }
    const member = place.group.members.get(memberId) ?? admit(place, c, request)
    if (memberEpoch === LEAVING) {
      remove(place, c, memberId)
      return { memberEpoch, heartbeatIntervalMs: 0, assignment: null }
    }
    checkEpoch(member, memberEpoch)
    return stay(place, c, { member, request })
  })
}

function admit(place: Place, c: Change, { groupId, memberId, memberEpoch }: Heartbeat): Member {
  const { env, group } = place
  if (memberEpoch !== JOINING) {
    refuse('UNKNOWN_MEMBER_ID', `Member ${memberId} is not a member of group ${groupId}.`)
  }
  const sizeMax = env.config.int('group.share.max.size')
  if (group.members.size >= sizeMax) {
    const capacity = `its maximum capacity of ${sizeMax} members (group.share.max.size)`
    refuse('GROUP_MAX_SIZE_REACHED', `The share group has reached ${capacity}.`)
  }
  if (chartOf(place).getSnapshot().matches('changingOffsets')) {
    refuse('COORDINATOR_LOAD_IN_PROGRESS', `the offsets of ${groupId} are changing; try again`)
  }
  if (group.members.size === 0) {
    c.afterwards(() => tell(group, 'firstJoined'))
    c.onUndo(() => dropIdleChart(group))
  }
  const member = newMember(memberId)
  c.set(group.members, memberId, member)
  return member
}

/** The previous epoch is valid, because the answer with the present one may have been lost. */
function checkEpoch({ memberEpoch, previousMemberEpoch }: Member, sent: number): void {
  if (sent === JOINING || sent === memberEpoch || sent === previousMemberEpoch) return
  const advice = 'The member must abandon all its partitions and rejoin.'
  refuse('FENCED_MEMBER_EPOCH', `The member epoch is ${memberEpoch}, not ${sent}. ${advice}`)
}

type Sender = { member: Member; request: Heartbeat }

function stay(place: Place, c: Change, { member, request }: Sender): Beaten {
  const { env, group } = place
  const { assigned, memberEpoch } = member
  const hasNewTopics = subscribe(place, c, { member, request })
  const isUnchecked = hasNewTopics || group.checkedVersion !== env.metadataVersion()
  const hasNewMetadata = () => env.metadataHash(subscribedTopics(group)) !== group.metadataHash
  if (hasNewTopics || (isUnchecked && hasNewMetadata())) raiseEpoch(place, c)
  if (msUntilAssignment(place) === 0) assign(place, c)
  if (isUnchecked || memberEpoch !== group.assignmentEpoch) reconcile(place, c, member)
  if (isUnchecked) checkState(place, c)
  c.afterwards(() => renewSession(place, member))
  const knowsAssignment =
    request.subscribedTopicNames === null &&
    request.memberEpoch === memberEpoch &&
    (assigned === member.assigned || isSameTarget(assigned, member.assigned))
  return {
    memberEpoch: member.memberEpoch,
    heartbeatIntervalMs: intervalMs(place, member),
    assignment: knowsAssignment ? null : { topicPartitions: listOfTarget(member.assigned) },
  }
}

/** Null fields of the request are unchanged. @returns whether the topics have changed */
function subscribe({ group }: Place, c: Change, { member, request }: Sender): boolean {
  const before = member.subscription
  const { clientId, clientHost, subscribedTopicNames: names } = request
  const rackId = request.rackId ?? before.rackId
  const subscribedTopicNames = names ? [...new Set(names)].sort() : before.subscribedTopicNames
  const hasNewTopics = !isSameList(subscribedTopicNames, before.subscribedTopicNames)
  const hasMoved =
    rackId !== before.rackId || clientId !== before.clientId || clientHost !== before.clientHost
  if (hasNewTopics || hasMoved) {
    c.assign(member, { subscription: { rackId, clientId, clientHost, subscribedTopicNames } })
    c.write(memberRecord(group, member))
  }
  return hasNewTopics
}

/** Begins to initialize the subscribed partitions that have no state. */
function checkState(place: Place, c: Change): void {
  const { env, group } = place
  const starts = missingState(place)
  const since = group.stateMissingSince ?? env.clock.monotonic()
  c.assign(group, {
    checkedVersion: env.metadataVersion(),
    stateMissingSince: starts.length > 0 ? since : undefined,
  })
  if (starts.length === 0 || chartOf(place).getSnapshot().hasTag('busy')) return
  noteNewTopics(place, c, starts)
  c.afterwards(() => tell(group, 'stateMissing'))
}

/**
 * Unlike in Kafka, a member that waits for its first partitions is asked to return early, so that it
 * is not idle for 5 s. While state is missing, its pauses double.
 */
function intervalMs(place: Place, { assigned }: Member): number {
  const { env, group } = place
  const usualMs = env.groupConfig(group.groupId).int('share.heartbeat.interval.ms')
  if (assigned.size > 0) return usualMs
  const { stateMissingSince: since } = group
  const earlyMs = since === undefined ? msUntilAssignment(place) : env.clock.monotonic() - since
  return Math.min(usualMs, Math.max(INTERVAL_MS_MIN, Math.ceil(earlyMs)))
}

export function renewSession(place: Place, member: Member): void {
  const { env, shard, group } = place
  const { groupId } = group
  const { memberId } = member
  group.sessions.set(memberId, env.groupConfig(groupId).int('share.session.timeout.ms'), () => {
    env.log.info({ groupId, memberId }, 'the session of a share group member has expired')
    changeInBackground(env, { shard, groupId }, (c) => {
      if (group.members.has(memberId) && !group.sessions.has(memberId)) remove(place, c, memberId)
    })
  })
}

function remove(place: Place, c: Change, memberId: string): void {
  const { group } = place
  c.delete(group.members, memberId)
  c.delete(group.targets, memberId)
  for (const record of memberTombstones(group, memberId)) c.write(record)
  raiseEpoch(place, c)
  c.afterwards(() => group.sessions.end(memberId))
  if (group.members.size > 0) return
  c.assign(group, { stateMissingSince: undefined })
  c.afterwards(() => tell(group, 'lastLeft'))
}
