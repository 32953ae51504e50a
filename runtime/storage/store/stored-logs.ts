/**
 * Lists the logs of a broker by their log directories. `log-store.ts` offers them as a
 * port; `load-logs.ts` fills them at the start.
 */
import { invariant } from '../../../actors/common/invariant.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import type { Log, LogConfig, TopicPartition } from '../../../actors/ports/partition-log.ts'
import type { Random } from '../../../actors/ports/random.ts'
import { joinPath } from '../../system/disk/disk.ts'
import {
  type CheckpointFiles,
  type DirectoryCheckpoints,
  partitionName,
} from '../files/checkpoints.ts'
import type { LogState, Shared } from '../log/state.ts'
import { dropTail } from '../log/tail-cache.ts'
import { closeSegment } from '../segment/segment.ts'
import type { OpenDirectory } from './directories.ts'
import type { LogOrigin } from './load-log.ts'
import { logOf } from './log.ts'
import { asideName } from './log-folders.ts'

/** A log directory and its logs. */
export type DirectoryLogs = {
  readonly directory: OpenDirectory
  /** The checkpoints as the last run left them. */
  readonly left: DirectoryCheckpoints
  readonly checkpoints: CheckpointFiles
  /** Removes an earlier log of this name from the checkpoints. */
  forget(partition: string): void
  readonly logs: Set<LogState>
}

export type StoredLog = {
  readonly place: DirectoryLogs
  readonly state: LogState
  readonly log: Log
}
export type LogCopy = StoredLog & { readonly highWatermark: number }

/** All maps have the names of partitions as their keys. */
export type StoredLogs = {
  readonly shared: Shared
  readonly random: Random
  readonly logger: Logger
  readonly places: readonly DirectoryLogs[]
  readonly byName: Map<string, StoredLog>
  /** Further copies of logs that are also in `byName`. */
  readonly copies: Map<string, LogCopy[]>
  readonly highWatermarks: Map<string, number>
}

export const isOnline = ({ directory }: DirectoryLogs): boolean =>
  directory.disk.failure() === undefined

export type LogIdentity = TopicPartition & { topicId: string; config: LogConfig }

export const originOf = (
  { shared }: StoredLogs,
  { directory, checkpoints, forget }: DirectoryLogs,
  { topic, partition, topicId, config }: LogIdentity,
): LogOrigin => ({
  topic,
  partition,
  topicId,
  shared,
  directory,
  path: joinPath(directory.path, partitionName({ topic, partition })),
  config,
  checkpoints: { ...checkpoints, forget },
})

export function keep(logs: StoredLogs, place: DirectoryLogs, state: LogState): Log {
  const log = logOf(state)
  logs.byName.set(partitionName(state), { place, state, log })
  place.logs.add(state)
  return log
}

/** Why a folder gets another name: it will be unlinked, or a person may want to look at it. */
export type Aside = 'delete' | 'stray'

/** Takes a log out of the store and renames its folder. @returns the log and the new path */
export function take(logs: StoredLogs, of: TopicPartition, why: Aside) {
  const name = partitionName(of)
  const found = logs.byName.get(name)
  if (found === undefined) return undefined
  logs.byName.delete(name)
  logs.highWatermarks.delete(name)
  return { state: found.state, path: putAside(logs, found, why) }
}

/** @returns the new path of the folder, if there is one */
export function putAside({ shared, random }: StoredLogs, { place, state }: StoredLog, why: Aside) {
  leave(place, state)
  if (!state.hasFolder) return undefined
  for (const segment of [...state.leaving.flat(), ...state.segments]) {
    closeSegment(segment, shared.files)
  }
  return renameFolder(place, state, asideName(state, random.uuid(), why))
}

/** From now on, the log and its files are left alone. */
function leave({ logs }: DirectoryLogs, state: LogState) {
  state.isGone = true
  dropTail(state.tail)
  logs.delete(state)
}

/** Renames the folder of a partition at once. @returns its new path */
export function renameFolder(
  { directory }: DirectoryLogs,
  of: TopicPartition,
  name: string,
): string {
  const path = joinPath(directory.path, name)
  directory.disk.rename(joinPath(directory.path, partitionName(of)), path)
  // If a power cut undoes the renaming, the next run finds the folder again and treats it as a
  // stray. One sync, off the event loop, covers a topic with a thousand partitions. If it fails,
  // the directory goes offline.
  directory.syncNames().catch(() => {})
  return path
}

/** Forgets a partition in a failed directory. Its files stay there. */
export function forgetOffline(logs: StoredLogs, of: TopicPartition) {
  const name = partitionName(of)
  const found = logs.byName.get(name)
  if (found === undefined) return
  invariant(!isOnline(found.place), 'a partition is created once', { of })
  leave(found.place, found.state)
  logs.byName.delete(name)
  logs.highWatermarks.delete(name)
}
