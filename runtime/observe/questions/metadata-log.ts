/** Reads the committed metadata log, one slice for each query. */
import { baseOffset, batches, nextOffset } from '../../../transport/records/batch.ts'
import { createSummary, type MetadataSummary } from '../model/metadata-changes.ts'
import { hasText, hasType, LOG_RECORDS_MAX, type LogRecord } from '../model/metadata-log.ts'
import {
  decodeEntry,
  shownRecord,
  type UndecodedRecord,
  undecodedRecords,
} from '../sources/metadata-log.ts'
import type { ObservedNode, QueryHandler } from '../sources/observed.ts'

const SLICE_RECORDS = 200
const READ_BYTES = 64 * 1024
/** A summary begins at most this far before the end. An idle cluster appends that in 14 hours. */
const SUMMARY_RECORDS = 100_000

function boundsOf({ quorum }: ObservedNode) {
  const startOffset = quorum.rpc.replica.log.startOffset()
  return { startOffset, highWatermark: Math.max(startOffset, quorum.highWatermark()) }
}

/** @param to - exclusive, and at most the high watermark */
function entriesBetween({ quorum }: ObservedNode, from: number, to: number): UndecodedRecord[] {
  const entries: UndecodedRecord[] = []
  for (let next = from; next < to;) {
    const bytes = quorum.rpc.replica.log.read(next, READ_BYTES, quorum.highWatermark())
    if (bytes.length === 0) break
    for (const at of batches(bytes)) {
      next = nextOffset(bytes, at)
      if (baseOffset(bytes, at) >= to) break
      for (const entry of undecodedRecords(bytes, at)) {
        if (entry.record.offset >= to) break
        if (entry.record.offset >= from) entries.push(entry)
      }
    }
  }
  return entries
}

export const metadataLog: QueryHandler<'metadataLog'> = (observed, query) => {
  const bounds = boundsOf(observed)
  const to = Math.min(query.before ?? bounds.highWatermark, bounds.highWatermark)
  const from = Math.max(bounds.startOffset, to - SLICE_RECORDS)
  const records: LogRecord[] = []
  // Decode in the order of the log, so that a topic's name is known before its removal.
  const decoded = entriesBetween(observed, from, to).map((entry) => decodeEntry(observed, entry))
  for (const each of decoded.reverse()) {
    const record = hasType(each, query) && shownRecord(each)
    if (record && hasText(record, query)) records.push(record)
    if (records.length >= Math.min(query.limit, LOG_RECORDS_MAX))
      return { ...bounds, records, searchedTo: each.offset }
  }
  return { ...bounds, records, searchedTo: from }
}

const summaries = new WeakMap<ObservedNode, { summary: MetadataSummary; next: number }>()

export const metadataChanges: QueryHandler<'metadataChanges'> = (observed) => {
  const { startOffset, highWatermark } = boundsOf(observed)
  const state = summaries.get(observed) ?? { summary: createSummary(), next: 0 }
  const from = Math.max(state.next, startOffset, highWatermark - SUMMARY_RECORDS)
  // Records that were skipped may have changed any partition.
  if (from > state.next) state.summary.forgetPartitions()
  const to = Math.max(from, Math.min(highWatermark, from + SLICE_RECORDS))
  for (const entry of entriesBetween(observed, from, to))
    state.summary.add(decodeEntry(observed, entry))
  summaries.set(observed, { ...state, next: to })
  return to < highWatermark
    ? { isBehind: true, changes: [] }
    : { isBehind: false, changes: state.summary.changes() }
}
