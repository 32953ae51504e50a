/**
 * The log of `__cluster_metadata` as a quorum replica uses it: its record batches, the snapshots
 * that replace deleted segments, and the voter sets in both.
 *
 * Source: Raft §5.4, KIP-595, 630. Only a completed sync makes an offset durable. A sync that was overtaken by
 * a truncation does not count (S14).
 */
import { batches, lastOffset } from '../../transport/records/batch.ts'
import { invariant } from '../../util/invariant.ts'
import type { Log } from '../ports/partition-log.ts'
import type { QuorumStore, SnapshotId, SnapshotReader } from '../ports/quorum-store.ts'
import { controlRecords } from './control-records.ts'
import {
  divergingOffset,
  endsInLog,
  epochBefore,
  type ValidatedPosition,
  validateOffsetAndEpoch,
} from './positions.ts'
import { lastContainedTimestampMs } from './snapshot-file.ts'
import type { VoterSets } from './voter-sets.ts'

type Retention = { retentionBytes: number; retentionMs: number; nowMs: number }

export type MetadataLog = {
  startOffset(): number
  endOffset(): number
  /** Everything below this offset is on disk. */
  durableEndOffset(): number
  /** The epoch of the last record in log or snapshot; 0 before the first record. */
  lastEpoch(): number
  /** The epoch of the last record that is on disk. */
  lastDurableEpoch(): number
  latestSnapshot(): SnapshotId | undefined
  openSnapshot(id: SnapshotId): SnapshotReader | undefined
  /** True if synced records were missing at startup. They may have been acknowledged (S2). */
  isSuspect(): boolean
  /** Makes log and snapshots consistent after a start, and collects the voter sets. */
  open(): Promise<void>
  position(fetchOffset: number, lastFetchedEpoch: number): ValidatedPosition
  read(from: number, maxBytes: number, upTo: number): Buffer
  appendAsLeader(batch: Buffer, epoch: number, nowMs: number): { lastOffset: number }
  /** @throws KafkaError CORRUPT_MESSAGE: nothing was stored */
  appendAsFollower(records: Buffer, epoch: number): void
  /**
   * Truncates this log where it diverges from the leader's log. `end` is the diverging epoch in the
   * leader's response.
   */
  truncateToDivergence(end: { epoch: number; endOffset: number }, highWatermark: number): void
  /** See `Log.truncating`. */
  truncating(): Promise<void> | undefined
  /** Replaces the whole log with a complete snapshot from the leader. */
  installSnapshot(id: SnapshotId, highWatermark: number): void
  /**
   * Applies the retention: deletes the oldest snapshots, and the log below the oldest remaining
   * snapshot.
   */
  clean(limits: Retention): void
  /**
   * Starts a new segment if the log is large. Call this for each snapshot, so that the older
   * segments can be deleted. Otherwise startup might check a gigabyte of records that snapshots have
   * replaced. If records are not synced yet, a later append rolls (R24).
   */
  rollIfLarge(): void
  bytesBetween(from: number, to: number): number
  /** Resolves when everything appended so far is durable, unless a truncation came in between. */
  flush(): Promise<void>
}

const SCAN_BYTES = 1024 * 1024
const LARGE_LOG_BYTES = 64 * 1024 * 1024

type Ports = {
  log: Log
  store: QuorumStore
  voterSets: VoterSets
  /** Called when the current voter set may have changed. */
  votersChanged: () => void
  turn: () => Promise<void>
  /** Called after each append, with the former end offset. */
  grown: (how: 'appended' | 'fetched', from: number) => void
}

type Stored = Ports & {
  /** The oldest comes first. */
  snapshots: readonly SnapshotId[]
  durableEndOffset: number
  /** Counts the truncations, so that a flush can detect a truncation that happened while it ran. */
  truncations: number
  wantsRoll: boolean
}

export function createMetadataLog(ports: Ports): MetadataLog {
  const { log, store, voterSets, votersChanged, grown } = ports
  const stored: Stored = {
    ...ports,
    snapshots: store.snapshots(),
    durableEndOffset: 0,
    truncations: 0,
    wantsRoll: false,
  }

  /** After a truncation, the records that a sync covered may have been replaced (S14). */
  const wasTruncatedSince = (before: number): boolean => stored.truncations !== before

  return {
    startOffset: () => log.startOffset(),
    endOffset: () => log.endOffset(),
    durableEndOffset: () => stored.durableEndOffset,
    lastEpoch: () =>
      Math.max(log.latestEpoch() ?? 0, epochBefore(stored.snapshots, log.endOffset())),
    lastDurableEpoch: () =>
      log.epochAt(stored.durableEndOffset - 1) ??
      epochBefore(stored.snapshots, stored.durableEndOffset),
    latestSnapshot: () => stored.snapshots.at(-1),
    openSnapshot: (id) => store.openSnapshot(id),
    isSuspect: () => log.isSuspect(),
    async open() {
      startAtSnapshot(stored)
      await collectVoterSets(stored)
      stored.durableEndOffset = await log.flush()
    },
    position: (offset, epoch) => validateOffsetAndEpoch(stored, { offset, epoch }),
    read: (from, maxBytes, upTo) => log.read(from, maxBytes, upTo, true),
    appendAsLeader(batch, leaderEpoch, nowMs) {
      rollIfFlushed(stored)
      const before = log.endOffset()
      const appended = log.appendAsLeader(batch, { leaderEpoch, nowMs, origin: 'raft' })
      const isAtEnd = appended.baseOffset === before
      invariant(isAtEnd, 'R6: a leader appends at its log end', { ...appended, before })
      grown('appended', before)
      if (applyVoterRecords(voterSets, batch)) votersChanged()
      return { lastOffset: appended.lastOffset }
    },
    appendAsFollower(records, epoch) {
      rollIfFlushed(stored)
      const before = log.endOffset()
      const appended = log.appendAsFollower(records, epoch)
      if (appended === undefined) return
      const isAtEnd = appended.baseOffset === before
      invariant(isAtEnd, 'R5: a follower appends at its log end', { ...appended, before })
      grown('fetched', before)
      if (applyVoterRecords(voterSets, records)) votersChanged()
    },
    truncateToDivergence: (end, highWatermark) =>
      truncate(stored, divergingOffset(stored, end), highWatermark),
    truncating: () => log.truncating(),
    installSnapshot: (id, highWatermark) => installSnapshot(stored, id, highWatermark),
    clean: (limits) => deleteOldSnapshots(stored, limits),
    rollIfLarge() {
      stored.wantsRoll = log.sizeBytes() >= LARGE_LOG_BYTES
      rollIfFlushed(stored)
    },
    bytesBetween: (from, to) => log.bytesBetween(from, to),
    async flush() {
      const before = stored.truncations
      const end = await log.flush()
      if (wasTruncatedSince(before)) return
      stored.durableEndOffset = Math.max(stored.durableEndOffset, end)
    },
  }
}

function rollIfFlushed(stored: Stored): void {
  if (!stored.wantsRoll || stored.durableEndOffset < stored.log.endOffset()) return
  stored.wantsRoll = false
  stored.log.roll()
}

/** @returns whether the records contain a voter set */
function applyVoterRecords(voterSets: VoterSets, records: Buffer): boolean {
  let hasVoters = false
  for (const { offset, record } of controlRecords(records)) {
    voterSets.apply(offset, record)
    hasVoters ||= record.type === 'kRaftVoters'
  }
  return hasVoters
}

/** Reads the voter set from the beginning of a snapshot, where it stands before the data. */
function loadSnapshotVoters({ store, voterSets }: Ports, id: SnapshotId): void {
  const reader = store.openSnapshot(id)
  invariant(reader !== undefined, 'R16: a listed snapshot can be opened', { ...id })
  const head = reader.read(0, Math.min(reader.sizeBytes, SCAN_BYTES))
  for (const { record } of controlRecords(head)) voterSets.apply(id.offset - 1, record)
}

async function collectVoterSets(stored: Stored): Promise<void> {
  const { log, voterSets, snapshots } = stored
  voterSets.clear()
  const snapshot = snapshots.find(({ offset }) => offset === log.startOffset())
  if (snapshot !== undefined) loadSnapshotVoters(stored, snapshot)
  for (let at = log.startOffset(); at < log.endOffset();) {
    const bytes = log.read(at, SCAN_BYTES, log.endOffset(), true)
    if (bytes.length === 0) break
    applyVoterRecords(voterSets, bytes)
    at = lastOffsetOf(bytes) + 1
    await stored.turn()
  }
  stored.votersChanged()
}

/**
 * Replaces the log if it does not match the latest snapshot. That happens after a crash between a
 * snapshot download and the truncation of the log. The log may then have records that the leader
 * never had.
 */
function startAtSnapshot(stored: Stored): void {
  const { log, snapshots } = stored
  const latest = snapshots.at(-1)
  if (latest !== undefined && !endsInLog(log, latest)) replaceLog(stored, latest)
  const startOffset = log.startOffset()
  if (startOffset === 0) return
  const first = snapshots.find(({ offset }) => offset >= startOffset)
  invariant(first !== undefined, 'R16: a snapshot stands where the log starts', { startOffset })
  if (first.offset > startOffset) log.advanceStartOffset(first.offset)
}

function truncate(stored: Stored, to: number, highWatermark: number): void {
  const { log } = stored
  invariant(to >= highWatermark, 'R10: nothing committed is truncated', { to, highWatermark })
  if (to > log.endOffset()) return
  // Truncate even if `to` is the log end, to remove an epoch without records that may begin there
  // (P14).
  stored.truncations++
  log.truncateTo(to)
  const after = log.endOffset()
  const isInRange = after <= to && after >= highWatermark
  invariant(isInRange, 'R10: a truncation ends where it was asked to', { to, after })
  stored.durableEndOffset = Math.min(stored.durableEndOffset, to)
  stored.voterSets.truncateTo(to)
  stored.votersChanged()
}

function replaceLog(stored: Stored, { offset, epoch }: SnapshotId): void {
  stored.truncations++
  stored.log.truncateFullyAndStartAt(offset)
  stored.log.assignEpoch(epoch, offset)
  stored.durableEndOffset = offset
}

function installSnapshot(stored: Stored, id: SnapshotId, highWatermark: number): void {
  const losesNothing = id.offset >= highWatermark
  invariant(losesNothing, 'R10: a snapshot loses nothing committed', { ...id, highWatermark })
  replaceLog(stored, id)
  stored.snapshots = stored.store.snapshots()
  for (const old of stored.snapshots) if (old.offset < id.offset) deleteSnapshot(stored, old)
  stored.voterSets.clear()
  loadSnapshotVoters(stored, id)
  stored.votersChanged()
}

function deleteOldSnapshots(stored: Stored, limits: Retention): void {
  const { log, store } = stored
  const { retentionBytes, retentionMs, nowMs } = limits
  stored.snapshots = store.snapshots()
  for (;;) {
    const [oldest, next] = stored.snapshots
    if (oldest === undefined || next === undefined) return
    const isTooMuch =
      retentionBytes >= 0 && log.sizeBytes() + snapshotBytes(stored) > retentionBytes
    const isTooOld = retentionMs >= 0 && nowMs - timestampOf(store, oldest) > retentionMs
    if (!isTooMuch && !isTooOld) return
    if (next.offset > log.startOffset()) log.advanceStartOffset(next.offset)
    deleteSnapshot(stored, oldest)
  }
}

function deleteSnapshot(stored: Stored, id: SnapshotId): void {
  stored.store.deleteSnapshot(id)
  stored.snapshots = stored.store.snapshots()
}

function timestampOf(store: QuorumStore, id: SnapshotId): number {
  const reader = store.openSnapshot(id)
  return reader === undefined ? -1 : lastContainedTimestampMs(reader)
}

const snapshotBytes = ({ store, snapshots }: Stored): number =>
  snapshots.reduce((sum, id) => sum + (store.openSnapshot(id)?.sizeBytes ?? 0), 0)

function lastOffsetOf(bytes: Buffer): number {
  let last = -1
  for (const at of batches(bytes)) last = lastOffset(bytes, at)
  return last
}
