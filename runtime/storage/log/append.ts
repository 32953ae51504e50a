/**
 * Appends to a log, like Kafka's UnifiedLog.append. A leader validates batches and assigns their
 * offsets. A follower stores them as the leader assigned them. Each call makes one write.
 */

import type { LeaderAppend, LogAppendInfo, LogConfig } from '../../../actors/ports/partition-log.ts'
import { raisesEpoch } from '../../../machines/transaction-rules.ts'
import { isPooled } from '../../../transport/buffer-pool.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import {
  baseOffset,
  batchSize,
  hasProducerId,
  isControl,
  lastOffset,
  lastOffsetDelta,
  maxTimestamp,
  partitionLeaderEpoch,
  setBaseOffset,
  setMaxTimestamp,
  setPartitionLeaderEpoch,
  timestampType,
} from '../../../transport/records/batch.ts'
import { invariant } from '../../../util/invariant.ts'
import { checkMarker, checkProducer, findDuplicate } from '../producers/state.ts'
import { checkGuard, checkLowestSequence, endVerifications } from '../producers/verification.ts'
import { appendToSegment } from '../segment/segment.ts'
import {
  checkFitsSegment,
  checkFollowerAppend,
  validateLeaderAppend,
} from '../validation/validation.ts'
import { flushInBackground } from './durability.ts'
import { expectGaps, mayHaveGaps } from './integrity.ts'
import { journalBatches } from './journaled.ts'
import { assignEpoch, latestEpoch } from './leader-epochs.ts'
import { activeSegment, batchesAppended } from './local-log.ts'
import { makePartitionDir } from './partition-dir.ts'
import { applyBatch } from './producer-state.ts'
import { recordAppend } from './quick-reads.ts'
import { hasSameRecords } from './retries.ts'
import { rollSegment, shouldRoll } from './roll.ts'
import type { LogState } from './state.ts'
import { syncTruncationNow } from './sync-truncation.ts'
import { appendBegin, beginAt } from './truncate.ts'

/** @throws KafkaError if the records are rejected; then nothing was stored */
export function appendAsLeader(log: LogState, records: Buffer, how: LeaderAppend): LogAppendInfo {
  const latest = latestEpoch(log.epochs) ?? -1
  invariant(how.leaderEpoch >= latest, 'P12: a leader appends in the newest epoch', {
    leaderEpoch: how.leaderEpoch,
    latest,
  })
  const valid = validatedOutcome(how, log.config) ?? validateLeaderAppend(records, log.config, how)
  if (valid instanceof KafkaError) throw valid
  const repeated = checkProducers(log, records, how)
  if (repeated !== undefined) return repeated
  const own = valid.recompressed ?? records
  if (how.origin !== 'raft') checkFitsSegment(own, log.config)
  const logAppendTimeMs = assignOffsets(log, own, how, valid.largestTime)
  const first = log.endOffset
  writeBatches(log, own, how.nowMs, true)
  return { baseOffset: first, lastOffset: log.endOffset - 1, logAppendTimeMs, duplicate: false }
}

/**
 * The result of a validation on another thread. Undefined if the topic's configuration has changed
 * since then.
 */
const validatedOutcome = ({ validated }: LeaderAppend, config: LogConfig) =>
  validated?.config === config ? validated.outcome : undefined

function checkProducers(
  log: LogState,
  records: Buffer,
  how: LeaderAppend,
): LogAppendInfo | undefined {
  for (let at = 0; at < records.length; at += batchSize(records, at)) {
    if (!hasProducerId(records, at)) continue
    if (how.origin === 'client') {
      const original = findDuplicate(log, records, at, hasSameRecords)
      if (original !== undefined) {
        return {
          baseOffset: original.lastOffset - original.offsetDelta,
          lastOffset: original.lastOffset,
          logAppendTimeMs: original.timestamp,
          duplicate: true,
        }
      }
    }
    if (isControl(records, at)) {
      const version = how.transactionVersion ?? 0
      checkMarker(log.producers, records, at, version)
      if (!raisesEpoch(version)) endVerifications(log, records, at, false)
    } else {
      if (how.guard !== undefined) checkGuard(log, records, at, how.guard)
      checkProducer(log.producers, records, at, how)
      if (log.verifications && how.origin === 'client') checkLowestSequence(log, records, at)
    }
  }
  return undefined
}

/**
 * Sets the offsets, the leader epoch and the largest timestamp of each batch. Only a changed
 * timestamp needs a new CRC.
 */
function assignOffsets(
  log: LogState,
  records: Buffer,
  { leaderEpoch, nowMs, origin }: LeaderAppend,
  largestTime: number | undefined,
): number {
  const stamps = log.config.messageTimestampType === 'LogAppendTime' && origin !== 'raft'
  let next = log.endOffset
  for (let at = 0; at < records.length; at += batchSize(records, at)) {
    setBaseOffset(records, at, next)
    setPartitionLeaderEpoch(records, at, leaderEpoch)
    if (stamps) setMaxTimestamp(records, at, 'LogAppendTime', nowMs)
    else if (largestTime !== undefined) correctTimes(records, at, largestTime)
    next += lastOffsetDelta(records, at) + 1
  }
  return stamps ? nowMs : -1
}

/**
 * Corrects the batch header. A producer may send a wrong largest timestamp, or the type
 * LogAppendTime, which only a broker may set.
 */
function correctTimes(records: Buffer, at: number, largest: number) {
  if (timestampType(records, at) === 'CreateTime' && maxTimestamp(records, at) === largest) return
  setMaxTimestamp(records, at, 'CreateTime', largest)
}

/** @throws KafkaError CORRUPT_MESSAGE; then nothing was stored */
export function appendAsFollower(
  log: LogState,
  records: Buffer,
  leaderEpoch: number,
  gaps = false,
): LogAppendInfo | undefined {
  const begin = appendBegin(log, records)
  const bytes = checkFollowerAppend(
    records,
    begin,
    latestEpoch(log.epochs) ?? -1,
    leaderEpoch,
    gaps || mayHaveGaps(log),
  )
  if (bytes === 0) return undefined
  if (log.cleanedTo === undefined && hasGap(records, bytes, begin)) expectGaps(log)
  beginAt(log, begin)
  invariant(log.endOffset === begin, 'P20: fetched records were checked against the log end')
  const whole = bytes === records.length ? records : records.subarray(0, bytes)
  const first = baseOffset(whole, 0)
  const { clock, keepsFollowed } = log.shared
  // Copy the records out of a pooled buffer, which may be much larger. Otherwise the tail cache would count the
  // size of that whole buffer, and evict other entries too early.
  writeBatches(
    log,
    keepsFollowed && isPooled(whole) ? Buffer.from(whole) : whole,
    clock.now(),
    keepsFollowed,
  )
  return { baseOffset: first, lastOffset: log.endOffset - 1, logAppendTimeMs: -1, duplicate: false }
}

function hasGap(records: Buffer, bytes: number, begin: number): boolean {
  let next = begin
  for (let at = 0; at < bytes; at += batchSize(records, at)) {
    if (baseOffset(records, at) > next) return true
    next = lastOffset(records, at) + 1
  }
  return false
}

/**
 * Writes batches that are validated and have their offsets.
 *
 * @param isKept - whether the batches are also put into the tail cache
 */
function writeBatches(log: LogState, records: Buffer, nowMs: number, isKept: boolean) {
  const { files } = log.shared
  const first = baseOffset(records, 0)
  const { next, latestTime } = scanBatches(records)
  invariant(first >= log.endOffset, 'P15: a batch begins at or above the log end', {
    first,
    endOffset: log.endOffset,
  })
  invariant(first >= log.recoveryPoint, 'new records are not below the recovery point')
  if (!log.hasDir) makePartitionDir(log)
  syncTruncationNow(log)
  if (shouldRoll(log, records.length, next - 1, latestTime, nowMs)) rollSegment(log, nowMs, first)
  const segment = activeSegment(log)
  invariant(log.truncation === undefined, 'S20: a truncation is durable before the next append')
  invariant(!segment.isDropped, 'the active segment is not deleted')
  appendToSegment(segment, files, records, log.config.indexIntervalBytes)
  segment.modifiedMs = nowMs
  recordAppend(log, first, records.length, nowMs)
  for (let at = 0; at < records.length; at += batchSize(records, at)) {
    const epoch = partitionLeaderEpoch(records, at)
    if (epoch >= 0) assignEpoch(log.epochs, epoch, baseOffset(records, at))
    applyBatch(log, records, at, segment)
  }
  journalBatches(log, records)
  batchesAppended(log, first, next, isKept ? records : undefined)
  flushIfDue(log)
}

function scanBatches(records: Buffer): { next: number; latestTime: number } {
  let next = 0
  let latestTime = -1
  for (let at = 0; at < records.length; at += batchSize(records, at)) {
    next = lastOffset(records, at) + 1
    latestTime = Math.max(latestTime, maxTimestamp(records, at))
  }
  return { next, latestTime }
}

/** Flushes if `flush.messages` or `flush.ms` demands it. */
export function flushIfDue(log: LogState) {
  if (log.endOffset === log.recoveryPoint) return
  const { flushMessages, flushMs } = log.config
  const isDue =
    log.endOffset - log.recoveryPoint >= flushMessages ||
    (flushMs < Number.MAX_SAFE_INTEGER && log.shared.clock.monotonic() - log.lastFlushMs >= flushMs)
  if (isDue) flushInBackground(log)
}
