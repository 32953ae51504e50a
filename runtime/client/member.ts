/** A member of a classic consumer group: JoinGroup, SyncGroup, Heartbeat and LeaveGroup. */

import { JoinGroup } from '../../transport/messages/11-join-group.ts'
import { Heartbeat } from '../../transport/messages/12-heartbeat.ts'
import { LeaveGroup } from '../../transport/messages/13-leave-group.ts'
import { SyncGroup } from '../../transport/messages/14-sync-group.ts'
import type { Response } from '../../transport/protocol/api.ts'
import { errorCodes, KafkaError } from '../../transport/protocol/errors.ts'
import type { Timer } from '../../util/timers.ts'
import { rangeAssignment } from './assign.ts'
import type { Client } from './client.ts'
import { assignedIn, assignmentTo, subscriptionTo, topicsIn } from './consumer-protocol.ts'
import type { AssignedPartitions } from './descriptions.ts'
import { checkErrorCode } from './failures.ts'
import { sendToCoordinator } from './groups.ts'

export type JoinedMember = {
  group: string
  memberId: string
  generation: number
  partitions: number[]
}

const SESSION_MS = 10_000
const REBALANCE_MS = 60_000
const HEARTBEAT_MS = 1_000
const CONSUMER = 'consumer'
/** The others may know only one of these. The leader's assignor decides, whatever its name. */
const protocolNames = ['range', 'roundrobin', 'RoundRobinAssigner']
/** LeaveGroup in the form for a single member. */
const SINGLE_MEMBER_UP_TO = 2

/** The group has changed, or has forgotten this member: it must join again. */
const endings: readonly string[] = [
  'REBALANCE_IN_PROGRESS',
  'ILLEGAL_GENERATION',
  'UNKNOWN_MEMBER_ID',
]
export const mustJoinAgain = (why: unknown): why is KafkaError =>
  why instanceof KafkaError && endings.includes(why.code)

type Joined = Response<typeof JoinGroup>

async function sendJoin(
  client: Client,
  group: string,
  topic: string,
  memberId: string,
): Promise<Joined> {
  const metadata = subscriptionTo([topic])
  const body = {
    groupId: group,
    sessionTimeoutMs: SESSION_MS,
    rebalanceTimeoutMs: REBALANCE_MS,
    memberId,
    protocolType: CONSUMER,
    protocols: protocolNames.map((name) => ({ name, metadata })),
  }
  const response = await sendToCoordinator(client, group, JoinGroup, body, {
    // The coordinator waits for the other members.
    timeoutMs: REBALANCE_MS + client.requestTimeoutMs,
    checked({ errorCode }) {
      if (errorCode !== errorCodes.MEMBER_ID_REQUIRED) checkErrorCode(errorCode, `group ${group}`)
    },
  })
  return response.errorCode === errorCodes.MEMBER_ID_REQUIRED
    ? sendJoin(client, group, topic, response.memberId)
    : response
}

/** The leader assigns the partitions of all topics to which members subscribe. */
async function assignmentsBy(client: Client, { members }: Joined) {
  const subscribers = members.map(({ memberId, metadata }) => ({
    memberId,
    topics: topicsIn(metadata),
  }))
  const { topics } = await client.metadata([...new Set(subscribers.flatMap((one) => one.topics))])
  const counts = new Map(topics.map(({ name, partitions }) => [name ?? '', partitions.length]))
  return [...rangeAssignment(subscribers, counts)].map(([memberId, assigned]) => ({
    memberId,
    assignment: assignmentTo(assigned),
  }))
}

/**
 * Joins a group to read one topic, and waits until its members have shared the partitions.
 *
 * @param earlier - the id of the member in an earlier generation, or ''
 * @throws KafkaError INCONSISTENT_GROUP_PROTOCOL if the other members know no common assignor
 */
export async function joinGroup(
  client: Client,
  group: string,
  topic: string,
  earlier = '',
): Promise<JoinedMember> {
  for (let memberId = earlier; ;) {
    try {
      const joined = await sendJoin(client, group, topic, memberId)
      memberId = joined.memberId
      const assigned = await share(client, group, joined)
      const own = assigned.filter((each) => each.topic === topic)
      const partitions = own.flatMap((each) => each.partitions)
      return { group, memberId, generation: joined.generationId, partitions }
    } catch (why) {
      if (!mustJoinAgain(why)) throw why
      if (why.code === 'UNKNOWN_MEMBER_ID') memberId = ''
    }
  }
}

async function share(client: Client, group: string, joined: Joined): Promise<AssignedPartitions[]> {
  const isLeader = joined.leader === joined.memberId
  const body = {
    groupId: group,
    generationId: joined.generationId,
    memberId: joined.memberId,
    protocolType: CONSUMER,
    protocolName: joined.protocolName,
    assignments: isLeader ? await assignmentsBy(client, joined) : [],
  }
  const { assignment } = await sendToCoordinator(client, group, SyncGroup, body, {
    timeoutMs: REBALANCE_MS + client.requestTimeoutMs,
    checked: ({ errorCode }) => checkErrorCode(errorCode, `group ${group}`),
  })
  return assignedIn(assignment)
}

type Heartbeats = {
  /** The member no longer owns its partitions, and must join again. */
  isOver(): boolean
  end(): void
}

export function startHeartbeats(client: Client, member: JoinedMember): Heartbeats {
  const { group, memberId, generation: generationId } = member
  const body = { groupId: group, generationId, memberId }
  const checked = ({ errorCode }: { errorCode: number }) =>
    checkErrorCode(errorCode, `group ${group}`)
  let isOver = false
  let hasEnded = false
  const scheduleHeartbeat = () => {
    timer = client.clock.setTimeout(() => {
      sendToCoordinator(client, group, Heartbeat, body, { checked }).then(
        () => hasEnded || scheduleHeartbeat(),
        () => {
          isOver = true
        },
      )
    }, HEARTBEAT_MS)
  }
  let timer: Timer
  scheduleHeartbeat()
  return {
    isOver: () => isOver,
    end() {
      hasEnded = true
      client.clock.clearTimeout(timer)
    },
  }
}

/** The others get its partitions at once, not after the session timeout. */
export async function leaveGroup(client: Client, { group, memberId }: JoinedMember): Promise<void> {
  const body = { groupId: group, memberId }
  await sendToCoordinator(client, group, LeaveGroup, body, {
    upTo: SINGLE_MEMBER_UP_TO,
    checked: ({ errorCode }) => checkErrorCode(errorCode, `group ${group}`),
  })
}
