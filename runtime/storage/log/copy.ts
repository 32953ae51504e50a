/**
 * Copies a log into its future log, in the way that a follower copies its leader. The copy rolls its segments at the
 * same offsets as the source log, so that retention and compaction treat both alike.
 *
 * Source: Kafka's ReplicaAlterLogDirsThread and LocalLeaderEndPoint.
 */

import { KafkaError, reject } from '../../../transport/protocol/errors.ts'
import { batches, batchSize, nextOffset } from '../../../transport/records/batch.ts'
import { READS_MAX } from '../segment/read-batches.ts'
import { appendAsFollower } from './append.ts'
import { expectGaps, mayHaveGaps } from './integrity.ts'
import { endOffsetFor, latestEpoch } from './leader-epochs.ts'
import { endFound, segmentAt, segmentIndexAt } from './local-log.ts'
import { dropCommittedMarkers } from './producer-state.ts'
import { readLog } from './read.ts'
import { rollSegment } from './roll.ts'
import type { LogState } from './state.ts'
import { truncateFullyAndStartAt, truncateTo } from './truncate.ts'

/** The fields that open and closed logs both have. */
type Bounds = Pick<LogState, 'startOffset' | 'endOffset' | 'epochs'>

/**
 * Turns off the check of the leader epoch for the copy. The batches passed that check when the
 * source log stored them.
 */
const ANY_EPOCH = Number.MAX_SAFE_INTEGER

/**
 * Truncates the copy where it diverges from the source log. If the copy does not contain the source's
 * log start offset, it is emptied.
 */
export function cutCopy(copy: LogState, log: Bounds) {
  for (let end = commonEnd(copy, log); end < copy.endOffset; end = commonEnd(copy, log)) {
    truncateTo(copy, end)
  }
  const { startOffset } = log
  if (copy.startOffset === startOffset) return
  if (copy.startOffset > startOffset || copy.endOffset <= startOffset) {
    truncateFullyAndStartAt(copy, startOffset)
  }
}

/**
 * The offset up to which the copy agrees with the source log. The source may have been truncated
 * and filled again, so this compares leader epochs (KIP-101).
 */
function commonEnd(copy: LogState, log: Bounds): number {
  const epoch = latestEpoch(copy.epochs)
  if (epoch === undefined) return log.endOffset
  const theirs = endOffsetFor(log.epochs, epoch, log.endOffset) ?? { epoch: -1, ...log }
  const ours = endOffsetFor(copy.epochs, theirs.epoch, copy.endOffset)
  return Math.min(theirs.endOffset, ours?.endOffset ?? copy.endOffset)
}

/**
 * Compares the next batches of the copy and the source log, and truncates the copy where they
 * differ. Leader epochs are not enough: the source was possibly compacted while the copy was
 * offline. The copy would then keep deleted values, and never get their tombstones.
 *
 * @returns the offset below which both are equal, and the size of the batches that were read
 * @throws KafkaError if the log is damaged there
 */
export function compareCopy(copy: LogState, log: LogState, from: number, maxBytes: number) {
  const allocate = Buffer.allocUnsafeSlow
  const request = { from, maxBytes, upTo: copy.endOffset, minOneBatch: true, allocate }
  const theirs = readLog(log, request)
  let ours: Buffer = Buffer.alloc(0)
  try {
    ours = readLog(copy, request)
  } catch (error) {
    // If the copy is damaged here, `ours` stays empty, and the copy is truncated below.
    if (!(error instanceof KafkaError)) throw error
  }
  const bytes = Math.max(ours.length, theirs.length)
  if (bytes === 0) return { equalTo: copy.endOffset, bytes }
  let equalTo = from
  for (const at of batches(ours)) {
    const end = at + batchSize(ours, at)
    if (!ours.subarray(at, end).equals(theirs.subarray(at, end))) break
    equalTo = nextOffset(ours, at)
  }
  // Truncate only if the first batch differs. A later mismatch can just mean that one read was shorter,
  // so the next call checks it again.
  if (equalTo === from) truncateTo(copy, from)
  return { equalTo, bytes }
}

/**
 * Appends the next batches, at least one.
 *
 * @returns their size; 0 if the copy is complete
 * @throws KafkaError if the log is damaged there
 */
export function extendCopy(copy: LogState, log: LogState, bytesMax: number): number {
  const first = Math.max(0, segmentIndexAt(log, copy.endOffset))
  for (let index = first; index < log.segments.length; index++) {
    const { baseOffset, sizeBytes } = segmentAt(log, index)
    const upTo = log.segments[index + 1]?.baseOffset ?? log.endOffset
    // If the source ends with an empty segment, move the copy's end to that segment before rolling.
    // Otherwise the next startup would find a gap in the copy, and report a missing segment (S22).
    if (sizeBytes === 0 && upTo === log.endOffset) skipGap(copy, baseOffset)
    if (baseOffset >= copy.endOffset) rollSegment(copy, copy.shared.clock.now())
    const bytes = appendNext(copy, log, upTo, bytesMax)
    if (bytes > 0) return bytes
  }
  skipGap(copy, log.endOffset)
  return 0
}

function appendNext(copy: LogState, log: LogState, upTo: number, maxBytes: number): number {
  const allocate = Buffer.allocUnsafeSlow
  for (let reads = 1; ; reads++) {
    try {
      const records = readLog(log, {
        from: copy.endOffset,
        maxBytes,
        upTo,
        minOneBatch: true,
        allocate,
      })
      if (records.length === 0) return 0
      // A wrong read can look like a gap, so accept an unexpected gap only on the last attempt. If every read shows the
      // gap, the log was probably compacted, although no checkpoint says so.
      const gaps = mayHaveGaps(log) || reads === READS_MAX
      if (appendAsFollower(copy, records, ANY_EPOCH, gaps) === undefined) {
        reject('CORRUPT_MESSAGE', `the batch at offset ${copy.endOffset} has a wrong length`)
      }
      // The copy has no readers, so it need not remember the transactions that have ended.
      dropCommittedMarkers(copy, copy.endOffset)
      return records.length
    } catch (error) {
      if (!(error instanceof KafkaError) || reads === READS_MAX) throw error
    }
  }
}

/** Moves the end of the copy past offsets that compaction has removed. */
function skipGap(copy: LogState, end: number) {
  if (end <= copy.endOffset) return
  endFound(copy, end)
  expectGaps(copy)
}
