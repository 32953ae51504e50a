/**
 * Time, as every actor sees it: the system's clock in production, a heap of timers in simulation (X5).
 *
 * `setTimeout` and `clearTimeout` have the shape that XState expects of a clock.
 */
import type { Timers } from '../../util/timers.ts'

export type Clock = Timers & {
  /** Wall clock, ms since the epoch. It can jump, so use it only for timestamps. Data expires by `expiryNow`. */
  now(): number
  /** Ms since some fixed moment. It never goes back, so use it for durations and deadlines. */
  monotonic(): number
}
