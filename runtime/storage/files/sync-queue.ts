/** Limits how many syncs run at a time, since each takes a thread and keeps a file open. */
import type { Clock } from '../../../actors/ports/clock.ts'
import { QUICK_SYNC_MS, type RunningSync } from '../../../actors/ports/partition-log.ts'

export type SyncQueue = {
  /** @param isFirst - many logs wait for this sync, so it takes the next free place */
  run<T>(directory: { path: string }, sync: () => Promise<T>, isFirst?: boolean): Promise<T>
  /** Waiting in this queue does not count. */
  longest(): RunningSync | undefined
}

export function createSyncQueue(inFlightMax: number, clock: Pick<Clock, 'monotonic'>): SyncQueue {
  const running = new Set<{ path: string; sinceMs: number }>()
  const waiting: (() => void)[] = []
  const quickAtMs = new Map<string, number>()
  let inFlight = 0

  function leave() {
    inFlight--
    waiting.shift()?.()
  }
  function enter(isFirst: boolean): Promise<void> | undefined {
    if (inFlight++ < inFlightMax) return undefined
    inFlight--
    return new Promise((resolve) => {
      waiting[isFirst ? 'unshift' : 'push'](() => {
        inFlight++
        resolve()
      })
    })
  }

  return {
    async run({ path }, sync, isFirst = false) {
      await enter(isFirst)
      const call = { path, sinceMs: clock.monotonic() }
      running.add(call)
      try {
        return await sync()
      } finally {
        const nowMs = clock.monotonic()
        if (nowMs - call.sinceMs < QUICK_SYNC_MS) quickAtMs.set(path, nowMs)
        running.delete(call)
        leave()
      }
    },
    longest() {
      const [oldest] = running
      if (oldest === undefined) return undefined
      const nowMs = clock.monotonic()
      const msSinceQuick = nowMs - (quickAtMs.get(oldest.path) ?? Number.NEGATIVE_INFINITY)
      return { directory: oldest.path, ms: nowMs - oldest.sinceMs, msSinceQuick }
    },
  }
}
