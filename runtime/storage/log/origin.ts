/**
 * The ports, files and settings that the LogManager passes to each log.
 *
 * In storage, `dir` is a partition directory. `logDir` and `directory` are a log directory.
 */

import type { Clock } from '../../../actors/ports/clock.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import type { LogConfig, TopicPartition } from '../../../actors/ports/partition-log.ts'
import type { GuardedDisk } from '../../system/disk/guarded-disk.ts'
import type { CheckpointFiles } from '../files/checkpoints.ts'
import type { FileDeletions } from '../files/deletions.ts'
import type { Journal } from '../files/journal.ts'
import type { OpenFiles } from '../files/open-files.ts'
import type { PrefetchQueue } from '../files/prefetch-queue.ts'
import type { SyncQueue } from '../files/sync-queue.ts'
import type { TailCache } from './tail-cache.ts'

/** The parts that all logs of a LogManager share. */
export type SharedLogParts = {
  clock: Clock
  /** The time by which producers may expire (S31). */
  expiryNow(): number
  logger: Logger
  /**
   * Halts the node after a bug in background work. If it is not set, such a bug crashes the process.
   */
  halt?: ((why: unknown) => void) | undefined
  files: OpenFiles
  syncs: SyncQueue
  /** One for each log directory. */
  journals: Journal[]
  prefetches: PrefetchQueue
  quickReads: QuickReads
  tail: TailCache
  /** Whether a follower puts its appends into the tail cache, too. */
  keepsFollowed: boolean
  deletions: FileDeletions
}

/** The statistics from which `quick-reads.ts` guesses which records are in the page cache. */
export type QuickReads = {
  /**
   * `appendedBytes` is the total that all logs have appended. The last `recentBytesMax` of them
   * count as cached.
   */
  appendedBytes: number
  readonly recentBytesMax: number
  /** How long reads have recently blocked the event loop, and when that last happened. */
  stoppedMs: number
  stoppedAtMs: number
  /**
   * How many blocks the process had read from disks, as measured after the last slow read or
   * prefetch.
   */
  blocksRead: number | undefined
  /** Until this time, no guesses are made: every read outside the tail cache is prefetched. */
  cautiousUntilMs: number
}

export type StorageDirectory = {
  id: string
  path: string
  disk: GuardedDisk
  /** Makes the names of the partition directories in this log directory durable. */
  syncNames(): Promise<void>
}

export type LogOrigin = Readonly<TopicPartition> & {
  readonly shared: SharedLogParts
  readonly directory: StorageDirectory
  readonly topicId: string
  /** The path of the partition directory. */
  readonly path: string
  config: LogConfig
  /** The metadata log and future logs use none. */
  readonly journal: Journal | undefined
  /** The checkpoint files of the log directory. */
  readonly checkpoints: Omit<CheckpointFiles, 'highWatermarks' | 'list'> & {
    /** Removes an earlier log of this name from the checkpoints. */
    forget(partition: string): void
  }
}

export type OpenedLog = LogOrigin & {
  /** The log was removed or closed. This state must not touch its files any more. */
  isGone: boolean
}
