/**
 * Implements the `Log` port (Kafka's UnifiedLog) with the functions of `log/` and `cleaner/`. A
 * closed log uses its summary where it can, and is opened otherwise.
 *
 * All logs share the methods. A broker may have thousands of idle logs, and closures for each of
 * them would take more memory than everything else in it.
 */

import type { Log } from '../../../actors/ports/partition-log.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { ignoreOffline } from '../../system/disk/guarded-disk.ts'
import { cleanableRange } from '../cleaner/cleanable.ts'
import { cleanLog } from '../cleaner/cleaner.ts'
import { appendAsFollower, appendAsLeader, flushIfDue } from '../log/append.ts'
import { reportIfDamaged } from '../log/damaged-batch.ts'
import { flushLog } from '../log/durability.ts'
import { abortCleaning, damageAccepted, isSuspect } from '../log/integrity.ts'
import { syncedEnd, syncLog } from '../log/journaled.ts'
import {
  assignEpoch,
  endOffsetFor,
  epochAt,
  latestEpoch,
  truncateEpochsFromEnd,
} from '../log/leader-epochs.ts'
import { firstSegment } from '../log/local-log.ts'
import { makePartitionDir } from '../log/partition-dir.ts'
import { prefetchLog } from '../log/prefetch.ts'
import { abortedTransactions, lastStableOffset } from '../log/producer-state.ts'
import {
  batchBytesAt,
  bytesBetween,
  isInOlderSegment,
  maxTimestampOf,
  offsetForTimestamp,
} from '../log/queries.ts'
import { isQuickAt } from '../log/quick-reads.ts'
import { readLog } from '../log/read.ts'
import {
  advanceStartOffset,
  applyRetention,
  followStartOffset,
  logSize,
  warnOfFutureSegment,
} from '../log/retention.ts'
import { rollSegment } from '../log/roll.ts'
import type { LogState } from '../log/state.ts'
import { storeStartOffset } from '../log/stored-start.ts'
import { isRetentionDue, mayNeedCleaning } from '../log/summary.ts'
import { syncTruncation } from '../log/sync-truncation.ts'
import { isInTail } from '../log/tail-cache.ts'
import { prefetchTruncation, truncateFullyAndStartAt, truncateTo } from '../log/truncate.ts'
import { lastBatch } from '../producers/batches.ts'
import { expireProducers, type ProducerEntry } from '../producers/state.ts'
import { expireVerifications, startVerification } from '../producers/verification.ts'
import { largestTimestamp } from '../segment/segment.ts'
import { isCompacted } from '../validation/client-batch.ts'
import { isClosed, type ManagedLog, openIfClosed, usableState } from './closed-log.ts'
import { saveTail } from './save-tail.ts'

const NO_RECORDS = Buffer.alloc(0)

/** The state if the log is open. Unlike `openIfClosed`, it does not count as a use of the log. */
function ifOpen(log: ManagedLog): LogState | undefined {
  const state = usableState(log)
  return isClosed(state) ? undefined : state
}

type Methods = Omit<
  Log,
  'topic' | 'partition' | 'topicId' | 'directoryId' | 'future' | 'isFuture' | 'hasHole'
>

const methods: Methods & ThisType<ManagedLog & Log> = {
  hasDir() {
    return this.state.hasDir || this.state.damage !== undefined
  },
  isUnused() {
    return !this.hasDir() && (isClosed(this.state) || this.state.verifications === undefined)
  },
  isOpen() {
    return !isClosed(this.state)
  },
  storedStartOffset() {
    return storedStartOf(this.state)
  },
  startOffset() {
    return this.state.startOffset
  },
  endOffset() {
    return this.state.endOffset
  },
  recoveryPoint() {
    return this.state.recoveryPoint
  },
  syncedEnd() {
    return isClosed(this.state) ? this.state.endOffset : syncedEnd(this.state)
  },
  sizeBytes() {
    return isClosed(this.state) ? this.state.summary.sizeBytes : logSize(this.state)
  },
  damage() {
    return this.state.damage
  },
  isSuspect() {
    return isSuspect(this.state)
  },
  trust() {
    if (!this.isSuspect()) return
    const log = openIfClosed(this)
    // Otherwise the next startup would again report the lost partition directory, or the old recovery
    // point.
    if (!log.hasDir) makePartitionDir(log)
    damageAccepted(log)
    log.checkpoints.recoveryPoints.writeLater().catch(ignoreOffline).catch(log.shared.halt)
  },
  config() {
    return this.state.config
  },
  reconfigure(config) {
    const { state } = this
    state.config = config
    // A topic that is no longer compacted must keep the records that it still has.
    if (!isClosed(state) && !config.cleanupPolicy.includes('compact')) abortCleaning(state)
  },
  appendAsLeader(records, how) {
    const appended = appendAsLeader(openIfClosed(this), records, how)
    this.future?.follow()
    return appended
  },
  appendAsFollower(records, leaderEpoch, gaps) {
    if (records.length === 0) return undefined
    const appended = appendAsFollower(openIfClosed(this), records, leaderEpoch, gaps)
    this.future?.follow()
    return appended
  },
  read(from, maxBytes, upTo, minOneBatch, allocate = Buffer.allocUnsafeSlow) {
    if (from === usableState(this).endOffset) return NO_RECORDS
    const log = openIfClosed(this)
    try {
      return readLog(log, { from, maxBytes, upTo, minOneBatch, allocate })
    } catch (error) {
      reportIfDamaged(log, from, error)
      throw error
    }
  },
  isCold(from) {
    const { state } = this
    if (from >= state.endOffset) return false
    if ((isClosed(state) ? state.logDir : state).directory.disk.prefetch === undefined) return false
    return isClosed(state) || (!isInTail(state.tail, from) && !isQuickAt(state, from))
  },
  async prefetch(from, maxBytes, part) {
    try {
      const log = openIfClosed(this)
      return await prefetchLog(log, from, maxBytes, () => this.state === log, part)
    } catch (error) {
      if (!(error instanceof KafkaError)) ignoreOffline(error)
      return 0
    }
  },
  areReadsHanging() {
    const { shared, directory } = isClosed(this.state) ? this.state.logDir : this.state
    return shared.prefetches.isHanging(directory.path)
  },
  latestEpoch() {
    return latestEpoch(this.state.epochs)
  },
  epochAt(offset) {
    return epochAt(this.state.epochs, offset)
  },
  endOffsetFor(epoch) {
    return endOffsetFor(this.state.epochs, epoch, this.state.endOffset)
  },
  assignEpoch(epoch, startOffset) {
    assignEpoch(usableState(this).epochs, epoch, startOffset)
  },
  truncateTo(offset) {
    if (offset < usableState(this).endOffset) truncateTo(openIfClosed(this), offset)
    else truncateEpochsFromEnd(this.state.epochs, offset)
    this.future?.follow()
  },
  prefetchTruncation(offset, isWanted) {
    if (offset >= this.state.endOffset) return undefined
    try {
      const log = openIfClosed(this)
      const isCurrent = () => this.state === log && isWanted()
      return prefetchTruncation(log, offset, isCurrent)?.catch(ignoreOffline)
    } catch (error) {
      // The truncation may remove the damaged batch.
      if (error instanceof KafkaError) return undefined
      throw error
    }
  },
  truncateFullyAndStartAt(offset) {
    truncateFullyAndStartAt(openIfClosed(this), offset)
    this.future?.follow()
  },
  saveTail(offset, isWanted) {
    return saveTail(this, offset, isWanted)
  },
  truncating() {
    return isClosed(this.state) ? undefined : syncTruncation(this.state)
  },
  advanceStartOffset(offset) {
    if (offset <= storedStartOf(usableState(this))) return
    const log = openIfClosed(this)
    advanceStartOffset(log, offset, log.shared.clock.now())
    storeStartOffset(log)
    this.future?.follow()
  },
  followStartOffset(offset) {
    if (offset <= storedStartOf(usableState(this))) return
    const log = openIfClosed(this)
    // The cleaner and a move ignore the records below the start, so a crash must not bring those back.
    if (isCompacted(log.config) || log.cleaning !== undefined || this.future !== undefined)
      this.advanceStartOffset(offset)
    else followStartOffset(log, offset, log.shared.clock.now())
  },
  storingStart() {
    return isClosed(this.state) ? undefined : this.state.startWrite?.done
  },
  offsetForTimestamp(timestamp, upTo) {
    return this.endOffset() === 0
      ? undefined
      : offsetForTimestamp(openIfClosed(this), timestamp, upTo)
  },
  maxTimestamp(upTo) {
    return this.endOffset() === 0 ? undefined : maxTimestampOf(openIfClosed(this), upTo)
  },
  bytesBetween(from, to) {
    if (from >= Math.min(to, usableState(this).endOffset)) return 0
    return bytesBetween(openIfClosed(this), from, to)
  },
  batchBytesAt(offset) {
    return batchBytesAt(openIfClosed(this), offset)
  },
  isInOlderSegment(offset, other) {
    return isInOlderSegment(openIfClosed(this), offset, other)
  },
  flush() {
    const log = ifOpen(this)
    return log === undefined ? Promise.resolve(this.endOffset()) : flushLog(log)
  },
  sync() {
    const log = ifOpen(this)
    if (log === undefined) return Promise.resolve()
    // Only its recovery point shows that a suspect log has its lost records again.
    return isSuspect(log) ? flushLog(log) : syncLog(log)
  },
  longestSync() {
    return (isClosed(this.state) ? this.state.logDir : this.state).shared.syncs.longest()
  },
  flushIfDue() {
    const log = ifOpen(this)
    if (log !== undefined) flushIfDue(log)
  },
  applyRetention(highWatermark, nowMs, isFollower) {
    const state = usableState(this)
    const { topic, partition } = this
    const { shared } = isClosed(state) ? state.logDir : state
    const oldestMs = isClosed(state) ? state.summary.firstMs : largestTimestamp(firstSegment(state))
    warnOfFutureSegment(
      { topic, partition, shared, config: state.config },
      oldestMs,
      Math.max(nowMs, shared.clock.now()),
    )
    if (!isClosed(state)) return applyRetention(state, highWatermark, nowMs, isFollower)
    return isRetentionDue(state.summary, state.config, nowMs, isFollower)
      ? applyRetention(openIfClosed(this), highWatermark, nowMs, isFollower)
      : { deletedSegments: 0, startOffset: state.startOffset }
  },
  expireProducers(nowMs) {
    // The producers of a closed log expire when it is opened.
    const log = ifOpen(this)
    if (log === undefined) return
    expireProducers(log.producers, nowMs, log.config.producerIdExpirationMs)
    expireVerifications(log, nowMs, log.config.producerIdExpirationMs)
  },
  roll() {
    const log = openIfClosed(this)
    rollSegment(log, log.shared.clock.now())
  },
  cleanable(lastStableOffset, nowMs) {
    // The copy would keep values whose tombstones a cleaning removes before they are copied.
    if (this.future !== undefined) return undefined
    const state = usableState(this)
    if (!isClosed(state)) return cleanableRange(state, lastStableOffset, nowMs)
    if (!mayNeedCleaning(state.summary, state.config, nowMs)) return undefined
    return cleanableRange(openIfClosed(this), lastStableOffset, nowMs)
  },
  clean(lastStableOffset, nowMs, limits, stampMs) {
    return cleanLog(openIfClosed(this), lastStableOffset, nowMs, limits, stampMs)
  },
  lastStableOffset(highWatermark) {
    return isClosed(this.state) ? highWatermark : lastStableOffset(this.state, highWatermark)
  },
  startVerification(of) {
    const log = openIfClosed(this)
    return startVerification(log, of, log.shared.clock.now())
  },
  abortedTransactions(from, to) {
    return abortedTransactions(openIfClosed(this), from, to)
  },
  producers() {
    const { state } = this
    if (isClosed(state) && !state.hasDir) return []
    return [...(isClosed(state) ? openIfClosed(this) : state).producers.values()].map(describe)
  },
}

const storedStartOf = (state: ManagedLog['state']): number =>
  isClosed(state) ? state.startOffset : (state.formerStart ?? state.startOffset)

const describe = (entry: ProducerEntry) => ({
  producerId: entry.producerId,
  epoch: entry.epoch,
  lastSequence: lastBatch(entry.batches).lastSequence,
  lastOffset: lastBatch(entry.batches).lastOffset,
  lastTimestamp: entry.lastTimestamp,
  coordinatorEpoch: entry.coordinatorEpoch,
  currentTxnFirstOffset: entry.currentTxnFirstOffset,
})

export function logPortOf(
  state: ManagedLog['state'],
  { topic, partition, topicId }: Pick<Log, 'topic' | 'partition' | 'topicId'>,
): ManagedLog & Log {
  const directoryId = (isClosed(state) ? state.logDir : state).directory.id
  const own = { topic, partition, topicId, directoryId, state, isUsed: false, future: undefined }
  return Object.assign(Object.create(methods) as typeof methods, own)
}
