/** Finds the last records of partitions. Markers, aborted records and compaction take offsets, too, so they are counted. */
import { baseOffset, isLegacy, nextOffset, recordCount } from '../../transport/records/batch.ts'
import type { Client } from './client.ts'
import { type BatchChunk, type Reading, readBatches } from './fetcher.ts'
import { type VisibleBatch, visibleRecords } from './visible-records.ts'

type Offsets = ReadonlyMap<number, number>

function countIn(chunk: BatchChunk, batch: VisibleBatch): number {
  const [{ bytes, from, next }, { at }] = [chunk, batch]
  if (isLegacy(bytes, at)) return visibleRecords(bytes, batch, chunk).length
  const [begin, end] = [baseOffset(bytes, at), nextOffset(bytes, at)]
  const within = Math.max(0, Math.min(end, next) - Math.max(begin, from))
  if (within === end - begin) return recordCount(bytes, at)
  // Only a batch with gaps must be decoded.
  const isDense = recordCount(bytes, at) === end - begin
  return isDense || within === 0 ? within : visibleRecords(bytes, batch, chunk).length
}

/** @returns the offset in each partition from which `count` records follow, or else its begin */
export async function offsetsOfLast(
  client: Client,
  reading: Omit<Reading, 'positions'> & { begins: Offsets; ends: Offsets },
  count: number,
): Promise<Map<number, number>> {
  const starts = new Map(reading.ends)
  /** How many records follow the start, beyond `count`. */
  const surplus = new Map([...starts.keys()].map((partition) => [partition, -count]))
  const surplusOf = (partition: number) => surplus.get(partition) ?? 0
  for (let step = count; ; step *= 2) {
    const ends = new Map(starts)
    const positions = new Map<number, number>()
    for (const [partition, end] of ends) {
      const start = Math.max(reading.begins.get(partition) ?? 0, end - step)
      if (surplusOf(partition) >= 0 || start >= end) continue
      starts.set(partition, start)
      positions.set(partition, start)
    }
    if (positions.size === 0) break
    for await (const chunk of readBatches(client, { ...reading, positions, ends })) {
      for (const batch of chunk.found)
        surplus.set(chunk.partition, surplusOf(chunk.partition) + countIn(chunk, batch))
    }
  }
  // Keeping the offsets of all records would spare this second look, but take memory for each of them.
  const positions = new Map([...starts].filter(([partition]) => surplusOf(partition) > 0))
  for await (const chunk of readBatches(client, { ...reading, positions })) {
    const { partition, bytes, found } = chunk
    for (const batch of found) {
      const skipped = surplusOf(partition)
      surplus.set(partition, skipped - countIn(chunk, batch))
      if (surplusOf(partition) >= 0) continue
      starts.set(partition, visibleRecords(bytes, batch, chunk)[skipped]?.offset ?? chunk.next)
      positions.delete(partition)
      break
    }
  }
  return starts
}
