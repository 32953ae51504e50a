/** Creates a log, or loads one from its partition directory (Kafka's LogLoader). */

import { KafkaError } from '../../../transport/protocol/errors.ts'
import {
  baseOffset,
  NONE,
  nextOffset,
  partitionLeaderEpoch,
  storedOffset,
} from '../../../transport/records/batch.ts'
import { present } from '../../../util/invariant.ts'
import type { Pause } from '../../../util/slices.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { CLEANED, finishSwaps, SWAP } from '../cleaner/swap.ts'
import { type EpochEntry, LEADER_EPOCHS, readEpochs } from '../files/checkpoints.ts'
import { DELETED_SUFFIX } from '../files/deletions.ts'
import type { JournalEntry } from '../files/journal-format.ts'
import { keepUnreadable, MalformedFileError, TEMPORARY } from '../files/small-files.ts'
import { dropSegments } from '../log/drop-segments.ts'
import {
  filesChanged,
  flushLog,
  foundFlushed,
  foundUnsynced,
  oldestDropped,
  recoveryPointCheckpointed,
} from '../log/durability.ts'
import { isLeftByKilledKafka } from '../log/gaps.ts'
import { INDEX_CHECKSUMS, readChecksums, writeChecksums } from '../log/index-checksums.ts'
import {
  cleanedUpTo,
  damageFound,
  distrustCleanerOffset,
  type LogDamage,
} from '../log/integrity.ts'
import {
  assignEpoch,
  epochAt,
  type LeaderEpochs,
  latestEpoch,
  truncateEpochsFromEnd,
  truncateEpochsFromStart,
} from '../log/leader-epochs.ts'
import { loadIndexes } from '../log/load-indexes.ts'
import {
  activeSegment,
  closeFiles,
  endFound,
  epochsFound,
  firstSegment,
  logOpened,
  segmentAt,
  segmentIndexAt,
  segmentsFound,
  truncationBegins,
} from '../log/local-log.ts'
import type { LogOrigin } from '../log/origin.ts'
import { dropProducerSnapshots } from '../log/producer-snapshots.ts'
import { loadProducers } from '../log/producer-state.ts'
import { recoverLog } from '../log/recovery.ts'
import { blankLog, type LogState } from '../log/state.ts'
import {
  syncTruncation,
  syncTruncationNow,
  TRUNCATION_MARKER,
  truncationFound,
} from '../log/sync-truncation.ts'
import { cutOverlap, truncateFullyAndStartAt } from '../log/truncate.ts'
import { findPosition, ownBatchCheck } from '../log/walk.ts'
import { lastIndexedOffset } from '../segment/offset-index.ts'
import { READS_MAX } from '../segment/read-batches.ts'
import {
  ABORTED_INDEX_SUFFIX,
  createSegment,
  emptySegment,
  foundUnsyncedSegment,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetName,
  openSegment,
  restoreTimestamps,
  type Segment,
  TIME_INDEX_SUFFIX,
} from '../segment/segment.ts'
import { walkBatches } from '../segment/walk.ts'

export type CheckpointedLog = {
  /** From the checkpoints; 0 if they do not name the log. */
  startOffset: number
  recoveryPoint: number
  /** undefined if the checkpoint does not name the log. */
  cleanedTo: number | undefined
  /** The node stopped cleanly, so the files can be trusted. */
  isClean: boolean
  /** The marker of the clean stop has a digest, so neither Kafka nor an older Samsa wrote it. */
  hasOwnMarker?: boolean
  /** The log is never compacted. */
  isDense?: boolean
  /** Set for a log that this run has closed: its leader epochs. A tiny log has no file for them. */
  epochs?: readonly EpochEntry[]
  /** Its batches in the journal of the last run. */
  journaled?: readonly JournalEntry[] | undefined
  isJournalDamaged?: boolean
}

/** An empty log that begins at 0, and has no partition directory yet. */
export function createLog(origin: LogOrigin): LogState {
  const { directory, path, shared } = origin
  const log = blankLog(origin, emptySegment(directory.disk, path, 0, shared.clock.now()))
  logOpened(log)
  return log
}

/** `isForeign`: there are signs that Kafka or an older Samsa wrote the log last. */
export type LoadedLog = { log: LogState; isForeign: boolean }

export async function loadLog(
  origin: LogOrigin,
  stored: CheckpointedLog,
  pause: Pause,
): Promise<LoadedLog> {
  const quick = stored.isClean ? loadAfterCleanShutdown(origin, stored) : undefined
  const { log, isKafkas, readFrom } = quick
    ? { log: quick, isKafkas: false, readFrom: undefined }
    : await loadAfterCrash(origin, stored, pause)
  finishLoad(log, readFrom)
  if (log.truncation !== undefined) await syncTruncation(log)
  return { log, isForeign: stored.isClean ? !stored.hasOwnMarker : isKafkas }
}

/** Loads a log that was closed. @returns undefined if its files are damaged */
export function reopenLog(origin: LogOrigin, stored: CheckpointedLog): LogState | undefined {
  const log = loadAfterCleanShutdown(origin, stored)
  return log && finishLoad(log)
}

function finishLoad(log: LogState, readFrom?: number): LogState {
  truncateEpochsFromEnd(log.epochs, log.endOffset)
  completeEpochs(log)
  truncateEpochsFromStart(log.epochs, firstSegment(log).baseOffset)
  logOpened(log)
  loadProducers(log, readFrom)
  const unknown = log.segments.slice(0, -1).filter(({ checksum }) => checksum === undefined)
  writeChecksums(log, unknown)
  // A rebuild may have created a `.txnindex`.
  if (unknown.length > 0) filesChanged(log)
  return log
}

/**
 * Loads a log after a clean shutdown.
 *
 * @returns undefined if the files do not look like those of a clean shutdown. They are closed then,
 *   and the caller recovers the log.
 */
function loadAfterCleanShutdown(origin: LogOrigin, stored: CheckpointedLog): LogState | undefined {
  const log = blankLog(origin)
  const epochsKnown = findFiles(log, stored)
  // The log should end at its recovery point. A batch above it may be stale, so it is read again.
  endFound(log, stored.recoveryPoint)
  try {
    const active = activeSegment(log)
    // The partition directory may be a copy from a running node, whose last index entries were only
    // in memory.
    loadIndexes(log, log.segments, stored.hasOwnMarker ? active : undefined, stored.hasOwnMarker)
    const isTableOld = epochsKnown && stored.epochs === undefined && lacksEpochs(log, log.segments)
    if (isTableOld) return closeFiles(log)
    const { endOffset, position } = findEnd(log)
    if (position < active.sizeBytes || stored.recoveryPoint > endOffset) return closeFiles(log)
    endFound(log, endOffset)
    // As in Kafka: a clean stop has synced everything, whatever the checkpoint says.
    foundFlushed(log, endOffset)
    checkLogEnd(log, stored.recoveryPoint, endOffset)
    if (!epochsKnown) rebuildEpochs(log)
    return log
  } catch (error) {
    if (error instanceof KafkaError) return closeFiles(log)
    throw error
  }
}

/**
 * Reads the last batches again if they do not end where the log should. Some wrong bytes pass all
 * checks, for example in the header of a batch that is too large to be read as a whole.
 */
function findEnd(log: LogState) {
  const active = activeSegment(log)
  for (let reads = 1; ; reads++) {
    const end = restoreTimestamps(active, log.shared.files, ownBatchCheck(log, active))
    const isExpected = end.endOffset === log.endOffset && end.position === active.sizeBytes
    if (isExpected || reads === READS_MAX) return end
  }
}

/** Recovers the log from its recovery point, or from its start if that fails. */
async function loadAfterCrash(origin: LogOrigin, stored: CheckpointedLog, pause: Pause) {
  const log = blankLog(origin)
  try {
    return await recoverFrom(log, stored, stored.recoveryPoint, pause)
  } catch (error) {
    if (!(error instanceof KafkaError) || stored.recoveryPoint === 0) throw error
    closeFiles(log)
    return recoverFrom(blankLog(origin), stored, 0, pause)
  }
}

async function recoverFrom(log: LogState, stored: CheckpointedLog, from: number, pause: Pause) {
  const epochsKnown = findFiles(log, stored)
  foundFlushed(log, Math.max(from, firstSegment(log).baseOffset))
  const firstUnflushed = Math.max(0, segmentIndexAt(log, log.recoveryPoint))
  const trusted = log.segments.slice(0, firstUnflushed)
  const [before, next] = [trusted.at(-1), segmentAt(log, firstUnflushed)]
  loadIndexes(log, trusted, next.baseOffset === log.recoveryPoint ? before : undefined)
  if (before !== undefined) {
    await cutOverlap(log, before, next, pause)
    // A truncation of this segment may not be durable either.
    foundUnsyncedSegment(before)
  }
  const { recoveryPoint, isDense = false, journaled = [] } = stored
  const isKafkas = isLeftByKilledKafka(log)
  const how = { recoveryPoint, isDense, isKafkas, journaled, pause }
  const { heldEnd, hasForeignGap, readFrom } = await recoverLog(log, how)
  foundUnsynced(log, dropStaleSnapshots(log), stored.recoveryPoint === 0)
  // In a sound journal, an entry that continues nothing follows an unsynced batch, and was never acknowledged.
  const last = stored.isJournalDamaged ? journaled.at(-1) : undefined
  checkLogEnd(log, Math.max(recoveryPoint, last ? nextOffset(last.batch, 0) : 0), heldEnd)
  // A recovery that begins at the first segment finds all epochs itself.
  if (firstUnflushed > 0 && (!epochsKnown || lacksEpochs(log, trusted))) rebuildEpochs(log)
  // Raise the recovery point above the gap: the next start may find no sign of its cause.
  if (hasForeignGap) await flushLog(log)
  return { log, isKafkas, readFrom }
}

/** @returns whether the leader epochs are known */
function findFiles(log: LogState, stored: CheckpointedLog): boolean {
  const names = finishSwaps(log)
  // Reading a missing file costs an exception, and thousands of new logs may lack this one.
  const epochsKnown =
    (names.includes(LEADER_EPOCHS) && restoreEpochs(log)) || copyClosedEpochs(log, stored)
  const segments = dropBelow(log, findSegments(log, names), stored.startOffset)
  if (segments.length === 0) {
    segments.push(newSegment(log, stored.startOffset))
    filesChanged(log)
  }
  segmentsFound(log, segments, stored.startOffset)
  cleanedUpTo(log, stored.cleanedTo)
  foundFlushed(log, Math.max(stored.recoveryPoint, firstSegment(log).baseOffset))
  // The last run may have removed files without syncing their names, even if it stopped cleanly. This run
  // closes a log only after that sync.
  if (log.startOffset > 0 && stored.epochs === undefined) oldestDropped(log)
  return epochsKnown
}

const newSegment = ({ shared, directory, path }: LogState, offset: number) =>
  createSegment(shared.files, directory.disk, path, offset, shared.clock.now())

/** @returns false if the epochs have to be read from the batches */
function restoreEpochs(log: LogState): boolean {
  try {
    const entries = readEpochs(log.directory.disk, log.path)
    epochsFound(log, { entries: entries ?? [], changed: false })
    return entries !== undefined
  } catch (error) {
    if (!(error instanceof MalformedFileError)) throw error
    keepUnreadable(log.directory.disk, error, log.shared.logger)
    return false
  }
}

function copyClosedEpochs(log: LogState, { epochs }: CheckpointedLog): boolean {
  if (epochs !== undefined) epochsFound(log, { entries: [...epochs], changed: true })
  return epochs !== undefined
}

/** The prefixes of the files that Samsa or Kafka create. All other files are left alone (S16). */
const OWN_FILE = /^(\d{20}[.-]|set-aside-|([a-z-]+-checkpoint|quorum-state|partition\.metadata)\.)/

function findSegments(log: LogState, names: readonly string[]): Segment[] {
  const { disk } = log.directory
  const segments: Segment[] = []
  const leftovers: string[] = []
  for (const name of names) {
    if (name === TRUNCATION_MARKER) truncationFound(log)
    if (!OWN_FILE.test(name)) continue
    if (/^\d{20}\.log$/.test(name)) segments.push(loadSegment(log, name))
    const path = joinPath(log.path, name)
    // Remove the names at once: this run writes files of the same names.
    if (name.endsWith(TEMPORARY)) disk.unlink(path)
    else if (name.endsWith(CLEANED) || name.endsWith(SWAP)) {
      disk.rename(path, path + DELETED_SUFFIX)
      leftovers.push(path + DELETED_SUFFIX)
    } else if (name.endsWith(DELETED_SUFFIX)) leftovers.push(path)
  }
  log.shared.deletions.later(disk, leftovers, 0)
  if (names.includes(INDEX_CHECKSUMS)) readChecksums(log, segments)
  return segments
}

/** Drops whole segments below the log start. After a power cut, some of them may be back (P15). */
function dropBelow(log: LogState, segments: Segment[], startOffset: number): Segment[] {
  const first = segments.findLastIndex(({ baseOffset }) => baseOffset <= startOffset)
  if (first <= 0) return segments
  dropSegments(log, segments.slice(0, first), 0)
  return segments.slice(first)
}

function loadSegment(log: LogState, name: string): Segment {
  const { disk } = log.directory
  const offset = Number(name.slice(0, -LOG_SUFFIX.length))
  const base = joinPath(log.path, offsetName(offset))
  const file = present(disk.stat(base + LOG_SUFFIX), 'a listed file exists')
  return openSegment(disk, log.path, offset, {
    sizeBytes: file.sizeBytes,
    modifiedMs: file.modifiedMs,
    offsetBytes: disk.stat(base + OFFSET_INDEX_SUFFIX)?.sizeBytes,
    timeBytes: disk.stat(base + TIME_INDEX_SUFFIX)?.sizeBytes,
    abortedBytes: disk.stat(base + ABORTED_INDEX_SUFFIX)?.sizeBytes,
  })
}

/**
 * Drops snapshots that may be wrong. Those above the recovery point may describe batches that a
 * truncation has replaced. Those above the log end would describe the batches that come there next.
 */
const dropStaleSnapshots = (log: LogState) =>
  dropProducerSnapshots(log, (offset) => offset > Math.min(log.recoveryPoint, log.endOffset))

/** A log that ends below an offset that it once had has lost more than an unfinished write (S2). */
const damageOf = (found: LogDamage): LogDamage | undefined =>
  Math.max(found.recoveryPoint, found.heldEnd) > found.endOffset ? found : undefined

/** @param heldEnd - where the log once ended, as far as its bytes still show it */
function checkLogEnd(log: LogState, recoveryPoint: number, heldEnd: number) {
  const { endOffset, startOffset } = log
  damageFound(log, damageOf({ endOffset, recoveryPoint, heldEnd }))
  // The log may be a copy from before the cleaning, so all of it counts as dirty (L8).
  if ((log.cleanedTo ?? 0) > endOffset) distrustCleanerOffset(log)
  if (endOffset < startOffset) {
    // Otherwise the truncation would write the log start checkpoint, without the logs that are not
    // loaded yet.
    truncationBegins(log, endOffset)
    truncateFullyAndStartAt(log, startOffset)
    // Otherwise a power cut might bring back old segments and remove the new one.
    syncTruncationNow(log)
  }
  foundFlushed(log, Math.min(log.recoveryPoint, log.endOffset))
  recoveryPointCheckpointed(log, Math.max(recoveryPoint, log.recoveryPoint))
}

/**
 * Adds the epochs before the first one in the file. Kafka's file begins at the log start, and a
 * power cut may bring back segments that were removed (P14).
 */
function completeEpochs(log: LogState) {
  const known = log.epochs.entries
  const knownFrom = known[0]?.startOffset ?? log.endOffset
  if (knownFrom <= firstSegment(log).baseOffset || isWithoutEpoch(log, knownFrom - 1)) return
  rebuildEpochs(log, knownFrom)
  for (const { epoch, startOffset } of known) assignEpoch(log.epochs, epoch, startOffset)
}

/**
 * As in Kafka, the leader epoch cache begins after the last message of format 0 or 1. Without this
 * check, each start would search all those messages for epochs.
 */
function isWithoutEpoch(log: LogState, offset: number): boolean {
  const segment = segmentAt(log, segmentIndexAt(log, offset))
  let epoch: number | undefined
  walkBatches(segment, log.shared.files, findPosition(log, segment, offset), 'headers', (b, at) => {
    epoch = partitionLeaderEpoch(b, at)
    return false
  })
  return epoch === NONE
}

/** Whether the leader epoch cache disagrees with the last batch, as after a partial restore. */
function lacksEpochs(log: LogState, segments: readonly Segment[]): boolean {
  const segment = segments.findLast(({ sizeBytes }) => sizeBytes > 0)
  if (segment === undefined) return false
  const from = lastIndexedOffset(segment.offsets, log.shared.files)?.position ?? 0
  let differs = true
  // A single read may return the bytes from before a truncation.
  for (let reads = 0; differs && reads < READS_MAX; reads++) {
    differs = false
    walkBatches(segment, log.shared.files, from, 'headers', (bytes, at) => {
      const known = epochAt(log.epochs, storedOffset(bytes, at))
      const epoch = partitionLeaderEpoch(bytes, at)
      differs = known !== undefined && epoch !== NONE && known !== epoch
      return true
    })
  }
  return differs
}

/** Reads the epochs from the batches below `upTo`. */
function rebuildEpochs(log: LogState, upTo = log.endOffset) {
  const epochs: LeaderEpochs = { entries: [], changed: true }
  for (const segment of log.segments) {
    if (segment.baseOffset >= upTo) break
    walkBatches(segment, log.shared.files, 0, 'headers', (bytes, at) => {
      if (storedOffset(bytes, at) >= upTo) return false
      const epoch = partitionLeaderEpoch(bytes, at)
      if (epoch > (latestEpoch(epochs) ?? -1)) assignEpoch(epochs, epoch, baseOffset(bytes, at))
      return true
    })
  }
  epochsFound(log, epochs)
}
