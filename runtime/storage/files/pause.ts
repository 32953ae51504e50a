/** Lets the event loop run between slices of long work. */
import type { Timers } from '../../../transport/timers.ts'

export type Pause = () => Promise<void>

export const pauseOf =
  (timers: Timers): Pause =>
  () =>
    new Promise((resolve) => {
      timers.setTimeout(resolve, 0)
    })
