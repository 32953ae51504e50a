/**
 * The replicas of one broker: the entry point for metadata changes, appends, fetches and other
 * requests. It connects the parts that do the work.
 */

import type { ErrorName } from '../../transport/protocol/errors.ts'
import { invariant } from '../../util/invariant.ts'
import { createTap, type Tap } from '../../util/tap.ts'
import type { MetadataDelta, MetadataImage } from '../metadata/image.ts'
import type { LogDirectory, LogManager } from '../ports/log-store.ts'
import type { TopicPartition } from '../ports/partition-log.ts'
import type { MaybePromise } from '../requests/budget.ts'
import { alterLogDir } from './directories/alter-log-dirs.ts'
import { createLogDirs } from './directories/log-dirs.ts'
import { serveFetch } from './fetch/fetch.ts'
import { createFetchSessions } from './fetch/fetch-session.ts'
import type { FetchOptions, FetchResult } from './fetch/read-response.ts'
import { chooseReplica } from './fetch/replica-selector.ts'
import { createFetcherManager } from './follower/follower.ts'
import { truncateFollower } from './follower/truncation.ts'
import { createAlterPartitions, type IsrChanges } from './leader/alter-partition.ts'
import { type AppendEntry, createAppends, type LocalAppend } from './leader/append.ts'
import { createDeleteRecords, type DeleteRecordsResult } from './leader/delete-records.ts'
import { createPartitionLeader } from './leader/leader.ts'
import { createFetchStarts } from './leader/start-fetching.ts'
import { createUnusedIsrs } from './leader/unused-isrs.ts'
import { createReplicaLifecycle } from './lifecycle/replica-lifecycle.ts'
import { serveLeaders } from './lifecycle/serve-leaders.ts'
import type { CleanerStatus } from './scheduled/log-cleaner.ts'
import { createScheduledTasks } from './scheduled/scheduled-tasks.ts'
import { hostReplicaCharts, type ReplicaEffects } from './state/charts.ts'
import type { TopicIdPartition } from './state/partition-map.ts'
import type { ManagerPorts } from './state/ports.ts'
import type { ReplicationStep } from './state/progress.ts'
import {
  type FetchEntry,
  hasDueWaiter,
  partitionViewOf,
  type ReadonlyReplica,
  type Replica,
  waitForCommit,
} from './state/replica.ts'
import { createReplicaTable } from './state/table.ts'
import { createReplicationThrottles, type ReplicationThrottles } from './state/throttles.ts'
import { topicSettings } from './state/topic-settings.ts'
import type { AppendOptions, AppendResult, ReplicaManager } from './state/types.ts'
import { wakeAllFetches } from './state/wake-fetches.ts'

/**
 * The interface for the broker's request handlers. Coordinators get only the smaller
 * `ReplicaManager`.
 */
export type BrokerReplicas = ReplicaManager & {
  /** Loads the replica if it is not loaded yet. */
  find(of: TopicIdPartition): ReadonlyReplica | undefined
  findByName(of: TopicPartition): ReadonlyReplica | undefined
  /** Loads nothing. An unloaded replica is returned as a copy, valid until the next await. */
  peek(of: TopicIdPartition): ReadonlyReplica | undefined
  peekByName(of: TopicPartition): ReadonlyReplica | undefined
  /**
   * Whether the replica is unused and not loaded. Call this only for a replica that the image assigns
   * to this broker.
   */
  isUnloaded(of: TopicIdPartition): boolean
  /** The loaded replicas. A replica with records is always loaded. */
  loaded(): Iterable<ReadonlyReplica>
  appendAll(all: readonly AppendEntry[], options: AppendOptions): MaybePromise<AppendResult[]>
  readonly appended: Tap<LocalAppend>
  readonly progress: Tap<ReplicationStep>
  readonly isrChanges: Readonly<IsrChanges>
  readonly throttles: ReplicationThrottles
  fetch(options: FetchOptions): FetchResult | Promise<FetchResult>
  /** Moves the log start at the leader. Resolves when the live replicas have followed. */
  deleteRecordsBefore(
    replica: ReadonlyReplica,
    offset: number,
    timeoutMs: number,
  ): Promise<DeleteRecordsResult>
  /**
   * Calls `done` when the replicas match the image. This happens at once, unless there are so many
   * changes that the event loop must run in between.
   */
  onMetadata(image: MetadataImage, delta: MetadataDelta, done: () => void): void
  /** Calls back when the controller has stored the log directories of all replicas. */
  whenDirectoriesReported(then: () => void): void
  start(): void
  /**
   * Ends fetching, timers and waiting requests, and leaves the logs as they are. `abandon` sends no
   * responses to waiting requests.
   */
  stop(): void
  abandon(): void
  /** True until the starting broker has copied the records that its logs lack (P27). */
  mayLackRecords(): boolean
  /** The state of a replica in `machines/replica-recovery.ts`. undefined if it needs no recovery. */
  recoveryOf(of: TopicIdPartition): string | undefined
  /** True while the log cleaner has logs to compact. */
  isCompacting(): boolean
  cleanerStatus(): CleanerStatus
  highWatermarks(): Iterable<TopicPartition & { offset: number }>
  directories(): LogDirectory[]
  space: LogManager['space']
  /** Moves a replica to the log directory with this path, or remembers to create it there. */
  alterLogDir(of: TopicPartition, path: string): ErrorName
  /** The rate at which replicas are copied between log directories. */
  movedBytesPerSecond(): number
}

export function createReplicaManager(broker: ManagerPorts): BrokerReplicas {
  const { store, image } = broker
  let stopped = false
  const parts = connectParts(broker, () => stopped)
  const { table, charts, lifecycle, logDirs, appends, throttles } = parts
  const findByName = byName(image, lifecycle.find)
  const reading = fetchPorts(parts, findByName)
  serveLeaders(parts)

  store.onDirectoryFailure((directory, why) => {
    if (stopped) return
    for (const replica of [...table.all()]) {
      if (replica.log?.directoryId !== directory.id) continue
      replica.log = undefined
      charts.send(replica, { type: 'goOffline' })
      wakeAllFetches(replica)
    }
    broker.directoryFailed(directory, why)
  })

  function stopParts() {
    stopped = true
    for (const part of parts.running) part.stop()
    parts.fetchers.stopAll()
  }

  return {
    ...replicaManager(parts, findByName),
    find: lifecycle.find,
    findByName,
    peek: lifecycle.peek,
    peekByName: byName(image, lifecycle.peek),
    isUnloaded: lifecycle.isUnloaded,
    loaded: table.all,
    appended: appends.appended,
    progress: parts.progress,
    isrChanges: parts.alterPartitions.committed,
    throttles,
    appendAll: appends.appendAll,
    fetch: (options) => serveFetch(reading, options),
    deleteRecordsBefore: createDeleteRecords(parts),
    onMetadata: (now, delta, done) => {
      throttles.onMetadata(now, delta)
      lifecycle.onMetadata(now, delta, done)
    },
    whenDirectoriesReported: logDirs.assignments.whenReported,
    start: parts.scheduled.start,
    cleanerStatus: parts.scheduled.cleanerStatus,
    isCompacting: parts.scheduled.isCompacting,
    stop: () => {
      stopParts()
      for (const replica of table.all()) {
        charts.resign(replica)
        charts.stop(replica)
      }
      reading.sessions.closeAll()
    },
    abandon: () => {
      stopParts()
      for (const replica of table.all()) {
        charts.stop(replica)
        replica.log = undefined
      }
    },
    mayLackRecords: lifecycle.mayLackRecords,
    recoveryOf: lifecycle.recoveryOf,
    highWatermarks: table.highWatermarks,
    directories: () => store.directories(),
    space: (directoryId) => store.space(directoryId),
    alterLogDir: (of, path) => (stopped ? 'REPLICA_NOT_AVAILABLE' : alterLogDir(parts, of, path)),
    movedBytesPerSecond: logDirs.moves.bytesPerSecond,
  }
}

type Parts = ReturnType<typeof connectParts>
type FindByName = BrokerReplicas['findByName']

/**
 * Creates the charts and the other parts. They depend on each other, so `effects` refers to parts that are
 * created after it.
 */
function connectParts(broker: ManagerPorts, isStopped: () => boolean) {
  const table = createReplicaTable()
  const effects: ReplicaEffects = {
    beginLeading: (replica) => leaders.becomeLeader(replica),
    endLeading: (replica) => leaders.resign(replica),
    beginFollowing: wakeAllFetches,
    truncate: (replica, to) => truncateFollower(broker.log, replica, to),
    startFetching: (replica) => fetchers.start(replica),
    stopFetching: (replica) => fetchers.stop(replica),
    proposeIsr: (replica) => alterPartitions.propose(replica),
    isrCommitted: (replica) => leaders.isrCommitted(replica),
    reviewIsr: reviewSoon,
  }
  const charts = hostReplicaCharts({ ...broker, table, effects })
  const { send } = charts
  const progress = createTap<ReplicationStep>(broker.log)
  const settingsOf = topicSettings(broker.config, broker.image)
  const slowDisks = new Map<string, number>()
  const ports = { ...broker, table, charts, send, progress, slowDisks, settingsOf, isStopped }

  const fetchStarts = createFetchStarts(ports)
  const leaders = createPartitionLeader({ ...ports, fetchStarts })
  const appends = createAppends({ ...ports, leaders })
  const alterPartitions = createAlterPartitions(ports)
  const unusedIsrs = createUnusedIsrs({
    ...ports,
    alterPartitions,
    isUnusedIn: (of, leaderEpoch): boolean => lifecycle.isUnusedIn(of, leaderEpoch),
  })
  const throttles = createReplicationThrottles(ports)
  const fetchers = createFetcherManager({ ...ports, throttle: throttles.follower })
  const logDirs = createLogDirs(ports)
  const scheduled = createScheduledTasks({ ...ports, clock: broker.dataClock, leaders })
  const roles = { ...ports, leaders, fetchers, fetchStarts, logDirs }
  const lifecycle = createReplicaLifecycle({ ...roles, unusedIsrs })

  /**
   * Checks the ISR and the high watermark in a microtask. The checks may send an event to the
   * chart, which is still handling the current event.
   */
  function reviewSoon(replica: Replica) {
    Promise.resolve()
      .then(() => {
        if (isStopped()) return
        leaders.maybeExpandIsr(replica)
        leaders.advance(replica)
      })
      .catch(broker.halt)
  }

  const running = [lifecycle, scheduled, leaders, alterPartitions, fetchStarts, unusedIsrs, logDirs]
  return { ...roles, lifecycle, appends, alterPartitions, throttles, scheduled, running }
}

function fetchPorts(parts: Parts, findByName: FindByName) {
  const { clock, image, link, lifecycle, leaders, throttles } = parts
  return {
    clock,
    image,
    link,
    halt: parts.halt,
    isStopped: parts.isStopped,
    order: parts.order,
    sessions: createFetchSessions(parts),
    find: (entry: FetchEntry) =>
      entry.session.usesTopicIds ? lifecycle.find(entry) : findByName(entry),
    updateFollowerFetchState: leaders.updateFollowerFetchState,
    chooseReplica: chooseReplica(parts),
    throttle: throttles.leader,
  }
}

/**
 * The narrow interface for coordinators. They look up a partition by its topic name, and get only a
 * view of the replica.
 */
const replicaManager = ({ table, appends }: Parts, findByName: FindByName): ReplicaManager => ({
  get: (of) => {
    const replica = findByName(of)
    return replica && partitionViewOf(replica)
  },
  *partitions() {
    for (const replica of table.all()) yield partitionViewOf(replica)
  },
  append: (of, records, options) => {
    const results = appends.appendAll([{ replica: findByName(of), records }], options)
    return results instanceof Promise ? results.then(onlyResult) : onlyResult(results)
  },
  whenCommitted: (of, offset, then) => {
    const replica = findByName(of)
    if (replica === undefined || replica.role !== 'leader') return then(false)
    if (replica.highWatermark > offset && !hasDueWaiter(replica)) return then(true)
    waitForCommit(replica, { offset: offset + 1, gone: false, done: then })
  },
})

const byName =
  (image: () => MetadataImage, find: (of: TopicIdPartition) => Replica | undefined) =>
  ({ topic, partition }: TopicPartition): Replica | undefined => {
    const known = image().topicByName(topic)
    return known && find({ topicId: known.id, partition })
  }

function onlyResult([result]: AppendResult[]): AppendResult {
  invariant(result !== undefined, 'an append has a result')
  return result
}
