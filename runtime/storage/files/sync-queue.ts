/** Limits how many syncs run at a time, since each takes a thread and keeps a file open. */
import type { Clock } from '../../../actors/ports/clock.ts'

export type SyncQueue = {
  run(directory: { path: string }, sync: () => Promise<void>): Promise<void>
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
  function enter(): Promise<void> | undefined {
    if (inFlight++ < inFlightMax) return undefined
    inFlight--
    return new Promise((resolve) => {
      waiting.push(() => {
        inFlight++
        resolve()
      })
    })
  }

  return {
    async run({ path }, sync) {
      await enter()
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
