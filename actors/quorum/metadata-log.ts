/**
 * The log of `__cluster_metadata` as a quorum replica uses it: its record batches, the snapshots
 * that replace deleted segments, and the voter sets in both.
 *
 * Source: KIP-595, 630. Only a completed sync makes an offset durable. A sync that was overtaken by
 * a truncation does not count (S14).
 */
import { batches, lastOffset } from '../../transport/records/batch.ts'
import { invariant } from '../common/invariant.ts'
import type { Log } from '../ports/partition-log.ts'
import type { QuorumStore, SnapshotId, SnapshotReader } from '../ports/quorum-store.ts'
import { controlRecords } from './control-records.ts'
import { endOf, endsInLog, epochBefore, type Position, positionOf } from './positions.ts'
import { lastContainedTimestampMs } from './snapshot-file.ts'
import type { VoterSets } from './voter-sets.ts'

export type MetadataLog = {
  startOffset(): number
  endOffset(): number
  /** Everything below this offset is on disk. */
  durableEndOffset(): number
  /** The epoch of the last record in log or snapshot; 0 before the first record. */
  lastEpoch(): number
  latestSnapshot(): SnapshotId | undefined
  openSnapshot(id: SnapshotId): SnapshotReader | undefined
  /**
   * True if the log was shorter at the start than it had once been synced: acknowledged data may be
   * lost (S2).
   */
  isSuspect(): boolean
  /** Makes log and snapshots consistent after a start, and collects the voter sets. */
  open(): Promise<void>
  position(fetchOffset: number, lastFetchedEpoch: number): Position
  read(from: number, maxBytes: number, upTo: number): Buffer
  appendAsLeader(batch: Buffer, epoch: number, nowMs: number): { lastOffset: number }
  /** @throws KafkaError CORRUPT_MESSAGE: nothing was stored */
  appendAsFollower(records: Buffer, epoch: number): void
  /**
   * Truncates to the offset at which this log and the leader's diverge. `end` is the leader's
   * answer.
   */
  truncateToDivergence(end: { epoch: number; endOffset: number }, highWatermark: number): void
  /** See `Log.truncating`. */
  truncating(): Promise<void> | undefined
  /** Replaces the whole log with a complete snapshot from the leader. */
  installSnapshot(id: SnapshotId, highWatermark: number): void
  /**
   * Deletes the oldest snapshots, and the log below the next one, as the retention limits allow.
   */
  clean(limits: { retentionBytes: number; retentionMs: number; nowMs: number }): void
  /**
   * Called for each snapshot. A start checks all segments, and only whole ones are deleted. Without
   * this, a start might read a gigabyte that snapshots have replaced.
   */
  rollIfLarge(): void
  bytesBetween(from: number, to: number): number
  /** Resolves when everything appended so far is durable, unless a truncation came in between. */
  flush(): Promise<void>
}

const SCAN_BYTES = 1024 * 1024
const LARGE_LOG_BYTES = 64 * 1024 * 1024

export function createMetadataLog(ports: {
  log: Log
  store: QuorumStore
  voterSets: VoterSets
  /** Called when the current voter set may have changed. */
  votersChanged: () => void
  turn: () => Promise<void>
  /** Called after each append, with the former end offset. */
  grown?: (how: 'appended' | 'fetched', from: number) => void
}): MetadataLog {
  const { log, store, voterSets, votersChanged, turn, grown } = ports
  let durable = 0
  let truncations = 0

  let snapshots = store.snapshots()

  const latestSnapshot = () => snapshots.at(-1)

  function deleteSnapshot(id: SnapshotId): void {
    store.deleteSnapshot(id)
    snapshots = store.snapshots()
  }

  function noteControls(records: Buffer): void {
    let changed = false
    for (const { offset, record } of controlRecords(records)) {
      voterSets.note(offset, record)
      changed ||= record.type === 'kRaftVoters'
    }
    if (changed) votersChanged()
  }

  /** Reads the voter set from the beginning of a snapshot, where it stands before the data. */
  function noteSnapshot(id: SnapshotId): void {
    const reader = store.openSnapshot(id)
    invariant(reader !== undefined, 'R16: a listed snapshot can be opened', { ...id })
    const head = reader.read(0, Math.min(reader.sizeBytes, SCAN_BYTES))
    for (const { record } of controlRecords(head)) voterSets.note(id.offset - 1, record)
  }

  async function collectVoterSets(): Promise<void> {
    voterSets.clear()
    const snapshot = snapshots.find(({ offset }) => offset === log.startOffset())
    if (snapshot !== undefined) noteSnapshot(snapshot)
    for (let at = log.startOffset(); at < log.endOffset(); ) {
      const bytes = log.read(at, SCAN_BYTES, log.endOffset(), true)
      if (bytes.length === 0) break
      for (const { offset, record } of controlRecords(bytes)) voterSets.note(offset, record)
      at = lastOffsetOf(bytes) + 1
      await turn()
    }
    votersChanged()
  }

  /**
   * A crash may fall between the completion of a snapshot and the truncation that belongs to it.
   * The log may then reach beyond the snapshot with records that the leader never had.
   */
  function startAtSnapshot(): void {
    const latest = latestSnapshot()
    if (latest !== undefined && !endsInLog(log, latest)) replaceLog(latest)
    if (log.startOffset() === 0) return
    const first = snapshots.find(({ offset }) => offset >= log.startOffset())
    invariant(first !== undefined, 'R16: a snapshot stands where the log starts', {
      startOffset: log.startOffset(),
    })
    if (first.offset > log.startOffset()) log.advanceStartOffset(first.offset)
  }

  function replaceLog({ offset, epoch }: SnapshotId): void {
    truncations++
    log.truncateFullyAndStartAt(offset)
    log.assignEpoch(epoch, offset)
    durable = offset
  }

  /** Other records may have replaced those that a sync covered (S14). */
  const wasTruncatedSince = (before: number): boolean => truncations !== before

  return {
    startOffset: () => log.startOffset(),
    endOffset: () => log.endOffset(),
    durableEndOffset: () => durable,
    lastEpoch: () => Math.max(log.latestEpoch() ?? 0, epochBefore(snapshots, log.endOffset())),
    latestSnapshot,
    openSnapshot: (id) => store.openSnapshot(id),
    isSuspect: () => log.isSuspect(),
    async open() {
      startAtSnapshot()
      await collectVoterSets()
      durable = await log.flush()
    },
    position: (offset, epoch) => positionOf({ log, snapshots }, { offset, epoch }),
    read: (from, maxBytes, upTo) => log.read(from, maxBytes, upTo, true),
    appendAsLeader(batch, leaderEpoch, nowMs) {
      const before = log.endOffset()
      const appended = log.appendAsLeader(batch, { leaderEpoch, nowMs, origin: 'raft' })
      const { baseOffset, lastOffset } = appended
      invariant(baseOffset === before, 'R6: a leader appends at its log end', {
        ...appended,
        before,
      })
      grown?.('appended', before)
      noteControls(batch)
      return { lastOffset }
    },
    appendAsFollower(records, epoch) {
      const before = log.endOffset()
      const appended = log.appendAsFollower(records, epoch)
      if (appended === undefined) return
      invariant(appended.baseOffset === before, 'R5: a follower appends at its log end', {
        ...appended,
        before,
      })
      grown?.('fetched', before)
      noteControls(records)
    },
    truncateToDivergence({ epoch, endOffset }, highWatermark) {
      const own = endOf({ log, snapshots }, epoch)
      // Our end of that epoch, or of the largest one below it. The logs share nothing behind it.
      const target = own.epoch === epoch ? Math.min(endOffset, own.endOffset) : own.endOffset
      const to = Math.max(target, log.startOffset())
      invariant(to >= highWatermark, 'R10: nothing committed is truncated', { to, highWatermark })
      if (to > log.endOffset()) return
      // Truncate even at the log's end: an epoch without records may have begun there (P14).
      truncations++
      log.truncateTo(to)
      const after = log.endOffset()
      invariant(
        after <= to && after >= highWatermark,
        'R10: a truncation ends where it was asked to',
        { to, after },
      )
      durable = Math.min(durable, to)
      voterSets.truncateTo(to)
      votersChanged()
    },
    truncating: () => log.truncating(),
    installSnapshot(id, highWatermark) {
      invariant(id.offset >= highWatermark, 'R10: a snapshot loses nothing committed', {
        ...id,
        highWatermark,
      })
      replaceLog(id)
      snapshots = store.snapshots()
      for (const old of snapshots) if (old.offset < id.offset) deleteSnapshot(old)
      voterSets.clear()
      noteSnapshot(id)
      votersChanged()
    },
    clean({ retentionBytes, retentionMs, nowMs }) {
      snapshots = store.snapshots()
      for (;;) {
        const [oldest, next] = snapshots
        if (oldest === undefined || next === undefined) return
        const isTooMuch =
          retentionBytes >= 0 && log.sizeBytes() + snapshotBytes(store, snapshots) > retentionBytes
        const isTooOld = retentionMs >= 0 && nowMs - timestampOf(store, oldest) > retentionMs
        if (!isTooMuch && !isTooOld) return
        if (next.offset > log.startOffset()) log.advanceStartOffset(next.offset)
        deleteSnapshot(oldest)
      }
    },
    rollIfLarge() {
      if (log.sizeBytes() >= LARGE_LOG_BYTES) log.roll()
    },
    bytesBetween: (from, to) => log.bytesBetween(from, to),
    async flush() {
      const before = truncations
      const end = await log.flush()
      if (!wasTruncatedSince(before)) durable = Math.max(durable, end)
    },
  }
}

function timestampOf(store: QuorumStore, id: SnapshotId): number {
  const reader = store.openSnapshot(id)
  return reader === undefined ? -1 : lastContainedTimestampMs(reader)
}

const snapshotBytes = (store: QuorumStore, snapshots: readonly SnapshotId[]): number =>
  snapshots.reduce((sum, id) => sum + (store.openSnapshot(id)?.sizeBytes ?? 0), 0)

function lastOffsetOf(bytes: Buffer): number {
  let last = -1
  for (const at of batches(bytes)) last = lastOffset(bytes, at)
  return last
}
