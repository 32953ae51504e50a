/** Divides the work of scrapes into slices, since the brokers share the event loop. */
import { nextTurn, systemClock } from '../../system/clock.ts'

const SLICE_MS = 3

/** Runs over the items, and lets the event loop run whenever a slice is used up. */
export type InSlices = <Item>(items: Iterable<Item>, take: (item: Item) => void) => Promise<void>

/** @returns waits for a turn of the event loop. Each turn serves one caller, so that slices do not add up. */
export function createTurns(): () => Promise<void> {
  let last = Promise.resolve()
  return () => {
    last = last.then(nextTurn)
    return last
  }
}

/** @param pause called between two slices. If it rejects, the work ends. */
export function slicesOf(pause: () => Promise<void>): InSlices {
  let endsAt = 0
  async function rest(): Promise<void> {
    await pause()
    endsAt = systemClock.monotonic() + SLICE_MS
  }
  return async (items, take) => {
    if (systemClock.monotonic() >= endsAt) await rest()
    for (const item of items) {
      take(item)
      if (systemClock.monotonic() >= endsAt) await rest()
    }
  }
}
