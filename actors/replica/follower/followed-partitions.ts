/**
 * Decides when a followed partition is in the fetch session with its leader. It leaves the session for a
 * while after an error, or if it lags while the follower's replication throttle is exceeded (KIP-73).
 */

import type { Timer } from '../../../util/timers.ts'
import type { PortsOf } from '../state/ports.ts'
import type { Replica } from '../state/replica.ts'
import type { ReplicationThrottle } from '../state/throttles.ts'
import {
  type FetchState,
  mayLag,
  notNamed,
  type SessionPartitions,
} from './fetch-session-handler.ts'

export type FollowedPorts = PortsOf<'nodeId' | 'clock'> & {
  throttle: Pick<ReplicationThrottle, 'covers' | 'waitMs'>
  settings: { backoffMsMax: number }
}

/** The pause after the first failure. It doubles with each further one. */
export const RETRY_MS = 20

export function createFollowed(ports: FollowedPorts, session: SessionPartitions) {
  const retries = createRetries(ports, session)
  const throttled = createThrottled(ports, session)
  /** Partitions that wait for the sync of their truncation (S20). */
  const truncating = new Map<Replica, FetchState>()

  async function joinAfter(synced: Promise<void>, state: FetchState): Promise<void> {
    const { replica } = state
    truncating.set(replica, state)
    await synced
    if (truncating.get(replica) !== state) return
    truncating.delete(replica)
    session.join(state)
  }

  return {
    retryLater: retries.add,
    applyThrottle: throttled.apply,
    isEmpty: (): boolean =>
      session.size() + retries.size() + throttled.size() + truncating.size === 0,

    add(replica: Replica): void {
      const { leaderEpoch } = replica.context
      const fresh = {
        replica,
        leaderEpoch,
        ...notNamed,
        order: 0,
        failures: 0,
        errors: undefined,
        isRejected: false,
      }
      const synced = replica.log?.truncating()
      if (synced === undefined) session.join(fresh)
      else void joinAfter(synced, fresh)
    },

    /** Stops following the partition, and cancels its retries. */
    leave(replica: Replica): void {
      retries.delete(replica)
      throttled.delete(replica)
      truncating.delete(replica)
      session.remove(replica)
    },

    clear(): void {
      for (const each of [retries, throttled, truncating, session]) each.clear()
    },
  }
}

/**
 * Backs off failed partitions. The leader returns most errors at once, so the fetcher would otherwise
 * retry in a busy loop.
 */
function createRetries({ clock, settings }: FollowedPorts, session: SessionPartitions) {
  /**
   * The failed partitions, grouped by the length of their backoff. A group shares one timer, because each
   * timer causes a fetch. A partition that joins a group later waits less than the full backoff.
   */
  const retries = new Map<number, { waiting: Map<Replica, FetchState>; timer: Timer }>()

  function beginRetry(ms: number) {
    const waiting = new Map<Replica, FetchState>()
    const timer = clock.setTimeout(() => {
      retries.delete(ms)
      for (const state of waiting.values()) session.join(state)
    }, ms)
    retries.set(ms, { waiting, timer })
    return waiting
  }

  return {
    size: () => retries.size,
    add(state: FetchState): void {
      const { replica, leaderEpoch } = state
      // Compare the leader epoch, not the `FetchState` object. A truncation replaces that object
      // within one epoch.
      if (session.get(replica)?.leaderEpoch !== leaderEpoch) return
      session.remove(replica)
      const ms = Math.min(settings.backoffMsMax, RETRY_MS * 2 ** Math.min(state.failures, 10))
      const again = { ...state, ...notNamed, failures: state.failures + 1 }
      const waiting = retries.get(ms)?.waiting ?? beginRetry(ms)
      waiting.set(replica, again)
    },
    delete(replica: Replica): void {
      for (const [ms, { waiting, timer }] of retries) {
        if (!waiting.delete(replica) || waiting.size > 0) continue
        clock.clearTimeout(timer)
        retries.delete(ms)
      }
    },
    clear(): void {
      for (const { timer } of retries.values()) clock.clearTimeout(timer)
      retries.clear()
    },
  }
}

function createThrottled({ nodeId, clock, throttle }: FollowedPorts, session: SessionPartitions) {
  /** Partitions that wait for the throttle, until `pause` ends. */
  const throttled = new Map<Replica, FetchState>()
  let pause: Timer | undefined

  function endPause(): void {
    pause = undefined
    for (const state of throttled.values()) session.join(state)
    throttled.clear()
  }

  return {
    size: () => throttled.size,
    delete: (replica: Replica) => throttled.delete(replica),
    /**
     * Removes lagging partitions from the session while the throttle is exceeded. Call this before
     * each fetch. At the start of a pause it checks all partitions, and later only the changed
     * partitions.
     */
    apply(): void {
      const waitMs = throttle.waitMs()
      if (waitMs === 0) return
      for (const state of session.named(pause === undefined)) {
        const { replica } = state
        if (!mayLag(state) || !throttle.covers(replica, nodeId)) continue
        session.remove(replica)
        throttled.set(replica, { ...state, ...notNamed })
      }
      pause ??= clock.setTimeout(endPause, waitMs)
    },
    clear(): void {
      if (pause !== undefined) clock.clearTimeout(pause)
      throttled.clear()
    },
  }
}
