/** Where the last stable offset of a log on a disk may lie (T3). */
import type { Entry } from './log-entries.ts'
import type { LogView } from './logs.ts'

type Log = Pick<LogView, 'key' | 'entries'>

/** The first batches of the transactions that have no marker below `end`. */
function openAt({ entries }: Log, end: number): Entry[] {
  const open = new Map<number, Entry>()
  for (const entry of entries) {
    const { base, producerId, isTransactional, marker } = entry
    if (base >= end) break
    if (marker !== undefined) open.delete(producerId)
    else if (isTransactional && !open.has(producerId)) open.set(producerId, entry)
  }
  return [...open.values()]
}

/** The begin of the oldest transaction that has no marker below `end`, or that end. */
export const stableEnd = (log: Log, end: number): number =>
  Math.min(end, ...openAt(log, end).map(({ base }) => base))

/** The batches that this marker ends, the newest first. */
function endedBy({ entries }: Log, { base, producerId }: Entry): Entry[] {
  const batches: Entry[] = []
  for (let at = entries.length - 1; at >= 0; at--) {
    const entry = entries[at]!
    if (entry.base >= base || entry.producerId !== producerId) continue
    if (entry.marker !== undefined) break
    if (entry.isTransactional) batches.push(entry)
  }
  return batches
}

/**
 * Remembers where transactions began, since compaction may remove the batches that show it. Such a
 * transaction counts as open again if the high watermark falls, or if its marker is truncated.
 */
export function trackBegins() {
  const begins = new Map<string, number>()
  const batchKey = ({ key }: Log, { base, epoch }: Entry) => `${key} ${base}@${epoch}`

  return {
    markerAppended(log: Log, marker: Entry): void {
      const batches = endedBy(log, marker)
      const first = batches.at(-1)
      if (first === undefined) return
      const begin = begins.get(batchKey(log, first)) ?? first.base
      for (const name of [marker, ...batches].map((entry) => batchKey(log, entry))) {
        if (!begins.has(name)) begins.set(name, begin)
      }
    },
    leastStable(log: Log, highWatermark: number): number {
      const later = log.entries.filter(({ base, marker }) => marker && base >= highWatermark)
      const open = [...openAt(log, highWatermark), ...later]
      return Math.min(
        highWatermark,
        ...open.map((entry) => begins.get(batchKey(log, entry)) ?? entry.base),
      )
    },
  }
}
