/**
 * The producers of one log, their open and aborted transactions, and the last stable offset. Only this file changes
 * these fields, and `producers/verification.ts` changes `verifications`.
 *
 * - The producers equal a replay of the log, minus those that have expired (I4).
 * - `transactions.open` has exactly the producers with an open transaction. Consumers with `read_committed` stop
 *   before the first one, and skip the records of aborted ones (T2).
 *
 * Source: KIP-98; Kafka's ProducerStateManager and TransactionIndex.
 */

import { isControl, isTransactional, producerId } from '../../../transport/records/batch.ts'
import { isOtherControl } from '../../../transport/records/control.ts'
import { invariant } from '../../../util/invariant.ts'
import { clearEntries } from '../files/entry-file.ts'
import { MalformedFileError } from '../files/small-files.ts'
import { readProducerSnapshot } from '../producers/snapshot-file.ts'
import {
  type CompletedTransaction,
  expireProducers,
  type ProducerChange,
  type Producers,
  revertFrom,
  updateProducers,
} from '../producers/state.ts'
import { endVerifications, type Verifications } from '../producers/verification.ts'
import { type AbortedTransaction, abortedFrom } from '../segment/aborted-index.ts'
import { addAbortedTransaction, type Segment } from '../segment/segment.ts'
import type { CheckedLog } from './integrity.ts'
import { activeSegment, segmentAt, segmentIndexAt } from './local-log.ts'
import {
  newestSnapshot,
  producerSnapshotOffsets,
  replay,
  withEpochs,
  writeProducerSnapshot,
} from './producer-snapshots.ts'
import { walkLog } from './walk.ts'

type Fields = {
  producers: Producers
  /** Undo records for the producer state, one for each of the last batches, oldest first. */
  producerChanges: ProducerChange[]
  /** Undefined if no transaction is open and all markers are below the high watermark. */
  transactions: LogTransactions | undefined
  /** Undefined if no transaction is being verified. */
  verifications: Verifications | undefined
}

type LogTransactions = {
  /** Producer id → first offset, oldest first. The first entry bounds the last stable offset. */
  open: Map<number, number>
  /** Completed transactions whose markers may be above the high watermark, in log order. */
  ended: CompletedTransaction[]
}

export type LogWithProducers = CheckedLog & Readonly<Fields>
type Own = CheckedLog & Fields

/**
 * Loads the producers at the log end from the disk.
 *
 * @param readFrom - the offset of the snapshot from which log recovery has just built `log.producers`. Undefined if
 *   there was no recovery.
 */
export function loadProducers(log: Own, readFrom?: number) {
  const { config, shared, endOffset } = log
  const { offset, producers, isFound } = newestSnapshot(log, endOffset)
  // Reuse the producer state from the log recovery if the recovery started from the newest snapshot. But if that
  // snapshot is before the active segment, later snapshots are missing, and `replay` must run to write them.
  if (offset === readFrom && offset >= activeSegment(log).baseOffset) {
    // The leader epoch cache may have been rebuilt since the recovery.
    withEpochs(log, log.producers)
  } else {
    log.producerChanges = replay(log, producers, offset, endOffset)
    log.producers = producers
  }
  // Rewrite a damaged snapshot at the log end, because closing the log would not replace it.
  const isReadAtEnd = isFound && offset === endOffset
  if (!isReadAtEnd && producerSnapshotOffsets(log).includes(endOffset)) {
    writeProducerSnapshot(log, endOffset, log.producers)
  }
  expireProducers(log.producers, shared.expiryNow(), config.producerIdExpirationMs)
  restoreTransactions(log)
}

/** Call this after a truncation. It returns the producers to their state at the new log end (I4). */
export function restoreProducers(log: Own) {
  if (revertFrom(log.producers, log.producerChanges, log.endOffset)) restoreTransactions(log)
  else loadProducers(log)
}

/**
 * Replaces the whole state: by that of the log that a copy replaces, because the copy lacks the producers of deleted
 * records, or by none for a log that was emptied.
 */
export function replaceProducers(log: Own, from?: Readonly<Fields>) {
  log.producers = from?.producers ?? new Map()
  log.producerChanges = from?.producerChanges ?? []
  log.transactions = from?.transactions
  log.verifications = from?.verifications
}

/** Batches below the high watermark are never truncated, so an idle log needs no memory to undo them. */
export function forgetCommitted(log: Own, highWatermark: number) {
  log.producerChanges = log.producerChanges.filter(({ lastOffset }) => lastOffset >= highWatermark)
  // `lastStableOffset` also drops these markers, but on a follower it may never be called.
  dropCommittedMarkers(log, highWatermark)
}

function openTransactions(producers: Producers): Map<number, number> {
  const open: [number, number][] = []
  for (const { producerId: id, currentTxnFirstOffset: first } of producers.values()) {
    if (first !== undefined) open.push([id, first])
  }
  return new Map(open.sort(([, a], [, b]) => a - b))
}

/** Rebuilds the list of open transactions from the producer state. */
function restoreTransactions(log: Own) {
  const open = openTransactions(log.producers)
  const ended = log.transactions?.ended.filter((one) => one.markerOffset < log.endOffset) ?? []
  // Keep no object if there are no transactions, as in most logs.
  log.transactions = open.size + ended.length === 0 ? undefined : { open, ended }
}

/**
 * During recovery, replaces the producer state with a snapshot from the middle of a segment. The snapshot can have
 * producers that a replay of the batches does not find. Such a snapshot is written at a clean shutdown, and when the
 * log moves to another log directory.
 *
 * @returns false if the snapshot is damaged, or its open transactions differ from the current state
 */
export function continueFromSnapshot(log: Own, offset: number): boolean {
  invariant(offset <= log.recoveryPoint, 'I4: recovery trusts only flushed producer snapshots')
  try {
    const producers = readProducerSnapshot(log.directory.disk, log.path, offset)
    if ([...openTransactions(producers)].join() !== [...openTransactions(log.producers)].join())
      return false
    log.producers = withEpochs(log, producers)
    log.producerChanges = []
    return true
  } catch (error) {
    if (error instanceof MalformedFileError) return false
    throw error
  }
}

/**
 * Resets producers and transactions to their state at the start of a segment. As in Kafka, missing snapshots
 * up to there are written again.
 */
export function seekProducers(log: Own, { baseOffset }: Segment) {
  const { offset, producers } = newestSnapshot(log, baseOffset)
  log.producerChanges = replay(log, producers, offset, baseOffset)
  log.producers = producers
  log.transactions = { open: openTransactions(log.producers), ended: [] }
}

/** Rebuilds the `.txnindex` of these segments, while the log is loaded. `loadProducers` must follow. */
export function rebuildAborted(log: Own, segments: readonly Segment[]) {
  for (const segment of segments) {
    invariant(!segment.isDropped, 'only a segment of the log gets its aborted index rebuilt')
    seekProducers(log, segment)
    if (segment.aborted !== undefined) clearEntries(segment.aborted)
    walkLog(log, segment, 0, 'headers', (b, at) => {
      applyBatch(log, b, at, segment)
      return true
    })
  }
  log.transactions = undefined
}

/**
 * Updates the producer state and the open transactions for a stored batch.
 *
 * @param segment - the batch's segment; undefined if its `.txnindex` needs no update
 */
export function applyBatch(log: Own, b: Buffer, at: number, segment: Segment | undefined) {
  const completed = updateProducers(log.producers, log.producerChanges, b, at)
  if (log.verifications !== undefined && !isOtherControl(b, at)) endVerifications(log, b, at)
  if (!isTransactional(b, at) || isOtherControl(b, at)) return
  const id = producerId(b, at)
  log.transactions ??= { open: new Map(), ended: [] }
  const { open, ended } = log.transactions
  if (isControl(b, at)) {
    open.delete(id)
    if (completed === undefined) return
    ended.push(completed)
    if (completed.isAborted && segment !== undefined) indexAbort(log, segment, id, completed)
    return
  }
  const first = log.producers.get(id)?.currentTxnFirstOffset
  if (first !== undefined && !open.has(id)) open.set(id, first)
}

function indexAbort(
  log: Own,
  segment: Segment,
  id: number,
  { firstOffset, markerOffset }: CompletedTransaction,
) {
  invariant(!segment.isDropped, 'an abort is indexed in a segment of the log')
  addAbortedTransaction(segment, log.directory.disk, log.shared.files, {
    producerId: id,
    firstOffset,
    lastOffset: markerOffset,
    lastStableOffset: firstOpenOffset(log) ?? markerOffset + 1,
  })
}

const firstOpenOffset = ({ transactions }: Own): number | undefined =>
  transactions?.open.values().next().value

/**
 * Drops the completed transactions whose markers are below the high watermark. Such a marker is never truncated,
 * so its transaction no longer holds back the last stable offset.
 */
export function dropCommittedMarkers(log: Own, highWatermark: number) {
  const { transactions } = log
  if (transactions === undefined) return
  const { open, ended } = transactions
  if (ended.length > 0) {
    transactions.ended = ended.filter(({ markerOffset }) => markerOffset >= highWatermark)
  }
  if (open.size + transactions.ended.length === 0) log.transactions = undefined
}

/**
 * The last stable offset, exclusive. A completed transaction counts as open until its marker is below the
 * high watermark, since the next leader may not have the marker (T3).
 */
export function lastStableOffset(log: Own, highWatermark: number): number {
  dropCommittedMarkers(log, highWatermark)
  if (log.transactions === undefined) return highWatermark
  let unstable = Math.min(highWatermark, firstOpenOffset(log) ?? highWatermark)
  for (const { firstOffset } of log.transactions.ended) unstable = Math.min(unstable, firstOffset)
  const stable = Math.max(unstable, Math.min(log.startOffset, highWatermark))
  invariant(stable <= highWatermark, 'T3: last stable offset <= high watermark')
  return stable
}

/** The aborted transactions with records in this range, sorted by their first offsets. */
export function abortedTransactions(log: Own, from: number, to: number): AbortedTransaction[] {
  const found: AbortedTransaction[] = []
  const { files } = log.shared
  for (let at = Math.max(0, segmentIndexAt(log, from)); at < log.segments.length; at++) {
    const { aborted } = segmentAt(log, at)
    if (aborted === undefined) continue
    for (const one of abortedFrom(aborted, files, from)) {
      if (one.firstOffset < to) found.push(one)
      // Stop here. All later entries began at or above this entry's `lastStableOffset`, so they are
      // outside the range.
      if (one.lastStableOffset >= to) return inOrder(found)
    }
  }
  return inOrder(found)
}

const inOrder = (found: AbortedTransaction[]) => found.sort((a, b) => a.firstOffset - b.firstOffset)
