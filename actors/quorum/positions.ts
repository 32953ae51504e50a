/**
 * Validates a fetch position against the metadata log. The result decides whether the replica gets records,
 * has to truncate, or needs a snapshot.
 *
 * Source: KIP-595, 630.
 */
import { invariant } from '../../util/invariant.ts'
import type { Log } from '../ports/partition-log.ts'
import type { SnapshotId } from '../ports/quorum-store.ts'

/** Whether a fetch position lies on this log (R11). */
export type ValidatedPosition =
  | { kind: 'valid' }
  | { kind: 'diverging'; epoch: number; endOffset: number }
  | { kind: 'snapshot'; id: SnapshotId }

/** The log and its snapshots, the oldest first. */
type Stored = { log: Log; snapshots: readonly SnapshotId[] }

/** The next offset that a replica wants, and the epoch of its last record. */
type Fetched = { offset: number; epoch: number }

export function validateOffsetAndEpoch(stored: Stored, fetched: Fetched): ValidatedPosition {
  const { log, snapshots } = stored
  const { offset, epoch } = fetched
  const start = log.startOffset()
  if (start === 0 && offset === 0 && epoch === 0) return { kind: 'valid' }
  const first = snapshots.find((id) => id.offset === start)
  const isBehind =
    start > 0 &&
    (offset < start || (offset === start && epoch !== first?.epoch) || epoch < (first?.epoch ?? 0))
  if (isBehind) {
    const id = snapshots.at(-1)
    invariant(id !== undefined, 'R16: a log that starts above 0 has a snapshot', { start })
    return { kind: 'snapshot', id }
  }
  return isOnLog(stored, fetched)
    ? { kind: 'valid' }
    : { kind: 'diverging', ...endOf(stored, epoch) }
}

/**
 * Whether a replica with this fetch position has the same records as this log, up to its fetch
 * offset (R11).
 */
function isOnLog(stored: Stored, { offset, epoch }: Fetched): boolean {
  const end = endOf(stored, epoch)
  return end.epoch === epoch && offset <= end.endOffset
}

/**
 * Returns the offset to which this log must be truncated. `end` is the diverging epoch in the
 * leader's response.
 */
export function divergingOffset(stored: Stored, end: { epoch: number; endOffset: number }): number {
  // Where the leader's epoch ends in this log. If this log lacks that epoch, the next lower epoch
  // is used.
  const own = endOf(stored, end.epoch)
  const offset = own.epoch === end.epoch ? Math.min(end.endOffset, own.endOffset) : own.endOffset
  return Math.max(offset, stored.log.startOffset())
}

/** The largest epoch of this log that is not above `epoch`, and its end offset. */
function endOf({ log, snapshots }: Stored, epoch: number): { epoch: number; endOffset: number } {
  const start = log.startOffset()
  const known = log.endOffsetFor(epoch)
  // If the log has no records of this epoch or an earlier one, use the epoch of the snapshot at the
  // log start.
  if (known !== undefined && known.endOffset > start) return known
  return { epoch: epochBefore(snapshots, start), endOffset: start }
}

/** The end of a voter's log, as its Vote request names it. */
export type VoterLogEnd = { lastOffsetEpoch: number; lastOffset: number }

/** Whether the first log is at least as up to date as the second (Raft §5.4.1). */
export const isAtLeast = (a: VoterLogEnd, b: VoterLogEnd): boolean =>
  (a.lastOffsetEpoch - b.lastOffsetEpoch || a.lastOffset - b.lastOffset) >= 0

/** The last epoch in the snapshot that ends at this offset. */
export const epochBefore = (snapshots: readonly SnapshotId[], endOffset: number): number =>
  snapshots.find(({ offset }) => offset === endOffset)?.epoch ?? 0

/**
 * Whether this log matches the end of the snapshot. Comparing epochs is enough: two logs with the
 * same epoch at an offset are identical below that offset (R5; Raft §5.3).
 */
export const endsInLog = (log: Log, { offset, epoch }: SnapshotId): boolean =>
  offset <= log.endOffset() &&
  (log.epochAt(offset - 1) ?? epoch) === epoch &&
  (log.epochAt(offset) ?? epoch) >= epoch
