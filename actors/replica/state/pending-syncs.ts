/** The syncs that the high watermarks of replicas wait for. A replica has one at a time, and later records share the next. */
import { rethrowIfBroken } from '../../../util/invariant.ts'
import { type WarningPorts, warnLimited } from '../../../util/warnings.ts'
import { type Log, QUICK_SYNC_MS, type RunningSync } from '../../ports/partition-log.ts'
import type { PortsOf } from './ports.ts'
import type { Replica } from './replica.ts'

/** A healthy disk syncs the records of one write much sooner, and a dead broker is noticed much later. */
export const SLOW_SYNC_MS = 2_000
/** While a replica waits, its disk is found slow again more often than this. */
const FOUND_SLOW_MS = SLOW_SYNC_MS / 4

const SLOW_DISK = `a replica has waited ${SLOW_SYNC_MS / 1_000} s for the syncs of this log directory, so writes with acks=all wait, or go on without its replicas; check its disk`

/**
 * One sync hangs, or all are slow. A replica can wait for many in a row: those of its own files, and those of other
 * replicas. But a disk that still ends some syncs quickly is only busy.
 */
export const isDiskSlow = ({ ms, msSinceQuick }: RunningSync): boolean =>
  ms >= SLOW_SYNC_MS || (ms >= QUICK_SYNC_MS && msSinceQuick >= SLOW_SYNC_MS / 2)

/** @param onSynced - not called if the sync fails. The failure listener of the log directory reports that. */
export function createPendingSyncs(
  ports: WarningPorts & PortsOf<'halt' | 'slowDisks'>,
  onSynced: (replica: Replica, own: Log, hasProgressed: boolean) => void,
) {
  const { clock, halt, slowDisks } = ports
  /** When each sync was asked for. The oldest comes first. */
  const sinceMs = new Map<Replica, number>()

  async function sync(replica: Replica, own: Log): Promise<void> {
    const before = own.syncedEnd()
    try {
      await own.sync()
    } catch (error) {
      return rethrowIfBroken(error)
    } finally {
      sinceMs.delete(replica)
    }
    onSynced(replica, own, own.syncedEnd() > before)
  }

  return {
    begin(replica: Replica, own: Log): void {
      if (sinceMs.has(replica)) return
      sinceMs.set(replica, clock.monotonic())
      sync(replica, own).catch(halt)
    },
    isEmpty: (): boolean => sinceMs.size === 0,
    count: (): number => sinceMs.size,
    /** How long the oldest sync has been pending; 0 if there is none. */
    longestMs(): number {
      const [oldest] = sinceMs.values()
      return oldest === undefined ? 0 : clock.monotonic() - oldest
    },
    /**
     * The replicas that a slow disk has kept waiting. A long wait alone may come from many partitions, and a long
     * sync alone from a large file of the cleaner. Once one has waited, the others on its disk need not, or a
     * producer would stall anew at each partition.
     */
    *slow(): Iterable<Replica> {
      const now = clock.monotonic()
      const isFoundSlow = (atMs: number | undefined) =>
        atMs !== undefined && now - atMs < FOUND_SLOW_MS
      for (const [replica, since] of sinceMs) {
        const { log } = replica
        const hasWaited = now - since >= SLOW_SYNC_MS
        if (!hasWaited && ![...slowDisks.values()].some(isFoundSlow)) return
        const running = log?.longestSync()
        if (log === undefined || running === undefined || !isDiskSlow(running)) continue
        const { directory } = running
        if (hasWaited && slowDisks.get(log.directoryId) !== now) {
          slowDisks.set(log.directoryId, now)
          warnLimited(ports, { directory }, SLOW_DISK, directory)
        }
        if (isFoundSlow(slowDisks.get(log.directoryId))) yield replica
      }
    },
  }
}
