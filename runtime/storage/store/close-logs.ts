/**
 * Syncs new partition directories and closes logs, in the background or at shutdown. A few logs are
 * synced file by file. Many logs share syncs of the whole volume, if the system supports that.
 */

import { invariant } from '../../../util/invariant.ts'
import { inTurns, pauseOf } from '../../../util/slices.ts'
import { groupCommit } from '../files/group-commit.ts'
import { closeLogCleanly } from '../log/close.ts'
import { flushLog, syncPartitionDir } from '../log/durability.ts'
import { withSharedSync } from '../log/file-syncs.ts'
import { isSuspect } from '../log/integrity.ts'
import { closeFiles, segmentIndexAt } from '../log/local-log.ts'
import { rollSegment } from '../log/roll.ts'
import type { LogState } from '../log/state.ts'
import { formatListed, listedAsOpen, logSummaryOf } from '../log/summary.ts'
import { endsInGap } from '../log/truncate.ts'
import { closedLog, describeFiles, isClosed } from './closed-log.ts'
import { type DirectoryLogs, releaseFiles, type StoredLog } from './stored-logs.ts'

const MANY_LOGS = 64
/** How many logs are processed in one turn of the event loop, or synced file by file at a time. */
const SLICE = 16

type OpenLog = { log: StoredLog; state: LogState }

function openLogs({ logs }: DirectoryLogs, isChosen: (log: StoredLog, state: LogState) => boolean) {
  const found: OpenLog[] = []
  for (const log of logs) {
    const { state } = log
    if (!isClosed(state) && isChosen(log, state)) found.push({ log, state })
  }
  return found
}

/** Lists only durable partition directories. Others would seem lost after a power cut (S18). */
export async function listNewPartitionDirs(logDir: DirectoryLogs) {
  const isNew = ({ listed, isFuture }: StoredLog, { hasDir }: LogState) =>
    hasDir && listed === undefined && !isFuture
  await forEachLog(logDir, openLogs(logDir, isNew), async ({ log, state }) => {
    if (state.isDirNew) await syncPartitionDir(state)
    if (!state.isGone) setListEntry(logDir, log, log.topicId)
  })
}

/** Checkpoints the recovery point after a roll. Startup detects a deleted segment only below it (S22). */
export async function checkpointRolledSegments(logDir: DirectoryLogs) {
  const isUnflushed = (log: LogState) =>
    Math.max(0, segmentIndexAt(log, log.recoveryPoint)) < log.segments.length - 1
  const hasRolled = (log: LogState) =>
    segmentIndexAt(log, log.recoveryPoint) > segmentIndexAt(log, log.checkpointedRecoveryPoint)
  const due = openLogs(logDir, (_, log) => isUnflushed(log) || hasRolled(log))
  // A roll starts a flush, but segments that were recovered after a crash still need one.
  const recovered = due.filter(({ state }) => state.flushing === undefined && isUnflushed(state))
  await forEachLog(logDir, recovered, async ({ state }) => {
    if (!state.isGone) await flushLog(state)
  })
  if (logDir.isClosed || !due.some(({ state }) => !state.isGone && hasRolled(state))) return
  await logDir.checkpoints.recoveryPoints.writeLater()
}

export async function flushLogs(logDir: DirectoryLogs, logs: ReadonlySet<StoredLog>) {
  const chosen = openLogs(logDir, (log) => logs.has(log))
  await forEachLog(logDir, chosen, async ({ state }) => void (await flushLog(state)))
}

/** Closes the logs that were not used since the last call. */
export async function closeIdleLogs(logDir: DirectoryLogs) {
  const idle = openLogs(logDir, (log, state) => {
    const { isUsed } = log
    log.isUsed = false
    return !isUsed && !log.isFuture && !log.hasHole && canClose(state) && !hasStateInMemory(state)
  })
  await forEachLog(logDir, idle, async ({ log, state }) => {
    const isWanted = () => !state.isGone && !log.isUsed
    if (isWanted()) await closeLogCleanly(state, idle.length >= MANY_LOGS, isWanted)
    if (isWanted() && state.flushing === undefined) replaceBySummary(logDir, log, state)
  })
}

export async function closeAllLogs(logDir: DirectoryLogs) {
  const all = openLogs(logDir, (_, { hasDir }) => hasDir)
  await forEachLog(logDir, all, async ({ log, state }) => {
    // Roll, so that the empty segment records this end offset. Otherwise the next startup would
    // report lost records.
    if (!state.isGone && !log.isFuture && endsInGap(state))
      rollSegment(state, logDir.shared.clock.now())
    await closeLogCleanly(state, all.length >= MANY_LOGS, () => !state.isGone)
    if (state.isGone || log.isFuture || log.hasHole) return
    replaceBySummary(logDir, log, state)
    // A log that stays open is loaded at the next startup, which needs its summary to detect a hole
    // (S22).
    if (!isClosed(log.state)) setListEntry(logDir, log, listedAsOpen(state))
  })
}

/** Whether the log can be closed: its summary then describes everything that matters. */
const canClose = (log: LogState): boolean =>
  !isSuspect(log) &&
  log.cleaning === undefined &&
  log.deleting.length === 0 &&
  log.startWrite === undefined &&
  (log.segments[1]?.baseOffset ?? Number.POSITIVE_INFINITY) > log.startOffset &&
  (log.transactions?.open.size ?? 0) === 0

/** No file stores these: markers that may be uncommitted (T3), and verifications (T10). */
const hasStateInMemory = ({ transactions, verifications }: LogState): boolean =>
  transactions !== undefined || verifications !== undefined

function replaceBySummary(logDir: DirectoryLogs, log: StoredLog, state: LogState) {
  if (!canClose(state) || state.dropsUnsynced || state.recoveryPoint < state.endOffset) return
  if (endsInGap(state)) return
  const { config, epochs, cleanedTo, hasDir } = state
  invariant(!state.isDirNew, 'S18: a closed log has a durable directory', { path: state.path })
  const summary = hasDir ? logSummaryOf(state) : undefined
  if (summary !== undefined) {
    // Windows may set the time of a file when it is closed.
    closeFiles(state)
    setListEntry(
      logDir,
      log,
      formatListed(state, summary, describeFiles(logDir.directory, state.path) ?? ''),
    )
  }
  releaseFiles(state)
  log.state = closedLog(logDir, config, summary, epochs, cleanedTo)
}

function setListEntry(logDir: DirectoryLogs, log: StoredLog, text: string) {
  logDir.isListChanged ||= log.listed !== text
  log.listed = text
}

async function forEachLog(
  { directory, shared }: DirectoryLogs,
  all: OpenLog[],
  work: (log: OpenLog) => Promise<void>,
) {
  if (all.length === 0) return
  const nextSlice = inTurns(pauseOf(shared.clock), SLICE)
  // Let the other logs finish their writes first, so that the sync covers them, too.
  const syncVolume = groupCommit(async () => {
    await nextSlice()
    // A write may wait for this sync, so the queue must know if it hangs (L11).
    return shared.syncs.run(directory, () => directory.disk.syncVolume(directory.path), true)
  })
  if (all.length < MANY_LOGS || !(await syncVolume())) {
    for (let at = 0; at < all.length; at += SLICE) {
      if (at > 0) await nextSlice()
      await Promise.all(all.slice(at, at + SLICE).map(work))
    }
    return
  }
  const sharedSync = () => syncVolume().then((isSynced) => nextSlice().then(() => isSynced))
  const share = async (log: OpenLog) => {
    await nextSlice()
    await withSharedSync(log.state, sharedSync, () => work(log))
  }
  await Promise.all(all.map(share))
}
