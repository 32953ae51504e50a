/** The time that calls take. The medium serves one read after the other, and cached pages are free. */
import type { Machine } from './scheduler.ts'

export type DiskSpeed = { bytesPerMs: number; latencyMs: number }

const PAGE_BYTES = 4096
/** A write only reaches the page cache, which is so many times faster. */
const CACHE_FACTOR = 1_000

export function createMedium(machine: Machine, { bytesPerMs, latencyMs }: DiskSpeed) {
  /** For each evicted page of a file, the time from which it is cached again. */
  const evicted = new WeakMap<object, number[]>()
  let busyUntil = 0

  return {
    write: (bytes: number) => machine.block(bytes / bytesPerMs / CACHE_FACTOR),
    sync: () => machine.block(latencyMs),
    isReading: () => machine.monotonic() < busyUntil,
    evict(file: object, sizeBytes: number): void {
      evicted.set(file, Array(Math.floor(sizeBytes / PAGE_BYTES)).fill(Infinity))
    },
    /** Begins a read. @returns how long it takes, ms */
    read(file: object, position: number, length: number): number {
      const pages = evicted.get(file) ?? []
      const now = machine.monotonic()
      const end = Math.min(pages.length, (position + length) / PAGE_BYTES)
      let at = Math.max(now, busyUntil) + latencyMs
      let doneAt = now
      for (let page = Math.floor(position / PAGE_BYTES); page < end; page++) {
        if (pages[page] === Infinity) {
          at += PAGE_BYTES / bytesPerMs
          pages[page] = at
          busyUntil = at
        }
        doneAt = Math.max(doneAt, pages[page]!)
      }
      return doneAt - now
    },
  }
}
