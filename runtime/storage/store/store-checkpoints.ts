/**
 * The offset checkpoints of one log directory: read at the start, and written while the node runs.
 *
 * They may be out of date. The leader sends the high watermark again, retention finds the log start
 * again, and a recovery point that is too low only costs time. Two changes are written at once: a
 * truncation below the recovery point, and a log start that DeleteRecords moved (P23).
 */
import { InvariantError } from '../../../actors/common/invariant.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import { StorageError } from '../../../actors/ports/partition-log.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import {
  type CheckpointFile,
  type CheckpointFiles,
  CLEANER_OFFSETS,
  type DirectoryCheckpoints,
  formatOffsets,
  HIGH_WATERMARKS,
  LOG_STARTS,
  type OffsetEntry,
  partitionName,
  RECOVERY_POINTS,
  readOffsets,
} from '../files/checkpoints.ts'
import { groupCommit } from '../files/group-commit.ts'
import {
  keepUnreadable,
  MalformedFileError,
  replaceFile,
  replaceFileLater,
} from '../files/small-files.ts'
import { isSnapshotDurable } from '../log/producer-snapshot.ts'
import {
  firstSegment,
  type LogState,
  recoveryPointToCheckpoint,
  type StorageDirectory,
} from '../log/state.ts'

/** A damaged checkpoint counts as an empty one: everything is read from the logs again. */
export function readCheckpoints(directory: StorageDirectory, logger: Logger): DirectoryCheckpoints {
  const readIntact = (name: string) => {
    try {
      return readOffsets(directory.disk, directory.path, name)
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
  const read = (name: string) => {
    try {
      return readIntact(name) ?? new Map<string, number>()
    } catch (error) {
      // No log will be loaded from a directory that fails.
      if (error instanceof StorageError) return new Map<string, number>()
      throw error
    }
  }
  return {
    highWatermarks: read(HIGH_WATERMARKS),
    recoveryPoints: read(RECOVERY_POINTS),
    logStarts: read(LOG_STARTS),
    cleanerOffsets: read(CLEANER_OFFSETS),
  }
}

/**
 * @param left the content of the files at the start
 * @param highWatermarks by partition name; each write uses the current values
 */
export function checkpointFiles(
  { disk, path }: StorageDirectory,
  left: DirectoryCheckpoints,
  logs: () => LogState[],
  highWatermarks: ReadonlyMap<string, number>,
) {
  function file(
    name: string,
    atStart: ReadonlyMap<string, number>,
    offsetOf: (log: LogState) => number | undefined,
  ): CheckpointFile & { names(partition: string): boolean } {
    /** The partitions in the file. During a write, those in the old and in the new file. */
    let named: ReadonlySet<string> = new Set(atStart.keys())
    /** Each write raises it, so that a background write that began earlier is dropped. */
    let generation = 0
    let written: string | undefined
    let isDue = false
    const entries = () =>
      logs().flatMap((log): OffsetEntry[] => {
        const offset = offsetOf(log)
        const { topic, partition } = log
        return offset === undefined ? [] : [{ topic, partition, offset }]
      })
    const writeLater = groupCommit(async () => {
      const begun = ++generation
      const isWanted = () => generation === begun
      const offsets = entries()
      const next = formatOffsets(offsets)
      if (next === written) return
      written = undefined
      const names = offsets.map(partitionName)
      named = new Set([...named, ...names])
      await replaceFileLater(disk, path, name, next, isWanted)
      if (!isWanted()) return
      written = next
      named = new Set(names)
    })
    function write() {
      generation++
      written = undefined
      const offsets = entries()
      const next = formatOffsets(offsets)
      replaceFile(disk, path, name, next)
      written = next
      named = new Set(offsets.map(partitionName))
    }
    function writeDue() {
      isDue = false
      if (logs().some(({ isGone }) => !isGone)) write()
    }
    return {
      names: (partition) => named.has(partition),
      write,
      writeSoon() {
        if (isDue) return
        isDue = true
        Promise.resolve().then(writeDue).catch(ignoreOffline)
      },
      writeLater,
    }
  }

  const files = {
    recoveryPoints: file(RECOVERY_POINTS, left.recoveryPoints, (log) => {
      checkInLog(log, log.recoveryPoint)
      const offset = recoveryPointToCheckpoint(log)
      log.checkpointedRecoveryPoint = Math.max(log.checkpointedRecoveryPoint, offset)
      return offset
    }),
    logStarts: file(LOG_STARTS, left.logStarts, raisedStart),
    highWatermarks: file(HIGH_WATERMARKS, left.highWatermarks, (log) =>
      highWatermarks.get(partitionName(log)),
    ),
    cleanerOffsets: file(CLEANER_OFFSETS, left.cleanerOffsets, (log) => {
      checkInLog(log, log.cleanedTo ?? 0)
      return log.cleanedTo
    }),
  }
  /**
   * Removes the entries of an earlier log with the same name. Call it before a log is created:
   * otherwise a restart would apply these entries to the new log. Durable when it returns.
   */
  function forget(partition: string): void {
    for (const each of Object.values(files)) if (each.names(partition)) each.write()
  }
  return { files: files as CheckpointFiles, forget }
}

/** After a crash, the file would claim more about the records that come next than is true. */
function checkInLog({ topic, partition, endOffset }: LogState, offset: number) {
  if (offset <= endOffset) return
  const details = { topic, partition, offset, endOffset }
  throw new InvariantError('a checkpoint names no offset above the log end', details)
}

/**
 * As in Kafka, the file names only logs that start above the start of their first segment. But if
 * earlier segments were removed, it also names the log until that is durable, since a power cut may
 * bring them back.
 */
function raisedStart(log: LogState) {
  const { startOffset, leaving, dropsUnsynced } = log
  if (leaving.length > 0) return Math.min(startOffset, knownFrom(log))
  return dropsUnsynced || startOffset > firstSegment(log).baseOffset ? startOffset : undefined
}

/**
 * The highest log start that the file may hold. The next start of the node drops the segments below
 * it. This must not happen to segments that alone know their producers, because the producer
 * snapshot after them is not durable yet (I1).
 */
function knownFrom(log: LogState): number {
  const remaining = firstSegment(log)
  const begins = [...log.leaving.flatMap((dropped) => dropped.slice(0, 1)), remaining]
  const known = begins.findLast(({ baseOffset }) => isSnapshotDurable(log, baseOffset))
  if (known === remaining) return Number.MAX_SAFE_INTEGER
  const [oldest = remaining] = begins
  return (known ?? oldest).baseOffset
}
