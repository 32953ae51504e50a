/** Records the fetch positions of consumers: always with an observer, otherwise only after a query. */
import type { CompletedRequest } from '../../../../actors/connection/completed-request.ts'
import type { Fetch } from '../../../../transport/messages/01-fetch.ts'
import type { Request, Response } from '../../../../transport/protocol/api.ts'
import { baseOffset, batches, batchSize, nextOffset } from '../../../../transport/records/batch.ts'
import type { Timer } from '../../../../util/timers.ts'
import { hostOf } from '../../../client/group-members.ts'
import { NAMES_LENGTH_MAX } from '../../history/client-incidents.ts'
import { type MemberHistory, unlessUnreadable } from '../../history/member-history.ts'
import { isOwnClient } from '../../model/console-client.ts'
import type {
  ClientKey,
  FetchFacts,
  GroupQuestions,
  LastDelivery,
  ReadingReport,
} from '../../model/groups.ts'
import { topicPartitionKey } from '../../model/groups.ts'
import type { NodeParts } from '../../sources/node-parts.ts'
import type { Recorder } from '../../sources/observed.ts'
import { groupMembersOf } from './members.ts'

type Position = {
  offset: number
  bytesMax: number
  atMs: number
  /** Each fetch of the session includes it, without naming it. */
  isInSession: boolean
  delivery: (Omit<LastDelivery, 'agoMs'> & { atMs: number }) | null
}

type Connection = ClientKey & {
  atMs: number
  /** Null until it has fetched. */
  fetch: { atMs: number; isReadCommitted: boolean; hasSession: boolean } | null
  /** The last group for which it has sent a heartbeat. */
  group: string | null
  /** By topic id and partition. A topic that is created again has another id. */
  topics: Map<string, Map<number, Position>>
}

type Notes = {
  sinceMs: number
  isComplete: boolean
  /** The one that was silent for longest comes first. */
  connections: Map<string, Connection>
  positions: number
  /** Absent if the notes never end. */
  timer?: Timer | undefined
  stop(): void
}

const NOTED_MS = 60_000
const CONNECTIONS_MAX = 2_000
const POSITIONS_MAX = 50_000
/** The default of connections.max.idle.ms. */
const ENDED_AFTER_MS = 600_000
const SHARING_KEPT_MS = 30_000
const COMPARED_GROUPS_MAX = 50
const READ_COMMITTED = 1

const notedApis = new Set(['Fetch', 'ShareFetch', 'Heartbeat', 'ConsumerGroupHeartbeat'])

/** An observer has a copy of the node's parts, but the same member history. */
const notesOfNodes = new WeakMap<MemberHistory, Notes>()

function dropOldest(notes: Notes, nowMs: number): void {
  for (const [id, { topics, atMs }] of notes.connections) {
    if (nowMs - atMs < ENDED_AFTER_MS) notes.isComplete = false
    for (const { size } of topics.values()) notes.positions -= size
    notes.connections.delete(id)
    return
  }
}

function connectionOf(notes: Notes, { caller }: CompletedRequest, atMs: number): Connection {
  const { connections } = notes
  const connection = connections.get(caller.connectionId) ?? {
    clientId: caller.clientId ?? '',
    host: hostOf(caller.clientAddress),
    atMs,
    fetch: null,
    group: null,
    topics: new Map(),
  }
  connection.atMs = atMs
  connections.delete(caller.connectionId)
  connections.set(caller.connectionId, connection)
  const isFull = connections.size > CONNECTIONS_MAX || notes.positions >= POSITIONS_MAX
  if (isFull && connections.size > 1) dropOldest(notes, atMs)
  return connection
}

function positionOf(notes: Notes, { topics }: Connection, topicId: string, partition: number) {
  const known = topics.get(topicId)?.get(partition)
  if (known !== undefined || notes.positions >= POSITIONS_MAX) return known
  const position: Position = {
    offset: -1,
    bytesMax: Number.POSITIVE_INFINITY,
    atMs: 0,
    isInSession: true,
    delivery: null,
  }
  topics.set(topicId, (topics.get(topicId) ?? new Map()).set(partition, position))
  notes.positions++
  return position
}

function noteDelivery(position: Position, records: Buffer, atMs: number): void {
  let last: number | undefined
  for (const at of batches(records)) last = at
  if (last === undefined) return
  // The session has begun before these notes.
  if (position.offset < 0) position.offset = baseOffset(records, 0)
  const { offset: from, bytesMax, delivery: before } = position
  const firstBytes = batchSize(records, 0)
  position.delivery = {
    from,
    to: nextOffset(records, last),
    atMs,
    times: before?.from === from ? before.times + 1 : 1,
    oversizedBytes: firstBytes > bytesMax ? firstBytes : null,
  }
}

function noteFetch(
  { loader }: NodeParts,
  notes: Notes,
  connection: Connection,
  served: CompletedRequest,
) {
  const request = served.request as Request<typeof Fetch>
  const { responses = [], sessionId = 0 } = (served.response as Response<typeof Fetch>) ?? {}
  const { atMs, topics } = connection
  const hasSession = sessionId !== 0
  const isReadCommitted = request.isolationLevel === READ_COMMITTED
  const image = loader.image()
  const idOf = ({ topic, topicId }: { topic: string; topicId: string }) =>
    (topic ? image.topicByName(topic) : image.topicById(topicId))?.id
  function leaveSession(position: Position | undefined): void {
    if (position?.isInSession) Object.assign(position, { isInSession: false, atMs })
  }

  if (connection.fetch?.hasSession && request.sessionEpoch <= 0)
    for (const positions of topics.values()) positions.forEach(leaveSession)
  connection.fetch = { atMs, isReadCommitted, hasSession }
  for (const each of request.forgottenTopicsData)
    for (const partition of each.partitions)
      leaveSession(topics.get(idOf(each) ?? '')?.get(partition))
  for (const each of request.topics) {
    const topicId = idOf(each)
    if (topicId === undefined) continue
    for (const { partition, fetchOffset, partitionMaxBytes } of each.partitions) {
      const position = positionOf(notes, connection, topicId, partition)
      if (position === undefined) return
      position.offset = fetchOffset
      position.bytesMax = Math.min(partitionMaxBytes, request.maxBytes)
      position.atMs = atMs
      position.isInSession = hasSession
    }
  }
  for (const each of responses) {
    for (const { partitionIndex, records } of each.partitions) {
      if (!records?.length) continue
      const position = positionOf(notes, connection, idOf(each) ?? '', partitionIndex)
      if (position !== undefined) noteDelivery(position, records, atMs)
    }
  }
}

function beginNotes(parts: NodeParts): Notes {
  const { clock, served, journal } = parts
  const stop = served.listen((seen) => {
    const { api, caller } = seen
    if (!notedApis.has(api.name) || isOwnClient(caller.clientId)) return
    const { groupId = '' }: { groupId?: string | null } = seen.request
    if ((caller.clientId?.length ?? 0) + (groupId?.length ?? 0) > NAMES_LENGTH_MAX) return
    const connection = connectionOf(notes, seen, clock.now())
    const { atMs } = connection
    if (api.name === 'Fetch') noteFetch(parts, notes, connection, seen)
    else if (api.name !== 'ShareFetch') connection.group = groupId
    else connection.fetch = { atMs, isReadCommitted: false, hasSession: true }
  })
  const isComplete = parts.listeners().length === 0
  const notes: Notes = {
    sinceMs: clock.now(),
    isComplete,
    connections: new Map(),
    positions: 0,
    stop() {
      stop()
      notesOfNodes.delete(journal)
    },
  }
  notesOfNodes.set(journal, notes)
  return notes
}

export const recordFetches: Recorder = (observed) => {
  const notes = notesOfNodes.get(observed.journal) ?? beginNotes(observed)
  if (notes.timer !== undefined) observed.clock.clearTimeout(notes.timer)
  notes.timer = undefined
  return notes.stop
}

/** Recording that starts here stops by itself, unless this is called again soon. */
function notesOf(parts: NodeParts): Notes {
  const { clock, journal } = parts
  const known = notesOfNodes.get(journal)
  if (known?.timer !== undefined) clock.clearTimeout(known.timer)
  else if (known !== undefined) return known
  const notes = known ?? beginNotes(parts)
  notes.timer = clock.setTimeout(notes.stop, NOTED_MS)
  return notes
}

const clientKey = ({ clientId, host }: ClientKey): string => `${host} ${clientId}`

/** These groups have sent their heartbeats to this broker, so it knows their subscriptions. */
function mayRead({ broker }: NodeParts, groups: string[], topics: string[]): boolean {
  if (broker === undefined || groups.length > COMPARED_GROUPS_MAX) return groups.length > 0
  const { host } = broker
  const wanted = new Set(topics)
  return groups.some((groupId) => {
    const group = unlessUnreadable(() => host.groups.shardFor(groupId))?.groups.get(groupId)
    if (group === undefined || group.members.size === 0) return true
    return groupMembersOf(host, group).members.some((one) =>
      one.topics.some((it) => wanted.has(it)),
    )
  })
}

/** The fetches of the group's clients, as far as they concern its partitions. */
export function fetchesOf(
  parts: NodeParts,
  input: GroupQuestions['groupReading']['input'],
): Omit<ReadingReport, 'partitions'> {
  const { sinceMs, isComplete, connections } = notesOf(parts)
  const [nowMs, image] = [parts.clock.now(), parts.loader.image()]
  const since = (atMs: number) => Math.max(0, nowMs - atMs)
  const aged = <T extends { atMs: number }>({ atMs, ...rest }: T) => ({
    ...rest,
    agoMs: since(atMs),
  })
  const clients = new Set(input.clients.map(clientKey))
  const wanted = new Set(input.partitions.map(topicPartitionKey))
  const own = [...connections.values()].filter((one) => clients.has(clientKey(one)))
  const fetches = own.flatMap(({ clientId, host, fetch, topics }): FetchFacts | [] => {
    if (fetch === null) return []
    const positions = [...topics].flatMap(([topicId, ofTopic]) => {
      const topic = image.topicById(topicId)?.name ?? ''
      return [...ofTopic]
        .filter(([partition]) => wanted.has(topicPartitionKey({ topic, partition })))
        .map(([partition, { offset, atMs, isInSession, delivery }]) => ({
          topic,
          partition,
          offset,
          agoMs: since(isInSession ? fetch.atMs : atMs),
          delivery: delivery && aged(delivery),
        }))
    })
    return { clientId, host, positions, ...aged(fetch) }
  })
  const others = own.flatMap(({ group, atMs }) =>
    group !== null && group !== input.group && since(atMs) < SHARING_KEPT_MS ? group : [],
  )
  const sharesClientId = mayRead(parts, [...new Set(others)], input.topics)
  return { fetches, nowMs, notedMs: since(sinceMs), isComplete, sharesClientId }
}
