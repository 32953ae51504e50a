import { counted, duration } from '../../../util/format.ts'
import type { DiagnosisFinding } from '../../observe/model/diagnosis.ts'
import { type MemberFacts, topicPartitionKey } from '../../observe/model/groups.ts'
import { hasLeft, leaveText } from './evictions.ts'
import {
  clippedId,
  type DiagnosisInputs,
  type DiagnosisRule,
  eachOf,
  hasMoved,
  hasUnread,
  type LedPartition,
  ledOf,
  memberName,
  ownersOf,
  partitionNames,
  STILL_MS,
  someOf,
} from './facts.ts'

/** Consumers that assign partitions themselves are no members, but they commit. */
export const commitsWithoutMembers = (inputs: DiagnosisInputs): boolean =>
  inputs.group?.isSubscribed === false &&
  ((inputs.group.committedAgoMs ?? STILL_MS) < STILL_MS || ledOf(inputs).some(hasMoved))

export const noMembers: DiagnosisRule = (inputs) => {
  const { group, groupId, coordinator, isServing } = inputs
  if (group === null) {
    if (coordinator !== null && !isServing) return []
    return {
      cause: 'noGroup',
      level: 'stops',
      title: 'This group does not exist.',
      evidence: [`The cluster has no members and no offsets under the id “${groupId}”.`],
      advice:
        'Start the consumer. If it runs, check its group id and its bootstrap servers, and that it calls run() or poll().',
    }
  }
  if (group.members.length > 0 || commitsWithoutMembers(inputs)) return []
  const unread = ledOf(inputs).filter(hasUnread)
  // Kafka's protocol lacks the time of the last commit, so only repeated samples show such consumers.
  const mayCommit = inputs.notes === null && !group.isSubscribed
  if (mayCommit && !unread.some(({ at }) => at.stillMs >= STILL_MS)) return []
  const { committedAgoMs: agoMs } = group
  const last = inputs.events.findLast(hasLeft)
  return {
    cause: 'noMembers',
    level: unread.length > 0 || inputs.partitions.length === 0 ? 'stops' : 'note',
    title: 'The group has no members.',
    evidence: [
      `Its state is ${group.state}.${agoMs === null ? '' : ` The last commit was ${duration(agoMs)} ago.`}`,
      ...(last === undefined ? [] : [leaveText(last)]),
      ...(unread.length > 0 ? [`Records wait in ${partitionNames(unread)}.`] : []),
    ],
    advice:
      'Start a consumer with this group id. If one should be running, its log tells why it has left: KafkaJS leaves when its handler keeps throwing, and other clients when one takes longer than max.poll.interval.ms.',
  }
}

export const topologyNotReady: DiagnosisRule = ({ group }) =>
  !group?.topologyProblem
    ? []
    : {
        cause: 'topology',
        level: 'stops',
        title: `The topology is not ready, so no member gets tasks. ${clippedId(group.topologyProblem)}`,
        evidence: ['The state of the group is NotReady.'],
        advice:
          'Create the missing source topics, and give topics that are joined the same number of partitions. The coordinator creates internal topics itself.',
      }

const silenceOf = ({ session }: MemberFacts): number =>
  session === null ? 0 : Math.max(0, session.timeoutMs - session.leftMs)

/** Clients send at least three heartbeats within a session timeout. */
export const isSilent = (member: MemberFacts): boolean =>
  silenceOf(member) > Math.max(STILL_MS, (member.session?.timeoutMs ?? 0) / 2)

function removalOf(member: MemberFacts): string {
  const { owes, session } = member
  const inMs = (ms: number) => duration(Math.max(0, ms))
  const heard =
    session === null ? '' : `Its last heartbeat was ${duration(silenceOf(member))} ago. `
  const ends = [
    ...(session === null ? [] : [`its session ends in ${inMs(session.leftMs)}`]),
    ...(owes === null ? [] : [`its rebalance timeout passes in ${inMs(owes.leftMs)}`]),
  ]
  return `${heard}It is removed when ${ends.join(', or when ')}.`
}

/** Members learn of a rebalance from their next heartbeat, so each healthy one waits for a few seconds. */
export const awaitedMembers: DiagnosisRule = ({ group }) => {
  const late = (group?.members ?? []).filter(
    ({ owes }) => owes !== null && owes.step !== 'revocation' && owes.waitedMs >= STILL_MS,
  )
  if (late.length === 0) return []
  return {
    cause: 'rebalance',
    level: 'delays',
    title: `A rebalance waits for ${counted(late.length, 'member')}, and the others wait with it.`,
    evidence: eachOf(
      late,
      (one) => `${memberName(one)} has not sent ${one.owes?.step}. ${removalOf(one)}`,
    ),
    advice:
      'A consumer that was killed stays a member until its session ends, so disconnect consumers before they exit. One that still runs joins when its handler returns, if it can reach the coordinator.',
  }
}

export const pendingRevocations: DiagnosisRule = ({ group }) => {
  const holders = (group?.members ?? []).filter(
    ({ owes }) => owes?.step === 'revocation' && owes.waitedMs >= STILL_MS,
  )
  if (holders.length === 0) return []
  const held = ({ owes }: MemberFacts) => owes?.partitions ?? []
  return {
    cause: 'revocation',
    level: 'delays',
    title: `The revocation of ${partitionNames(holders.flatMap(held)) || 'partitions'} is pending, so no other member can take over.`,
    evidence: eachOf(
      holders,
      (one) =>
        `${memberName(one)} still holds ${partitionNames(held(one)) || 'them'}. ${removalOf(one)}`,
    ),
    advice:
      'A member gives partitions up when it polls next and its rebalance listener has returned. Look for a handler that hangs, or stop that consumer.',
  }
}

export const silentMembers: DiagnosisRule = ({ group }) => {
  const silent = (group?.members ?? []).filter((member) => member.owes === null && isSilent(member))
  if (silent.length === 0) return []
  return {
    cause: 'silentMember',
    level: 'delays',
    title: `No heartbeats arrive from ${counted(silent.length, 'member')}, whose partitions stay assigned.`,
    evidence: eachOf(silent, (one) => `${memberName(one)} is silent. ${removalOf(one)}`),
    advice:
      'Its process has ended, is blocked or cannot reach the coordinator. KafkaJS may send no heartbeats while a handler runs, so call heartbeat() in a long one.',
  }
}

/** Only a stable and complete assignment proves that a partition has no owner. */
const isSettled = ({ group, hasHiddenTopics }: DiagnosisInputs): boolean =>
  group?.state === 'Stable' && group.isSubscribed && !group.isCut && !hasHiddenTopics

export const idleMembers: DiagnosisRule = (inputs) => {
  const { group, partitions } = inputs
  if (group === null || group.kind === 'share' || !isSettled(inputs)) return []
  // Then more partitions would not help the idle member.
  if ([differentSubscriptions(inputs)].flat().length > 0) return []
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic)
  const busy = new Set(partitions.flatMap(({ owners }) => owners))
  const widthOf = ({ topics }: MemberFacts) =>
    Math.max(0, ...topics.map((topic) => byTopic.get(topic)?.length ?? 0))
  const idle = group.members.filter(
    (member, index) =>
      !busy.has(index) && widthOf(member) > 0 && widthOf(member) < group.members.length,
  )
  if (idle.length === 0) return []
  return {
    cause: 'idleMembers',
    level: 'note',
    title: `The group has more members than partitions, so ${idle.length} of ${group.members.length} will get no records.`,
    evidence: eachOf(
      idle,
      (one) =>
        `${memberName(one)} has no partition. Its largest topic has ${counted(widthOf(one), 'partition')}.`,
    ),
    advice:
      'Each partition goes to one member. Add partitions or run fewer consumers, unless these are meant as spares.',
  }
}

const isSubscribed = ({ group }: DiagnosisInputs, topic: string): boolean =>
  group?.members.some(({ topics }) => topics.includes(topic)) === true

/** The partitions with unread records that no member has, by topic. */
const unownedOf = (inputs: DiagnosisInputs): [string, LedPartition[]][] => {
  const unowned = ledOf(inputs).filter((one) => one.owners.length === 0 && hasUnread(one))
  return isSettled(inputs) ? [...Map.groupBy(unowned, ({ topic }) => topic)] : []
}

const haveOtherTopics = ({ group }: DiagnosisInputs): boolean =>
  new Set(group?.members.map(({ topics }) => `${[...topics].sort()}`)).size > 1

/** KafkaJS assigns only the topics of the leader, and to all members. Each ignores those that it lacks. */
export const differentSubscriptions: DiagnosisRule = (inputs) => {
  if (inputs.group?.kind !== 'classic' || !isSettled(inputs) || !haveOtherTopics(inputs)) return []
  const lost = inputs.partitions.filter(
    (one) =>
      isSubscribed(inputs, one.topic) &&
      !ownersOf(inputs, one).some(({ topics }) => topics.includes(one.topic)),
  )
  if (lost.length === 0) return []
  return {
    cause: 'subscriptions',
    level: 'stops',
    title: `The members subscribe to different topics, and so nobody reads ${partitionNames(lost)}.`,
    evidence: eachOf(
      inputs.group.members,
      (one) =>
        `${memberName(one)} subscribes to ${someOf(one.topics.map(clippedId)) || 'no topic'}.`,
    ),
    advice:
      'Give each set of topics a group id of its own, or subscribe all members to the same topics. Some assignors, such as that of KafkaJS, use only the subscription of the leader.',
  }
}

export const unassignedPartitions: DiagnosisRule = (inputs) =>
  unownedOf(inputs).flatMap(([topic, unowned]): DiagnosisFinding | [] => {
    const names = partitionNames(unowned)
    if (haveOtherTopics(inputs) && isSubscribed(inputs, topic)) return []
    if (!isSubscribed(inputs, topic)) {
      return {
        cause: 'unassigned',
        level: 'note',
        title: `No member subscribes to ${topic} any more, so its lag stays.`,
        evidence: [`The group has offsets of ${names}, with unread records behind them.`],
        advice: 'Subscribe to the topic again, or delete its offsets.',
      }
    }
    const waiting = unowned.filter(({ at }) => at.stillMs >= STILL_MS)
    if (waiting.length === 0) return []
    return {
      cause: 'unassigned',
      level: 'stops',
      title: `No member is assigned ${names}, although the group subscribes to the topic.`,
      evidence: eachOf(
        waiting,
        (one) =>
          `Records have waited in ${topicPartitionKey(one)} for ${duration(one.at.stillMs)} or longer.`,
      ),
      advice:
        'If the partitions are new, restart a member, or wait for its metadata.max.age.ms. Otherwise check the assignor.',
    }
  })
