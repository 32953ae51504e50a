/**
 * Loads the logs of all log directories at startup, like Kafka's LogManager.loadLogs. Partition
 * directories without a topic id are set aside (S11). If a log directory fails, the others continue (S8).
 *
 * A log stays closed if the log list has its summary, and its files have not changed since. A listed log
 * whose partition directory is missing is lost (S18).
 */

import {
  allDirectoriesFailed,
  type LogConfig,
  StorageError,
  type TopicPartition,
} from '../../../actors/ports/partition-log.ts'
import { pauseOf } from '../../../util/slices.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { readCleanedOffset } from '../cleaner/cleaned-offset.ts'
import { LOG_LIST, partitionDirName } from '../files/checkpoints.ts'
import { NO_BROKER_EPOCH } from '../files/clean-shutdown-file.ts'
import { deleteJournal, isDamaged, journalKey, readJournal } from '../files/journal-format.ts'
import { PARTITION_METADATA, readTopicId } from '../files/partition-metadata.ts'
import { flushLog } from '../log/durability.ts'
import { distrustCleanerOffset, type LogDamage } from '../log/integrity.ts'
import { epochAt } from '../log/leader-epochs.ts'
import { firstSegment } from '../log/local-log.ts'
import { fitsFiles, hasHoleFlag, parseListed, withHoleFlag } from '../log/summary.ts'
import { flushLogs } from './close-logs.ts'
import { closedLog, describeFiles, futureOriginOf, isClosed, logOriginOf } from './closed-log.ts'
import { endsInOtherEpoch, futureHasHole, hasHole } from './holes.ts'
import { type CheckpointedLog, loadLog } from './load-log.ts'
import { forgetMoved } from './log-copies.ts'
import type { Directories } from './log-dirs.ts'
import { formerStartOf, storeFormerStarts } from './lost-starts.ts'
import { formerLogDir, storeMoved } from './moved-partition-dirs.ts'
import {
  listPartitionDirs,
  METADATA_PARTITION,
  parseDirName,
  uniqueName,
} from './partition-dirs.ts'
import { CHECKPOINTS } from './store-checkpoints.ts'
import {
  addEmptyLog,
  addFutureLog,
  addLog,
  type DirectoryLogs,
  isLogDirOnline,
  renamePartitionDir,
  type StoredLog,
  type StoredLogs,
} from './stored-logs.ts'

const LOADS_PER_PAUSE = 16

type ConfigOf = (topic: string) => LogConfig

type Loading = {
  logDir: DirectoryLogs
  /** The listed logs without a partition directory. After `addLostLogs`, only the lost ones. */
  missing: Map<string, string>
  /** A partition directory was moved here from another log directory. */
  hasMoved: boolean
  /** The logs that had entries in a journal. */
  journaled: Set<StoredLog>
}

/** @throws StorageError if no directory is left */
export async function loadLogs(logs: StoredLogs, directories: Directories, configOf: ConfigOf) {
  const failures = [...directories.failed]
  const configs = new Map<string, LogConfig>()
  function sharedConfigOf(topic: string) {
    const config = configs.get(topic) ?? configOf(topic)
    configs.set(topic, config)
    return config
  }
  let working = logs.logDirs.map(
    (logDir): Loading => ({ logDir, missing: new Map(), hasMoved: false, journaled: new Set() }),
  )
  async function inEach(step: (loading: Loading) => unknown) {
    for (const loading of working) {
      try {
        await step(loading)
      } catch (error) {
        if (!(error instanceof StorageError)) throw error
        failures.push(error)
        working = working.filter((each) => each !== loading)
      }
    }
  }
  await inEach(({ logDir }) => {
    const isOutdated = logDir.directory.previousBrokerEpoch !== NO_BROKER_EPOCH
    logDir.leftJournal = readJournal(logDir.directory, isOutdated, logs.logger)
  })
  await inEach((loading) => loadDirectory(logs, loading, sharedConfigOf))
  // This comes first: once a move is stored, the next start no longer reads the former directory's journal.
  await inEach(({ logDir, journaled }) => flushLogs(logDir, journaled))
  await inEach(({ logDir }) => storeFormerStarts(logs, logDir))
  await inEach(({ logDir, hasMoved }) => hasMoved && storeMoved(logDir))
  await inEach((loading) => addLostLogs(logs, loading, sharedConfigOf))
  forgetMoved(logs)
  await inEach(({ logDir: { directory, leftJournal, checkpoints } }) => {
    // From here on, only the checkpoint shows which logs the damage has made suspect.
    if (isDamaged(leftJournal)) checkpoints.recoveryPoints.write()
    deleteJournal(directory.disk, directory.path, leftJournal)
  })
  await inEach(updateCheckpoints)
  for (const { atStart } of logs.logDirs)
    for (const values of Object.values(atStart)) values.clear()
  for (const { directory, message } of failures) {
    logs.logger.error({ directory, why: message }, 'log directory is offline')
  }
  const last = failures.at(-1)
  if (last === undefined || logs.logDirs.some(isLogDirOnline)) return
  const paths = failures.map(({ directory }) => directory)
  throw allDirectoriesFailed([...new Set(paths)], last)
}

async function loadDirectory(logs: StoredLogs, loading: Loading, configOf: ConfigOf) {
  const { logDir } = loading
  const { directory } = logDir
  const { clock, deletions } = logs.shared
  const pause = pauseOf(clock)
  // A killed run may have renamed a checkpoint without syncing its name. Sync it before acting on
  // it.
  directory.disk.syncDirectory(directory.path)
  const listedMs = directory.disk.stat(joinPath(directory.path, LOG_LIST))?.modifiedMs ?? 0
  loading.missing = new Map(logDir.atStart.list)
  let loaded = 0
  for (const dir of listPartitionDirs(directory)) {
    const path = joinPath(directory.path, dir.name)
    if (dir.kind === 'deleted') deletions.later(directory.disk, [path], 0)
    if (!('of' in dir) || dir.name === partitionDirName(METADATA_PARTITION)) continue
    const config = configOf(dir.of.topic)
    const log =
      dir.kind === 'future'
        ? await loadFuture(logs, logDir, dir.of, config, path)
        : (loadAsClosed(logs, logDir, dir.of, config, listedMs) ??
          (await load(logs, loading, dir.of, config)))
    if (log === undefined) continue
    loading.missing.delete(log.name)
    if (dir.kind === 'log') checkListedTopicId(logDir, log)
    const known = log.highWatermark ?? logDir.atStart.highWatermarks.get(log.name) ?? 0
    log.highWatermark = Math.max(Math.min(known, log.endOffset()), log.startOffset())
    if (++loaded % LOADS_PER_PAUSE === 0) await pause()
  }
}

function addLostLogs(logs: StoredLogs, { logDir, missing }: Loading, configOf: ConfigOf) {
  for (const [name, text] of missing) {
    if (isLost(logDir, name)) addLostLog(logs, logDir, name, text, configOf)
    else {
      missing.delete(name)
      logDir.isListChanged = true
    }
  }
}

/** Checkpoints the findings of this startup that the next one could not repeat. */
function updateCheckpoints({ logDir, missing }: Loading) {
  // The checkpoints still describe the lost logs as they were.
  if (missing.size > 0) for (const name of CHECKPOINTS) logDir.checkpoints[name].write()
  // Without this, a crash would make the next start read these logs, and take their gaps for damage.
  const isAhead = ({ name, state }: StoredLog) =>
    !isClosed(state) &&
    state.recoveryPoint >
      Math.max(logDir.atStart.recoveryPoints.get(name) ?? 0, firstSegment(state).baseOffset)
  const all = [...logDir.logs]
  if (all.some(isAhead)) logDir.checkpoints.recoveryPoints.write()
  const hasOtherCleanerOffset = ({ name, state }: StoredLog) =>
    state.cleanedTo !== undefined && state.cleanedTo !== logDir.atStart.cleanerOffsets.get(name)
  if (all.some(hasOtherCleanerOffset)) logDir.checkpoints.cleanerOffsets.write()
  // The next write outdates the summary, and a crash would then bring deleted records back (P23).
  const hasUnstoredStart = ({ name, state }: StoredLog) =>
    isClosed(state) &&
    state.startOffset > Math.max(state.summary.firstOffset, logDir.atStart.logStarts.get(name) ?? 0)
  if (all.some(hasUnstoredStart)) logDir.checkpoints.logStarts.write()
  const hasOtherHoleFlag = ({ name, listed }: StoredLog) =>
    hasHoleFlag(listed) !== hasHoleFlag(logDir.atStart.list.get(name))
  if (all.some(hasOtherHoleFlag)) logDir.checkpoints.list.write()
}

/** @returns undefined unless the checkpoints and the files agree with the summary of the log */
function loadAsClosed(
  logs: StoredLogs,
  logDir: DirectoryLogs,
  of: TopicPartition,
  config: LogConfig,
  listedMs: number,
): StoredLog | undefined {
  const { directory, atStart } = logDir
  const name = partitionDirName(of)
  const text = atStart.list.get(name) ?? ''
  const listed = parseListed(text)
  if (listed.summary === undefined) return undefined
  const { topicId, summary, epochs } = listed
  if (atStart.recoveryPoints.get(name) !== summary.endOffset) return undefined
  if ((atStart.logStarts.get(name) ?? 0) > summary.startOffset) return undefined
  if ((atStart.cleanerOffsets.get(name) ?? 0) > summary.endOffset) return undefined
  if (missesCleaning(logDir, name, summary.startOffset)) return undefined
  const files = describeFiles(directory, joinPath(directory.path, name), listedMs)
  if (files === undefined || !fitsFiles(text, files)) return undefined
  const table = { entries: epochs, changed: false }
  const state = closedLog(logDir, config, summary, table, atStart.cleanerOffsets.get(name))
  const log = addLog(logs, logDir, { ...of, topicId }, state)
  log.listed = text
  return log
}

/**
 * Whether a missing log is lost. Kafka and older versions of Samsa do not update the log list when
 * they delete a log, but they do remove its recovery point.
 */
const isLost = ({ atStart: { recoveryPoints } }: DirectoryLogs, name: string): boolean =>
  recoveryPoints.has(name) || recoveryPoints.size === 0

/** Adds an empty log for a lost one. It is suspect until it reaches the former end offset. */
function addLostLog(
  logs: StoredLogs,
  logDir: DirectoryLogs,
  name: string,
  text: string,
  configOf: ConfigOf,
) {
  const dir = parseDirName(name)
  if (dir.kind !== 'log') return
  const { topicId } = parseListed(text)
  addEmptyLog(
    logs,
    logDir,
    { ...dir.of, topicId },
    configOf(dir.of.topic),
    damageOfLostLog(logDir, name),
  )
}

function damageOfLostLog(
  { atStart: { recoveryPoints, highWatermarks } }: DirectoryLogs,
  name: string,
): LogDamage {
  const heldEnd = recoveryPoints.get(name) ?? 0
  const recoveryPoint = Math.max(1, heldEnd, highWatermarks.get(name) ?? 0)
  return { endOffset: 0, recoveryPoint, heldEnd }
}

/**
 * The topic id differs from the listed one. Either the list is outdated, or the partition directory of
 * an earlier topic was restored. The metadata decides later.
 */
function checkListedTopicId(logDir: DirectoryLogs, log: StoredLog) {
  const text = logDir.atStart.list.get(log.name)
  if (text === undefined || text.startsWith(log.topicId) || !isLost(logDir, log.name)) return
  const { topicId } = parseListed(text)
  log.displaced = { topicId, damage: damageOfLostLog(logDir, log.name) }
  log.listed = topicId
}

function setUnnamedAside(
  { logger, random }: StoredLogs,
  logDir: DirectoryLogs,
  of: TopicPartition,
) {
  const path = joinPath(logDir.directory.path, partitionDirName(of))
  const keptAs = renamePartitionDir(logDir, path, uniqueName(of, random.uuid(), 'stray'))
  const listed = logDir.atStart.list.get(partitionDirName(of))
  const topicId = listed && parseListed(listed).topicId
  logger.warn(
    { directory: logDir.directory.path, log: partitionDirName(of), keptAs, topicId },
    `directory of a partition set aside: its ${PARTITION_METADATA} names no topic id; other replicas, if there are any, restore the partition. If it stays empty, stop the node, write the lines "version: 0" and "topic_id: ${topicId ?? '<id of the topic>'}" into that file, and put this directory in the place of the empty one. To only read its records, create a topic with one replica on this node, write one record to it, stop the node, remove all files but ${PARTITION_METADATA} from the directory of that topic, and copy the .log files into it`,
  )
}

/** @returns undefined if the partition directory was set aside */
async function load(logs: StoredLogs, loading: Loading, of: TopicPartition, config: LogConfig) {
  const { logDir } = loading
  const { directory } = logDir
  const name = partitionDirName(of)
  const topicId = readTopicId(directory.disk, joinPath(directory.path, name))
  if (topicId === undefined) {
    setUnnamedAside(logs, logDir, of)
    return undefined
  }
  const origin = logOriginOf(logDir, { ...of, topicId }, config)
  const former = formerLogDir(logs, logDir, name, topicId)
  loading.hasMoved ||= former !== logDir
  const key = journalKey(origin)
  const { leftJournal } = logDir.leftJournal.content.has(key) ? logDir : former
  const journaled = leftJournal.content.get(key)
  const isJournalDamaged = isDamaged(leftJournal)
  const stored = { ...checkpointedLog(former, name), journaled, isJournalDamaged }
  const loaded = await loadLog(origin, stored, pauseOf(logs.shared.clock))
  const state = loaded.log
  if (state.damage !== undefined) {
    const what = 'log damaged: records at its end are lost here, other replicas may have them'
    logs.logger.error({ log: name, ...state.damage }, what)
  }
  const log = addLog(logs, logDir, origin, state)
  if (journaled !== undefined) loading.journaled.add(log)
  log.highWatermark = former.atStart.highWatermarks.get(name)
  const from = loaded.isForeign ? undefined : formerStartOf(state, name, former)
  if (from !== undefined) logs.formerStarts.push({ log, from, provedIn: logDir })
  const text = former.atStart.list.get(name)
  const isListed = text?.startsWith(topicId) === true
  // After a crash, a summary may be outdated.
  const isCurrent = former.directory.logsDigest !== undefined || hasHoleFlag(text)
  const atStop = isListed && isCurrent ? parseListed(text) : undefined
  if (await hasHole(loaded, atStop?.summary, pauseOf(logs.shared.clock))) log.hasHole = true
  if (atStop?.summary !== undefined && endsInOtherEpoch(state, atStop.summary, atStop.epochs))
    log.hasHole = true
  if (log.hasHole && atStop?.summary !== undefined)
    log.epochAtStop = (offset) => epochAt({ entries: atStop.epochs, changed: false }, offset)
  // Keep the summary, so that the next startup finds the hole again, even after a crash.
  if (isListed) log.listed = log.hasHole && atStop !== undefined ? withHoleFlag(text) : topicId
  if (log.hasHole || state.damage !== undefined) distrustCleanerOffset(state)
  else if (missesCleaning(former, name, state.startOffset, logDir)) {
    // The cleaner offset is reset below, so only the recovery point can show the next startup that the
    // gaps come from compaction.
    if (state.recoveryPoint < (state.cleanedTo ?? 0)) await flushLog(state)
    distrustCleanerOffset(state)
  }
  return log
}

/** After a crash: whether the partition directory may be a copy from before the last cleaning. */
function missesCleaning(
  former: DirectoryLogs,
  name: string,
  startOffset: number,
  { directory } = former,
) {
  const cleanedTo = former.atStart.cleanerOffsets.get(name) ?? 0
  if (cleanedTo <= startOffset || former.directory.previousBrokerEpoch !== NO_BROKER_EPOCH)
    return false
  return readCleanedOffset(directory.disk, joinPath(directory.path, name)) < cleanedTo
}

/** @returns undefined if the partition directory has no topic id, and was set aside */
async function loadFuture(
  logs: StoredLogs,
  logDir: DirectoryLogs,
  of: TopicPartition,
  config: LogConfig,
  path: string,
) {
  const topicId = readTopicId(logDir.directory.disk, path)
  if (topicId === undefined) {
    renamePartitionDir(logDir, path, uniqueName(of, logs.random.uuid(), 'stray'))
    return undefined
  }
  const origin = futureOriginOf(logOriginOf(logDir, { ...of, topicId }, config), path)
  const loaded = await loadLog(
    origin,
    checkpointedLog(logDir, partitionDirName(of)),
    pauseOf(logs.shared.clock),
  )
  const future = addFutureLog(logDir, origin, loaded.log)
  if (await futureHasHole(loaded, pauseOf(logs.shared.clock))) future.hasHole = true
  logs.futures.push(future)
  return future
}

const checkpointedLog = ({ directory, atStart }: DirectoryLogs, name: string): CheckpointedLog => ({
  startOffset: atStart.logStarts.get(name) ?? 0,
  recoveryPoint: atStart.recoveryPoints.get(name) ?? 0,
  cleanedTo: atStart.cleanerOffsets.get(name),
  isClean: directory.previousBrokerEpoch !== NO_BROKER_EPOCH,
  hasOwnMarker: directory.logsDigest !== undefined,
})
