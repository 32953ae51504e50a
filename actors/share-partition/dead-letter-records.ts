/** Builds dead-letter records (KIP-1191). Kafka 4.4's headers say which record failed, and why. */
import { BATCH_HEADER_BYTES, isControl } from '../../transport/records/batch.ts'
import type { RecordEntry } from '../../transport/records/entry.ts'
import { batchRecords, type NewRecord } from '../../transport/records/records.ts'
import { offsetAfterBatches } from '../replica/fetch/read-partition.ts'
import { leaderLog, type ReadonlyReplica } from '../replica/state/replica.ts'
import type { InFlightBatch } from './in-flight.ts'
import { shareFailureOf } from './partition.ts'
import type { SharePartition } from './types.ts'

type Letter = Omit<NewRecord, 'timestamp'>

/** Upper bounds for the lengths and deltas around the content of a record, and of a header. */
const RECORD_OVERHEAD = 24
const HEADER_OVERHEAD = 4

/**
 * Yields the letters in portions that fit into a batch of `bytesMax`. A letter has no key and no value if
 * the original is too large or cannot be read.
 */
export function* deadLettersOf(
  share: SharePartition,
  batches: readonly InFlightBatch[],
  bytesMax: number,
): Generator<Letter[], void> {
  const originalAt = share.settings().copiesDeadLetters ? originals(share.replica) : undefined
  const allocate = bytesMax - BATCH_HEADER_BYTES
  let portion: Letter[] = []
  let bytes = 0
  for (const batch of batches) {
    for (let offset = batch.firstOffset; offset <= batch.lastOffset; offset++) {
      const headers = headersOf(share, batch, offset)
      const { key = null, value = null } = originalAt?.(offset) ?? {}
      const copy = { key, value, headers }
      const letter = bytesOf(copy) <= allocate ? copy : { key: null, value: null, headers }
      if (portion.length > 0 && bytes + bytesOf(letter) > allocate) {
        yield portion
        portion = []
        bytes = 0
      }
      portion.push(letter)
      bytes += bytesOf(letter)
    }
  }
  if (portion.length > 0) yield portion
}

const headersOf = ({ key, replica }: SharePartition, batch: InFlightBatch, offset: number) =>
  Object.entries({
    topic: replica.topic,
    partition: key.partition,
    offset,
    group: key.groupId,
    'delivery.count': batch.deliveryCount,
    message: batch.isRejected
      ? 'Offset rejected by client.'
      : 'Offset delivery count exceeded the threshold.',
  }).map(([name, value]) => ({ key: `__dlq.errors.${name}`, value: Buffer.from(`${value}`) }))

const bytesOf = ({ key, value, headers = [] }: Letter): number =>
  headers.reduce(
    (sum, header) => sum + HEADER_OVERHEAD + header.key.length + (header.value?.length ?? 0),
    RECORD_OVERHEAD + (key?.length ?? 0) + (value?.length ?? 0),
  )

/** Returns a function that reads records by ascending offset. It decodes each batch once. */
function originals(replica: ReadonlyReplica): (offset: number) => RecordEntry | undefined {
  const known = new Map<number, RecordEntry>()
  let knownEnd = 0
  return (offset) => {
    const log = leaderLog(replica)
    if (offset < knownEnd || log === undefined) return known.get(offset)
    known.clear()
    try {
      // A delivered record is committed, even if a new leader's high watermark is still below it.
      const batch = log.read(offset, 1, log.endOffset(), true)
      knownEnd = offsetAfterBatches(batch)
      if (batch.length === 0 || isControl(batch, 0)) return undefined
      for (const record of batchRecords(batch, 0)) known.set(record.offset, record)
    } catch (error) {
      // The headers are useful without key and value. This rethrows only unexpected errors.
      shareFailureOf(error)
    }
    return known.get(offset)
  }
}
