/**
 * Keeps running consumers working across a reset.
 *
 * A reset deletes their group, but they notice only at their next heartbeat. Until then, they would fetch the
 * new records at their old positions, and read them again after they rejoin. Their fetches are therefore
 * rejected until they rejoin. That takes seconds, so the reset does not wait.
 */

import type { InterceptedRequest } from '../../actors/connection/intercept.ts'
import { NO_RECORDS } from '../../actors/replica/fetch/read-checks.ts'
import type { DisconnectSignal } from '../../actors/requests/disconnect.ts'
import type { ResponseOrNone } from '../../actors/requests/handler.ts'
import { assignmentTo } from '../../runtime/client/consumer-protocol.ts'
import { fillDefaults } from '../../runtime/client/message.ts'
import {
  fieldsOf,
  type MessageFields,
  type TopicNameOf,
} from '../../runtime/observe/decode/subjects.ts'
import { Fetch } from '../../transport/messages/01-fetch.ts'
import type { OffsetCommit } from '../../transport/messages/08-offset-commit.ts'
import type { OffsetFetch } from '../../transport/messages/09-offset-fetch.ts'
import type { Api, Request, Response } from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { sleep } from '../../util/timers.ts'
import type { errorResponses } from '../faults/error-response.ts'
import { isFetch } from '../faults/fetched.ts'
import { type Coordinators, groupMembers, isAway, type TrackedMember } from './group-members.ts'
import { stalePositions } from './stale-positions.ts'
import { type Ends, startingPoints } from './starting-points.ts'

type Ports = Coordinators & {
  reject: ReturnType<typeof errorResponses>
  topicNameOf: TopicNameOf
  warn(text: string): void
}

/** Clients send a heartbeat every 3 s by default. */
const RETURN_WITHIN_MS = 10_000
/** Some clients repeat a rejected fetch at once. */
const REJECTION_DELAY_MS = 20

const heartbeats = ['ConsumerGroupHeartbeat', 'StreamsGroupHeartbeat', 'ShareGroupHeartbeat']
const ofMembers = new Set(['SyncGroup', 'Heartbeat', 'LeaveGroup', ...heartbeats])

/**
 * Rejects the heartbeat of a classic member that a reset has deleted. A coordinator that still loads reports no
 * error, which would count as the member's return.
 *
 * After UNKNOWN_MEMBER_ID, KafkaJS would finish the join that a rejected fetch has begun, drop its new id, and
 * join as a second member. Unlike Java and librdkafka, it sends no client software name.
 *
 * Java logs an error if it loses its id before its last automatic commit. So it gets a rebalance, and loses its id
 * when it joins. A cooperative consumer would then keep its partitions, and their old positions.
 */
function rejectedHeartbeat(
  { caller }: InterceptedRequest,
  response: MessageFields,
  { isEager }: TrackedMember,
): MessageFields {
  const { NONE, UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, REBALANCE_IN_PROGRESS } = errorCodes
  if (response['errorCode'] !== NONE && response['errorCode'] !== UNKNOWN_MEMBER_ID) return response
  if (isEager && caller.clientSoftwareName === 'apache-kafka-java')
    return { ...response, errorCode: REBALANCE_IN_PROGRESS }
  return {
    ...response,
    errorCode: caller.clientSoftwareName ? UNKNOWN_MEMBER_ID : ILLEGAL_GENERATION,
  }
}

const ofDeleted: number[] = [
  errorCodes.UNKNOWN_MEMBER_ID,
  errorCodes.ILLEGAL_GENERATION,
  errorCodes.GROUP_ID_NOT_FOUND,
  errorCodes.UNKNOWN_TOPIC_OR_PARTITION,
  errorCodes.UNKNOWN_TOPIC_ID,
]

/**
 * To a member that does not know of the reset yet, its commit has come just before it. An error would make
 * Java print a stack trace, and KafkaJS join twice. The offsets are not stored.
 */
function forgivenCommit(response: MessageFields): MessageFields {
  const { topics } = response as Response<typeof OffsetCommit>
  for (const each of topics.flatMap(({ partitions }) => partitions)) {
    if (ofDeleted.includes(each.errorCode)) each.errorCode = errorCodes.NONE
  }
  return response
}

/**
 * Takes the records and errors out of a response. Only a session may leave out partitions. Otherwise
 * Sarama and kafka-go report an incomplete response.
 */
function withoutNews(call: InterceptedRequest, response: ResponseOrNone<Api>): ResponseOrNone<Api> {
  const { sessionEpoch, topics } = call.request as Request<typeof Fetch>
  const isFull = call.handler.api === Fetch && sessionEpoch <= 0 && !response?.['errorCode']
  const responses = (isFull ? topics : []).map(({ topic, topicId, partitions }) => ({
    topic,
    topicId,
    partitions: partitions.map(({ partition, fetchOffset }) => ({
      partitionIndex: partition,
      highWatermark: fetchOffset,
      lastStableOffset: fetchOffset,
      logStartOffset: 0,
      records: NO_RECORDS,
    })),
  }))
  const filled = fillDefaults(Fetch.response.struct, { responses }) as Response<typeof Fetch>
  return { ...response, responses: filled.responses }
}

/**
 * After ILLEGAL_GENERATION, librdkafka commits its old positions with generation -1. The coordinator would
 * accept that as the commit of a consumer without a group, and the member would skip the new records.
 */
function withGeneration(request: Request<Api>): Request<Api> {
  const commit = request as Request<typeof OffsetCommit>
  return { ...commit, generationIdOrMemberEpoch: Math.max(0, commit.generationIdOrMemberEpoch) }
}

const remedy = (group: string) =>
  `after reset(), await cluster.until.group('${group}', 'Stable') before you write records, or stop the consumer before reset()`

export type LiveConsumers = ReturnType<typeof liveConsumers>

export function liveConsumers(ports: Ports) {
  const members = groupMembers(ports)
  const starts = startingPoints(ports.topicNameOf)
  const positions = stalePositions(ports.topicNameOf, starts.want)
  const { clock, reject, warn } = ports
  /** The number of resets before each connection's first fetch. */
  const fetchers = new WeakMap<DisconnectSignal, number>()
  let resets = 0
  let resetsBegun = 0
  /** The client ids that have got an error for a fetch since a reset has deleted their members. */
  const notified = new Set<string | null>()
  /** By classic group, during `rebalance()`: whether this member gets no partitions in its response to SyncGroup. */
  const revoking = new Map<string, (memberId: string) => boolean>()

  /** A fetch names no group. New consumers may have the same client id, but not the old connections. */
  function absentSenders({
    caller: { clientId, disconnectSignal: departure },
  }: InterceptedRequest): TrackedMember[] {
    if (departure && !fetchers.has(departure)) fetchers.set(departure, resets)
    if (members.away.size === 0) return []
    const isNew = departure === undefined || fetchers.get(departure) === resets
    const isNewcomer = (each: TrackedMember) =>
      each.clientId === clientId && !isAway(each) && each.state !== 'returned'
    if (isNew && members.all().some(isNewcomer)) return []
    return [...members.away].filter((each) => each.clientId === clientId && !each.isShare)
  }

  async function rejectFetch(call: InterceptedRequest): Promise<ResponseOrNone<Api>> {
    for (const member of absentSenders(call)) {
      member.rejectedSinceMs ??= clock.monotonic()
      if (clock.monotonic() - member.rejectedSinceMs < RETURN_WITHIN_MS) continue
      members.remove(member)
      const { group } = member
      const late = `has not joined again within ${RETURN_WITHIN_MS / 1_000} s`
      warn(
        `a consumer of group ${group} ran during reset() and ${late}, so it may skip or repeat records; ${remedy(group)}`,
      )
    }
    const error = 'NOT_LEADER_OR_FOLLOWER'
    const rejected = await reject(call, { error, wanted: undefined, after: false })
    await sleep(clock, REJECTION_DELAY_MS)
    // KafkaJS joins again at each such error. Two joins at once would leave a member that never syncs.
    const { clientId } = call.caller
    if (notified.has(clientId) || absentSenders(call).length === 0)
      return withoutNews(call, rejected)
    notified.add(clientId)
    return rejected
  }

  /** A reset deletes the topics of all delayed fetches at once, and KafkaJS would rejoin for each error. */
  function throughReset(call: InterceptedRequest): InterceptedRequest {
    const before = resetsBegun
    function withoutErrors(response: ResponseOrNone<Api>): ResponseOrNone<Api> {
      if (resetsBegun === before) return response
      const { clientId } = call.caller
      return members.all().some((each) => each.clientId === clientId)
        ? withoutNews(call, response)
        : response
    }
    return {
      ...call,
      handle(request) {
        const response = call.handle(request)
        return response instanceof Promise ? response.then(withoutErrors) : response
      },
    }
  }

  /** Clients give up after GROUP_ID_NOT_FOUND, but join again after UNKNOWN_MEMBER_ID. */
  function toMember(
    call: InterceptedRequest,
    node: number,
    response: MessageFields,
  ): MessageFields {
    const { topics } = response as Partial<Response<typeof OffsetCommit>>
    // A commit has its errors at the partitions.
    const parts = topics?.flatMap(({ partitions }) => partitions) ?? [
      response as { errorCode: number },
    ]
    members.note(call, node, { ...response, errorCode: parts[0]?.errorCode })
    const { groupId, memberEpoch } = fieldsOf(call.request)
    // A member without a coordinator connection is not tracked, but its epoch shows that it had a group.
    const hadGroup = resetsBegun > 0 && Number(memberEpoch) > 0
    for (const each of parts) {
      if (
        each.errorCode === errorCodes.GROUP_ID_NOT_FOUND &&
        (hadGroup || [...members.away].some(({ group }) => group === groupId))
      )
        each.errorCode = errorCodes.UNKNOWN_MEMBER_ID
    }
    return response
  }

  /**
   * For requests without a member id: a member that joined just before the reset still fetches its offsets,
   * and aiokafka commits its old positions after it has dropped its id.
   */
  function isFromAbsent({ caller, request }: InterceptedRequest): boolean {
    const { groupId, groups = [] } = request as Partial<Request<typeof OffsetFetch>>
    const group = groupId || groups[0]?.groupId
    const isSender = (each: TrackedMember) =>
      each.group === group && each.clientId === caller.clientId
    return [...members.away].some((each) => isSender(each) && each.state !== 'awayCutOff')
  }

  const awayWith = (id: unknown) => [...members.away].find(({ memberId }) => memberId === id)

  function following(call: InterceptedRequest, node: number): InterceptedRequest {
    const { name } = call.handler.api
    const then = (
      look: (response: MessageFields) => MessageFields,
      change?: typeof withGeneration,
    ): InterceptedRequest => ({
      ...call,
      async handle(request) {
        const response = await call.handle(change?.(request) ?? request)
        return response && look(response as MessageFields)
      },
    })
    if (isFetch(call)) {
      if (absentSenders(call).length > 0)
        return { ...call, handle: (request) => rejectFetch({ ...call, request }) }
      const checked = call.handler.api === Fetch ? positions.followingFetch(call) : call
      return members.areThere() ? throughReset(checked) : checked
    }
    const { memberId, groupId } = fieldsOf(call.request)
    if (members.away.size > 0) members.hear(memberId)
    const old = members.away.size > 0 && memberId ? awayWith(memberId) : undefined
    if (name === 'OffsetCommit' && old)
      return then((response) => toMember(call, node, forgivenCommit(response)), withGeneration)
    if (name === 'OffsetCommit' && !memberId && isFromAbsent(call))
      return then((response) => toMember(call, node, response), withGeneration)
    if (name === 'Heartbeat' && old)
      return then((response) => toMember(call, node, rejectedHeartbeat(call, response, old)))
    const mustGiveUp = name === 'SyncGroup' && revoking.get(String(groupId))
    if (mustGiveUp) {
      return then((response) => {
        const isEmptied = response['errorCode'] === errorCodes.NONE && mustGiveUp(String(memberId))
        return toMember(
          call,
          node,
          isEmptied ? { ...response, assignment: assignmentTo([]) } : response,
        )
      })
    }
    const mayBeAway = members.away.size > 0 && (name === 'JoinGroup' || name === 'OffsetCommit')
    if (ofMembers.has(name) || mayBeAway) return then((response) => toMember(call, node, response))
    if (name === 'OffsetFetch' && (members.hasReturned(call) || isFromAbsent(call)))
      return then((response) => starts.note(call, response))
    if (name === 'ListOffsets') positions.noteListOffsets(call)
    if (name === 'ListOffsets' && starts.areWanted())
      return then((response) => starts.moved(call, response))
    return call
  }

  return {
    following,
    revoking,
    areThere: () => members.areThere() || positions.areThere(),
    beginReset(): void {
      resetsBegun++
      members.setResetting(true)
    },
    /** Call it also if the reset has failed. */
    endReset: (): void => members.setResetting(false),
    /** Call it when the topics are new, and before clients go on. */
    noteReset(ends: Ends, kept: readonly string[]): void {
      const clientIds = new Set(members.all().map(({ clientId }) => clientId))
      positions.noteReset((clientId) => clientIds.has(clientId), kept, ends)
      resets++
      // A client that is still away may be joining because of the error after the previous reset.
      const stillAway = new Set(Array.from(members.away, ({ clientId }) => clientId))
      for (const each of notified) if (!stillAway.has(each)) notified.delete(each)
      starts.renew(ends)
      const sharing = members.all().filter((each) => each.isShare && !isAway(each))
      for (const group of new Set(sharing.map((each) => each.group))) {
        warn(
          `share group ${group} runs during reset(), and skips the records that are written before it has joined again; ${remedy(group)}`,
        )
      }
      members.noteReset()
    },
  }
}
