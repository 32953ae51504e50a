/**
 * Brings consumers through a reset that happens while they run.
 *
 * A reset deletes their group, but they learn that only from their next heartbeat. Until then, they would
 * fetch the new records at their old positions, and read them again after they have joined. So their
 * fetches are refused until they are back. The reset does not wait for that, because it takes seconds.
 */
import type { Intercepted } from '../../actors/connection/intercept.ts'
import type { Clock } from '../../actors/ports/clock.ts'
import type { Departure } from '../../actors/requests/departure.ts'
import type { Answer } from '../../actors/requests/handler.ts'
import { type Fields, fieldsOf, type TopicNameOf } from '../../runtime/observe/common/subjects.ts'
import type { Api, Request, Response } from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import type { ListOffsets } from '../../transport/schemas/02-list-offsets.ts'
import type { OffsetFetch } from '../../transport/schemas/09-offset-fetch.ts'
import { sleep } from '../../transport/timers.ts'
import { isFetch } from './fetched.ts'
import type { refusals } from './refusal.ts'

type Ports = {
  clock: Clock
  refuse: ReturnType<typeof refusals>
  topicNameOf: TopicNameOf
  /** False if the broker is dead, frozen or cut off from clients. */
  isAvailable(node: number): boolean
  warn(text: string): void
}

type Member = {
  group: string
  clientId: string | null
  memberId: unknown
  isShare: boolean
  /** False if it has lost its coordinator by a fault. It will come back on another connection. */
  isConnected: boolean
  /** It has sent its member id since the latest reset, so it has outlived the loss of its connection. */
  isHeard?: boolean
  /** It has joined again after the latest reset. */
  hasReturned: boolean
  refusedSinceMs?: number
}

/** The end offset of each partition, by topic. An absent one is 0. */
export type Ends = ReadonlyMap<string, ReadonlyMap<number, number>>

const MEMBERS_MAX = 10_000
const PARTITIONS_MAX = 100_000
/** Clients send a heartbeat every 3 s by default. */
const RETURN_WITHIN_MS = 10_000
/** Some clients repeat a refused fetch at once. */
const REFUSAL_DELAY_MS = 20
const LATEST = -1

const heartbeats = ['ConsumerGroupHeartbeat', 'StreamsGroupHeartbeat', 'ShareGroupHeartbeat']
const ofMembers = new Set(['SyncGroup', 'Heartbeat', 'LeaveGroup', ...heartbeats])

const remedy = (group: string) =>
  `after reset(), await cluster.until.group('${group}', 'Stable') before you write records, or stop the consumer before reset()`

export type LiveConsumers = ReturnType<typeof liveConsumers>

export function liveConsumers(ports: Ports) {
  const roll = membership(ports)
  const starts = startingPoints(ports.topicNameOf)
  const { clock, refuse, warn } = ports
  /** How many resets there had been when a connection first fetched. */
  const fetchers = new WeakMap<Departure, number>()
  let resets = 0
  let resetsBegun = 0
  /** The client ids that have got an error for a fetch since the latest reset. */
  const told = new Set<string | null>()

  /** A fetch names no group. New consumers may have the same client id, but not the old connections. */
  function absentSenders({ caller: { clientId, departure } }: Intercepted): [string, Member][] {
    if (departure && !fetchers.has(departure)) fetchers.set(departure, resets)
    if (roll.absent.size === 0) return []
    const isNew = departure === undefined || fetchers.get(departure) === resets
    const isNewcomer = (each: Member) => each.clientId === clientId && !each.hasReturned
    if (isNew && [...roll.present.values()].some(isNewcomer)) return []
    return [...roll.absent].filter(([, each]) => each.clientId === clientId && !each.isShare)
  }

  async function refuseFetch(asked: Intercepted): Promise<Answer<Api>> {
    for (const [key, member] of absentSenders(asked)) {
      member.refusedSinceMs ??= clock.monotonic()
      if (clock.monotonic() - member.refusedSinceMs < RETURN_WITHIN_MS) continue
      roll.absent.delete(key)
      const { group } = member
      const late = `has not joined again within ${RETURN_WITHIN_MS / 1_000} s`
      warn(
        `a consumer of group ${group} ran during reset() and ${late}, so it may skip or repeat records; ${remedy(group)}`,
      )
    }
    const error = 'NOT_LEADER_OR_FOLLOWER'
    const refused = await refuse(asked, { error, wanted: undefined, after: false })
    await sleep(clock, REFUSAL_DELAY_MS)
    // KafkaJS joins again at each such error. Two joins at once would leave a member that never syncs.
    const { clientId } = asked.caller
    if (told.has(clientId) || absentSenders(asked).length === 0)
      return { ...refused, responses: [] }
    told.add(clientId)
    return refused
  }

  /** A reset deletes the topics of all waiting fetches at once, and KafkaJS would join once for each error. */
  function throughReset(asked: Intercepted): Intercepted {
    const before = resetsBegun
    function withoutErrors(answer: Answer<Api>): Answer<Api> {
      if (resetsBegun === before) return answer
      const { clientId } = asked.caller
      const members = [...roll.present.values(), ...roll.absent.values()]
      return members.some((each) => each.clientId === clientId)
        ? { ...answer, responses: [] }
        : answer
    }
    return {
      ...asked,
      handle(request) {
        const answer = asked.handle(request)
        return answer instanceof Promise ? answer.then(withoutErrors) : answer
      },
    }
  }

  function following(asked: Intercepted, node: number): Intercepted {
    const { name } = asked.handler.api
    const then = (look: (answer: Fields) => Fields): Intercepted => ({
      ...asked,
      async handle(request) {
        const answer = await asked.handle(request)
        return answer && look(answer as Fields)
      },
    })
    if (isFetch(asked)) {
      if (absentSenders(asked).length === 0)
        return roll.present.size > 0 ? throughReset(asked) : asked
      return { ...asked, handle: (request) => refuseFetch({ ...asked, request }) }
    }
    if (roll.absent.size > 0) roll.hear(fieldsOf(asked.request)['memberId'])
    if (ofMembers.has(name)) return then((answer) => roll.note(asked, node, answer))
    if (name === 'OffsetFetch' && (roll.hasReturned(asked) || roll.isStillStarting(asked)))
      return then((answer) => starts.note(asked, answer))
    if (name === 'ListOffsets' && starts.areWanted())
      return then((answer) => starts.moved(asked, answer))
    return asked
  }

  return {
    following,
    areThere: () => roll.present.size + roll.absent.size > 0,
    beginReset: () => void resetsBegun++,
    /** Call it when the topics are new, and before clients go on. */
    noteReset(ends: Ends): void {
      resets++
      told.clear()
      starts.renew(ends)
      const sharing = [...roll.present.values()].filter(({ isShare }) => isShare)
      for (const group of new Set(sharing.map((each) => each.group))) {
        warn(
          `share group ${group} runs during reset(), and skips the records that are written before it has joined again; ${remedy(group)}`,
        )
      }
      roll.forgetGroups()
    },
  }
}

/** The members of groups, by their connections. The coordinators also list clients that have ended. */
function membership({ isAvailable }: Ports) {
  const present = new Map<string, Member>()
  /** Members from before a reset that have not joined again. */
  const absent = new Map<string, Member>()
  const watched = new WeakMap<Departure, Set<string>>()

  function watch(departure: Departure, node: number, key: string): void {
    const keys = watched.get(departure) ?? new Set()
    if (keys.size < MEMBERS_MAX) keys.add(key)
    if (watched.has(departure)) return
    watched.set(departure, keys)
    departure.whenOver(() => {
      for (const each of keys) {
        const member = present.get(each) ?? absent.get(each)
        if (member !== undefined) member.isConnected = false
        if (isAvailable(node)) for (const all of [present, absent]) all.delete(each)
      }
    })
  }

  function enter(asked: Intercepted, node: number, key: string, group: string) {
    const { clientId, departure } = asked.caller
    const { memberId } = fieldsOf(asked.request)
    const known = present.get(key)
    if (known !== undefined) known.memberId = memberId
    if (known !== undefined || departure === undefined || present.size >= MEMBERS_MAX) return
    // Its coordinator may have moved, or its connection may have broken.
    const isSame = ([, each]: [string, Member]) =>
      each.group === group && each.clientId === clientId
    const [former = key] = absent.has(key) ? [] : ([...absent].find(isSame) ?? [])
    // A consumer that ended while its broker was down is still listed, and a new one is not its return.
    const { isConnected = false, isHeard = false } = absent.get(former) ?? {}
    const hasReturned = absent.delete(former) && (isConnected || isHeard)
    const [lost] = [...present].find((each) => isSame(each) && !each[1].isConnected) ?? []
    if (lost !== undefined) present.delete(lost)
    const isShare = asked.handler.api.name === 'ShareGroupHeartbeat'
    present.set(key, { group, clientId, memberId, isShare, isConnected: true, hasReturned })
    watch(departure, node, key)
  }

  return {
    present,
    absent,
    note(asked: Intercepted, node: number, answer: Fields): Fields {
      const { groupId, memberEpoch = 0 } = fieldsOf(asked.request)
      const { name } = asked.handler.api
      const key = `${node} ${asked.caller.connectionId} ${groupId}`
      const { errorCode } = answer
      if (
        name === 'LeaveGroup' ||
        Number(memberEpoch) < 0 ||
        errorCode === errorCodes.NOT_COORDINATOR
      ) {
        present.delete(key)
        if (errorCode !== errorCodes.NOT_COORDINATOR) absent.delete(key)
      } else if (errorCode === errorCodes.NONE) enter(asked, node, key, String(groupId))
      else if (errorCode === errorCodes.GROUP_ID_NOT_FOUND && heartbeats.includes(name)) {
        // Clients give up after that error, but join again after this one.
        const wasReset = [...absent.values()].some(({ group }) => group === groupId)
        if (wasReset) return { ...answer, errorCode: errorCodes.UNKNOWN_MEMBER_ID }
      }
      return answer
    },
    hear(memberId: unknown): void {
      if (!memberId) return
      for (const each of absent.values()) if (each.memberId === memberId) each.isHeard = true
    },
    /** A member that had just joined before the reset asks for its offsets before it learns of that. */
    isStillStarting({ caller, request }: Intercepted): boolean {
      const { groupId, groups = [] } = request as Partial<Request<typeof OffsetFetch>>
      const group = groupId || groups[0]?.groupId
      const isSender = (each: Member) => each.group === group && each.clientId === caller.clientId
      return [...absent.values()].some((each) => isSender(each) && each.isConnected)
    },
    hasReturned: ({ caller }: Intercepted): boolean =>
      [...((caller.departure && watched.get(caller.departure)) ?? [])].some(
        (key) => present.get(key)?.hasReturned,
      ),
    forgetGroups(): void {
      for (const [key, { isConnected }] of absent) if (!isConnected) absent.delete(key)
      for (const [key, member] of present) if (absent.size < MEMBERS_MAX) absent.set(key, member)
      present.clear()
    },
  }
}

/**
 * A consumer with `auto.offset.reset=latest` would skip the records that were written before it came
 * back. If it has found no committed offset, it gets the end that the partition had after the reset.
 */
function startingPoints(topicNameOf: TopicNameOf) {
  /** For each client id and partition, how often no committed offset was found. */
  const wanted = new Map<string, number>()
  let ends: Ends = new Map()
  const keyOf = ({ caller }: Intercepted, topic: string | undefined, partition: number) =>
    `${caller.clientId} ${topic}-${partition}`

  /** Several groups may have one client id, and KafkaJS asks once for each broker that it fetches from. */
  function takeOne(key: string): boolean {
    const count = wanted.get(key) ?? 0
    if (count > 1) wanted.set(key, count - 1)
    else wanted.delete(key)
    return count > 0
  }

  return {
    areWanted: () => wanted.size > 0,
    renew(now: Ends): void {
      ends = now
      wanted.clear()
    },
    note(asked: Intercepted, answer: Fields): Fields {
      const { topics = [], groups = [] } = answer as Partial<Response<typeof OffsetFetch>>
      for (const topic of [...topics, ...groups.flatMap((each) => each.topics)]) {
        const name = topic.name || ('topicId' in topic ? topicNameOf(String(topic.topicId)) : '')
        for (const { partitionIndex, committedOffset } of topic.partitions) {
          const key = keyOf(asked, name, partitionIndex)
          if (committedOffset < 0 && wanted.size < PARTITIONS_MAX)
            wanted.set(key, (wanted.get(key) ?? 0) + 1)
        }
      }
      return answer
    },
    moved(asked: Intercepted, answer: Fields): Fields {
      const request = asked.request as Request<typeof ListOffsets>
      const ofLatest = new Set(
        request.topics.flatMap(({ name, partitions }) =>
          partitions
            .filter(({ timestamp }) => timestamp === LATEST)
            .map(({ partitionIndex }) => keyOf(asked, name, partitionIndex)),
        ),
      )
      for (const { name, partitions } of (answer as Response<typeof ListOffsets>).topics) {
        for (const each of partitions.filter(({ errorCode }) => errorCode === errorCodes.NONE)) {
          const key = keyOf(asked, name, each.partitionIndex)
          const end = ends.get(name)?.get(each.partitionIndex) ?? 0
          if (takeOne(key) && ofLatest.has(key)) each.offset = Math.min(each.offset, end)
        }
      }
      return answer
    },
  }
}
