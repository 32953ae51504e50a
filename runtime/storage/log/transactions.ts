/**
 * The transactions of one log: which are open, and which were aborted. Consumers with `read_committed` stop
 * before the first open one, and skip the records of aborted ones (T2).
 *
 * Source: KIP-98; Kafka's ProducerStateManager and TransactionIndex.
 */
import {
  isControl,
  isTransactional,
  producerId,
  storedOffset,
} from '../../../transport/records/batch.ts'
import { isOtherControl } from '../../../transport/records/control.ts'
import { clearEntries } from '../files/entry-file.ts'
import { type CompletedTransaction, type Producers, updateProducers } from '../producers/state.ts'
import { endVerifications } from '../producers/verification.ts'
import { type AbortedTransaction, abortedFrom } from '../segment/aborted-index.ts'
import { noteAborted, type Segment } from '../segment/segment.ts'
import { newestSnapshot } from './reload-producers.ts'
import { type LogState, segmentAt, segmentIndexAt } from './state.ts'
import { walkLog } from './walk.ts'

function openIn(producers: Producers): Map<number, number> {
  const open: [number, number][] = []
  for (const { producerId: id, currentTxnFirstOffset: first } of producers.values()) {
    if (first !== undefined) open.push([id, first])
  }
  return new Map(open.sort(([, a], [, b]) => a - b))
}

/** Reads the open transactions from the producers, after these were loaded or the log was truncated. */
export function restoreTransactions(log: LogState) {
  const open = openIn(log.producers)
  const ended = log.transactions?.ended.filter((one) => one.markerOffset < log.endOffset) ?? []
  // Most logs have no transactions.
  log.transactions = open.size + ended.length === 0 ? undefined : { open, ended }
}

/** A recovery has met a transaction, so the indexes of aborted ones must be rebuilt. */
export function noteTransactional(log: LogState, b: Buffer, at: number) {
  if (isTransactional(b, at)) log.transactions ??= { open: new Map(), ended: [] }
}

/**
 * Finds the aborted transactions of these segments. Their first records may be in earlier segments, so
 * the walk to each begins at the nearest snapshot of the producers.
 *
 * @returns the offset at which the last walk began; undefined if there was none
 */
export function rebuildAborted(log: LogState, segments: readonly Segment[]): number | undefined {
  let from = 0
  /** The place of the next segment to read. */
  let at = -1
  for (const wanted of segments) {
    const place = segmentIndexAt(log, wanted.baseOffset)
    const snapshot = at < place ? newestSnapshot(log, wanted.baseOffset) : undefined
    if (snapshot !== undefined && segmentIndexAt(log, snapshot.offset) > at) {
      from = snapshot.offset
      at = segmentIndexAt(log, from)
      log.producers = snapshot.producers
      log.producerChanges = []
      log.transactions = { open: openIn(log.producers), ended: [] }
    }
    if (wanted.aborted !== undefined) clearEntries(wanted.aborted)
    for (; at <= place; at++) {
      const rebuilt = at === place ? wanted : undefined
      walkLog(log, segmentAt(log, at), 0, 'headers', (b, position) => {
        if (storedOffset(b, position) >= from) noteBatch(log, b, position, rebuilt)
        return true
      })
    }
  }
  return segments.length > 0 ? from : undefined
}

/**
 * Updates the producers for a stored batch, and the transactions if it belongs to one.
 *
 * @param segment the one that contains the batch; undefined if its index is complete already
 */
export function noteBatch(log: LogState, b: Buffer, at: number, segment: Segment | undefined) {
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
    if (completed.isAborted && segment !== undefined) index(log, segment, id, completed)
    return
  }
  const first = log.producers.get(id)?.currentTxnFirstOffset
  if (first !== undefined && !open.has(id)) open.set(id, first)
}

function index(
  log: LogState,
  segment: Segment,
  id: number,
  { firstOffset, markerOffset }: CompletedTransaction,
) {
  noteAborted(segment, log.directory.disk, log.shared.files, {
    producerId: id,
    firstOffset,
    lastOffset: markerOffset,
    lastStableOffset: firstOpen(log) ?? markerOffset + 1,
  })
}

const firstOpen = ({ transactions }: LogState): number | undefined =>
  transactions?.open.values().next().value

/** A committed marker is never truncated, so its transaction no longer holds the last stable offset back. */
export function forgetCommitted(log: LogState, highWatermark: number) {
  const { transactions } = log
  if (transactions === undefined) return
  const { open, ended } = transactions
  if (ended.length > 0) {
    transactions.ended = ended.filter(({ markerOffset }) => markerOffset >= highWatermark)
  }
  if (open.size + transactions.ended.length === 0) log.transactions = undefined
}

/**
 * Exclusive. An ended transaction counts as open until its marker is committed, since another leader may
 * not have the marker (T3).
 */
export function lastStableOffset(log: LogState, highWatermark: number): number {
  forgetCommitted(log, highWatermark)
  if (log.transactions === undefined) return highWatermark
  let unstable = Math.min(highWatermark, firstOpen(log) ?? highWatermark)
  for (const { firstOffset } of log.transactions.ended) unstable = Math.min(unstable, firstOffset)
  return Math.max(unstable, Math.min(log.startOffset, highWatermark))
}

/** The aborted transactions with records in this range, by their first offsets. */
export function abortedTransactions(log: LogState, from: number, to: number): AbortedTransaction[] {
  const found: AbortedTransaction[] = []
  const { files } = log.shared
  for (let at = Math.max(0, segmentIndexAt(log, from)); at < log.segments.length; at++) {
    const { aborted } = segmentAt(log, at)
    if (aborted === undefined) continue
    for (const one of abortedFrom(aborted, files, from)) {
      if (one.firstOffset < to) found.push(one)
      // All transactions that ended later began at or above this lastStableOffset.
      if (one.lastStableOffset >= to) return inOrder(found)
    }
  }
  return inOrder(found)
}

const inOrder = (found: AbortedTransaction[]) => found.sort((a, b) => a.firstOffset - b.firstOffset)
