/**
 * Prefetches old ("cold") records into the page cache before a fetch reads them (S26). The fetch then
 * checks its offset again, since the log and its leader may have changed.
 */
import { invariant } from '../../../util/invariant.ts'
import { pauseOf, timeSlices } from '../../../util/slices.ts'
import { bytesToEnd, type Log } from '../../ports/partition-log.ts'
import { SLICE_MS } from '../../requests/budget.ts'
import type { PortsOf } from '../state/ports.ts'
import type { FetchEntry, FetchSession } from '../state/replica.ts'

/**
 * The time limit for prefetching. After it, the fetch responds with the partitions that are ready.
 */
const PREFETCH_MS = 500
/** The most partitions to prefetch for one response. The others follow in the next response. */
const PREFETCHED_MAX = 2_000

/**
 * Uncommitted records within this many bytes of the log end count as new. They are read without a prefetch,
 * because producers are possibly waiting for their replication.
 */
const NEW_BYTES_MAX = 32 * 1024 * 1024

/**
 * Whether the offset is far below the log end. That can be true even above the high watermark: if
 * the ISR is below min.insync.replicas, writes with acks=1 continue, but are not committed.
 */
const isFarFromEnd = (log: Log, offset: number): boolean => bytesToEnd(log, offset) > NEW_BYTES_MAX

export const isCold = ({ replica: at, fetchOffset, prefetchedOffset }: FetchEntry): boolean =>
  at?.log !== undefined &&
  prefetchedOffset !== fetchOffset &&
  at.log.isCold(fetchOffset) &&
  (fetchOffset < at.highWatermark || isFarFromEnd(at.log, fetchOffset))

/** A follower's next fetch will report the end of a sync, for which producers wait. So this one waits for no read. */
export function isFollowerSyncing({ entries }: FetchSession): boolean {
  for (const partitions of entries.values())
    for (const { syncedOffset, fetchOffset } of partitions.values())
      if (syncedOffset < fetchOffset) return true
  return false
}

/**
 * Returns how long a fetch may be delayed. A fetch that needs a hanging disk is delayed even if `maxWaitMs`
 * is 0, so that its client does not retry in a busy loop.
 */
export function waitMsOf(session: FetchSession, maxWaitMs: number): number {
  if (maxWaitMs > 0) return maxWaitMs
  for (const entry of session.dirty) {
    if (isCold(entry) && entry.replica?.log?.areReadsHanging?.())
      return isFollowerSyncing(session) ? 0 : PREFETCH_MS
  }
  return 0
}

type Ports = PortsOf<'clock' | 'isStopped' | 'halt'>

/**
 * Waits for the reads, but stops waiting when all remaining reads are on hanging disks. The fetch can
 * then respond with its other partitions.
 */
function unlessHanging({ clock, isStopped, halt }: Ports, reading: Map<Log, Promise<void>>) {
  return new Promise<unknown>((resolve) => {
    let timer = clock.setTimeout(function check() {
      if (isStopped() || [...reading.keys()].every((log) => log.areReadsHanging?.()))
        resolve(undefined)
      else timer = clock.setTimeout(check, PREFETCH_MS)
    }, PREFETCH_MS)
    Promise.all(reading.values())
      .finally(() => clock.clearTimeout(timer))
      .then(resolve, halt)
  })
}

/**
 * Prefetches as many partitions as fit into one response, and then wakes the session's delayed fetch. The
 * reads run in parallel, because waiting for each one in turn would cost a whole turn of the event loop per
 * read on a busy node.
 *
 * @param logOf - returns the log if the entry may get records from it now
 */
export async function prefetchResponse(
  ports: Ports,
  session: FetchSession,
  maxBytes: number,
  logOf: (entry: FetchEntry) => Log | undefined,
): Promise<void> {
  const { clock, isStopped } = ports
  const endMs = clock.monotonic() + PREFETCH_MS
  const response = { bytesLeft: Math.max(1, maxBytes) }
  const reading = new Map<Log, Promise<void>>()
  let started = 0

  async function prefetchOne(entry: FetchEntry, log: Log, isFirst: boolean): Promise<void> {
    const offset = entry.fetchOffset
    const bytes = Math.max(0, Math.min(entry.partitionMaxBytes, maxBytes))
    let isLeftOut = false
    function isWanted(): boolean {
      isLeftOut = !isFirst && clock.monotonic() >= endMs
      return !isLeftOut
    }
    await log.prefetch(offset, bytes, { response, isWanted })
    if (!isLeftOut) entry.prefetchedOffset = offset
    reading.delete(log)
  }

  // Start the reads in slices, because opening a log and searching its index block the event loop.
  const slices = timeSlices(clock, SLICE_MS, pauseOf(clock))
  invariant(!session.isPrefetching, 'S26: a session prefetches one response at a time')
  session.isPrefetching = true
  for (const entry of [...session.dirty]) {
    const log = session.dirty.has(entry) && isCold(entry) ? logOf(entry) : undefined
    if (log === undefined) continue
    reading.set(log, prefetchOne(entry, log, started++ === 0).catch(ports.halt))
    if (response.bytesLeft <= 0 || started === PREFETCHED_MAX) break
    if (slices.isOver()) await slices.next()
    if (clock.monotonic() >= endMs || isStopped()) break
  }
  await unlessHanging(ports, reading)
  session.isPrefetching = false
  session.delayed?.prefetched()
}
