import type { Clock } from '../../../actors/ports/clock.ts'

/**
 * Limits how many syncs run at a time, so that they leave room in the pool of four threads for
 * other work. They run in the order of the calls.
 */
export type SyncQueue = { run(sync: () => Promise<void>): Promise<void> }

export function createSyncQueue(inFlightMax: number): SyncQueue {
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
    async run(sync) {
      await enter()
      try {
        await sync()
      } finally {
        leave()
      }
    },
  }
}

export type PrefetchQueue = {
  run(directory: string, read: () => Promise<void>): Promise<void>
  isHanging(directory: string): boolean
}

/** A read has about one MiB, and most clients give a fetch up after 30 s. */
const READ_MS_MAX = 5_000

/** Clients that give up leave their reads here. Beyond this many, a reader waits for the disk itself. */
const WAITING_MAX = 10_000

/** A directory gets one of two threads, so one that hangs stops neither the others nor the syncs. */
export function createPrefetchQueue(clock: Pick<Clock, 'monotonic'>): PrefetchQueue {
  const threads = createSyncQueue(2)
  const queues = new Map<string, SyncQueue>()
  const beganMs = new Map<string, number>()
  let waiting = 0
  return {
    isHanging: (directory) =>
      clock.monotonic() - (beganMs.get(directory) ?? Infinity) >= READ_MS_MAX,
    run(directory, read) {
      if (waiting >= WAITING_MAX) return Promise.resolve()
      waiting++
      const queue = queues.get(directory) ?? createSyncQueue(1)
      queues.set(directory, queue)
      return queue.run(() => {
        beganMs.set(directory, clock.monotonic())
        return threads.run(read).finally(() => {
          beganMs.delete(directory)
          waiting--
        })
      })
    },
  }
}
