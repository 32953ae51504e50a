/**
 * The checkpoints of one log directory: read at the start, and written while the node runs.
 *
 * They may be out of date. The leader sends the high watermark again, retention finds the log start
 * again, and a recovery point that is too low only costs time. Two changes are written at once: a
 * truncation below the recovery point, and a log start that DeleteRecords moved at the leader (P23).
 */

import type { Logger } from '../../../actors/ports/logger.ts'
import { StorageError } from '../../../actors/ports/partition-log.ts'
import { InvariantError } from '../../../util/invariant.ts'
import type { Pause } from '../../../util/slices.ts'
import type { Disk } from '../../system/disk/disk.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import {
  type CheckpointFile,
  type CheckpointFiles,
  CLEANER_OFFSETS,
  type DirectoryCheckpoints,
  formatLines,
  HIGH_WATERMARKS,
  LOG_LIST,
  LOG_STARTS,
  RECOVERY_POINTS,
  readOffsetCheckpoint,
  readTexts,
} from '../files/checkpoints.ts'
import { groupCommit } from '../files/group-commit.ts'
import {
  keepUnreadable,
  MalformedFileError,
  replaceFile,
  replaceFileLater,
} from '../files/small-files.ts'
import { recoveryPointCheckpointed } from '../log/durability.ts'
import { recoveryPointToCheckpoint } from '../log/integrity.ts'
import type { SharedLogParts, StorageDirectory } from '../log/origin.ts'
import type { LogState } from '../log/state.ts'
import { startToCheckpoint } from '../log/stored-start.ts'
import { isClosed, type ManagedLog } from './closed-log.ts'
import type { StoredLog } from './stored-logs.ts'

const LINES_PER_PAUSE = 2_000

/** A damaged checkpoint counts as an empty one: everything is read from the logs again. */
export async function readCheckpoints(
  directory: StorageDirectory,
  logger: Logger,
  pause: Pause,
): Promise<DirectoryCheckpoints> {
  type Read<T> = (disk: Disk, directory: string, name: string) => Map<string, T> | undefined
  const readIntact = <T>(name: string, readFile: Read<T>) => {
    try {
      return readFile(directory.disk, directory.path, name)
    } catch (error) {
      if (!(error instanceof MalformedFileError)) throw error
      logger.warn(
        { directory: directory.path, why: error.message },
        'damaged checkpoint ignored; the logs are read instead',
      )
      keepUnreadable(directory.disk, error, logger)
      return undefined
    }
  }
  const read = async <T>(name: string, readFile: Read<T>) => {
    try {
      const values = readIntact(name, readFile) ?? new Map<string, T>()
      if (values.size > LINES_PER_PAUSE) await pause()
      return values
    } catch (error) {
      // No log will be loaded from a directory that fails.
      if (error instanceof StorageError) return new Map<string, T>()
      throw error
    }
  }
  return {
    highWatermarks: await read(HIGH_WATERMARKS, readOffsetCheckpoint),
    recoveryPoints: await read(RECOVERY_POINTS, readOffsetCheckpoint),
    logStarts: await read(LOG_STARTS, readOffsetCheckpoint),
    cleanerOffsets: await read(CLEANER_OFFSETS, readOffsetCheckpoint),
    list: await read(LOG_LIST, readTexts),
  }
}

type Value = number | string
/** The logs in a checkpoint file, and the value of each. */
type Entries = { logs: StoredLog[]; values: Value[] }

const areSame = (a: Entries, b: Entries | undefined): boolean =>
  a.logs.length === b?.logs.length &&
  a.logs.every((log, at) => log === b.logs[at] && a.values[at] === b.values[at])

const linesOf = ({ logs, values }: Entries, from = 0, to = logs.length): string[] =>
  logs.slice(from, to).map((log, at) => `${log.topic} ${log.partition} ${values[from + at]}`)

type Source = {
  directory: StorageDirectory
  logs: ReadonlySet<StoredLog>
  pause: Pause
  halt: SharedLogParts['halt']
}

function checkpointFile(
  { directory: { disk, path }, logs: all, pause, halt }: Source,
  name: string,
  atStart: ReadonlyMap<string, Value>,
  valueFor: (log: StoredLog) => Value | undefined,
): CheckpointFile & { names(partition: string): boolean } {
  /** The partitions in the file. During a write, those in the old and in the new file. */
  let named = new Set(atStart.keys())
  /** Each write raises it, so that a background write that began earlier is dropped. */
  let generation = 0
  let written: Entries | undefined
  let isDue = false
  function entries(): Entries {
    const found: Entries = { logs: [], values: [] }
    for (const log of all) {
      const value = log.hasDir() ? valueFor(log) : undefined
      if (value === undefined) continue
      found.logs.push(log)
      found.values.push(value)
    }
    return found
  }
  function wrote(next: Entries) {
    written = next
    named = new Set(next.logs.map((log) => log.name))
  }
  const writeLater = groupCommit(async () => {
    const begun = ++generation
    const isWanted = () => generation === begun
    const next = entries()
    if (areSame(next, written)) return
    written = undefined
    for (const log of next.logs) named.add(log.name)
    const lines = linesOf(next, 0, LINES_PER_PAUSE)
    while (lines.length < next.logs.length) {
      await pause()
      lines.push(...linesOf(next, lines.length, lines.length + LINES_PER_PAUSE))
    }
    if (isWanted()) await replaceFileLater(disk, path, name, formatLines(lines), isWanted)
    if (isWanted()) wrote(next)
  })
  function write() {
    generation++
    written = undefined
    const next = entries()
    replaceFile(disk, path, name, formatLines(linesOf(next)))
    wrote(next)
  }
  function writeDue() {
    isDue = false
    if ([...all].some(({ state }) => !state.isGone)) write()
  }
  return {
    names: (partition) => named.has(partition),
    write,
    writeSoon() {
      if (isDue) return
      isDue = true
      Promise.resolve().then(writeDue).catch(ignoreOffline).catch(halt)
    },
    writeLater,
  }
}

/** The files in the order in which they are written: the log list relies on the others. */
export const CHECKPOINTS = [
  'recoveryPoints',
  'logStarts',
  'highWatermarks',
  'cleanerOffsets',
  'list',
] as const

/** @param atStart - the content of the files at the start */
export function checkpointFiles(
  source: Source,
  atStart: DirectoryCheckpoints,
): CheckpointFiles & LogState['checkpoints'] {
  const files = {
    recoveryPoints: checkpointFile(source, RECOVERY_POINTS, atStart.recoveryPoints, (log) => {
      const { state } = log
      checkInLog(log, state.recoveryPoint)
      const offset = recoveryPointToCheckpoint(state)
      if (!isClosed(state)) recoveryPointCheckpointed(state, offset)
      return offset
    }),
    logStarts: checkpointFile(source, LOG_STARTS, atStart.logStarts, ({ state }) => {
      if (!isClosed(state)) return startToCheckpoint(state)
      return state.startOffset > state.summary.firstOffset ? state.startOffset : undefined
    }),
    highWatermarks: checkpointFile(
      source,
      HIGH_WATERMARKS,
      atStart.highWatermarks,
      (log) => log.highWatermark,
    ),
    cleanerOffsets: checkpointFile(source, CLEANER_OFFSETS, atStart.cleanerOffsets, (log) => {
      checkInLog(log, log.state.cleanedTo ?? 0)
      return log.state.cleanedTo
    }),
    list: checkpointFile(source, LOG_LIST, atStart.list, (log) => log.listed),
  }
  /**
   * Removes the entries of an earlier log with the same name. Call it before a partition directory is
   * created: otherwise a restart would apply these entries to the new log. Durable when it returns.
   */
  function forget(partition: string): void {
    for (const each of Object.values(files)) if (each.names(partition)) each.write()
  }
  return { ...files, forget }
}

/** After a crash, a higher offset would make later records look flushed or compacted. */
function checkInLog({ topic, partition, state: { endOffset } }: ManagedLog, offset: number) {
  if (offset <= endOffset) return
  const details = { topic, partition, offset, endOffset }
  throw new InvariantError('a checkpoint names no offset above the log end', details)
}
