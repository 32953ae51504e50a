/**
 * Compacts one log, so that the last value of each key stays. The first pass reads the batch headers to
 * find out which transactions were aborted. The second pass builds the offset map: the last offset of each
 * key in the dirty part. The third pass copies the segments without superseded records and expired
 * tombstones, and merges small segments.
 *
 * Source: Kafka's LogCleaner and Cleaner (KIP-58, KIP-354, KIP-534, KAFKA-13194).
 *
 * The work is done in slices. After each slice the cleaner pauses for an equal time, so that requests are
 * served. `log.cleaner.io.max.bytes.per.second` can make the pause longer.
 */

import type { CleanerLimits, CleanerStats } from '../../../actors/ports/partition-log.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import {
  batchSize,
  checkBatch,
  compression,
  deleteHorizon,
  hasProducerId,
  isControl,
  lastOffset,
  nextOffset,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
} from '../../../transport/records/batch.ts'
import { invariant } from '../../../util/invariant.ts'
import { sleep } from '../../../util/timers.ts'
import { warnLimited } from '../../../util/warnings.ts'
import { entryCount } from '../files/entry-file.ts'
import { flushLog } from '../log/durability.ts'
import { syncFile, syncIndexes } from '../log/file-syncs.ts'
import {
  type Cleaning,
  cleanedUpTo,
  dropDraft,
  gapsFound,
  isCleaningStopped,
  whileCleaning,
} from '../log/integrity.ts'
import { segmentAt } from '../log/local-log.ts'
import { prefetchBytes } from '../log/prefetch.ts'
import type { LogState } from '../log/state.ts'
import { ownBatchCheck } from '../log/walk.ts'
import { lastBatch } from '../producers/batches.ts'
import { type Producers, updateProducers } from '../producers/state.ts'
import { OFFSET_ENTRY_BYTES } from '../segment/offset-index.ts'
import {
  appendToSegment,
  closeIndexes,
  fitsSegment,
  type Segment,
  syncBegins,
} from '../segment/segment.ts'
import { TIME_ENTRY_BYTES } from '../segment/time-index.ts'
import { startWalk } from '../segment/walk.ts'
import { type CleanRange, cleanRange, isDirty } from './cleanable.ts'
import { writeCleanedOffset } from './cleaned-offset.ts'
import {
  type CleanedTransactions,
  firstUndecided,
  isAborted,
  isMarkerWithoutData,
  noTransactions,
  trackTransaction,
} from './decided-transactions.ts'
import {
  type BatchRule,
  eachRawRecord,
  filterBatch,
  type RawRecord,
  withUnpacked,
} from './filter-batch.ts'
import { createOffsetMap, type OffsetMap } from './offset-map.ts'
import { createDraft, replaceSegments, type SegmentGroup } from './swap.ts'

/**
 * The bytes that the cleaner handles between two pauses. With small records, this takes about 3 ms.
 */
const SLICE_BYTES = 128 * 1024
/**
 * The cleaner prefetches at least this many bytes after its position into the page cache. It reads the file in large
 * blocks, and such a read should not wait for the disk (S26).
 */
const PREFETCH_BYTES = 2 * 1024 * 1024
/** Reading one batch header counts as this many bytes towards `SLICE_BYTES`. */
const HEADER_COST = 512
/**
 * The extra cost of a compressed batch, in bytes. Each call of a codec takes time, however small
 * the batch is.
 */
const callCost = (b: Buffer, at: number): number => (compression(b, at) === 'none' ? 0 : 2_048)
/**
 * The size limit of a cleaned segment, because an index holds positions as int32. A cleaning can
 * make a segment larger, when it converts messages of formats 0 and 1 to batches.
 */
const DRAFT_BYTES_MAX = 2 ** 31 - 2 ** 24

type CleanerRun = {
  log: LogState
  cleaning: Cleaning
  limits: CleanerLimits
  range: CleanRange
  transactions: CleanedTransactions
  /** The producer state at the end of the range, without expired producers. */
  producers: Producers
  /** The leader epoch of the last batch that was copied or removed. */
  epoch: number
  nowMs: number
  stampMs: number
}

/** Thrown if the cleaning was aborted. The log stays intact. */
class CleaningAborted extends Error {}

/**
 * @param upTo - the last stable offset: records from there on are not touched
 * @returns undefined if there is nothing to clean, if another cleaning runs, or if this one was aborted
 * @throws KafkaError if a batch cannot be read; StorageError
 */
export async function cleanLog(
  log: LogState,
  upTo: number,
  nowMs: number,
  limits: CleanerLimits,
  stampMs = nowMs,
): Promise<CleanerStats | undefined> {
  const range = cleanRange(log, upTo, nowMs)
  if (range === undefined || log.cleaning !== undefined) return undefined
  const { endOffset } = range
  invariant(endOffset <= upTo, 'S9: only stable records are compacted', { endOffset, upTo })
  invariant(range.segments < log.segments.length, 'S9: the active segment is not compacted')
  return whileCleaning(log, endOffset, (cleaning) => {
    const nothingRead = { transactions: noTransactions(), producers: new Map(), epoch: 0 }
    return cleanAll({ log, cleaning, limits, range, nowMs, stampMs, ...nothingRead })
  }).catch((error: unknown) => {
    if (error instanceof CleaningAborted) return undefined
    throw error
  })
}

async function cleanAll(run: CleanerRun): Promise<CleanerStats | undefined> {
  const { log } = run
  // Flush before compacting, because log recovery expects that no batch above the recovery point is
  // compacted. Usually rolled segments are flushed already, but after a crash the recovery point of an
  // idle log can be lower.
  if (log.recoveryPoint < run.range.endOffset) await flushLog(log)
  throwIfStopped(run)
  if (!(await readTransactions(run))) return undefined
  const map = await buildOffsetMap(run)
  const cleanedTo = map.latestOffset + 1
  invariant(cleanedTo >= run.range.firstDirtyOffset, 'a cleaning never lowers the cleaner offset')
  const segments = log.segments
    .slice(0, run.range.segments)
    .filter(({ baseOffset }) => baseOffset < cleanedTo)
  const bytesBefore = sizeOf(segments)
  // Write the cleaner checkpoint before compaction creates the first gap. Recovery accepts gaps only
  // in logs that are listed in that checkpoint.
  if (log.cleanedTo === undefined) {
    gapsFound(log, run.range.firstDirtyOffset)
    await log.checkpoints.cleanerOffsets.writeLater()
  }
  // Checkpoint the recovery point before compacting, so that log recovery never reads compacted batches. Recovery
  // could get wrong leader epochs from them, because compaction by Kafka or an older Samsa can remove the first batch
  // of an epoch.
  await log.checkpoints.recoveryPoints.writeLater()
  throwIfStopped(run)
  let bytesAfter = 0
  for (const group of groupSegments(log, segments)) bytesAfter += await cleanGroup(run, map, group)
  throwIfStopped(run)
  writeCleanedOffset(log.directory.disk, log.path, cleanedTo)
  cleanedUpTo(log, cleanedTo)
  await log.checkpoints.cleanerOffsets.writeLater()
  return { cleanedTo, bytesBefore, bytesAfter }
}

function throwIfStopped({ log, cleaning }: CleanerRun) {
  if (isCleaningStopped(log, cleaning)) throw new CleaningAborted()
}

/**
 * Reads how each transaction in the range ended. If the log has no marker for a transaction, the range is shortened
 * to end before that transaction.
 *
 * @returns false if that leaves nothing to clean
 */
async function readTransactions(run: CleanerRun): Promise<boolean> {
  const { log, range, transactions } = run
  for (const segment of log.segments.slice(0, range.segments)) {
    await eachBatch(run, segment, 'headers', (b, at) => {
      trackTransaction(transactions, b, at)
      if (log.producers.has(producerId(b, at))) updateProducers(run.producers, [], b, at)
      return HEADER_COST
    })
  }
  if (transactions.open.size > 0) await readLaterMarkers(run)
  const bound = firstUndecided(transactions) ?? range.endOffset
  while (range.segments > 0 && segmentAt(log, range.segments).baseOffset > bound) range.segments--
  range.endOffset = segmentAt(log, range.segments).baseOffset
  return range.segments > 0 && range.endOffset > range.firstDirtyOffset
}

/**
 * Reads the markers of the transactions that are still open at the end of the range. These markers should exist,
 * because the range is below the last stable offset.
 *
 * The log is flushed first. Otherwise a power cut could remove a commit marker after compaction has removed a key's
 * old value. The new value would then be uncommitted, and both values could be lost.
 */
async function readLaterMarkers(run: CleanerRun) {
  const { cleaning, log, range, transactions } = run
  const { open } = transactions
  // Raise `cleaning.endOffset`, so that the cleaning is aborted if a truncation removes these markers.
  const end = log.endOffset
  cleaning.endOffset = end
  if (log.recoveryPoint < end) await flushLog(log)
  throwIfStopped(run)
  const isDone = () => open.size === 0
  for (const segment of log.segments.slice(range.segments)) {
    if (isDone() || segment.baseOffset >= end) break
    const visit = (b: Buffer, at: number) => {
      const isWanted = nextOffset(b, at) <= end && open.has(producerId(b, at))
      if (isWanted) trackTransaction(transactions, b, at)
      return HEADER_COST
    }
    await eachBatch(run, segment, 'headers', visit, isDone)
  }
}

/** Adds keys until the map is full. Records above its last offset wait for the next cleaning. */
async function buildOffsetMap(run: CleanerRun): Promise<OffsetMap> {
  const { limits, log, range, transactions } = run
  const from = range.firstDirtyOffset
  const map = createOffsetMap(limits, range.endOffset - from)
  map.latestOffset = from - 1
  let isFull = false
  let keyless = 0
  function add(record: RawRecord): void {
    if (record.offset < from || isFull) return
    if (record.keyBytes < 0) keyless++
    else isFull = !map.put(record)
  }
  for (let index = 0; index < range.segments && !isFull; index++) {
    if (!isDirty(log, index, range)) continue
    await eachBatch(run, segmentAt(log, index), 'whole', (b, at) => {
      if (isFull || nextOffset(b, at) <= from) return HEADER_COST
      if (isControl(b, at) || isAborted(transactions, b, at)) return HEADER_COST
      return withUnpacked(b, at, (plain) => {
        eachRawRecord(b, at, plain, add)
        return plain.length + callCost(b, at)
      })
    })
    if (!isFull) map.latestOffset = segmentAt(log, index + 1).baseOffset - 1
  }
  if (keyless > 0) {
    const { topic, partition, shared } = log
    warnLimited(
      { log: shared.logger, clock: shared.clock },
      { topic, partition, records: keyless },
      'compaction removes records without a key, which were written before the topic was compacted; to keep the remaining ones, set cleanup.policy=delete',
      topic,
    )
  }
  return map
}

/** Groups adjacent segments that can be merged without exceeding the limits on size, indexes and relative offsets. */
function groupSegments(log: LogState, segments: Segment[]): SegmentGroup[] {
  const { segmentBytes, segmentIndexBytes } = log.config
  const groups: SegmentGroup[] = []
  /** The size of the newest group. */
  let size = { segment: 0, offsetIndex: 0, timeIndex: 0 }
  segments.forEach((segment, index) => {
    const own = {
      segment: segment.sizeBytes,
      offsetIndex: entryCount(segment.offsets) * OFFSET_ENTRY_BYTES,
      timeIndex: entryCount(segment.times) * TIME_ENTRY_BYTES,
    }
    const together = {
      segment: size.segment + own.segment,
      offsetIndex: size.offsetIndex + own.offsetIndex,
      timeIndex: size.timeIndex + own.timeIndex,
    }
    const group = groups.at(-1)
    const fits =
      group !== undefined &&
      together.segment <= segmentBytes &&
      together.offsetIndex <= segmentIndexBytes &&
      together.timeIndex <= segmentIndexBytes &&
      fitsSegment(group[0], segmentAt(log, index + 1).baseOffset - 1)
    if (fits) group.push(segment)
    else groups.push([segment])
    size = fits ? together : own
  })
  return groups
}

/** @returns the size of the group after cleaning, in bytes */
async function cleanGroup(run: CleanerRun, map: OffsetMap, group: SegmentGroup): Promise<number> {
  const { cleaning, log } = run
  const { files } = log.shared
  throwIfStopped(run)
  invariant(log.cleaning === cleaning, 'one cleaning of a log runs at a time')
  invariant(cleaning.draft === undefined, 'a cleaning writes one segment at a time')
  const draft = createDraft(log, group[0])
  cleaning.draft = draft
  let isChanged = group.length > 1
  const growthBytesMax = DRAFT_BYTES_MAX - sizeOf(group)
  for (const segment of group) {
    let kept: Buffer[] = []
    const writeKept = () => {
      const bytes = kept.length > 1 ? Buffer.concat(kept) : kept[0]
      if (bytes !== undefined) appendToSegment(draft, files, bytes, log.config.indexIntervalBytes)
      kept = []
      return false
    }
    const copy = (b: Buffer, at: number) => {
      let cost = batchSize(b, at)
      const batch = cleanBatch(run, map, b, at, {
        isTight: draft.sizeBytes > growthBytesMax,
        onUnpacked(bytes) {
          cost = Math.max(cost, bytes)
        },
      })
      isChanged ||= batch?.buffer !== b.buffer
      if (batch !== undefined) kept.push(batch.buffer === b.buffer ? Buffer.from(batch) : batch)
      return cost + callCost(b, at)
    }
    await eachBatch(run, segment, 'whole', copy, writeKept)
  }
  if (!isChanged) {
    dropDraft(log, cleaning)
    return sizeOf(group)
  }
  closeIndexes(draft, files)
  keepAge(log, draft, group.at(-1) ?? group[0])
  const isWanted = () => !isCleaningStopped(log, cleaning)
  syncBegins(draft, 'records')
  await syncFile(log, draft.log, isWanted)
  if (isWanted()) await syncIndexes(log, draft, isWanted)
  throwIfStopped(run)
  if (!(await replaceSegments(log, cleaning, group, draft))) throw new CleaningAborted()
  return draft.sizeBytes
}

/**
 * Gives the cleaned segment the file times of the old one. Otherwise the retention of records
 * without a timestamp would restart with each cleaning.
 */
function keepAge(log: LogState, draft: Segment, { createdMs, modifiedMs }: Segment) {
  draft.createdMs = createdMs
  draft.modifiedMs = modifiedMs
  // Close the file first, because Windows may update the modification time when a written file is
  // closed.
  log.shared.files.close(draft.log)
  log.directory.disk.setModified(draft.log.path, modifiedMs)
}

const sizeOf = (segments: Segment[]) => segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)

function cleanBatch(
  run: CleanerRun,
  map: OffsetMap,
  b: Buffer,
  at: number,
  more: Pick<BatchRule, 'isTight' | 'onUnpacked'>,
): Buffer | undefined {
  const { nowMs, range, transactions } = run
  const isMarker = isMarkerWithoutData(transactions, b, at)
  const isPast = (deleteHorizon(b, at) ?? Number.POSITIVE_INFINITY) <= nowMs
  const isDiscarded = isControl(b, at) ? isMarker && isPast : isAborted(transactions, b, at)
  // A record is removed if its key has a later value. A tombstone is also removed after its delete
  // horizon.
  const shouldRetainRecord = (record: RawRecord) =>
    record.offset > map.latestOffset ||
    !(record.keyBytes < 0 || map.isSuperseded(record) || (record.isTombstone && isPast))
  const hasData = !isControl(b, at)
  return filterBatch(b, at, {
    keeps: (record) => !isDiscarded && (!hasData || shouldRetainRecord(record)),
    keepsHeader: nextOffset(b, at) === range.endOffset || isLastOfProducer(run, b, at),
    beginsEpoch: beginsEpoch(run, b, at) && !run.log.config.dropsEpochHeaders,
    isMarkerWithoutData: isMarker,
    newHorizonMs: deleteHorizonFrom(run),
    ...more,
  })
}

/**
 * The delete horizon for tombstones that do not have one yet. Consumers can read them until this
 * time (S15).
 */
const deleteHorizonFrom = ({ log, stampMs }: CleanerRun): number =>
  stampMs + log.config.deleteRetentionMs

/**
 * Whether this batch is the first of its leader epoch. Call this for every batch, in order.
 *
 * Such a batch must stay, because a new replica builds its leader epoch cache from the batches. If a leader has
 * a wrong cache, its followers do not truncate diverging records (P4).
 */
function beginsEpoch(run: CleanerRun, b: Buffer, at: number): boolean {
  const before = run.epoch
  run.epoch = Math.max(before, partitionLeaderEpoch(b, at))
  return run.epoch > before
}

/**
 * Whether this is the producer's last batch in the range. Its header must stay, because a restarted or new replica
 * restores the producer's sequence and epoch from it. This holds even if the producer has batches after the range,
 * because those may still be truncated (I4).
 */
function isLastOfProducer({ producers }: CleanerRun, b: Buffer, at: number): boolean {
  if (!hasProducerId(b, at)) return false
  const entry = producers.get(producerId(b, at))
  if (entry === undefined) return false
  if (entry.batches.length > 0) return lastBatch(entry.batches).lastOffset === lastOffset(b, at)
  return isControl(b, at) && entry.epoch === producerEpoch(b, at)
}

async function awaitDisk(run: CleanerRun, segment: Segment, from: number, to: number) {
  await prefetchBytes(run.log, segment, from, to, () => !isCleaningStopped(run.log, run.cleaning))
  throwIfStopped(run)
}

/**
 * @param want - with 'whole', each batch has passed its CRC check
 * @param visit - returns the cost of the batch, in bytes
 * @param afterSlice - returns true if the rest of the segment is not needed
 */
async function eachBatch(
  run: CleanerRun,
  segment: Segment,
  want: 'headers' | 'whole',
  visit: (b: Buffer, at: number) => number,
  afterSlice: () => boolean = () => false,
) {
  const { log } = run
  // One walk serves all slices, because it reads and checks more bytes at a time than a slice uses.
  const walk = startWalk(segment, log.shared.files, 0, want, ownBatchCheck(log, segment))
  let position = 0
  let cachedTo = segment.log.disk.prefetch === undefined ? Number.POSITIVE_INFINITY : 0
  for (;;) {
    if (position + PREFETCH_BYTES > cachedTo) {
      const from = Math.max(position, cachedTo)
      cachedTo = position + 2 * PREFETCH_BYTES
      await awaitDisk(run, segment, from, cachedTo)
    }
    let spent = 0
    const beganMs = log.shared.clock.monotonic()
    const end = walk((b, at, where, isChecked) => {
      if (where + PREFETCH_BYTES > cachedTo) spent = SLICE_BYTES
      if (spent >= SLICE_BYTES) return false
      if (want === 'whole' && !isChecked) checkBatch(b, at)
      spent += visit(b, at)
      return true
    })
    const isEnough = afterSlice()
    // Check this before the pause, because the active segment may grow during it.
    const isAtEnd = end >= segment.sizeBytes
    if (spent < SLICE_BYTES && !isAtEnd) {
      reject(
        'CORRUPT_MESSAGE',
        `segment ${segment.baseOffset} has no whole batch at position ${end}`,
      )
    }
    await throttle(run, beganMs, end - position)
    if (isEnough || isAtEnd) return
    position = end
  }
}

/** Pauses at least as long as the slice took, so that half of the time is left for other work. */
async function throttle(run: CleanerRun, beganMs: number, bytes: number) {
  const { clock } = run.log.shared
  const tookMs = clock.monotonic() - beganMs
  const throttleMs = (bytes / run.limits.bytesPerSecondMax) * 1000 - tookMs
  await sleep(clock, Math.ceil(Math.max(0, tookMs, throttleMs)))
  throwIfStopped(run)
}
