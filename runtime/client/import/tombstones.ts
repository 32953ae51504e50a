/** Clients hash keys in different ways, and a tombstone deletes its key only in its own partition. */
import type { Client } from '../client.ts'
import { contentBytes } from '../content.ts'
import { unlessCode } from '../failures.ts'
import { readChunks } from '../fetcher.ts'
import type { ImportedRecord } from '../json.ts'
import { partitionForKey } from '../murmur2.ts'
import { rangeOf } from '../records.ts'

/** One that was read from a topic goes where the copies of its key's records have gone. */
export const isUnplacedTombstone = ({ key, value, partition, offset }: ImportedRecord): boolean =>
  value === null && (key ?? null) !== null && (partition ?? offset ?? undefined) === undefined

const nameOf = (key: ImportedRecord['key']): string | undefined =>
  contentBytes(key)?.toString('latin1')

/** Reads the whole topic. @returns the partitions in which each of these keys has a value */
async function partitionsOf(client: Client, topic: string, keys: Iterable<string | undefined>) {
  const found = new Map(Array.from(keys, (key) => [key, new Set<number>()]))
  const range = await rangeOf(client, topic, {})
  for await (const { partition, entries } of readChunks(client, {
    ...range,
    topic,
    isolation: 'read_uncommitted',
  })) {
    for (const { key, value } of entries) {
      if (value !== null) found.get(nameOf(key))?.add(partition)
    }
  }
  return found
}

/** Sends each tombstone to the partitions that have its key. A user who may not read gets the usual partition. */
export async function withPlacedTombstones(
  client: Client,
  { topic, partitionCount }: { topic: string; partitionCount: number },
  records: readonly ImportedRecord[],
): Promise<readonly ImportedRecord[]> {
  const keys = records.filter(isUnplacedTombstone).map(({ key }) => nameOf(key))
  if (keys.length === 0 || partitionCount === 1) return records
  const places = await partitionsOf(client, topic, keys).catch(
    unlessCode('TOPIC_AUTHORIZATION_FAILED'),
  )
  return records.flatMap((record) => {
    const key = contentBytes(record.key)
    const found = places?.get(nameOf(key))
    if (key === null || found === undefined) return record
    if (record.value !== null) found.add(record.partition ?? partitionForKey(key, partitionCount))
    if (!isUnplacedTombstone(record) || found.size === 0) return record
    return Array.from(found, (partition) => ({ ...record, partition }))
  })
}
