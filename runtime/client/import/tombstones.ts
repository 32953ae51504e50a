/** Clients hash keys in different ways, and a tombstone deletes its key only in its own partition. */
import { pushTo } from '../../../util/lists.ts'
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

/**
 * Sends each tombstone to the partitions that have its key. A user who may not read gets the usual partition.
 *
 * The first call looks only for its own keys. A stream would then read the topic for each of its parts, so the
 * second call notes all keys, and later ones read only what is new.
 */
export function tombstonePlacer(client: Client, topic: string) {
  const places = new Map<string | undefined, number[]>()
  let readUpTo: ReadonlyMap<number, number> | undefined

  function note(name: string | undefined, partition: number): void {
    if (!places.get(name)?.includes(partition)) pushTo(places, name, partition)
  }

  async function read(wanted: ReadonlySet<string | undefined>): Promise<void> {
    const range = await rangeOf(client, topic, {})
    for (const [partition, begin] of range.positions)
      range.positions.set(partition, Math.max(begin, readUpTo?.get(partition) ?? 0))
    const isFirst = readUpTo === undefined
    const reading = { ...range, topic, isolation: 'read_uncommitted' } as const
    for await (const { partition, entries } of readChunks(client, reading)) {
      for (const { key, value } of entries) {
        const name = nameOf(key)
        if (value !== null && (!isFirst || wanted.has(name))) note(name, partition)
      }
    }
    readUpTo = isFirst ? new Map() : range.ends
  }

  return async (records: readonly ImportedRecord[], partitionCount: number) => {
    const wanted = new Set(records.filter(isUnplacedTombstone).map(({ key }) => nameOf(key)))
    if (wanted.size === 0 || partitionCount === 1) return records
    await read(wanted).catch(unlessCode('TOPIC_AUTHORIZATION_FAILED'))
    return records.flatMap((record) => {
      const key = contentBytes(record.key)
      const name = nameOf(key)
      if (key === null || !wanted.has(name)) return record
      if (record.value !== null)
        note(name, record.partition ?? partitionForKey(key, partitionCount))
      const found = isUnplacedTombstone(record) ? places.get(name) : undefined
      return found?.map((partition) => ({ ...record, partition })) ?? record
    })
  }
}
