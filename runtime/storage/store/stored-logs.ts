/** The state of the LogManager: the logs of a broker, by log directory. */

import type { Logger } from '../../../actors/ports/logger.ts'
import type { Log, LogConfig, TopicPartition } from '../../../actors/ports/partition-log.ts'
import type { Random } from '../../../actors/ports/random.ts'
import { invariant } from '../../../util/invariant.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import {
  type CheckpointFiles,
  type DirectoryCheckpoints,
  partitionDirName,
} from '../files/checkpoints.ts'
import type { Journal } from '../files/journal.ts'
import type { LeftJournal } from '../files/journal-format.ts'
import type { LogDamage } from '../log/integrity.ts'
import { closeFiles } from '../log/local-log.ts'
import type { SharedLogParts } from '../log/origin.ts'
import type { LogState } from '../log/state.ts'
import { dropTail } from '../log/tail-cache.ts'
import { closedLog, isClosed, type LogDirParts, type ManagedLog } from './closed-log.ts'
import { logPortOf } from './log.ts'
import type { OpenDirectory } from './log-dirs.ts'
import type { LogLookup } from './log-lookup.ts'
import { uniqueName } from './partition-dirs.ts'

/** A log directory and its logs. */
export type DirectoryLogs = LogDirParts & {
  readonly directory: OpenDirectory
  /** The content of the checkpoint files at startup. It is cleared when the logs are loaded. */
  readonly atStart: DirectoryCheckpoints
  readonly journal: Journal
  /** Its content is cleared when the logs are loaded. */
  leftJournal: LeftJournal
  /** Whether the last clean stop wrote `left.list`. Checked once, when a log seems to lack segments. */
  hasListOfLastStop?: boolean
  readonly checkpoints: CheckpointFiles
  readonly logs: Set<StoredLog>
  isListChanged: boolean
  /** The node stops, so no more jobs begin. */
  isClosed: boolean
  /** The last job that syncs or closes logs. Such jobs run one after the other. */
  lastJob: Promise<void>
}

export type StoredLog = Log &
  ManagedLog & {
    readonly name: string
    readonly logDir: DirectoryLogs
    highWatermark: number | undefined
    /** Its entry in the log list. Undefined until the partition directory is durable. */
    listed: string | undefined
    /** At startup, the log list had another topic id for this partition. */
    displaced?: { topicId: string; damage: LogDamage } | undefined
    hasHole?: boolean
    epochAtStop?: (offset: number) => number | undefined
    /** It is the copy of a log that moves. It is in `byName` only while that log may be offline. */
    readonly isFuture: boolean
  }

export type StoredLogs = {
  readonly shared: SharedLogParts
  readonly random: Random
  readonly logger: Logger
  readonly logDirs: readonly DirectoryLogs[]
  readonly byName: LogLookup<StoredLog>
  /** Further copies of logs that are also in `byName`, by the names of their partitions. */
  readonly copies: Map<string, StoredLog[]>
  /** The future logs found at startup, until `settleFutures`. */
  readonly futures: StoredLog[]
  /** The logs that have lost their oldest segments, until the broker accepts that. */
  formerStarts: FormerStart[]
}

/** A log that used to begin at offset `from`, according to a file in `provedIn`. */
type FormerStart = { log: StoredLog; from: number; provedIn: DirectoryLogs }

type LogIdentity = TopicPartition & { topicId: string }

export const isLogDirOnline = ({ directory }: DirectoryLogs): boolean =>
  directory.disk.failure() === undefined

/** Adds a log to `byName`, or to `copies` if a log of that partition exists. */
export function addLog(
  { byName, copies }: StoredLogs,
  logDir: DirectoryLogs,
  of: LogIdentity,
  state: ManagedLog['state'],
): StoredLog {
  const log = addTo(logDir, of, state, false)
  const { name } = log
  if (byName.get(log)) copies.set(name, [...(copies.get(name) ?? []), log])
  else byName.set(log)
  return log
}

/** Adds an empty log instead of a lost one. It stays in the log list, and is suspect (S18). */
export function addEmptyLog(
  logs: StoredLogs,
  logDir: DirectoryLogs,
  of: LogIdentity,
  config: LogConfig,
  damage: LogDamage,
) {
  addLog(logs, logDir, of, { ...closedLog(logDir, config), damage }).listed = of.topicId
}

export const addFutureLog = (logDir: DirectoryLogs, of: LogIdentity, state: LogState): StoredLog =>
  addTo(logDir, of, state, true)

function addTo(
  logDir: DirectoryLogs,
  of: LogIdentity,
  state: ManagedLog['state'],
  isFuture: boolean,
): StoredLog {
  const name = partitionDirName(of)
  const more = { name, logDir, highWatermark: undefined, listed: undefined, isFuture }
  const log: StoredLog = Object.assign(logPortOf(state, of), more)
  logDir.logs.add(log)
  return log
}

/** A renamed partition directory will be unlinked, or is kept for the operator. */
type RenameSuffix = 'delete' | 'stray'

/** Removes a log from the LogManager, and renames its partition directory. */
export function removeLog(logs: StoredLogs, of: TopicPartition, why: RenameSuffix) {
  const log = logs.byName.get(of)
  if (log === undefined) return
  logs.byName.delete(log)
  retireLog(logs, log, why)
}

export function retireLog({ random, shared }: StoredLogs, log: StoredLog, why: RenameSuffix) {
  const { state, logDir } = log
  log.future?.drop()
  abandonLog(log)
  if (!state.hasDir) return
  const from = isClosed(state) ? joinPath(logDir.directory.path, log.name) : state.path
  const path = renamePartitionDir(logDir, from, uniqueName(log, random.uuid(), why))
  if (why === 'stray') return
  shared.deletions.later(logDir.directory.disk, [path], state.config.fileDeleteDelayMs)
}

/** Like `retireLog`, but it ignores a failure of the log directory. */
export function discardLog(logs: StoredLogs, log: StoredLog, why: RenameSuffix) {
  try {
    retireLog(logs, log, why)
  } catch (error) {
    ignoreOffline(error)
  }
}

/** From now on, the log and its files are left alone. */
export function abandonLog(log: StoredLog) {
  const { state, logDir } = log
  state.isGone = true
  if (!isClosed(state)) releaseFiles(state)
  logDir.logs.delete(log)
  logDir.isListChanged ||= log.listed !== undefined
}

export function releaseFiles(state: LogState) {
  state.isGone = true
  dropTail(state.tail)
  closeFiles(state)
}

/** Renames a partition directory at once. @returns its new path */
export function renamePartitionDir(
  { directory }: DirectoryLogs,
  from: string,
  name: string,
): string {
  const path = joinPath(directory.path, name)
  directory.disk.rename(from, path)
  // Sync in the background, once for many partitions. If a power cut undoes the rename, the next run
  // treats the directory as a stray. If the sync fails, the log directory goes offline.
  directory.syncNames().catch(() => {})
  return path
}

/** Forgets a partition in a failed directory. Its files stay there. */
export function forgetOffline(logs: StoredLogs, of: TopicPartition) {
  const found = logs.byName.get(of)
  if (found === undefined) return
  invariant(!isLogDirOnline(found.logDir), 'a partition is created once', { of })
  abandonLog(found)
  logs.byName.delete(of)
}
