/** Divides long work into slices, since nodes, their clients and the console may share one event loop. */

import { chunksOf } from './lists.ts'
import { type LinkClock, sleep, type Timers } from './timers.ts'

/** Lets the event loop run between two slices. If it rejects, the work ends. */
export type Pause = () => Promise<void>

export const pauseOf =
  (timers: Pick<Timers, 'setTimeout'>): Pause =>
  () =>
    sleep(timers, 0)

/** Resumes callers in order, at most `callersMax` after each pause, so that slices do not add up. */
export function inTurns(pause: Pause, callersMax: number): Pause {
  const turns: { callers: number; begins: Promise<void> }[] = []
  return () => {
    let last = turns.at(-1)
    if (last === undefined || last.callers === callersMax) {
      const begins = (last?.begins.then(pause) ?? pause()).then(() => void turns.shift())
      last = { callers: 0, begins }
      turns.push(last)
    }
    last.callers++
    return last.begins
  }
}

export type RunStep = (step: () => void) => void

/** Runs steps at once, until they have used `sliceMs` together. Further steps wait for the event loop. */
export function sharedSlices(clock: LinkClock, sliceMs: number): RunStep {
  let usedMs = 0
  return function runStep(step) {
    if (usedMs >= sliceMs) return void clock.setTimeout(() => runStep(step), 0)
    const beganAt = clock.monotonic()
    step()
    usedMs += clock.monotonic() - beganAt
    if (usedMs >= sliceMs) clock.setTimeout(() => (usedMs = 0), 0)
  }
}

/** The items in slices of this size, with a pause between them. */
export async function* slicesOf<T>(items: readonly T[], size: number, pause: Pause) {
  let isFirst = true
  for (const slice of chunksOf(items, size)) {
    if (!isFirst) await pause()
    isFirst = false
    yield slice
  }
}

export type TimeSlices = ReturnType<typeof timeSlices>

/** The first slice begins now. */
export function timeSlices(clock: Pick<LinkClock, 'monotonic'>, sliceMs: number, pause: Pause) {
  let endsAt = clock.monotonic() + sliceMs
  const isOver = () => clock.monotonic() >= endsAt
  async function next(): Promise<void> {
    await pause()
    endsAt = clock.monotonic() + sliceMs
  }
  async function forEach<Item>(items: Iterable<Item>, take: (item: Item) => void): Promise<void> {
    if (isOver()) await next()
    for (const item of items) {
      take(item)
      if (isOver()) await next()
    }
  }
  return { isOver, next, forEach }
}
