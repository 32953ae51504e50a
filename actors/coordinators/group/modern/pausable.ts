/**
 * Computations that can pause. They count their work instead of measuring time, so that a
 * simulation is repeatable. One unit of work is about the cost of handling one partition.
 */

/** Each `yield` reports the units of work done since the previous one. */
export type Pausable<T = void> = Generator<number, T>

/**
 * A yield costs more than one unit of work, so `forEachPausable` yields only after this much work.
 */
const WORK_PER_STEP = 200

export function* forEachPausable<T>(
  items: Iterable<T>,
  visit: (item: T) => void,
  workOf: (item: T) => number = () => 1,
): Pausable {
  let work = 0
  for (const item of items) {
    visit(item)
    work += workOf(item)
    if (work < WORK_PER_STEP) continue
    yield work
    work = 0
  }
  yield work
}

/** @returns undefined if the computation has not finished within `workMax` */
export function runPausable<T>(steps: Pausable<T>, workMax: number): T | undefined {
  for (let work = 0; work < workMax;) {
    const step = steps.next()
    if (step.done) return step.value
    work += step.value
  }
  return undefined
}
