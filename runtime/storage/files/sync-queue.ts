/** Limits how many syncs run at a time, since each takes a thread and keeps a file open. */
import type { Clock } from '../../../actors/ports/clock.ts'
import { SLOW_SYNC_MS } from '../../../actors/ports/partition-log.ts'

export type SyncQueue = {
  run(directory: { path: string }, sync: () => Promise<void>): Promise<void>
  /** The log directory of the oldest running sync, if that is slow. Waiting in this queue does not count. */
  slowDirectory(): string | undefined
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
    slowDirectory() {
      const [oldest] = running
      return oldest && clock.monotonic() - oldest.sinceMs >= SLOW_SYNC_MS ? oldest.path : undefined
    },
  }
}
