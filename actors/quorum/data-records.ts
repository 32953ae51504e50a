/** Encodes and decodes batches of metadata records, as the log and the snapshots hold them. */
import { decodeMetadataRecord, type MetadataRecord } from '../../transport/records/metadata.ts'
import { encodeBatch, records } from '../../transport/records/records.ts'
import { invariant } from '../common/invariant.ts'
import { METADATA_VERSION } from '../metadata/metadata-version.ts'
import { encodeForLevel } from '../metadata/record-versions.ts'

export const encodeDataBatch = (of: {
  baseOffset: number
  leaderEpoch: number
  timestampMs: number
  records: MetadataRecord[]
  /** It decides the versions of the records. If absent, the newest level. */
  metadataVersion?: number | undefined
}): Buffer =>
  encodeBatch({
    baseOffset: of.baseOffset,
    leaderEpoch: of.leaderEpoch,
    records: of.records.map((record) => ({
      key: null,
      value: encodeForLevel(record, of.metadataVersion ?? METADATA_VERSION),
      timestamp: of.timestampMs,
    })),
  })

/** @throws DecodeError, or KafkaError INVALID_RECORD or UNSUPPORTED_VERSION */
export function decodeDataBatch(bytes: Buffer, at: number): MetadataRecord[] {
  const all: MetadataRecord[] = []
  for (const { value } of records(bytes, at)) {
    invariant(value !== null, 'metadata records have a value')
    all.push(decodeMetadataRecord(value))
  }
  return all
}
