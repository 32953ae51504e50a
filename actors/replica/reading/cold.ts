/**
 * A fetch reads old records only after they were brought into the page cache (S26). It then checks
 * its position again, since the log and its leader may have changed.
 */
import type { Log } from '../../ports/partition-log.ts'
import type { FetchEntry, FetchSession } from '../state/partition.ts'
import type { PortsOf } from '../state/ports.ts'

/** After this time, a fetch gets the partitions that are ready. */
const PREFETCH_MS = 500

/** Records above the high watermark were just written, and producers wait for them. */
export const isCold = ({ at, fetchOffset, prefetchedOffset }: FetchEntry): boolean =>
  at?.log !== undefined &&
  fetchOffset < at.highWatermark &&
  prefetchedOffset !== fetchOffset &&
  at.log.isCold(fetchOffset)

/**
 * Prefetches as many partitions as fit into one answer, and then wakes the session's fetch.
 *
 * @param logOf returns the log if the entry may get records from it now
 */
export async function prefetchAnswer(
  { clock, isStopped }: PortsOf<'clock' | 'isStopped'>,
  session: FetchSession,
  maxBytes: number,
  logOf: (entry: FetchEntry) => Log | undefined,
): Promise<void> {
  const endMs = clock.monotonic() + PREFETCH_MS
  let bytesLeft = Math.max(1, maxBytes)
  session.isPrefetching = true
  for (const entry of [...session.dirty]) {
    const log = session.dirty.has(entry) && isCold(entry) ? logOf(entry) : undefined
    if (log === undefined) continue
    const offset = entry.fetchOffset
    const bytes = await log.prefetch(
      offset,
      Math.max(0, Math.min(entry.partitionMaxBytes, maxBytes)),
    )
    entry.prefetchedOffset = offset
    bytesLeft -= bytes
    if (bytesLeft <= 0 || clock.monotonic() >= endMs || isStopped()) break
  }
  session.isPrefetching = false
  session.parked?.prefetched()
}
