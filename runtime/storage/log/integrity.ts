/**
 * Which records a log lacks, and why: damage has taken them, or the cleaner has. Only this file changes these fields.
 *
 * - A log is suspect until it has flushed as many records as it once had (S2). A truncation does not renew that.
 * - `cleanedTo <= endOffset`. It is set before the first gap between offsets, and is never unset.
 * - One cleaning runs at a time, and it is aborted before the records that it has read change.
 */

import { invariant } from '../../../util/invariant.ts'
import { closeSegment, type Segment } from '../segment/segment.ts'
import { hideSegments, unlinkLater } from './drop-segments.ts'
import { type DurableLog, filesChanged } from './durability.ts'

/** Flushed records were missing at startup (S2). `heldEnd` is where the log once ended. */
export type LogDamage = Readonly<{ endOffset: number; recoveryPoint: number; heldEnd: number }>

/** A running compaction of a log. */
export type Cleaning = {
  /** Truncations at or above this offset do not affect the cleaning. */
  endOffset: number
  isAborted: boolean
  /** The new segment, as long as it has not replaced the old ones. */
  draft: Segment | undefined
}

type Fields = {
  damage: LogDamage | undefined
  /**
   * The log is compacted below this offset (`cleaner-offset-checkpoint`). Undefined if compaction
   * has never removed a record, here or at the leader.
   */
  cleanedTo: number | undefined
  cleaning: Cleaning | undefined
}

export type CheckedLog = DurableLog & Readonly<Fields>
type Own = DurableLog & Fields

type Recovered = Pick<CheckedLog, 'damage' | 'recoveryPoint'>

/** Whether records that should be on disk are missing and have not been fetched again yet (S2). */
export const isSuspect = ({ damage, recoveryPoint }: Recovered): boolean =>
  damage !== undefined && recoveryPoint < damage.recoveryPoint

/** A suspect log checkpoints its old recovery point, so that it is suspect after a restart, too. */
export const recoveryPointToCheckpoint = ({ damage, recoveryPoint }: Recovered): number =>
  Math.max(recoveryPoint, damage?.recoveryPoint ?? 0)

/** Whether offsets may be missing because of compaction, here or at the leader. */
export const mayHaveGaps = ({
  cleanedTo,
  config,
}: Pick<CheckedLog, 'cleanedTo' | 'config'>): boolean =>
  cleanedTo !== undefined || config.cleanupPolicy.includes('compact')

/** The log, which may be closed, lacks flushed records. */
export function damageFound(log: Pick<Fields, 'damage'>, damage: LogDamage | undefined) {
  log.damage = damage
}

/** Clears the damage, because the missing records are back or are no longer needed. */
export function damageAccepted(log: Own) {
  log.damage = undefined
}

/** Compaction, here or at the leader, has left gaps or is about to. The caller checkpoints that. */
export function gapsFound(log: Own, dirtyFrom = log.startOffset) {
  log.cleanedTo ??= dirtyFrom
}

/**
 * Adds the log to the cleaner checkpoint. Call this before a follower acknowledges records that have gaps from the
 * leader's compaction. Recovery does not have the topic's configuration, so it uses that checkpoint to tell which logs
 * may have gaps.
 *
 * The checkpoint write is delayed, so that a thousand logs of a new broker can share it.
 */
export function expectGaps(log: Own) {
  gapsFound(log)
  log.checkpoints.cleanerOffsets.writeSoon()
}

/** A cleaning has reached this offset, now or before the log was loaded or copied. */
export function cleanedUpTo(log: Own, offset: number | undefined) {
  log.cleanedTo = offset ?? log.cleanedTo
}

/**
 * Resets the cleaner offset, which is too high if somebody has restored an old partition directory. The cleaner
 * would otherwise remove tombstones below it but keep their old values, and deleted keys would come back (L8).
 */
export function distrustCleanerOffset(log: Own) {
  if (log.cleanedTo !== undefined) log.cleanedTo = Math.min(log.startOffset, log.endOffset)
}

/** The records that are appended from `end` on are not compacted yet. */
export function lowerCleanerOffset(log: Own, end: number) {
  if (log.cleanedTo === undefined || log.cleanedTo <= end) return
  log.cleanedTo = end
  log.checkpoints.cleanerOffsets.write()
}

/** Runs a cleaning of the records below `endOffset`, and removes what it leaves unfinished. */
export async function whileCleaning<T>(
  log: Own,
  endOffset: number,
  clean: (cleaning: Cleaning) => Promise<T>,
): Promise<T> {
  invariant(log.cleaning === undefined, 'one cleaning of a log runs at a time')
  const cleaning: Cleaning = { endOffset, isAborted: false, draft: undefined }
  log.cleaning = cleaning
  try {
    return await clean(cleaning)
  } finally {
    log.cleaning = undefined
    dropDraft(log, cleaning)
  }
}

/**
 * Call this before truncating a log or dropping segments.
 *
 * @param fromOffset - the lowest offset that changes
 */
export function abortCleaning(log: CheckedLog, fromOffset = 0) {
  const { cleaning } = log
  if (cleaning === undefined || fromOffset >= cleaning.endOffset) return
  cleaning.isAborted = true
  // Otherwise a power cut could bring a `.swap` file back, and the log's files would no longer match its summary (S22).
  filesChanged(log)
  dropDraft(log, cleaning)
}

export function dropDraft(log: CheckedLog, cleaning: Cleaning) {
  const { draft } = cleaning
  if (draft === undefined) return
  cleaning.draft = undefined
  // Do not touch the files of a removed log or a failed disk. The next startup deals with the
  // unfinished segment.
  if (log.isGone || log.directory.disk.failure() !== undefined) {
    draft.isDropped = true
    closeSegment(draft, log.shared.files)
  } else {
    unlinkLater(log, hideSegments(log, [draft]), 0)
  }
}

export const isCleaningStopped = (log: CheckedLog, { isAborted }: Cleaning) =>
  isAborted || log.isGone
