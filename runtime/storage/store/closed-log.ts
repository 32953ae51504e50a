/**
 * A log that is not in use is closed: all its records are durable, and memory holds only its
 * summary and its leader epochs. A new log begins closed, too. The first use opens it.
 */

import type { FutureLog, LogConfig, TopicPartition } from '../../../actors/ports/partition-log.ts'
import { invariant } from '../../../util/invariant.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { partitionDirName } from '../files/checkpoints.ts'
import { DELETED_SUFFIX } from '../files/deletions.ts'
import { PARTITION_METADATA } from '../files/partition-metadata.ts'
import { recoveryPointCheckpointed } from '../log/durability.ts'
import { damageFound, type LogDamage, recoveryPointToCheckpoint } from '../log/integrity.ts'
import { assignEpoch, type LeaderEpochs, latestEpoch } from '../log/leader-epochs.ts'
import { activeSegment } from '../log/local-log.ts'
import type { LogOrigin, StorageDirectory } from '../log/origin.ts'
import type { LogState } from '../log/state.ts'
import { EMPTY_SUMMARY, type LogSummary } from '../log/summary.ts'
import { LOG_SUFFIX } from '../segment/segment.ts'
import { createLog, reopenLog } from './load-log.ts'

/** The parts that all logs of one log directory share. */
export type LogDirParts = Pick<LogState, 'shared' | 'directory' | 'checkpoints' | 'journal'>

/** Fields that `LogState` also has mean the same here. */
export type ClosedLog = {
  readonly logDir: LogDirParts
  readonly summary: LogSummary
  readonly hasDir: boolean
  readonly startOffset: number
  readonly endOffset: number
  readonly recoveryPoint: number
  readonly epochs: LeaderEpochs
  readonly cleanedTo: number | undefined
  config: LogConfig
  /** Set if the partition directory was lost. Other suspect logs are never closed. */
  readonly damage: LogDamage | undefined
  isGone: boolean
}

/** A log that is open or closed. */
export type ManagedLog = TopicPartition & {
  readonly topicId: string
  state: LogState | ClosedLog
  /** The log was used since the last search for idle logs. */
  isUsed: boolean
  /** The log calls `follow` after each change of its records or its start. */
  future: (FutureLog & { follow(): void }) | undefined
}

export const isClosed = (state: ManagedLog['state']): state is ClosedLog => 'summary' in state

export const closedLog = (
  logDir: LogDirParts,
  config: LogConfig,
  summary: LogSummary = EMPTY_SUMMARY,
  epochs: LeaderEpochs = { entries: [], changed: false },
  cleanedTo: number | undefined = undefined,
): ClosedLog => ({
  logDir,
  summary,
  hasDir: summary !== EMPTY_SUMMARY,
  startOffset: summary.startOffset,
  endOffset: summary.endOffset,
  recoveryPoint: summary.endOffset,
  epochs,
  cleanedTo,
  config,
  damage: undefined,
  isGone: false,
})

export const logOriginOf = (
  { shared, directory, checkpoints, journal }: LogDirParts,
  { topic, partition, topicId }: TopicPartition & { topicId: string },
  config: LogConfig,
): LogOrigin => ({
  topic,
  partition,
  topicId,
  shared,
  directory,
  path: joinPath(directory.path, partitionDirName({ topic, partition })),
  config,
  checkpoints,
  journal,
})

/** A future log has a path of its own, and no entries in the journal. */
export const futureOriginOf = (origin: LogOrigin, path: string): LogOrigin => ({
  ...origin,
  path,
  journal: undefined,
})

/** The state of a log, with a check that the log was not removed. */
export function usableState({ state, topic, partition }: ManagedLog): ManagedLog['state'] {
  if (state.isGone) invariant(false, 'P17: a removed log is left alone', { topic, partition })
  return state
}

/** Opens the log if it is closed, and keeps it open for some time. */
export function openIfClosed(log: ManagedLog): LogState {
  const current = usableState(log)
  log.isUsed = true
  if (!isClosed(current)) return current
  const origin = logOriginOf(current.logDir, log, current.config)
  const state = current.hasDir ? reopen(origin, current) : createLog(origin)
  damageFound(state, current.damage)
  recoveryPointCheckpointed(state, recoveryPointToCheckpoint(current))
  restoreNewestEpoch(state, current)
  log.state = state
  return state
}

function reopen(origin: LogOrigin, closed: ClosedLog): LogState {
  const { startOffset, endOffset, cleanedTo, summary, epochs } = closed
  const atStart = {
    startOffset,
    recoveryPoint: endOffset,
    cleanedTo,
    isClean: true,
    epochs: epochs.entries,
  }
  const state = reopenLog(origin, atStart)
  if (state?.endOffset !== endOffset) throw failDirectory(origin, endOffset)
  activeSegment(state).createdMs = summary.activeMs
  return state
}

/** A leader may have begun an epoch while the log was closed. No file has that epoch. */
function restoreNewestEpoch({ epochs }: LogState, closed: ClosedLog) {
  const newest = closed.epochs.entries.at(-1)
  if (newest === undefined || newest.epoch <= (latestEpoch(epochs) ?? -1)) return
  assignEpoch(epochs, newest.epoch, newest.startOffset)
}

/**
 * The replica may be the leader already, so its log must not become shorter now (S2). The log directory
 * goes offline instead. Touching a file makes the next startup recover this log.
 */
function failDirectory({ directory, path, shared }: LogOrigin, endOffset: number) {
  directory.disk.setModified(joinPath(path, PARTITION_METADATA), shared.clock.now())
  const why = `${path} was damaged while it was closed at offset ${endOffset}; restart the node to recover it`
  return directory.disk.fail(new Error(why))
}

/**
 * The names, sizes and modification times of the files in a partition directory. Every write changes this
 * text.
 *
 * @param listedMs - at startup: when the log list was written
 * @returns undefined at startup if the log must be loaded: a segment may have been written again in the
 *   same clock tick as the list, or files are waiting for deletion
 */
export function describeFiles({ disk }: StorageDirectory, path: string, listedMs?: number) {
  let text = ''
  for (const name of disk.readdir(path)) {
    if (name.endsWith(DELETED_SUFFIX)) {
      if (listedMs === undefined) continue
      return undefined
    }
    const file = disk.stat(joinPath(path, name))
    if (name.endsWith(LOG_SUFFIX) && file?.modifiedMs === listedMs) return undefined
    text += ` ${name} ${file?.sizeBytes} ${file?.modifiedMs}`
  }
  return text
}
