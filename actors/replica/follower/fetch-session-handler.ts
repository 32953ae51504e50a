/**
 * The follower's side of a fetch session with one leader. An incremental fetch names only the partitions
 * that changed, and those to forget.
 *
 * Source: KIP-227, Kafka's FetchSessionHandler. A lost response starts a new session. The follower can send
 *         a new fetch while the leader still delays the previous fetch. It must use both responses, because
 *         the leader does not repeat their content.
 */

import type { Fetch } from '../../../transport/messages/01-fetch.ts'
import type { Request, Response } from '../../../transport/protocol/api.ts'
import { LONG_MAX, ZERO_UUID } from '../../../transport/protocol/schema.ts'
import { invariant } from '../../../util/invariant.ts'
import type { FailureStreak } from '../../../util/warnings.ts'
import type { Log } from '../../ports/partition-log.ts'
import { INITIAL_EPOCH, nextEpoch } from '../fetch/fetch-session.ts'
import type { PortsOf } from '../state/ports.ts'
import { type FetchSession, isSynced, type Replica } from '../state/replica.ts'

export type FetchRequest = Request<typeof Fetch>
export type FetchResponse = Response<typeof Fetch>
type FetchedTopic = FetchRequest['topics'][number]

/**
 * One followed partition (Kafka's PartitionFetchState). Fetches are numbered, and a fetch's number
 * is called its round.
 */
export type FetchState = {
  readonly replica: Replica
  readonly leaderEpoch: number
  /** The fetch offset in the last request; -1 if the partition is not in the leader's session yet. */
  sentOffset: number
  /** The log start in the last request. */
  sentStart: number
  /**
   * `namedIn` is the number of the first fetch that named the partition, and `sentIn` is the number of the
   * latest. Responses to fetches before `namedIn` are ignored.
   */
  namedIn: number
  sentIn: number
  /** The leader's errors for this partition since it last accepted a fetch. */
  errors?: FailureStreak | undefined
  /** The partition's position in a full fetch. The lowest value comes first. */
  order: number
  failures: number
  /**
   * True if the log rejected the records of the last response. The retry accepts a gap in the offsets,
   * because a gap that appears twice really is in the leader's log.
   */
  isRejected: boolean
  /** The pending sync of this partition waits for a slow disk. */
  isSyncSlow: boolean
}

export const notNamed = {
  sentOffset: -1,
  sentStart: 0,
  namedIn: Number.POSITIVE_INFINITY,
  sentIn: 0,
  isSyncSlow: false,
}

/**
 * Whether the replica may be behind its leader. Its lag is unknown while the partition is not in
 * the leader's session.
 */
export const mayLag = ({ replica, sentOffset }: FetchState): boolean =>
  sentOffset < 0 || replica.fetchLag > 0

type Ports = PortsOf<'nodeId' | 'brokerEpoch'> & {
  settings: { waitMsMax: number; minBytes: number }
}

/** Builds the requests, and passes the responses that are still valid to `deliver`. */
export function createSessionHandler(
  { nodeId, brokerEpoch, settings }: Ports,
  partitions: SessionPartitions,
  deliver: (round: number, response: FetchResponse) => void,
) {
  /**
   * The session with the leader. While `isOpen` is false, the next fetch closes the session `id`, and
   * starts a new one.
   */
  let session = { id: 0, epoch: INITIAL_EPOCH, isOpen: false }
  /** The latest round whose response was used. */
  let lastUsedRound = 0
  /** The leader's session cache is full, so every fetch names all partitions. */
  let hasNoSlot = false

  function restart() {
    session = { id: session.id, epoch: INITIAL_EPOCH, isOpen: false }
    partitions.nameAll()
  }

  function use(round: number, response: FetchResponse): void {
    invariant(round > lastUsedRound, 'N1: responses are used in the order of their fetches')
    lastUsedRound = round
    deliver(round, response)
  }

  /**
   * Whether the leader may delay the next fetch until it has new records. False while the session is not open yet, or
   * while a partition is new or lags. A delay would hold back a new partition's error. And the fetcher may send a
   * second fetch while the first can be delayed, so a lagging partition could get the same records twice.
   */
  function mayWait(): boolean {
    if (!session.isOpen && !hasNoSlot) return false
    for (const state of partitions.named(false)) {
      if (session.isOpen ? mayLag(state) : state.sentOffset < 0) return false
    }
    return true
  }

  /** @param isSyncing - the next fetch must report the end of a sync, so the leader must not delay this one */
  function build(round: number, maxBytes: number, isSyncing = false): FetchRequest {
    const { waitMsMax, minBytes } = settings
    const maxWaitMs = !isSyncing && mayWait() ? waitMsMax : 0
    const topics = partitions.toFetch(!session.isOpen, round)
    const forgottenTopicsData = partitions.toForget()
    const { id: sessionId, epoch: sessionEpoch } = session
    session.epoch = nextEpoch(sessionEpoch)
    return {
      clusterId: null,
      replicaId: -1,
      replicaState: { replicaId: nodeId, replicaEpoch: brokerEpoch() },
      maxWaitMs,
      minBytes,
      maxBytes,
      isolationLevel: 0,
      sessionId,
      sessionEpoch,
      topics,
      forgottenTopicsData,
      rackId: '',
    }
  }

  /** Handles a successful response to the latest fetch. */
  function handleResponse(round: number, request: FetchRequest, response: FetchResponse): void {
    if (request.sessionEpoch === INITIAL_EPOCH) {
      hasNoSlot = response.sessionId === 0
      session = { id: response.sessionId, epoch: INITIAL_EPOCH + 1, isOpen: !hasNoSlot }
    }
    // The leader's session cache is full, or it has closed a session without partitions.
    if (response.sessionId === 0) restart()
    use(round, response)
  }

  /**
   * Handles the response to a fetch that is no longer the latest. If that response is lost or out of
   * order, start a new session, because the leader does not repeat its content.
   */
  function handleOvertaken(round: number, request: FetchRequest, response?: FetchResponse) {
    if (!session.isOpen || session.id !== request.sessionId) return
    if (response?.errorCode === 0 && response.responses.length === 0) return
    if (response?.errorCode === 0 && round > lastUsedRound) use(round, response)
    else restart()
  }

  /** Whether the leader's session has received this follower's latest fetch. */
  const isInStepWith = ({ id, epoch }: FetchSession): boolean =>
    session.isOpen && session.id === id && session.epoch === epoch

  return {
    build,
    handleResponse,
    handleOvertaken,
    restart,
    isInStepWith,
    isOpen: () => session.isOpen,
  }
}

export type SessionPartitions = ReturnType<typeof createSessionPartitions>

/** @param joined - called when a partition is added, so that a fetch is sent */
export function createSessionPartitions(partitionBytesMax: number, joined: () => void) {
  const followed = new Map<Replica, FetchState>()
  /** Each fetch starts a new Set: clearing a long-lived one leaves garbage in V8's old generation. */
  let changed = new Set<FetchState>()
  /** Partitions to remove from the leader's session. */
  const forgotten = new Map<string, FetchRequest['forgottenTopicsData'][number]>()
  let nextOrder = 0
  const inOrder = () => [...followed.values()].sort((a, b) => a.order - b.order)

  /** @param isFull - the fetch starts a session, so it must name all partitions (M7) */
  const named = (isFull: boolean): Iterable<FetchState> => (isFull ? inOrder() : changed)

  function join(state: FetchState): void {
    if (state.replica.removed) return
    state.order = nextOrder++
    followed.set(state.replica, state)
    changed.add(state)
    joined()
  }

  function remove(replica: Replica): void {
    const state = followed.get(replica)
    if (state === undefined) return
    followed.delete(replica)
    changed.delete(state)
    if (state.sentOffset >= 0) {
      const { topicId, partition: index } = replica
      forgotten.set(partitionKey(replica), { topic: '', topicId, partitions: [index] })
    }
  }

  return {
    named,
    join,
    remove,
    get: (replica: Replica): FetchState | undefined => followed.get(replica),
    size: () => followed.size,
    clear: () => followed.clear(),
    hasNothingToSend: (isFull: boolean): boolean =>
      followed.size === 0 && (isFull || forgotten.size === 0),

    /**
     * Adds the partition to the next fetch, with its new log end. The partition also moves to the end of the
     * order for full fetches. The leader fills its response in that order, so busy partitions would otherwise
     * starve the others.
     */
    nameNext(state: FetchState): void {
      const { replica } = state
      if (followed.get(replica) !== state) return
      changed.add(state)
      state.order = nextOrder++
    },

    /** Call this before a fetch that starts a new session. That fetch must list all partitions. */
    nameAll(): void {
      forgotten.clear()
      for (const state of inOrder()) changed.add(state)
    },

    /** Returns the partitions for a fetch, and records the round in their states. */
    toFetch(isFull: boolean, round: number): FetchRequest['topics'] {
      const topics = new Map<string, FetchedTopic>()
      for (const state of named(isFull)) {
        const { replica } = state
        if (replica.log === undefined) continue
        if (forgotten.size > 0) forgotten.delete(partitionKey(replica))
        recordSent(state, replica.log, round)
        const { partitions } = topicIn(topics, replica.topicId)
        partitions.push(fetchOf(state, replica.log, partitionBytesMax))
      }
      changed = new Set()
      return [...topics.values()]
    },

    /** Returns the next fetch position of one partition, for a direct call from a leader in this process. */
    nameNow(state: FetchState, own: Log, round: number) {
      changed.delete(state)
      state.order = nextOrder++
      recordSent(state, own, round)
      return fetchOf(state, own, partitionBytesMax)
    },

    /** Returns the partitions that the leader's session must forget. Call this after `toFetch`. */
    toForget(): FetchRequest['forgottenTopicsData'] {
      if (forgotten.size === 0) return []
      const all = [...forgotten.values()]
      forgotten.clear()
      return all
    },
  }
}

function recordSent(state: FetchState, own: Log, round: number): void {
  state.sentOffset = own.endOffset()
  state.sentStart = own.storedStartOffset()
  state.sentIn = round
  state.namedIn = Math.min(state.namedIn, round)
}

const fetchOf = (state: FetchState, own: Log, partitionMaxBytes: number) => ({
  partition: state.replica.partition,
  currentLeaderEpoch: state.leaderEpoch,
  fetchOffset: state.sentOffset,
  lastFetchedEpoch: own.latestEpoch() ?? -1,
  logStartOffset: state.sentStart,
  partitionMaxBytes,
  replicaDirectoryId: ZERO_UUID,
  highWatermark: highWatermarkToSend(state.replica, own),
  syncedOffset: syncedOffsetToSend(own),
  isSyncSlow: state.isSyncSlow,
})

/** `LONG_MAX` omits the field. */
const syncedOffsetToSend = (own: Log): number => (isSynced(own) ? LONG_MAX : own.syncedEnd())

const partitionKey = ({ topicId, partition }: Replica): string => `${topicId} ${partition}`

function topicIn(topics: Map<string, FetchedTopic>, topicId: string): FetchedTopic {
  let topic = topics.get(topicId)
  if (topic === undefined) {
    topic = { topic: '', topicId, partitions: [] }
    topics.set(topicId, topic)
  }
  return topic
}

/**
 * The high watermark to send in a fetch. The leader needs it only if the follower has uncommitted records,
 * and its log ends in an earlier leader epoch (see `cannotCompare`). Otherwise this returns `LONG_MAX`,
 * which omits the field.
 */
const highWatermarkToSend = ({ highWatermark, context }: Replica, own: Log): number =>
  highWatermark < own.endOffset() && own.latestEpoch() !== context.leaderEpoch
    ? highWatermark
    : LONG_MAX
