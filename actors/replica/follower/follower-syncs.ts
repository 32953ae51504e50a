/**
 * Syncs the records that a follower has fetched, and decides how long its next fetch waits for that (P29).
 *
 * A fetch says how far each partition is synced. It waits a moment, so that on a quick disk one fetch reports both the
 * append and the sync. Then the follower goes on fetching, and the leader must not delay these fetches.
 */
import type { Timer } from '../../../util/timers.ts'
import type { WarningPorts } from '../../../util/warnings.ts'
import { createPendingSyncs, SLOW_SYNC_MS } from '../state/pending-syncs.ts'
import type { PortsOf } from '../state/ports.ts'
import { isSynced, syncsEachWrite } from '../state/replica.ts'
import type { FetchState, SessionPartitions } from './fetch-session-handler.ts'

/** A fetch waits for this share of the longest pending sync, so that a disk that hangs causes few fetches. */
const [WAIT_SHARE, WAIT_MS_MIN, WAIT_MS_MAX] = [1 / 8, 2, 100]
/** A fetch that does not wait names each syncing partition once more, and the leader cannot gather records for it. */
const WAIT_MS_PER_PARTITION = 2

type Wait = PromiseWithResolvers<void> & { timer: Timer; sinceMs: number; ms: number }

export function createFollowerSyncs(
  ports: WarningPorts & PortsOf<'nodeId' | 'clock' | 'halt' | 'slowDisks'>,
  session: SessionPartitions,
  retryLater: (state: FetchState) => void,
) {
  const { clock, nodeId } = ports
  let waiting: Wait | undefined

  const pending = createPendingSyncs(ports, (replica, own, hasProgressed) => {
    const state = replica.log === own ? session.get(replica) : undefined
    if (state !== undefined && !hasProgressed && !isSynced(own)) retryLater(state)
    else if (state !== undefined) {
      state.isSyncSlow = false
      session.nameNext(state)
      if (!isSynced(own)) pending.begin(replica, own)
    }
    if (pending.isEmpty()) endWait()
    else if (waiting !== undefined) shorten(waiting)
  })

  function waitMs(): number {
    const wanted = [pending.longestMs() * WAIT_SHARE, pending.count() * WAIT_MS_PER_PARTITION]
    return Math.min(WAIT_MS_MAX, Math.max(WAIT_MS_MIN, ...wanted))
  }

  function beginWait(): Wait {
    const ms = waitMs()
    const timer = clock.setTimeout(endWait, ms)
    return { ...Promise.withResolvers<void>(), timer, sinceMs: clock.monotonic(), ms }
  }

  /** The partitions that are synced must not wait for a few slow ones. */
  function shorten(wait: Wait): void {
    const ms = waitMs()
    if (2 * ms > wait.ms) return
    clock.clearTimeout(wait.timer)
    wait.timer = clock.setTimeout(endWait, Math.max(0, wait.sinceMs + ms - clock.monotonic()))
    wait.ms = ms
  }

  function endWait(): void {
    if (waiting !== undefined) clock.clearTimeout(waiting.timer)
    waiting?.resolve()
    waiting = undefined
  }

  /** @returns whether the next fetch has a new report */
  function reportSlowSyncs(): boolean {
    let isNew = false
    for (const replica of pending.slow()) {
      const state = session.get(replica)
      if (state === undefined || state.isSyncSlow) continue
      state.isSyncSlow = true
      session.nameNext(state)
      isNew = true
    }
    return isNew
  }

  return {
    arePending: (): boolean => !pending.isEmpty(),
    stop: endWait,
    /**
     * Begins to sync the partitions of the next fetch.
     *
     * @param hasWaited - this fetch has waited once already
     * @returns undefined if the fetch can be sent
     */
    beforeFetch(isFull: boolean, hasWaited: boolean): Promise<void> | undefined {
      let mustWait = false
      for (const state of session.named(isFull)) {
        const { replica } = state
        const { log, context } = replica
        if (log === undefined || isSynced(log)) continue
        pending.begin(replica, log)
        // A leader that has just taken over would otherwise wait for this replica, because it seems about to join.
        if (!context.isr.includes(nodeId))
          state.isSyncSlow ||= (log.longestSync()?.ms ?? 0) >= SLOW_SYNC_MS
        // Kafka's leaders take the fetch offset as the synced one.
        mustWait ||= syncsEachWrite(log)
      }
      if (pending.isEmpty()) return undefined
      const hasReport = reportSlowSyncs()
      if ((hasWaited || hasReport) && !mustWait) return undefined
      // After a failed fetch, two can be due. They share the wait, or they would wake each other without end.
      waiting ??= beginWait()
      return waiting.promise
    },
  }
}
