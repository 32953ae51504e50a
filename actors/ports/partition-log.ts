/**
 * The log of one partition (Kafka's UnifiedLog), as its replica uses it. `runtime/storage/log/`
 * implements it.
 *
 * The end offset of a range is exclusive. Appends and reads are synchronous and use the page cache.
 * `flush` makes the records durable. Every method throws `StorageError` if the disk fails.
 */

import { type ErrorName, KafkaError } from '../../transport/protocol/errors.ts'

/** The disk failed (EIO, ENOSPC, a failed sync). Its log directory is offline from now on. */
export class StorageError extends Error {
  readonly directory: string
  constructor(directory: string, message: string, cause?: unknown) {
    super(message, { cause })
    this.name = 'StorageError'
    this.directory = directory
  }
}

/** A broker halts when its last log directory fails. The message is Kafka's. */
export function allDirectoriesFailed(paths: string[], last: StorageError): StorageError {
  const all = `all log dirs in ${paths.join(', ')} have failed`
  return new StorageError(last.directory, `${all}; the last one: ${last.message}`, last)
}

export type TopicPartition = { topic: string; partition: number }

/** Kafka's LogConfig: the topic configs in camelCase, in bytes and ms. */
export type LogConfig = {
  segmentBytes: number
  segmentMs: number
  segmentJitterMs: number
  segmentIndexBytes: number
  indexIntervalBytes: number
  retentionBytes: number // -1: no limit
  retentionMs: number // -1: no limit
  maxMessageBytes: number
  maxDecompressedMessageBytes?: number // of one record; if absent, no limit
  cleanupPolicy: ('delete' | 'compact')[]
  messageTimestampType: 'CreateTime' | 'LogAppendTime'
  messageTimestampBeforeMaxMs: number
  messageTimestampAfterMaxMs: number
  compressionType: 'producer' | 'uncompressed' | 'gzip' | 'snappy' | 'lz4' | 'zstd'
  compressionLevel: number | undefined // of that codec; undefined if it has none
  fileDeleteDelayMs: number
  flushMessages: number
  flushMs: number
  flushesBeforeCommit?: boolean // the broker's log.flush.before.commit
  rollsOnlyWhenFlushed?: boolean // R24: the metadata log
  deleteRetentionMs: number
  minCompactionLagMs: number
  maxCompactionLagMs: number
  minCleanableDirtyRatio: number
  dropsEpochHeaders?: boolean // compaction may remove the first batch of a leader epoch
  producerIdExpirationMs: number // the broker's producer.id.expiration.ms
}

/** The result of an append. For a duplicate, the offsets are those of the original. */
export type LogAppendInfo = {
  baseOffset: number
  lastOffset: number
  /** The append time, or -1 with CreateTime. For a duplicate, the original's largest timestamp. */
  logAppendTimeMs: number
  duplicate: boolean
}

/** A record that the leader rejected, by its index in the batch, and the reason (KIP-467). */
export type RecordError = { batchIndex: number; message: string }

/** The batch was rejected because of these records. */
export class RecordValidationError extends KafkaError {
  readonly recordErrors: readonly RecordError[]
  constructor(code: ErrorName, message: string, recordErrors: readonly RecordError[]) {
    super(code, message)
    this.name = 'RecordValidationError'
    this.recordErrors = recordErrors
  }
}

/** A batch needs more decompression than its append allows. Nothing was stored. */
export class InflateLimitError extends Error {}

export type ValidBatch = {
  /** The largest timestamp of a client's records. For other batches, the header has it. */
  largestTime: number | undefined
  /** The batch as it is stored, if the topic has another compression type. */
  recompressed: Buffer | undefined
}

/** The result of a `BatchValidator`. It is valid only while the log has this configuration. */
export type ValidatedBatch = {
  config: LogConfig
  inflatedBytes: number
  outcome: ValidBatch | KafkaError
}

export type LeaderAppend = {
  leaderEpoch: number
  /** The wall clock in ms, for LogAppendTime and the limits of timestamps. */
  nowMs: number
  /** 'raft' may write control batches. 'client' may not, and `maxMessageBytes` applies to it. */
  origin: 'client' | 'coordinator' | 'raft'
  /** For batches and markers of transactions: the transaction.version that the producer uses. */
  transactionVersion?: number | undefined
  /** For a transactional batch: the result of `startVerification`. Absent if verification is disabled. */
  guard?: VerificationGuard | undefined
  validated?: ValidatedBatch | undefined
  /** How many bytes the append may decompress or compress. If absent, there is no limit. */
  inflatedBytesMax?: number | undefined
}

/** A batch that is about to be written in a transaction. */
export type BatchToVerify = {
  producerId: number
  producerEpoch: number
  baseSequence: number
  /** The producer uses transaction.version 2. */
  raisesEpoch: boolean
}

/** Permits an append until a marker ends the transaction. The log compares guards by identity. */
export type VerificationGuard = {
  /** The log has no records of the transaction yet, so the coordinator must verify it before the append. */
  readonly mustAsk: boolean
  /** The log has a later epoch of the producer, so it will reject the append. */
  readonly isFenced?: boolean
}

export type FileOffset = { offset: number; timestamp: number; leaderEpoch: number }

/** The part of a log that is due for compaction (KIP-58, KIP-354). */
export type CleanableRange = {
  /** The share of the cleanable bytes that have not been compacted yet. */
  dirtyRatio: number
  /** True if `min.cleanable.dirty.ratio` or `max.compaction.lag.ms` demands compaction. */
  isDue: boolean
}

/** From the broker's `log.cleaner.*`. */
export type CleanerLimits = {
  mapBytesMax: number
  mapLoadFactor: number
  /** 16 random bytes for the hash of the keys, so that no client can choose keys that collide. */
  mapSecret: Buffer
  bytesPerSecondMax: number
}

export type CleanerStats = { cleanedTo: number; bytesBefore: number; bytesAfter: number }

/** Returns memory of this size to read into, which only the caller uses. */
export type Allocator = (bytes: number) => Buffer

/**
 * The copy of a log that moves to another log directory (KIP-113). It follows the truncations and the
 * log start of its log by itself. Its methods do not throw: they set `failure`.
 */
export type FutureLog = {
  readonly directoryId: string
  sizeBytes(): number
  /** How many offsets it is behind the log. */
  lag(): number
  /** Set if its directory has failed, or if the log could not be read. */
  failure(): Error | undefined
  /** Copies the next batches, at least one. @returns their size */
  copy(bytesMax: number): number
  /** From now on, every change of the log is copied at once, and then `listener` is called. */
  mirror(listener: (bytes: number) => void): void
  /** Makes the copied records durable. */
  sync(): Promise<void>
  /**
   * Switches the log to the files of the copy, and deletes the old files.
   *
   * @returns whether the log is in the new log directory now
   */
  replace(): boolean
  drop(): void
}

/** A healthy disk ends most syncs within this time, even while it is busy. */
export const QUICK_SYNC_MS = 200

/** `msSinceQuick` counts from the last quick sync in the same log directory. */
export type RunningSync = { directory: string; ms: number; msSinceQuick: number }

export type Log = TopicPartition & {
  readonly topicId: string
  /** The uuid of the log directory that contains the log. It changes at the end of a move. */
  readonly directoryId: string
  /** Set while the log moves. It is not compacted meanwhile. */
  readonly future?: FutureLog | undefined
  /**
   * True for a future log whose original may be in an offline log directory. It may lack the last
   * records, and must not be used before `LogManager.promote`.
   */
  readonly isFuture?: boolean
  /** Records in the middle were missing at startup. `LogManager.settleHole` clears this. */
  readonly hasHole?: boolean
  /** For a log with a hole: its leader epochs at the last clean shutdown. */
  readonly epochAtStop?: (offset: number) => number | undefined
  /**
   * Whether the log has a partition directory. It gets one with its first records, or with a log start
   * offset above 0. Also true if the directory was lost: the log is then empty and suspect (S18).
   */
  hasDir(): boolean
  /** The log has no partition directory and no pending verification (T10), so it can be dropped. */
  isUnused(): boolean
  /** False while the log is idle. A method that needs its files opens it. */
  isOpen(): boolean
  startOffset(): number
  /** The offset after the last record. */
  endOffset(): number
  /** All records below this offset are flushed to the log's own files. */
  recoveryPoint(): number
  /** All records below this offset survive a power cut. It is at least the recovery point. */
  syncedEnd(): number
  sizeBytes(): number
  /**
   * Set if the log ended below its recovery point at the start, or if intact batches (up to
   * `heldEnd`) followed damaged ones. The log was then truncated to `endOffset`.
   */
  damage(): { endOffset: number; recoveryPoint: number; heldEnd: number } | undefined
  /**
   * Records that were flushed are missing, and have not been fetched again yet. A replica with a
   * suspect log must not be in the ISR or lead (S2). This survives restarts.
   */
  isSuspect(): boolean
  /** Clears `isSuspect`. Call it when the partition does not rely on the missing records. */
  trust(): void
  config(): LogConfig
  reconfigure(config: LogConfig): void

  /**
   * Checks the records (magic, length, CRC, counts, and for a client also the records, producer
   * epochs and sequences). Then writes offsets, times and the leader epoch into `records`, and
   * appends them in one write.
   *
   * @throws KafkaError with Produce's codes, RecordValidationError, InflateLimitError; then nothing
   * was stored
   */
  appendAsLeader(records: Buffer, how: LeaderAppend): LogAppendInfo
  /**
   * Appends records from the leader without changing their offsets. The batches must be complete, have
   * valid checksums, continue at the log end, and have no epoch above `leaderEpoch` (P20). An
   * incomplete last batch is omitted.
   *
   * @param mayHaveGaps - allows gaps between offsets, even if this log does not know that the topic
   *   was ever compacted
   * @throws KafkaError CORRUPT_MESSAGE; then nothing was stored
   */
  appendAsFollower(
    records: Buffer,
    leaderEpoch: number,
    mayHaveGaps?: boolean,
  ): LogAppendInfo | undefined

  /**
   * Reads whole batches. The first one contains `from`, and the last one ends at `upTo` or below.
   *
   * @param minOneBatch - returns the first batch even if it is larger than `maxBytes`
   * @param allocate - memory for records that must be read from disk; if absent, it is allocated
   * @throws KafkaError OFFSET_OUT_OF_RANGE
   */
  read(
    from: number,
    maxBytes: number,
    upTo: number,
    minOneBatch: boolean,
    allocate?: Allocator,
  ): Buffer
  /** Whether a read from this offset may have to wait for the disk. */
  isCold(from: number): boolean
  /**
   * Waits for the disk in the background, so that `read` need not. Only `read` reports errors of the log.
   *
   * @returns about how many bytes it will return
   */
  prefetch(from: number, maxBytes: number, part?: PrefetchPart): Promise<number>
  /** Whether a prefetch in the same log directory has been running for seconds. */
  areReadsHanging?(): boolean

  /** The newest leader epoch, or undefined if there is none. */
  latestEpoch(): number | undefined
  /** The leader epoch in which `offset` was written, or undefined. */
  epochAt(offset: number): number | undefined
  /**
   * The largest known epoch that is not above `epoch`, with its end offset (KIP-320, KIP-595). If
   * `epoch` is older than all known ones, it ended where the first of them began, or earlier.
   * undefined if no epoch is known.
   */
  endOffsetFor(epoch: number): { epoch: number; endOffset: number } | undefined
  /** Adds a new leader epoch with its start offset, before the leader appends anything (P14). */
  assignEpoch(epoch: number, startOffset: number): void

  /** Truncates the log and its leader epochs. A batch that contains `offset` is removed whole. */
  truncateTo(offset: number): void
  /**
   * A truncation may read many batches to rebuild the producer state. This prefetches them while
   * `isWanted`, so that `truncateTo` does not block. It ignores damaged batches.
   *
   * @returns undefined if the truncation reads little, as most do
   * @throws StorageError if the log directory fails before the prefetch. The replica is then offline
   *   already.
   */
  prefetchTruncation?(offset: number, isWanted: () => boolean): Promise<void> | undefined
  /**
   * Copies the records from `offset` on into a set-aside file, in slices, as long as `isWanted`. It
   * only warns if the disk is too full, or if they are damaged.
   */
  saveTail(offset: number, isWanted: () => boolean): Promise<void>
  /** Removes all records. The empty log begins at `offset`. */
  truncateFullyAndStartAt(offset: number): void
  /**
   * The pending sync of the last truncation, if any. Wait for it: an append before it completes would
   * sync on the event loop (S20). It also resolves if the log directory fails.
   */
  truncating(): Promise<void> | undefined
  /** Raises the log start offset, as for DeleteRecords, and deletes whole segments below it. */
  advanceStartOffset(offset: number): void
  /** Like `advanceStartOffset`, but usually checkpoints in the background. The offset must be committed. */
  followStartOffset(offset: number): void
  /** The background write of `followStartOffset`, if one runs. It also resolves if the directory fails. */
  storingStart(): Promise<void> | undefined
  /** The log start offset that survives a crash. After retention, it briefly lags behind. */
  storedStartOffset(): number

  /** The first record with this timestamp or a later one, in the order of offsets, or undefined. */
  offsetForTimestamp(timestamp: number, upTo: number): FileOffset | undefined
  /** The record with the largest timestamp, or undefined if the log is empty. */
  maxTimestamp(upTo: number): FileOffset | undefined

  /** The number of bytes between the batches that contain these two offsets. */
  bytesBetween(from: number, to: number): number
  /** The size of the first batch that a read from this offset finds in its segment, or 0. */
  batchBytesAt(offset: number): number
  /** Whether a segment begins after `offset`, and at or before `other`. It reads no records. */
  isInOlderSegment(offset: number, other: number): boolean

  /**
   * Makes all appended records durable. Only one sync runs at a time, and later callers share the
   * next one.
   *
   * @returns the end offset up to which records are durable; a range that was truncated meanwhile
   * does not count (S14)
   */
  flush(): Promise<number>
  /** Raises `syncedEnd` like a flush. It is cheaper, because the logs of a log directory may share one sync (S32). */
  sync(): Promise<unknown>
  /** The sync of this broker that has been running longest, in any log directory. */
  longestSync(): RunningSync | undefined
  /** Starts a flush if `flush.ms` or `flush.messages` demands it. Call it for idle logs, too. */
  flushIfDue(): void
  /**
   * Rolls and deletes segments as configured, but deletes none that reaches `highWatermark`.
   *
   * @param isFollower - `retention.ms` then deletes only below the log start offset (S30)
   */
  applyRetention(
    highWatermark: number,
    nowMs: number,
    isFollower?: boolean,
  ): { deletedSegments: number; startOffset: number }
  /** Forgets idempotent producers that have written nothing for `producer.id.expiration.ms`. */
  expireProducers(nowMs: number): void
  roll(): void

  /** The part that `clean` would compact, if any. For a closed log, only if it may be due. */
  cleanable(lastStableOffset: number, nowMs: number): CleanableRange | undefined
  /**
   * Compacts the log in slices: removes records whose keys have later values. It leaves the active
   * segment and records from `lastStableOffset` on as they are (S9). It stops if the log is
   * truncated, removed or no longer compacted.
   *
   * @param stampMs - the time from which new delete horizons count, if `nowMs` is behind (S31)
   * @returns undefined if there was nothing to do, or if it was stopped
   * @throws KafkaError CORRUPT_MESSAGE, INVALID_RECORD if a batch cannot be read
   */
  clean(
    lastStableOffset: number,
    nowMs: number,
    limits: CleanerLimits,
    stampMs?: number,
  ): Promise<CleanerStats | undefined>

  /**
   * The exclusive end for consumers with `read_committed`: no record before it belongs to an open transaction,
   * or to one whose marker is not committed yet (T3).
   */
  lastStableOffset(highWatermark: number): number
  /** Call it before the request to the coordinator. `appendAsLeader` takes the guard (KIP-890). */
  startVerification(of: BatchToVerify): VerificationGuard
  /** The aborted transactions with records in this range, by their first offsets (T2). */
  abortedTransactions(
    from: number,
    to: number,
  ): { producerId: number; firstOffset: number; lastOffset: number }[]

  /** The active producers, for DescribeProducers and for checks (I4). */
  producers(): {
    producerId: number
    epoch: number
    lastSequence: number
    lastOffset: number
    lastTimestamp: number
    coordinatorEpoch: number
    currentTxnFirstOffset: number | undefined
  }[]
}

/** One of the partitions that a fetch prefetches together. */
export type PrefetchPart = {
  /** Shared by all partitions of the fetch. Each prefetch subtracts its estimated size. */
  readonly response: { bytesLeft: number }
  /** Checked until the first range is read. If it returns false, the prefetch is cancelled. */
  isWanted(): boolean
}

/** Estimates the size of the records from an offset on, because the exact one would need a read. */
export function bytesToEnd(log: Log, offset: number): number {
  const end = log.endOffset()
  return offset >= end ? 0 : (log.sizeBytes() * (end - offset)) / (end - log.startOffset())
}
