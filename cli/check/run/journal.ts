/** Follows the requests of the application in one run, and their answers. */
import type { Intercepted } from '../../../actors/connection/intercept.ts'
import type { Clock } from '../../../actors/ports/clock.ts'
import type { Answer } from '../../../actors/requests/handler.ts'
import {
  fieldsOf,
  groupsOf,
  type TopicNameOf,
  topicsOf,
} from '../../../runtime/observe/common/subjects.ts'
import type { Api, Request, Response } from '../../../transport/protocol/api.ts'
import { hasProducerId, holdsHeader, isLegacy } from '../../../transport/records/batch.ts'
import type { Produce } from '../../../transport/schemas/00-produce.ts'
import type { Fetch } from '../../../transport/schemas/01-fetch.ts'
import type { OffsetCommit } from '../../../transport/schemas/08-offset-commit.ts'
import type { RecordPlace } from '../common/types.ts'

/** Faults go to these requests. Idle fetches and repeated commits do not count. */
export const placeApis = [
  ...['Produce', 'OffsetCommit', 'TxnOffsetCommit', 'EndTxn', 'Fetch', 'ShareAcknowledge'],
] as const
export type PlaceApi = (typeof placeApis)[number]

export type Place = {
  api: PlaceApi
  /** Among the places of its api, from 1. */
  nth: number
  node: number
  topics: string[]
  /** The broker has carried the request out. */
  isDone: boolean
}

export type Event =
  | { kind: 'told'; text: string }
  /** The fault has done its work. Whatever was stored before did not depend on it. */
  | { kind: 'struck' | 'start' }
  /** The first fetch of a partition after a start, or one that goes back. */
  | ({ kind: 'read'; isAgain: boolean } & RecordPlace)
  | ({ kind: 'commit'; isTransactional: boolean } & RecordPlace)
  /** The offset is that of the first record in the batch. */
  | ({ kind: 'write' } & RecordPlace)

type Ports = {
  clock: Clock
  topicNameOf: TopicNameOf
  /** The end of each partition with input. */
  ends: ReadonlyMap<string, number>
  ignore: readonly string[]
}

/** An application that never settles must not fill the memory. */
const EVENTS_MAX = 100_000
/** A broker may answer a fetch early. Some clients notice a signal or a rebalance only then. */
const FETCH_WAIT_MS = 200
/** The default session of the groups whose members name none. It also outlasts the locks of share groups. */
const SESSION_MS = 45_000
const ALL_ACKS = -1

export const nameOf = ({ topic, partition }: Omit<RecordPlace, 'offset'>) => `${topic}-${partition}`

export type Journal = ReturnType<typeof openJournal>

export function openJournal(ports: Ports) {
  const journal = emptyJournal(ports.clock)
  const notes = noting(journal, ports)
  const connections = new WeakSet<object>()

  function watch(asked: Intercepted, node: number): Intercepted {
    const { departure } = asked.caller
    if (departure !== undefined && !connections.has(departure)) {
      connections.add(departure)
      journal.connections++
      if (journal.isStarting) journal.noteActivity('its first request')
      journal.isStarting = false
      departure.whenOver(() => journal.connections--)
    }
    const { name } = asked.handler.api
    const api = placeApis.find((each) => each === name)
    const isPlace = notes.ofRequest(asked)
    const topics = () => topicsOf(fieldsOf(asked.request), ports.topicNameOf)
    const place = api && isPlace ? journal.addPlace(api, node, topics()) : undefined
    journal.current = place
    return {
      ...asked,
      async handle(request) {
        const { maxWaitMs } = fieldsOf(request)
        const isLong = Number(maxWaitMs) > FETCH_WAIT_MS
        const answer = await asked.handle(
          isLong ? { ...request, maxWaitMs: FETCH_WAIT_MS } : request,
        )
        if (place === undefined) return answer
        place.isDone = true
        notes.ofAnswer(name, request, answer)
        return answer
      },
    }
  }

  return Object.assign(journal, { watch })
}

function emptyJournal(clock: Clock) {
  const counts = new Map<PlaceApi, number>()
  let activeAtMs = clock.monotonic()
  const journal = {
    events: [] as Event[],
    places: [] as Place[],
    /** The place of the request that has just arrived, if it is one. */
    current: undefined as Place | undefined,
    connections: 0,
    /** No new connection has come since the latest start. */
    isStarting: false,
    groups: new Set<string>(),
    fetchedTopics: new Set<string>(),
    /** The next offset of each input partition, since the latest start. */
    positions: new Map<string, number>(),
    /** After so long, all sessions and transactions of the application have timed out. */
    timeoutMs: SESSION_MS,
    producer: { hasAllAcks: true, isIdempotent: true, isTransactional: false },
    /** The longest silence before a write, and the longest wait for a commit. */
    gaps: { writeMs: 0, commitMs: 0 },
    lastActivity: 'nothing',
    activities: 0,
    quietMs: () => clock.monotonic() - activeAtMs,
    noteActivity(what: string): void {
      activeAtMs = clock.monotonic()
      journal.lastActivity = what
      journal.activities++
    },
    add(event: Event): void {
      if (journal.events.length < EVENTS_MAX) journal.events.push(event)
    },
    tell(text: string): void {
      journal.add({ kind: 'told', text })
      journal.noteActivity(text)
    },
    addPlace(api: PlaceApi, node: number, topics: string[]): Place {
      const place = { api, nth: (counts.get(api) ?? 0) + 1, node, topics, isDone: false }
      counts.set(api, place.nth)
      if (journal.places.length < EVENTS_MAX) journal.places.push(place)
      return place
    },
  }
  return journal
}

type Named = { name?: string; topic?: string; topicId?: string }

function noting(journal: ReturnType<typeof emptyJournal>, ports: Ports) {
  const { clock, ends, ignore } = ports
  const topicOf = ({ name, topic, topicId = '' }: Named) =>
    name || topic || ports.topicNameOf(topicId) || ''
  const { producer, gaps, positions } = journal
  const furthest = new Map<string, number>()
  const committed = new Map<string, number>()
  /** When the application first got input, or last committed. */
  let uncommittedSinceMs: number | undefined

  function ofProduce({ topicData, acks, transactionalId }: Request<typeof Produce>): boolean {
    const topics = topicData.filter((each) => !ignore.includes(topicOf(each)))
    if (topics.length === 0) return false
    const batches = topics.flatMap((each) => each.partitionData.map(({ records }) => records))
    const isNumbered = (batch: Buffer | null) =>
      batch !== null && holdsHeader(batch, 0) && !isLegacy(batch, 0) && hasProducerId(batch, 0)
    producer.hasAllAcks &&= acks === ALL_ACKS
    producer.isIdempotent &&= batches.every(isNumbered)
    producer.isTransactional ||= transactionalId !== null
    if (journal.places.length > 0) gaps.writeMs = Math.max(gaps.writeMs, journal.quietMs())
    journal.noteActivity(`a write to ${topics.map(topicOf).join(' and ')}`)
    return true
  }

  function ofFetch({ topics }: Request<typeof Fetch>): boolean {
    let getsInput = false
    for (const each of topics) {
      const topic = topicOf(each)
      journal.fetchedTopics.add(topic)
      for (const { partition, fetchOffset: offset } of each.partitions) {
        const name = nameOf({ topic, partition })
        const [end, before] = [ends.get(name), positions.get(name)]
        getsInput ||= offset < (end ?? 0)
        if (end === undefined || offset === before) continue
        const isAgain = offset < (furthest.get(name) ?? 0)
        if (before === undefined || offset < before)
          journal.add({ kind: 'read', topic, partition, offset, isAgain })
        positions.set(name, offset)
        furthest.set(name, Math.max(offset, furthest.get(name) ?? 0))
        journal.noteActivity(`a fetch from ${name}`)
      }
    }
    if (getsInput) uncommittedSinceMs ??= clock.monotonic()
    return getsInput
  }

  const offsetsIn = ({ topics, groupId }: Request<typeof OffsetCommit>) =>
    topics.flatMap((each) =>
      each.partitions.map(({ partitionIndex: partition, committedOffset: offset }) => {
        const at = { topic: topicOf(each), partition, offset }
        return { at, key: `${groupId} ${nameOf(at)}` }
      }),
    )

  function ofCommit(request: Request<typeof OffsetCommit>): boolean {
    if (offsetsIn(request).every(({ at, key }) => at.offset === (committed.get(key) ?? 0)))
      return false
    const nowMs = clock.monotonic()
    gaps.commitMs = Math.max(gaps.commitMs, nowMs - (uncommittedSinceMs ?? nowMs))
    uncommittedSinceMs = nowMs
    journal.noteActivity('a commit of offsets')
    return true
  }

  /** @returns whether a fault can go to this request */
  function ofRequest({ handler, request }: Intercepted): boolean {
    const { name } = handler.api
    const fields = fieldsOf(request)
    if (/Join|Commit|GroupHeartbeat/.test(name))
      for (const group of groupsOf(fields)) journal.groups.add(group)
    const timeoutMs =
      fields['sessionTimeoutMs'] ?? (fields['transactionalId'] && fields['transactionTimeoutMs'])
    if (typeof timeoutMs === 'number') journal.timeoutMs = Math.max(journal.timeoutMs, timeoutMs)
    if (name === 'Produce') return ofProduce(request as Request<typeof Produce>)
    if (name === 'Fetch') return ofFetch(request as Request<typeof Fetch>)
    if (name.endsWith('OffsetCommit')) return ofCommit(request as Request<typeof OffsetCommit>)
    if (name === 'ShareFetch')
      for (const topic of topicsOf(fields, ports.topicNameOf)) journal.fetchedTopics.add(topic)
    const isPlace = name === 'EndTxn' || name === 'ShareAcknowledge'
    if (isPlace || name === 'JoinGroup' || name === 'SyncGroup') journal.noteActivity(name)
    return isPlace
  }

  function ofAnswer(api: string, request: Request<Api>, answer: Answer<Api>): void {
    if (answer === undefined) return
    if (api === 'Produce') {
      for (const each of (answer as Response<typeof Produce>).responses) {
        for (const { index: partition, baseOffset: offset, errorCode } of each.partitionResponses)
          if (errorCode === 0)
            journal.add({ kind: 'write', topic: topicOf(each), partition, offset })
      }
    }
    if (!api.endsWith('OffsetCommit')) return
    const { topics } = answer as Response<typeof OffsetCommit>
    if (topics.some(({ partitions }) => partitions.some(({ errorCode }) => errorCode !== 0))) return
    for (const { at, key } of offsetsIn(request as Request<typeof OffsetCommit>)) {
      if (committed.get(key) === at.offset) continue
      committed.set(key, at.offset)
      journal.add({ kind: 'commit', ...at, isTransactional: api !== 'OffsetCommit' })
    }
  }

  return { ofRequest, ofAnswer }
}
