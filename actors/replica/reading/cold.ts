/**
 * A fetch reads old records only after they were brought into the page cache (S26). It then checks
 * its position again, since the log and its leader may have changed.
 */
import type { Log } from '../../ports/partition-log.ts'
import type { PortsOf } from '../state/ports.ts'
import type { FetchEntry, FetchSession } from '../state/replica.ts'

/** After this time, a fetch gets the partitions that are ready. */
const PREFETCH_MS = 500

/** Above the high watermark, so many bytes count as just written, and producers may wait for them. */
const NEW_BYTES_MAX = 32 * 1024 * 1024

/**
 * Below min.insync.replicas, the high watermark stays while writes with acks=1 go on. So old records
 * may lie above it. This estimates their size, because the exact one would need a read.
 */
function isFarFromEnd(log: Log, offset: number): boolean {
  const end = log.endOffset()
  if (offset >= end) return false
  return (log.sizeBytes() * (end - offset)) / (end - log.startOffset()) > NEW_BYTES_MAX
}

export const isCold = ({ at, fetchOffset, prefetchedOffset }: FetchEntry): boolean =>
  at?.log !== undefined &&
  prefetchedOffset !== fetchOffset &&
  at.log.isCold(fetchOffset) &&
  (fetchOffset < at.highWatermark || isFarFromEnd(at.log, fetchOffset))

/** Even a fetch that must not wait waits for a disk that hangs. Otherwise its sender would spin. */
export function waitMsOf({ dirty }: FetchSession, maxWaitMs: number): number {
  if (maxWaitMs > 0) return maxWaitMs
  for (const entry of dirty) {
    if (isCold(entry) && entry.at?.log?.areReadsHanging?.()) return PREFETCH_MS
  }
  return 0
}

type Ports = PortsOf<'clock' | 'isStopped' | 'halt'>

/** @returns undefined if the disk hangs, so that the fetch gets its other partitions */
function unlessHanging({ clock, isStopped, halt }: Ports, log: Log, prefetch: Promise<number>) {
  return new Promise<number | undefined>((resolve) => {
    let timer = clock.setTimeout(function check() {
      if (isStopped() || log.areReadsHanging?.()) resolve(undefined)
      else timer = clock.setTimeout(check, PREFETCH_MS)
    }, PREFETCH_MS)
    prefetch.finally(() => clock.clearTimeout(timer)).then(resolve, halt)
  })
}

/**
 * Prefetches as many partitions as fit into one answer, and then wakes the session's fetch.
 *
 * @param logOf returns the log if the entry may get records from it now
 */
export async function prefetchAnswer(
  ports: Ports,
  session: FetchSession,
  maxBytes: number,
  logOf: (entry: FetchEntry) => Log | undefined,
): Promise<void> {
  const { clock, isStopped } = ports
  const endMs = clock.monotonic() + PREFETCH_MS
  let bytesLeft = Math.max(1, maxBytes)
  session.isPrefetching = true
  for (const entry of [...session.dirty]) {
    const log = session.dirty.has(entry) && isCold(entry) ? logOf(entry) : undefined
    if (log === undefined) continue
    const offset = entry.fetchOffset
    const wanted = Math.max(0, Math.min(entry.partitionMaxBytes, maxBytes))
    const bytes = await unlessHanging(ports, log, log.prefetch(offset, wanted))
    if (bytes === undefined) break
    entry.prefetchedOffset = offset
    bytesLeft -= bytes
    if (bytesLeft <= 0 || clock.monotonic() >= endMs || isStopped()) break
  }
  session.isPrefetching = false
  session.parked?.prefetched()
}
