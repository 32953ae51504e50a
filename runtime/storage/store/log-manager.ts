/**
 * The LogManager: all logs of one broker, in all its log directories.
 *
 * If a log directory fails, its logs go offline and the others continue (S8; KIP-112).
 */

import type { Clock } from '../../../actors/ports/clock.ts'
import type { LogManager } from '../../../actors/ports/log-store.ts'
import type { Logger } from '../../../actors/ports/logger.ts'
import type { TopicPartition } from '../../../actors/ports/partition-log.ts'
import { type Log, type LogConfig, StorageError } from '../../../actors/ports/partition-log.ts'
import type { Random } from '../../../actors/ports/random.ts'
import { sampledErrors } from '../../../util/error-sampling.ts'
import { present } from '../../../util/invariant.ts'
import { pauseOf } from '../../../util/slices.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import type { CheckpointFiles, OffsetEntry } from '../files/checkpoints.ts'
import { writeCleanMarker } from '../files/clean-shutdown-file.ts'
import { JOURNAL_FILE_BYTES, Journal } from '../files/journal.ts'
import {
  checkpointRolledSegments,
  closeAllLogs,
  closeIdleLogs,
  listNewPartitionDirs,
} from './close-logs.ts'
import { closedLog } from './closed-log.ts'
import { createFuture } from './future-log.ts'
import { expectEnd, keepWithHole, replaceByEmpty } from './holes.ts'
import { compareWithLastRun, logsDigest, sumOfHighWatermarks } from './last-run.ts'
import { loadLogs } from './load-logs.ts'
import { logPortOf } from './log.ts'
import { settleCopies, settleDisplaced } from './log-copies.ts'
import type { Directories } from './log-dirs.ts'
import { createLogLookup } from './log-lookup.ts'
import { listedStartsIn, lostStartsIn } from './lost-starts.ts'
import { promoteAbandoned, settleFutures } from './settle-futures.ts'
import { closeShared, createShared } from './shared.ts'
import { CHECKPOINTS, checkpointFiles, readCheckpoints } from './store-checkpoints.ts'
import {
  addLog,
  type DirectoryLogs,
  forgetOffline,
  isLogDirOnline,
  removeLog,
  type StoredLog,
  type StoredLogs,
} from './stored-logs.ts'

const OPEN_FILES_MAX = 1024
/** The share of the files that the process may open. The rest is for connections. */
const OPEN_FILES_SHARE = 1 / 4
/**
 * Enough for readers that keep up, since they read at once. Buffers that are kept for longer burden
 * the garbage collector, which costs more than a read.
 */
const TAIL_BYTES_MAX = 4 * 1024 * 1024
/** With the one sync of the metadata log, this is as many as the disk runs without a worker thread. */
const SYNCS_MAX = 2
/** If each write waits for its sync, a node in its own process uses nearly all its threads for disks. */
const COMMIT_SYNCS_MAX = 14

export type LogManagerOptions = {
  directories: Directories
  clock: Clock
  /** The time by which producers may expire when a log is loaded. If absent: that of `clock`. */
  expiryNow?: () => number
  random: Random
  logger: Logger
  halt?: (why: unknown) => void
  /** The configuration of a log until the metadata image is known and the log is reconfigured. */
  configOf: (topic: string) => LogConfig
  /** Whether this log directory must not get new replicas. If absent: none is cordoned. */
  isCordoned?: (path: string) => boolean
  /** How many nodes run in this process and share the files that it may open. */
  nodesInProcess?: number
  flushesBeforeCommit?: boolean
  openFilesMax?: number
  tailBytesMax?: number
  journalFileBytes?: number
}

export async function openLogManager(options: LogManagerOptions): Promise<LogManager> {
  const { configOf, directories, isCordoned = () => false } = options
  const logs = await createState(options)
  const { byName, logger, logDirs, shared } = logs
  await loadLogs(logs, directories, configOf)

  const hasOfflineDirectory = () => directories.failed.length > 0 || !logDirs.every(isLogDirOnline)

  function setHighWatermarks(given: Iterable<OffsetEntry>) {
    for (const entry of given) {
      const log = byName.get(entry)
      if (log !== undefined) log.highWatermark = entry.offset
    }
  }

  return {
    directories: () =>
      logDirs.map((logDir) => ({
        id: logDir.directory.id,
        path: logDir.directory.path,
        online: isLogDirOnline(logDir),
        cordoned: isCordoned(logDir.directory.path),
      })),
    hasOfflineDirectory,
    unreadablePaths: () => directories.failed.map(({ directory }) => directory),
    space(directoryId) {
      const logDir = logDirs.find(({ directory }) => directory.id === directoryId)
      if (logDir === undefined || !isLogDirOnline(logDir)) return undefined
      const { disk, path } = logDir.directory
      try {
        return disk.space(path)
      } catch (err) {
        logger.warn({ path, err }, 'the size of a volume is not known')
        return undefined
      }
    },
    ...offlineLogs(logs, directories),
    ...compareWithLastRun(logs),
    ...lostStartsIn(logs),
    *logs() {
      for (const log of byName.values()) if (isLogDirOnline(log.logDir)) yield log
    },
    get(of) {
      const found = byName.get(of)
      return found !== undefined && isLogDirOnline(found.logDir) ? found : undefined
    },
    create({ topic, partition }, topicId, config, directoryId) {
      const logDir = chooseDirectory(logDirs, directoryId, isCordoned)
      forgetOffline(logs, { topic, partition })
      return addLog(logs, logDir, { topic, partition, topicId }, closedLog(logDir, config))
    },
    blank({ topic, partition }, topicId, config, directoryId) {
      const logDir = chooseDirectory(logDirs, directoryId, isCordoned)
      return logPortOf(closedLog(logDir, config), { topic, partition, topicId })
    },
    createFuture(of, directoryId, needsDir) {
      const log = present(byName.get(of), 'a log that moves is stored')
      const logDir = logDirs.find(({ directory }) => directory.id === directoryId)
      return createFuture(logs, log, present(logDir, 'a log moves to a log directory'), needsDir)
    },
    settleCopies(directoryOf) {
      settleCopies(logs, directoryOf)
      settleDisplaced(logs, directoryOf)
      settleFutures(logs, directoryOf, hasOfflineDirectory())
      reportLost(logs, directoryOf)
    },
    promote: (of) => promoteAbandoned(logs, present(byName.get(of), 'the copy is stored')),
    settleHole(of, how) {
      const log = present(byName.get(of), 'a log with a hole is stored')
      // The log itself may come back from its offline directory, with records that no other has.
      if (log.isFuture) return
      if (how === 'keep') keepWithHole(logs, log)
      else replaceByEmpty(logs, log)
    },
    expectEnd: (of, endOffset) => expectEnd(byName.get(of), endOffset),
    remove: (of) => removeLog(logs, of, 'delete'),
    setAside: (of) => removeLog(logs, of, 'stray'),
    checkpointedHighWatermark: (of) => byName.get(of)?.highWatermark ?? 0,
    checkpointHighWatermarks(given) {
      setHighWatermarks(given)
      return checkpointAll(logDirs, 'highWatermarks')
    },
    async checkpointRecoveryPoints() {
      await Promise.all(logDirs.filter(isLogDirOnline).map(checkpointRecoveryPoints))
    },
    checkpointLogStarts: () => checkpointAll(logDirs, 'logStarts'),
    checkpointDirs: inBackground(logs, async (logDir) => {
      await listNewPartitionDirs(logDir)
      await checkpointRolledSegments(logDir)
    }),
    closeIdle: inBackground(logs, closeIdleLogs),
    onDirectoryFailure(listener) {
      directories.onFailure((failed, why) => {
        if (logDirs.some(({ directory }) => directory.id === failed.id)) listener(failed, why)
      })
    },
    async closeCleanly(brokerEpoch, given) {
      setHighWatermarks(given)
      shared.deletions.stop()
      await Promise.all(logDirs.map((logDir) => closeDirectory(logDir, brokerEpoch)))
      closeShared(shared, statesIn(logDirs))
    },
    abandon() {
      for (const logDir of logDirs) {
        logDir.isClosed = true
        logDir.journal.abandon()
      }
      closeShared(shared, statesIn(logDirs))
    },
  }
}

/** The queries about logs in offline log directories. Call it when the logs are loaded. */
function offlineLogs({ byName, logDirs }: StoredLogs, directories: Directories) {
  const loaded = logDirs.filter(isLogDirOnline).map(({ directory }) => directory.id)
  const isAllLoaded = directories.failed.length === 0 && loaded.length === logDirs.length
  const hasFailed = (log: StoredLog) => !isLogDirOnline(log.logDir) && log.hasDir()

  function failedDirectoryOf(of: TopicPartition, topicId: string) {
    const found = logDirs.every(isLogDirOnline) ? undefined : byName.get(of)
    return found?.topicId === topicId && hasFailed(found) ? found.logDir.directory.id : undefined
  }

  return {
    failedLogs: () => (logDirs.every(isLogDirOnline) ? [] : [...byName.values()].filter(hasFailed)),
    failedDirectoryOf,
    mayBeOffline: (of: TopicPartition, topicId: string, directoryId: string) =>
      failedDirectoryOf(of, topicId) !== undefined ||
      (!isAllLoaded && !loaded.includes(directoryId)),
  }
}

async function createState(options: LogManagerOptions): Promise<StoredLogs> {
  const { clock, directories, logger, random } = options
  const shared = createShared({
    halt: options.halt,
    clock,
    expiryNow: options.expiryNow,
    logger,
    openFilesMax: options.openFilesMax ?? (() => openFilesMax(options)),
    tailBytesMax: options.tailBytesMax ?? TAIL_BYTES_MAX,
    keepsFollowed: false,
    syncsMax:
      options.flushesBeforeCommit && (options.nodesInProcess ?? 1) === 1
        ? COMMIT_SYNCS_MAX
        : SYNCS_MAX,
  })
  for (const { disk } of new Set([...directories.logs, directories.metadata])) {
    disk.onTooManyOpenFiles(shared.files.closeSome)
  }
  const pause = pauseOf(clock)
  const logDirs: DirectoryLogs[] = []
  const byName = createLogLookup<StoredLog>()
  for (const directory of directories.logs) {
    const logs = new Set<StoredLog>()
    const atStart = await readCheckpoints(directory, logger, pause)
    const checkpoints = checkpointFiles({ directory, logs, pause, halt: shared.halt }, atStart)
    const jobs = { isListChanged: false, isClosed: false, lastJob: Promise.resolve() }
    const flush = (of: TopicPartition) => flushIfIn(logs, byName.get(of))
    const fileBytes = options.journalFileBytes ?? JOURNAL_FILE_BYTES
    const journal = new Journal({ directory, shared, fileBytes, flush })
    shared.journals.push(journal)
    const parts = { shared, directory, checkpoints, journal }
    const leftJournal = { files: [], content: new Map() }
    logDirs.push({ ...parts, atStart, leftJournal, logs, ...jobs })
  }
  return {
    shared,
    random,
    logger,
    logDirs,
    byName,
    copies: new Map(),
    futures: [],
    formerStarts: [],
  }
}

/** A log that has left this log directory was flushed by its move, or is no replica any more. */
async function flushIfIn(logs: ReadonlySet<StoredLog>, log: StoredLog | undefined) {
  if (log === undefined || !logs.has(log) || log.state.isGone) return
  if (log.recoveryPoint() < log.endOffset()) await log.flush()
}

/** Skips logs that were deleted just before a crash, and are still in the log list. */
function reportLost({ byName, logger }: StoredLogs, directoryOf: (log: Log) => string | undefined) {
  const logError = sampledErrors(logger)
  for (const log of byName.values()) {
    if (log.state.hasDir || !log.isSuspect() || directoryOf(log) === undefined) continue
    logError(
      { log: log.name, directory: log.logDir.directory.path, ...log.damage() },
      'the directory of a log is missing: its records are lost here, other replicas may have them',
    )
  }
}

function openFilesMax({ directories, nodesInProcess = 1 }: LogManagerOptions): number {
  const ofProcess = directories.metadata.disk.openFilesMax() ?? Number.POSITIVE_INFINITY
  return Math.min(OPEN_FILES_MAX, Math.ceil((ofProcess * OPEN_FILES_SHARE) / nodesInProcess))
}

const statesIn = (logDirs: readonly DirectoryLogs[]) =>
  logDirs.flatMap(({ logs }) => Array.from(logs, ({ state }) => state))

/** The log directory for a new log: the requested one, or the one with the fewest logs. */
function chooseDirectory(
  logDirs: readonly DirectoryLogs[],
  directoryId: string | undefined,
  isCordoned: (path: string) => boolean,
): DirectoryLogs {
  const online = logDirs.filter(isLogDirOnline)
  const named = online.find(({ directory }) => directory.id === directoryId)
  if (named !== undefined) return named
  const open = online.filter(({ directory }) => !isCordoned(directory.path))
  // A new replica may have been assigned just before all log directories were cordoned.
  const usable = open.length > 0 ? open : online
  const [fewest] = usable.sort((a, b) => a.logs.size - b.logs.size)
  if (fewest !== undefined) return fewest
  throw new StorageError(logDirs[0]?.directory.path ?? '', 'no log directory is online')
}

/** If a write fails, the directory is offline now, and its listeners handle that. */
async function checkpointAll(logDirs: readonly DirectoryLogs[], what: keyof CheckpointFiles) {
  const online = logDirs.filter(isLogDirOnline)
  const writes = online.map(({ checkpoints }) => checkpoints[what].writeLater())
  await Promise.all(writes.map((write) => write.catch(ignoreOffline)))
}

/** Emptying the journal raises the recovery points. It also removes the records of deleted topics. */
async function checkpointRecoveryPoints(logDir: DirectoryLogs) {
  await logDir.journal.empty().catch(ignoreOffline)
  if (!logDir.isClosed) await checkpointAll([logDir], 'recoveryPoints')
}

/** Runs a job in each log directory, and then writes the log list if it has changed. */
function inBackground({ logDirs }: StoredLogs, job: (logDir: DirectoryLogs) => Promise<void>) {
  async function run(logDir: DirectoryLogs) {
    if (!isLogDirOnline(logDir) || logDir.isClosed) return
    await job(logDir)
    if (!logDir.isListChanged) return
    logDir.isListChanged = false
    // The next start trusts an entry of the list only together with its recovery point.
    for (const name of ['recoveryPoints', 'list'] as const) {
      if (!logDir.isClosed) await logDir.checkpoints[name].writeLater()
    }
  }
  let running: Promise<void> | undefined
  const runAll = async () => {
    for (const logDir of logDirs) {
      logDir.lastJob = logDir.lastJob.then(() => run(logDir)).catch(ignoreOffline)
    }
    await Promise.all(logDirs.map(({ lastJob }) => lastJob))
    running = undefined
  }
  return () => (running ??= runAll())
}

/** Writes the clean shutdown marker last, and only if everything before it was written. */
async function closeDirectory(logDir: DirectoryLogs, brokerEpoch: number) {
  const { directory, checkpoints } = logDir
  logDir.isClosed = true
  await logDir.lastJob
  if (!isLogDirOnline(logDir)) return
  try {
    await closeAllLogs(logDir)
    await logDir.journal.empty()
    for (const name of CHECKPOINTS) await checkpoints[name].writeLater()
    writeCleanMarker(directory.disk, directory.path, {
      brokerEpoch,
      logsDigest: logsDigest(logDir),
      committed: sumOfHighWatermarks(logDir),
      listedStarts: listedStartsIn(logDir),
    })
  } catch (error) {
    ignoreOffline(error)
  }
}
