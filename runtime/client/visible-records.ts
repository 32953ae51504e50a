/**
 * Hides control records and, with `read_committed`, the records of aborted transactions (KIP-98). A
 * fetch lists those transactions, and each ends at the abort marker of its producer.
 */
import {
  batches,
  checkBytes,
  isControl,
  isLegacy,
  isTransactional,
  lastOffset,
  nextOffset,
  producerId,
  timestampType,
} from '../../transport/records/batch.ts'
import { decodeControlRecord } from '../../transport/records/control.ts'
import type { RecordEntry } from '../../transport/records/entry.ts'
import { batchRecords } from '../../transport/records/records.ts'

/** A record of such a transaction is hidden from consumers with `read_committed`. */
export type Uncommitted = 'aborted' | 'open'

/** `isLogAppendTime`: the broker has set the timestamp, not the producer. */
export type VisibleRecord = RecordEntry & { isLogAppendTime?: true; transaction?: Uncommitted }

/** A batch with records of clients, by its position in the fetched bytes. */
export type VisibleBatch = { at: number; transaction?: Uncommitted }

type Aborted = { producerId: number; firstOffset: number }

/**
 * @param from - the offset of the fetch. The first batch may begin before it
 * @returns the batches, also the aborted ones, and the offset after the last complete batch
 * @throws KafkaError CORRUPT_MESSAGE or INVALID_RECORD
 */
export function visibleBatches(
  bytes: Buffer,
  from: number,
  aborted: readonly Aborted[] | null,
): { found: VisibleBatch[]; next: number } {
  const ahead = [...(aborted ?? [])].sort((a, b) => a.firstOffset - b.firstOffset)
  const aborting = new Set<number>()
  const found: VisibleBatch[] = []
  let next = from
  for (const at of batches(bytes)) {
    while (ahead[0] !== undefined && ahead[0].firstOffset <= lastOffset(bytes, at)) {
      aborting.add(ahead[0].producerId)
      ahead.shift()
    }
    const producer = producerId(bytes, at)
    next = Math.max(next, nextOffset(bytes, at))
    if (isControl(bytes, at)) {
      if (isAbort(bytes, at)) aborting.delete(producer)
    } else if (isTransactional(bytes, at) && aborting.has(producer)) {
      found.push({ at, transaction: 'aborted' })
    } else found.push({ at })
  }
  return { found, next }
}

/** Decodes the records of a batch from one offset up to another. @throws KafkaError as `visibleBatches` */
export function visibleRecords(
  bytes: Buffer,
  { at, transaction }: VisibleBatch,
  { from, next }: { from: number; next: number },
): VisibleRecord[] {
  // Kafka serves a damaged batch, and leaves this check to its consumers (`check.crcs`).
  if (!isLegacy(bytes, at)) checkBytes(bytes, at)
  const isLogAppendTime = timestampType(bytes, at) === 'LogAppendTime'
  const entries: VisibleRecord[] = []
  for (const decoded of batchRecords(bytes, at)) {
    const entry: VisibleRecord = decoded
    if (isLogAppendTime) entry.isLogAppendTime = true
    if (transaction) entry.transaction = transaction
    if (entry.offset >= from && entry.offset < next) entries.push(entry)
  }
  return entries
}

export function isAbort(bytes: Buffer, at: number): boolean {
  const [first] = batchRecords(bytes, at)
  return first !== undefined && decodeControlRecord(first.key, first.value)?.type === 'abort'
}
