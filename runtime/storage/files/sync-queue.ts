/** Limits how many syncs run at a time, since each takes a thread and keeps a file open. */
import type { Clock } from '../../../actors/ports/clock.ts'

export type SyncQueue = {
  /** @param isFirst - many logs wait for this sync, so it takes the next free place */
  run(directory: { path: string }, sync: () => Promise<void>, isFirst?: boolean): Promise<void>
  /** The log directory of the oldest running sync, if that has run for `ms`. Waiting in this queue does not count. */
  slowDirectory(ms: number): string | undefined
}

export function createSyncQueue(inFlightMax: number, clock: Pick<Clock, 'monotonic'>): SyncQueue {
  const running = new Set<{ path: string; sinceMs: number }>()
  const waiting: (() => void)[] = []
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
        await sync()
      } finally {
        running.delete(call)
        leave()
      }
    },
    slowDirectory(ms) {
      const [oldest] = running
      return oldest && clock.monotonic() - oldest.sinceMs >= ms ? oldest.path : undefined
    },
  }
}
