/** The parts that all logs of a LogManager share. */

import type { Clock } from '../../../actors/ports/clock.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import { createFileDeletions } from '../files/deletions.ts'
import { createOpenFiles } from '../files/open-files.ts'
import { createPrefetchQueue } from '../files/prefetch-queue.ts'
import { createSyncQueue } from '../files/sync-queue.ts'
import type { SharedLogParts } from '../log/origin.ts'
import { createQuickReads } from '../log/quick-reads.ts'
import { createTailCache } from '../log/tail-cache.ts'

type SharedOptions = {
  clock: Clock
  expiryNow?: (() => number) | undefined
  logger: Logger
  halt: SharedLogParts['halt']
  /** How many files may be open at a time. */
  openFilesMax: number | (() => number)
  /** How many bytes of the newest records stay in memory. */
  tailBytesMax: number
  keepsFollowed: boolean
  /** How many syncs of logs run at a time. */
  syncsMax: number
}

export function createShared(options: SharedOptions): SharedLogParts {
  const files = createOpenFiles(options.openFilesMax)
  return {
    clock: options.clock,
    expiryNow: options.expiryNow ?? options.clock.now,
    logger: options.logger,
    halt: options.halt,
    files,
    syncs: createSyncQueue(options.syncsMax, options.clock),
    journals: [],
    prefetches: createPrefetchQueue(options.clock, files.usableAtOnce),
    quickReads: createQuickReads(options.tailBytesMax),
    tail: createTailCache(options.tailBytesMax),
    keepsFollowed: options.keepsFollowed,
    deletions: createFileDeletions(options.clock),
  }
}

/** Closes files and stops timers. Syncs that still run have no effect when they complete. */
export function closeShared(shared: SharedLogParts, logs: Iterable<{ isGone: boolean }>) {
  for (const log of logs) log.isGone = true
  shared.deletions.stop()
  shared.files.closeAll()
}
