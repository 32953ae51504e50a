/**
 * The first records of a new active controller: it aborts a metadata transaction that its
 * predecessor left open (KIP-868), and writes the bootstrap records into an empty log, once
 * (KAFKA-20839).
 */
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { STORES_TRANSACTIONS } from '../metadata/metadata-version.ts'

/**
 * @param openTransaction a transaction without an end in the log. None of its records are in the
 * image.
 */
export function activationRecords(
  image: MetadataImage,
  openTransaction: boolean,
  bootstrapRecords: readonly MetadataRecord[],
): MetadataRecord[] {
  const abort: MetadataRecord[] = openTransaction
    ? [{ type: 'AbortTransactionRecord', reason: 'its controller is not active any more' }]
    : []
  const isEmpty = !image.features().has('metadata.version')
  if (!isEmpty || bootstrapRecords.length === 0) return abort
  const isBeforeTransactions = bootstrapRecords.some(
    (record) =>
      record.type === 'FeatureLevelRecord' &&
      record.name === 'metadata.version' &&
      record.featureLevel < STORES_TRANSACTIONS,
  )
  if (isBeforeTransactions) return [...abort, ...bootstrapRecords]
  return [
    ...abort,
    { type: 'BeginTransactionRecord', name: 'Bootstrap records' },
    ...bootstrapRecords,
    { type: 'EndTransactionRecord' },
  ]
}
