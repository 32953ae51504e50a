/**
 * Lists the logs of a broker by their log directories. `log-store.ts` offers them as a
 * port; `load-logs.ts` fills them at the start.
 */
import { invariant } from '../../../actors/common/invariant.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import type { Log, TopicPartition } from '../../../actors/ports/partition-log.ts'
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
import { type Held, type Home, isClosed } from './closed-log.ts'
import type { OpenDirectory } from './directories.ts'
import { logOf } from './log.ts'
import { asideName } from './log-folders.ts'

/** A log directory and its logs. */
export type DirectoryLogs = Home & {
  readonly directory: OpenDirectory
  /** The checkpoints as the last run left them. They are emptied when the logs are loaded. */
  readonly left: DirectoryCheckpoints
  readonly checkpoints: CheckpointFiles
  readonly logs: Set<StoredLog>
  isListChanged: boolean
  /** The node stops, so no more jobs begin. */
  isClosed: boolean
  /** The last job that syncs or closes logs. Such jobs run one after the other. */
  lastJob: Promise<void>
}

export type StoredLog = Log &
  Held & {
    readonly name: string
    readonly place: DirectoryLogs
    highWatermark: number | undefined
    /** The text for the list of logs. undefined until the folder is durable. */
    listed: string | undefined
  }

/** All maps have the names of partitions as their keys. */
export type StoredLogs = {
  readonly shared: Shared
  readonly random: Random
  readonly logger: Logger
  readonly places: readonly DirectoryLogs[]
  readonly byName: Map<string, StoredLog>
  /** Further copies of logs that are also in `byName`. */
  readonly copies: Map<string, StoredLog[]>
}

export const isOnline = ({ directory }: DirectoryLogs): boolean =>
  directory.disk.failure() === undefined

/** Adds a log to the store, or to the copies if the store has one of that name. */
export function keep(
  { byName, copies }: StoredLogs,
  place: DirectoryLogs,
  of: TopicPartition & { topicId: string },
  form: Held['form'],
): StoredLog {
  const name = partitionName(of)
  const more = { name, place, highWatermark: undefined, listed: undefined }
  const log: StoredLog = Object.assign(logOf(form, of), more)
  place.logs.add(log)
  if (byName.has(name)) copies.set(name, [...(copies.get(name) ?? []), log])
  else byName.set(name, log)
  return log
}

/** Why a folder gets another name: it will be unlinked, or a person may want to look at it. */
export type Aside = 'delete' | 'stray'

/** Takes a log out of the store and renames its folder. @returns the log and the new path */
export function take(logs: StoredLogs, of: TopicPartition, why: Aside) {
  const log = logs.byName.get(partitionName(of))
  if (log === undefined) return undefined
  logs.byName.delete(log.name)
  return { log, path: putAside(logs, log, why) }
}

/** @returns the new path of the folder, if there is one */
export function putAside({ random }: StoredLogs, log: StoredLog, why: Aside) {
  leave(log)
  if (!log.form.hasFolder) return undefined
  return renameFolder(log.place, log, asideName(log, random.uuid(), why))
}

/** From now on, the log and its files are left alone. */
function leave(log: StoredLog) {
  const { form, place } = log
  form.isGone = true
  if (!isClosed(form)) releaseFiles(form)
  place.logs.delete(log)
  place.isListChanged ||= log.listed !== undefined
}

/** This state is not used again. */
export function releaseFiles(state: LogState) {
  state.isGone = true
  dropTail(state.tail)
  for (const segment of [...state.leaving.flat(), ...state.segments]) {
    closeSegment(segment, state.shared.files)
  }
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
  leave(found)
  logs.byName.delete(name)
}
