/**
 * The size limit of batches: M10. A batch that is too large for fetches, snapshots or a link could
 * be appended, but nobody could read it.
 */
import type { Entry } from './log-entries.ts'
import type { LogView } from './logs.ts'
import { METADATA } from './quorum.ts'
import { must } from './violation.ts'

/** Kafka's limits for a batch of records in the quorum's log. */
const metadataMax = { bytes: 8 * 1024 * 1024, records: 10_000 }

/**
 * @param bytesMaxOf the limit for a batch of a topic: message.max.bytes, or the topic's own limit
 */
export function checkSize(
  { nodeId, name }: LogView,
  { base, last, size }: Entry,
  bytesMaxOf: (log: string) => number,
): void {
  const isMetadata = name === METADATA
  const bytesMax = isMetadata ? metadataMax.bytes : bytesMaxOf(name)
  const recordsMax = isMetadata ? metadataMax.records : Number.MAX_SAFE_INTEGER
  must(
    size <= bytesMax && last - base < recordsMax,
    'M10',
    'no batch above the limit is appended',
    () => ({ node: nodeId, log: name, base, last, size, bytesMax, recordsMax }),
  )
}
