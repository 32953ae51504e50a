/** The batches that registries write. The chart `schema-writer.ts` explains their producer id and sequence. */
import { lastSequence, producerId } from '../../transport/records/batch.ts'
import type { RecordEntry } from '../../transport/records/entry.ts'
import { encodeBatch } from '../../transport/records/records.ts'

export type SchemaRecord = { key: string; value: string | null }

/** Controllers hand out producer ids from 0 upwards, and never reach this one. It must never change. */
export const PRODUCER_ID = 2 ** 52
const SEQUENCES = 2 ** 31
const WRITE_HEADER = 'samsa.write'

/** Keeps the last batch, and so its sequence, through compaction. Confluent's registry skips this key. */
const KEEPER: SchemaRecord = { key: '{"keytype":"NOOP","magic":0}', value: '{}' }

export function batchOf(
  records: readonly SchemaRecord[],
  { sequence, writeId, timestamp }: { sequence: number; writeId: string; timestamp: number },
): Buffer {
  const headers = [{ key: WRITE_HEADER, value: Buffer.from(writeId) }]
  const all = records.at(-1)?.value === null ? [...records, KEEPER] : records
  return encodeBatch({
    baseOffset: 0,
    leaderEpoch: -1,
    records: all.map(({ key, value }) => ({
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
      headers,
      timestamp,
    })),
    ...producerOf(sequence),
  })
}

const producerOf = (baseSequence: number) => ({
  producerId: PRODUCER_ID,
  producerEpoch: 0,
  baseSequence,
})

export const nextSequence = (last: number): number => (last + 1) % SEQUENCES

/** Undefined for the batch of another program. */
export const sequenceAfter = (bytes: Buffer, at: number): number | undefined =>
  producerId(bytes, at) === PRODUCER_ID ? nextSequence(lastSequence(bytes, at)) : undefined

export const writeIdOf = ({ headers }: RecordEntry): string | undefined =>
  headers.find(({ key }) => key === WRITE_HEADER)?.value?.toString()
