/**
 * The fetch sessions of a broker: which partitions a client fetches, what it has received, and which
 * partitions have changed. A response omits the unchanged partitions.
 *
 * Source: KIP-227, Kafka's FetchSessionCache. If the cache is full
 *         (max.incremental.fetch.session.cache.slots), a client fetches without a session. Appends and new
 *         high watermarks add entries to the session's `dirty` set. The cost of a fetch therefore depends
 *         on the partitions that changed, not on the size of the session.
 */

import { KafkaError } from '../../../transport/protocol/errors.ts'
import { invariant } from '../../../util/invariant.ts'
import type { PortsOf } from '../state/ports.ts'
import type { ReaderKind } from '../state/readable.ts'
import {
  type FetchEntry,
  type FetchPartition,
  type FetchSession,
  unwatchReplica,
} from '../state/replica.ts'

/** The part of a Fetch request that concerns its session. */
export type SessionRequest = {
  sessionId: number
  sessionEpoch: number
  replicaId: number
  replicaEpoch: number
  reads: ReaderKind
  usesTopicIds: boolean
  partitions: FetchPartition[]
  forgotten: { topic: string; topicId: string; partitions: number[] }[]
}

const FINAL_EPOCH = -1
/** The session epoch of a full fetch that starts a new session. */
export const INITIAL_EPOCH = 0
const INT32_MAX = 0x7fff_ffff
const EVICTION_MS = 120_000

export const nextEpoch = (epoch: number) => (epoch === INT32_MAX ? 1 : epoch + 1)

type Ports = PortsOf<'clock' | 'random' | 'config'>

export type FetchSessions = ReturnType<typeof createFetchSessions>

export function createFetchSessions(ports: Ports) {
  const cache = createSessionCache(ports)
  /** For each follower, the session that last reported its progress. */
  const reporters = new Map<number, FetchSession>()

  function begin(request: SessionRequest, wantsSession: boolean, nowMs: number): FetchSession {
    const session = cache.open(request, wantsSession, nowMs)
    if (session.replicaId >= 0) setReporter(session)
    for (const requested of request.partitions) updatePartition(session, requested)
    return session
  }

  function setReporter(session: FetchSession): void {
    const former = reporters.get(session.replicaId)
    if (former !== undefined) former.isOvertaken = true
    session.isOvertaken = false
    reporters.set(session.replicaId, session)
  }

  function resume(request: SessionRequest, nowMs: number): FetchSession {
    const session = cache.get(request.sessionId)
    checkIncremental(request, session)
    invariant(session.id !== 0, 'only a cached session is resumed')
    session.reads = request.reads
    session.epoch = nextEpoch(session.epoch)
    const isOvertaken = hasReportedElsewhere(session)
    if (isOvertaken || session.replicaEpoch !== request.replicaEpoch) {
      // The leader's view of this follower may be stale: the follower has a new broker epoch, or an old fetch
      // has arrived late. Mark all partitions as dirty, so that their offsets are recorded again (N1).
      session.replicaEpoch = request.replicaEpoch
      if (isOvertaken) setReporter(session)
      for (const partitions of session.entries.values()) {
        for (const entry of partitions.values()) session.dirty.add(entry)
      }
    }
    cache.touch(session, nowMs)
    for (const requested of request.partitions) updatePartition(session, requested)
    for (const { topic, topicId, partitions } of request.forgotten) {
      for (const partition of partitions) forget(session, topicId, topic, partition)
    }
    return session
  }

  return {
    /**
     * Finds or creates the session of a Fetch request, and applies the changes in the request.
     * `isFull` means that the request names all partitions that the client wants.
     *
     * @throws KafkaError with a session error, for the top-level error code of the response
     */
    of(request: SessionRequest): { session: FetchSession; isFull: boolean } {
      const nowMs = ports.clock.monotonic()
      const { sessionId, sessionEpoch } = request
      const isFull = sessionEpoch === FINAL_EPOCH || sessionEpoch === INITIAL_EPOCH
      if (!isFull) return { session: resume(request, nowMs), isFull }
      const former = sessionId === 0 ? undefined : cache.get(sessionId)
      if (former !== undefined && former.replicaId === request.replicaId) cache.close(former)
      return { session: begin(request, sessionEpoch === INITIAL_EPOCH, nowMs), isFull }
    },
    /**
     * Call this after each response. It closes the session if the session is not cached, or if an
     * incremental fetch has left it empty. A consumer's new session stops watching its partitions until its
     * next fetch, because many consumers never use their session again.
     *
     * @returns the session id for the response
     */
    release(session: FetchSession, isFull: boolean): number {
      const isUnused = session.size === 0 && !isFull
      if (session.id === 0 || isUnused) cache.close(session)
      else if (isFull && session.replicaId < 0) stopWatching(session)
      return isUnused ? 0 : session.id
    },
    /**
     * Undoes the reading of a response that is not sent, because the client is above its quota.
     *
     * @param read - the entries that were read, in their former order
     * @returns the session id for the response
     */
    restore(session: FetchSession, read: readonly FetchEntry[], isFull: boolean): number {
      if (isFull) {
        cache.close(session)
        return 0
      }
      for (const entry of read) Object.assign(entry, nothingSent)
      session.dirty = new Set([...read, ...session.dirty])
      return session.id
    },
    closeAll(): void {
      for (const session of cache.all()) cache.close(session)
      reporters.clear()
    },
  }
}

/** Decides which sessions are cached, and which are evicted. */
function createSessionCache({ random, config }: Ports) {
  /** The least recently used session comes first. The order is exact only to the second. */
  const cache = new Map<number, FetchSession>()

  function newId(): number {
    for (;;) {
      const id = 1 + random.below(INT32_MAX - 1)
      if (!cache.has(id)) return id
    }
  }

  function close(session: FetchSession) {
    cache.delete(session.id)
    for (const partitions of session.entries.values()) {
      for (const entry of partitions.values()) detach(entry)
    }
    session.entries.clear()
    session.dirty.clear()
    session.delayed?.giveUp()
  }

  /**
   * Evicts sessions that have been idle for a long time, even if the cache is not full. If the cache is still
   * full, a follower's session replaces a consumer's session.
   */
  function evict(isFollower: boolean, nowMs: number): boolean {
    for (const session of cache.values()) {
      if (nowMs - session.lastFetchMs <= EVICTION_MS) break
      if (session.delayed === undefined) close(session)
    }
    if (cache.size < config.int('max.incremental.fetch.session.cache.slots')) return true
    if (!isFollower) return false
    for (const session of cache.values()) {
      if (session.replicaId >= 0) continue
      close(session)
      return true
    }
    return false
  }

  function touch(session: FetchSession, nowMs: number) {
    // Move the session to the end of the cache at most once a second, because each move leaves
    // garbage in V8's old generation.
    if (secondOf(nowMs) !== secondOf(session.lastFetchMs)) {
      cache.delete(session.id)
      cache.set(session.id, session)
    }
    session.lastFetchMs = nowMs
  }

  /** If the client wants no session, or the cache is full, the session serves only one request. */
  function open(request: SessionRequest, isWanted: boolean, nowMs: number): FetchSession {
    const isCached = isWanted && evict(request.replicaId >= 0, nowMs)
    const session = newSession(isCached ? newId() : 0, request, nowMs)
    if (isCached) cache.set(session.id, session)
    return session
  }

  return { open, touch, close, get: (id: number) => cache.get(id), all: () => [...cache.values()] }
}

const newSession = (id: number, request: SessionRequest, nowMs: number): FetchSession => ({
  id,
  epoch: 1,
  replicaId: request.replicaId,
  replicaEpoch: request.replicaEpoch,
  reads: request.reads,
  usesTopicIds: request.usesTopicIds,
  isOvertaken: false,
  entries: new Map(),
  dirty: new Set(),
  delayed: undefined,
  lastFetchMs: nowMs,
  sentBytes: 0,
  size: 0,
})

function checkIncremental(request: SessionRequest, session?: FetchSession): asserts session {
  const { sessionId, sessionEpoch } = request
  if (session === undefined || session.replicaId !== request.replicaId) {
    throw new KafkaError('FETCH_SESSION_ID_NOT_FOUND', `fetch session ${sessionId} was not found`)
  }
  if (session.epoch !== sessionEpoch) {
    throw new KafkaError(
      'INVALID_FETCH_SESSION_EPOCH',
      `fetch session ${sessionId} is at epoch ${session.epoch}, not ${sessionEpoch}`,
    )
  }
  if (session.usesTopicIds !== request.usesTopicIds) {
    throw new KafkaError(
      'FETCH_SESSION_TOPIC_ID_ERROR',
      `fetch session ${sessionId} must name topics as in its first request`,
    )
  }
}

const hasReportedElsewhere = (session: FetchSession): boolean => session.isOvertaken

/**
 * Stops all entries from watching their replicas. It marks them as dirty, so that the next fetch misses no
 * change.
 */
function stopWatching({ entries, dirty }: FetchSession): void {
  for (const partitions of entries.values()) {
    for (const entry of partitions.values()) {
      dirty.add(entry)
      unwatchReplica(entry)
    }
  }
}

const secondOf = (ms: number): number => Math.floor(ms / 1000)

const nothingSent = { sentHighWatermark: -2, sentLogStartOffset: -2 }

function updatePartition(session: FetchSession, requested: FetchPartition): void {
  const key = session.usesTopicIds ? requested.topicId : requested.topic
  let partitions = session.entries.get(key)
  if (partitions === undefined) {
    partitions = new Map()
    session.entries.set(key, partitions)
  }
  let entry = partitions.get(requested.partition)
  if (entry === undefined) {
    entry = {
      session,
      replica: undefined,
      isWatching: false,
      watchIndex: 0,
      sentHighWatermark: -2,
      sentLogStartOffset: -2,
      ...requested,
    }
    partitions.set(requested.partition, entry)
    session.size++
  } else {
    // Send the high watermark and the log start again in a new leader epoch. The follower may have
    // ignored the values that were sent for the old epoch.
    if (entry.currentLeaderEpoch !== requested.currentLeaderEpoch) Object.assign(entry, nothingSent)
    entry.fetchOffset = requested.fetchOffset
    entry.currentLeaderEpoch = requested.currentLeaderEpoch
    entry.lastFetchedEpoch = requested.lastFetchedEpoch
    entry.logStartOffset = requested.logStartOffset
    entry.highWatermark = requested.highWatermark
    entry.syncedOffset = requested.syncedOffset
    entry.isSyncSlow = requested.isSyncSlow
    entry.partitionMaxBytes = requested.partitionMaxBytes
  }
  session.dirty.add(entry)
}

function forget(session: FetchSession, topicId: string, topic: string, partition: number): void {
  const key = session.usesTopicIds ? topicId : topic
  const partitions = session.entries.get(key)
  const entry = partitions?.get(partition)
  if (partitions === undefined || entry === undefined) return
  partitions.delete(partition)
  if (partitions.size === 0) session.entries.delete(key)
  session.dirty.delete(entry)
  invariant(session.size > 0, 'a session counts each of its entries')
  session.size--
  detach(entry)
}

function detach(entry: FetchEntry): void {
  unwatchReplica(entry)
  entry.replica = undefined
}
