/**
 * The state of one replica, which is a partition that this broker leads or follows (Kafka's Partition),
 * and of the requests that wait for it.
 *
 * There are many replicas, so lists that most of them never need are created on first use.
 */

import type { StateValue } from 'xstate'
import type { FetchWaitState } from '../../../machines/fetch-wait.ts'
import {
  type replica as chart,
  maximalIsr,
  type ReplicaContext,
} from '../../../machines/replica.ts'
import { invariant } from '../../../util/invariant.ts'
import type { HostedActor } from '../../hosting/host-chart.ts'
import type { Log, TopicPartition } from '../../ports/partition-log.ts'
import type { Follower } from './isr.ts'
import { type ReaderKind, replicaLastStableOffset } from './readable.ts'
import type { PartitionView } from './types.ts'

export type ReplicaRole = 'assigned' | 'offline' | 'follower' | 'leader'

/**
 * One partition of a delayed produce, or a coordinator's write. `done(true)` is called once the high
 * watermark reaches `offset`, the exclusive end of the append. `done(false)` is called if the
 * leadership ends first.
 */
export type CommitWaiter = {
  readonly offset: number
  /** Set when the client no longer waits. The entry is removed later. */
  gone: boolean
  done(committed: boolean): void
}

/** One partition in a Fetch request. */
export type FetchPartition = {
  topic: string
  topicId: string
  partition: number
  fetchOffset: number
  /** -1 if the client does not send it. */
  currentLeaderEpoch: number
  lastFetchedEpoch: number
  logStartOffset: number
  /** The follower's own high watermark. It is the largest possible offset if the fetch has none. */
  highWatermark: number
  /** The follower has not yet synced its records from this offset on. The largest possible offset if it has, or need not. */
  syncedOffset: number
  /** The follower's disk has kept that sync waiting for `SLOW_SYNC_MS`. */
  isSyncSlow: boolean
  partitionMaxBytes: number
}

/**
 * One partition in a fetch session (Kafka's CachedPartition), with the values of the last request that named it.
 * Between two fetches, the entry either watches its replica for changes, or is already marked as changed in
 * `session.dirty`. So the next fetch misses no change.
 */
export type FetchEntry = FetchPartition & {
  readonly session: FetchSession
  /** The replica, once it has been looked up. Look it up again if it is `removed`. */
  replica: Replica | undefined
  /** Whether the entry is in the replica's `replicaFetches` or `consumerFetches`. */
  isWatching: boolean
  /** The position of a consumer's entry in `consumerFetches`, while it watches. */
  watchIndex: number
  /**
   * The high watermark and the log start in the last response; -2 if none was sent. A response need
   * not repeat unchanged values.
   */
  sentHighWatermark: number
  sentLogStartOffset: number
  /**
   * The bytes of records that the follower last got for this partition; 0 if the replica was
   * throttled.
   */
  sentBytes?: number
  /** The records at this offset were brought into the page cache. */
  prefetchedOffset?: number
}

/** A fetch that waits for records (Kafka's DelayedFetch). `machines/fetch-wait.ts` has its states. */
export type DelayedFetch = {
  state: FetchWaitState
  /**
   * Completes the fetch if there are enough records now.
   *
   * @param changed - the entries that may have new records
   * @param isUrgent - the role, leader epoch or log start of their replica has changed, so the fetch must stop
   *   gathering records
   */
  tryComplete(changed: Iterable<FetchEntry>, isUrgent?: boolean): void
  /**
   * Passes the new records of an entry to a follower in this process. The fetch stays delayed.
   *
   * @param grown - the number of partitions that were appended to together with this one, including it
   * @returns false if the follower needs an ordinary response
   */
  passDirectly(entry: FetchEntry, grown: number): boolean
  /** Called when a cold read for this session has brought its records into the page cache. */
  prefetched(): void
  /** Called when the client no longer waits for the response. */
  giveUp(): void
}

/**
 * A fetch session (KIP-227). A fetch that asks for no session gets a temporary one, for that request only.
 *
 * - `dirty` is a subset of `entries`, and `size` is the number of entries.
 * - At most one fetch is `delayed`. If another fetch of the session arrives, the delayed one completes without records.
 */
export type FetchSession = {
  /** 0 if the session exists for one request only. */
  readonly id: number
  /** The epoch that the next incremental fetch must have. */
  epoch: number
  /** -1 for a consumer. */
  readonly replicaId: number
  /** The follower's broker epoch (KIP-903); -1 if it sends none. */
  replicaEpoch: number
  reads: ReaderKind
  readonly usesTopicIds: boolean
  /** True if the follower has opened a newer session, so that this one is stale. */
  isOvertaken: boolean
  isPrefetching?: boolean
  /** By topic id or name, as `usesTopicIds` says, and then by partition. */
  readonly entries: Map<string, Map<number, FetchEntry>>
  /** Entries whose partitions may have changed, the longest waiting first. A fetch reads only these. */
  dirty: Set<FetchEntry>
  delayed: DelayedFetch | undefined
  lastFetchMs: number
  /**
   * The total bytes of records that the follower got in this session, except for throttled
   * replicas.
   */
  sentBytes: number
  size: number
}

type ShareReader = { readonly waiting: ReadonlySet<unknown>; wake(): void }

/**
 * A replica on this broker. While it has a log:
 *
 * - `highWatermark` <= the log end offset (P15). On a leader it never decreases (P5); on a follower it may.
 * - `maximalIsr` contains `context.isr`, and also the followers that are proposed to join it (P8).
 * - On a leader, `epochStart` <= the log end offset, and the log is never truncated.
 */
export type Replica = TopicPartition & {
  readonly topicId: string
  /** undefined if the log directory failed, or the replica's recovery has not ended. */
  log: Log | undefined
  /** The log contains a higher leader epoch than the partition's current one, so the leader rejects appends (P14). */
  isLogAhead: boolean
  /** Only `charts.ts` writes this field and the next three. It copies them from the chart. */
  role: ReplicaRole
  context: ReplicaContext
  maximalIsr: readonly number[]
  value: StateValue
  /** Exists only while a timer of the chart runs or an event is being handled. */
  actor: HostedActor<typeof chart> | undefined
  /** The number of nested events that are being handled. */
  depth: number
  replicas: readonly number[]
  /** The other assigned replicas if this broker leads; otherwise empty. */
  followers: readonly Follower[]
  /** The followers in the open proposal to expand the ISR, with their broker epochs at that time (P10). */
  joining: readonly { id: number; brokerEpoch: number }[]
  /** Exclusive: the records before it are committed. -1 if the replica was loaded without a log. */
  highWatermark: number
  /**
   * True if the replica started outside the ISR, until a leader confirms its high watermark. The
   * checkpointed value can be too high, if the log was truncated after the checkpoint.
   */
  isHighWatermarkInDoubt: boolean
  /** How far this follower's log ended below the leader's high watermark after its last fetch. */
  fetchLag: number
  /** This leader has told consumers to fetch from a follower (KIP-392). */
  isReadAtFollowers: boolean
  /** The log end offset when this replica became leader. A follower must reach it to join the ISR. */
  epochStart: number
  /** The topic's min.insync.replicas, but at most the number of replicas. */
  minIsr: number
  /** The delayed produce requests (Kafka's purgatory), ordered by offset. Only a leader has any. */
  commitWaiters: CommitWaiter[]
  /** The delayed DeleteRecords requests. They are called whenever a follower reports its log start. */
  startWaiters: ReadonlySet<() => void>
  /** The fetch entries of followers, which watch for an append. */
  replicaFetches: Set<FetchEntry>
  /**
   * The fetch entries of consumers, which watch the high watermark. This is an array, because an
   * entry may be removed and added with each fetch, and a Set would allocate each time.
   */
  consumerFetches: FetchEntry[]
  /** The share groups that read here. They are woken by the same changes as consumers. */
  sharePartitions: readonly ShareReader[] | undefined
  /** A request has used the replica recently, so it stays loaded even if it has no records. */
  wasNeeded: boolean
  /** The replica is no longer in the table: its topic was deleted, or it was moved away or unloaded. */
  removed: boolean
}

/** A replica as code outside this directory gets it. */
export type ReadonlyReplica = Readonly<Replica>

const noFetches: Set<FetchEntry> = Object.freeze(new Set<FetchEntry>()) as Set<FetchEntry>
const noConsumers: FetchEntry[] = Object.freeze([]) as unknown as FetchEntry[]
const noStartWaiters: ReadonlySet<() => void> = new Set()
const noWaiters: CommitWaiter[] = Object.freeze([]) as unknown as CommitWaiter[]

export function newReplica(
  of: TopicPartition,
  topicId: string,
  log: Log | undefined,
  checkpointedHighWatermark: number,
): Replica {
  const context: ReplicaContext = {
    topicId,
    partition: of.partition,
    leader: -1,
    leaderEpoch: -1,
    partitionEpoch: -1,
    isr: [],
    proposedIsr: [],
  }
  return {
    topic: of.topic,
    partition: of.partition,
    topicId,
    log,
    isLogAhead: false,
    role: 'assigned',
    context,
    maximalIsr: maximalIsr(context),
    value: 'assigned',
    actor: undefined,
    depth: 0,
    replicas: [],
    followers: [],
    joining: [],
    highWatermark: log
      ? Math.max(log.startOffset(), Math.min(checkpointedHighWatermark, log.endOffset()))
      : -1,
    isHighWatermarkInDoubt: false,
    fetchLag: 0,
    isReadAtFollowers: false,
    epochStart: 0,
    minIsr: 1,
    commitWaiters: noWaiters,
    startWaiters: noStartWaiters,
    replicaFetches: noFetches,
    consumerFetches: noConsumers,
    sharePartitions: undefined,
    wasNeeded: false,
    removed: false,
  }
}

/**
 * Whether the ISR has min.insync.replicas members, so that the high watermark may advance. Members that are
 * only proposed do not count.
 */
export const hasMinIsr = ({ context, minIsr }: Replica): boolean => context.isr.length >= minIsr

/** The log, if this broker leads the partition. */
export const leaderLog = ({ role, removed, log }: Replica): Log | undefined =>
  role === 'leader' && !removed ? log : undefined

/** With flush.messages=1, even acks=1 waits for the sync, and a follower fetches only after it, as in Kafka. */
export const syncsEachWrite = (log: Log): boolean => log.config().flushMessages === 1

/**
 * Whether only the synced records of a replica count for the high watermark. Records that acks=all
 * acknowledges are then on the disks of the whole ISR (P29).
 */
export const countsSynced = (log: Log): boolean =>
  log.config().flushesBeforeCommit === true || syncsEachWrite(log)

/** Whether all records of this log count for the high watermark. */
export const isSynced = (log: Log): boolean =>
  !countsSynced(log) || log.syncedEnd() >= log.endOffset()

/** The exclusive end of the records that count for the high watermark. */
export const countedEnd = (log: Log): number =>
  countsSynced(log) ? Math.min(log.syncedEnd(), log.endOffset()) : log.endOffset()

export function watchReplica(replica: Replica, entry: FetchEntry): void {
  invariant(!entry.isWatching, 'W12: an entry watches its replica only once')
  invariant(entry.replica === replica, 'W12: an entry watches only its own replica')
  entry.isWatching = true
  if (entry.session.replicaId >= 0) {
    if (replica.replicaFetches === noFetches) replica.replicaFetches = new Set()
    replica.replicaFetches.add(entry)
  } else {
    if (replica.consumerFetches === noConsumers) replica.consumerFetches = []
    entry.watchIndex = replica.consumerFetches.push(entry) - 1
  }
}

export function unwatchReplica(entry: FetchEntry): void {
  const { replica, isWatching, session, watchIndex } = entry
  if (replica === undefined || !isWatching) return
  entry.isWatching = false
  if (session.replicaId >= 0) {
    replica.replicaFetches.delete(entry)
    if (replica.replicaFetches.size === 0) replica.replicaFetches = noFetches
    return
  }
  invariant(replica.consumerFetches[watchIndex] === entry, 'W12: a watching entry is at its index')
  const last = replica.consumerFetches.pop()
  if (last === undefined || last === entry) return
  replica.consumerFetches[watchIndex] = last
  last.watchIndex = watchIndex
}

export function addShareReader(replica: Replica, reader: ShareReader): void {
  replica.sharePartitions = [...(replica.sharePartitions ?? []), reader]
}

export function removeShareReader(replica: Replica, reader: ShareReader): void {
  replica.sharePartitions = replica.sharePartitions?.filter((each) => each !== reader)
}

/** Removes the records from this offset on, even committed ones. */
export function truncateReplica(replica: Replica, own: Log, offset: number): void {
  try {
    own.truncateTo(Math.min(offset, own.endOffset()))
  } finally {
    // A truncation that fails midway may have shortened the log already (P15).
    replica.highWatermark = Math.min(replica.highWatermark, own.endOffset())
  }
}

export function waitForCommit(replica: Replica, waiter: CommitWaiter): void {
  const { commitWaiters } = replica
  const last = commitWaiters.at(-1)
  if (last === undefined) replica.commitWaiters = [waiter]
  else if (last.offset <= waiter.offset) commitWaiters.push(waiter)
  else {
    // Keep the waiters in offset order. A retried duplicate batch waits for an earlier offset than
    // the last waiter.
    const next = commitWaiters.findIndex(({ offset }) => offset > waiter.offset)
    commitWaiters.splice(next, 0, waiter)
  }
}

/** Whether the high watermark has reached a waiter that is not completed yet. */
export const hasDueWaiter = ({ commitWaiters, highWatermark }: Replica): boolean =>
  (commitWaiters[0]?.offset ?? Number.POSITIVE_INFINITY) <= highWatermark

/** Call this after a timeout. Otherwise abandoned waiters pile up while the high watermark is stuck. */
export function dropGoneWaiters(replica: Replica): void {
  replica.commitWaiters = replica.commitWaiters.filter(({ gone }) => !gone)
}

/** Removes and returns all waiters. The caller must complete them. */
export function takeWaiters(replica: Replica): CommitWaiter[] {
  const waiters = replica.commitWaiters
  replica.commitWaiters = noWaiters
  return waiters
}

/** The replica as handlers and coordinators see it. */
export const partitionViewOf = (replica: Replica): PartitionView => ({
  topic: replica.topic,
  partition: replica.partition,
  topicId: replica.topicId,
  isLeader: () => replica.role === 'leader',
  leaderId: () => replica.context.leader,
  leaderEpoch: () => replica.context.leaderEpoch,
  logStartOffset: () => replica.log?.startOffset() ?? -1,
  logEndOffset: () => replica.log?.endOffset() ?? -1,
  highWatermark: () => replica.highWatermark,
  lastStableOffset: () => replicaLastStableOffset(replica),
  logConfig: () => replica.log?.config(),
  prefetch: (from, maxBytes) =>
    replica.log?.isCold(from) ? replica.log.prefetch(from, maxBytes) : undefined,
  readCommitted: (from, maxBytes) =>
    replica.log?.read(from, maxBytes, replica.highWatermark, true) ?? Buffer.alloc(0),
})
