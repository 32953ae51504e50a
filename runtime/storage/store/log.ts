/**
 * A log as the port that replicas use: its state, and the functions of `log/` and `cleaner/`.
 *
 * All logs share the methods. A broker may have thousands of idle logs, and closures for each of
 * them would take more memory than everything else in it.
 */

import { invariant } from '../../../actors/common/invariant.ts'
import type { Log } from '../../../actors/ports/partition-log.ts'
import { cleanable } from '../cleaner/cleanable.ts'
import { clean } from '../cleaner/cleaner.ts'
import { appendAsFollower, appendAsLeader, flushIfDue } from '../log/append.ts'
import { abortCleaning } from '../log/cleaning.ts'
import { flush } from '../log/flush.ts'
import { assignEpoch, endOffsetFor, epochAt, latestEpoch } from '../log/leader-epochs.ts'
import { syncProducerSnapshot } from '../log/producer-snapshot.ts'
import { bytesBetween, maxTimestampOf, offsetForTimestamp } from '../log/queries.ts'
import { read } from '../log/read.ts'
import { advanceStartOffset, applyRetention, sizeOf } from '../log/retention.ts'
import { roll } from '../log/roll.ts'
import { firstSegment, isSuspect, type LogState, segmentAt, segmentIndexAt } from '../log/state.ts'
import { abortedTransactions, lastStableOffset } from '../log/transactions.ts'
import { truncateFullyAndStartAt, truncateTo } from '../log/truncate.ts'
import { expireProducers, type ProducerEntry } from '../producers/state.ts'
import { expireVerifications, startVerification } from '../producers/verification.ts'

type Held = Log & { readonly state: LogState }

/** The state of a log that may be used: it was not removed, and its store is not closed. */
function usableState({ state }: Held): LogState {
  const { isGone, topic, partition } = state
  invariant(!isGone, 'a removed log is left alone', { topic, partition })
  return state
}

const methods: Omit<Log, 'topic' | 'partition' | 'topicId' | 'directoryId'> & ThisType<Held> = {
  hasFolder() {
    return this.state.hasFolder
  },
  isUnused() {
    return !this.state.hasFolder && this.state.verifications === undefined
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
  sizeBytes() {
    return sizeOf(this.state)
  },
  damage() {
    return this.state.damage
  },
  isSuspect() {
    return isSuspect(this.state)
  },
  trust() {
    this.state.damage = undefined
  },
  config() {
    return this.state.config
  },
  reconfigure(config) {
    this.state.config = config
    // A topic that is no longer compacted must keep the records that it still has.
    if (!config.cleanupPolicy.includes('compact')) abortCleaning(this.state)
  },
  appendAsLeader(records, how) {
    return appendAsLeader(usableState(this), records, how)
  },
  appendAsFollower(records, leaderEpoch, gaps) {
    return appendAsFollower(usableState(this), records, leaderEpoch, gaps)
  },
  read(from, maxBytes, upTo, minOneBatch, room = Buffer.allocUnsafeSlow) {
    return read(usableState(this), { from, maxBytes, upTo, minOneBatch, room })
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
    truncateTo(usableState(this), offset)
  },
  truncateFullyAndStartAt(offset) {
    truncateFullyAndStartAt(usableState(this), offset)
  },
  advanceStartOffset(offset) {
    const log = usableState(this)
    if (offset <= log.startOffset) return
    advanceStartOffset(log, offset, log.shared.clock.now())
    storeStartOffset(log)
  },
  offsetForTimestamp(timestamp, upTo) {
    return offsetForTimestamp(usableState(this), timestamp, upTo)
  },
  maxTimestamp(upTo) {
    return maxTimestampOf(usableState(this), upTo)
  },
  bytesBetween(from, to) {
    return bytesBetween(usableState(this), from, to)
  },
  flush() {
    return flush(usableState(this))
  },
  flushIfDue(nowMs) {
    flushIfDue(usableState(this), nowMs)
  },
  applyRetention(highWatermark, nowMs) {
    return applyRetention(usableState(this), highWatermark, nowMs)
  },
  expireProducers(nowMs) {
    const { producers, config } = usableState(this)
    expireProducers(producers, nowMs, config.producerIdExpirationMs)
    expireVerifications(this.state, nowMs, config.producerIdExpirationMs)
  },
  roll() {
    roll(usableState(this), this.state.shared.clock.now())
  },
  cleanable(lastStableOffset, nowMs) {
    return cleanable(usableState(this), lastStableOffset, nowMs)
  },
  clean(lastStableOffset, nowMs, limits) {
    return clean(usableState(this), lastStableOffset, nowMs, limits)
  },
  lastStableOffset(highWatermark) {
    return lastStableOffset(this.state, highWatermark)
  },
  startVerification(of) {
    return startVerification(usableState(this), of, this.state.shared.clock.now())
  },
  abortedTransactions(from, to) {
    return abortedTransactions(usableState(this), from, to)
  },
  producers() {
    return [...this.state.producers.values()].map(describe)
  },
}

/**
 * Makes a log start durable that DeleteRecords has moved (P23). Kafka writes this file once a minute,
 * so deleted records may come back if a broker dies.
 */
function storeStartOffset(log: LogState) {
  // The producers of the records before the log start must be durable first (I1).
  if (log.leaving.length > 0) syncProducerSnapshot(log, firstSegment(log).baseOffset)
  // During a cleaning, segments below the log start stay. But the next start of the node drops them.
  const first = segmentIndexAt(log, log.startOffset)
  if (first > 0) syncProducerSnapshot(log, segmentAt(log, first).baseOffset)
  log.checkpoints.logStarts.writeSoon()
}

const describe = (entry: ProducerEntry) => ({
  producerId: entry.producerId,
  epoch: entry.epoch,
  lastSequence: entry.batches.at(-1)?.lastSequence ?? -1,
  lastOffset: entry.batches.at(-1)?.lastOffset ?? -1,
  lastTimestamp: entry.lastTimestamp,
  coordinatorEpoch: entry.coordinatorEpoch,
  currentTxnFirstOffset: entry.currentTxnFirstOffset,
})

export function logOf(state: LogState): Log {
  const { topic, partition, topicId, directory } = state
  const own = { topic, partition, topicId, directoryId: directory.id, state }
  return Object.assign(Object.create(methods) as typeof methods, own)
}
