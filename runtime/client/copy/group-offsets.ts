/** Moves groups to the records at which they stood in the source, although the copies have other offsets. */
import type { Client } from '../client.ts'
import { commitOffsets } from '../committed.ts'
import type { ImportedRecord } from '../json.ts'

/** By group and partition: the offset of the next record to read. */
export type OffsetsByGroup = Readonly<Record<string, Readonly<Record<string, number>>>>

/**
 * For a topic that begins empty. Offsets count as in the source if the records were read there, and otherwise as in
 * the topic itself.
 */
export function trackGroups(groups: OffsetsByGroup) {
  const tracked = Object.entries(groups).map(([group, given]) => {
    const offsets = new Map(Object.keys(given).map((partition) => [Number(partition), 0]))
    return { group, given, offsets }
  })
  return {
    /** Call it for each record, in the order of its partition. */
    written({ offset: former }: ImportedRecord, partition: number, offset: number): void {
      for (const { given, offsets } of tracked)
        if ((former ?? offset) < (given[partition] ?? 0)) offsets.set(partition, offset + 1)
    },
    async commit(client: Client, topic: string): Promise<void> {
      for (const { group, offsets } of tracked)
        await commitOffsets(client, { group }, new Map([[topic, offsets]]))
    },
  }
}
