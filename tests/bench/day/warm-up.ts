/** Repeats a load on many busy partitions until the rate of Kafka is level. */
import { median } from '../statistics.ts'
import { short } from '../table.ts'
import type { Measures } from '../workloads/workload.ts'

export const WARM_STEP_SECONDS = 12
export const RISE_PERCENT = 5
/** On a slow machine, the start and the end of a step take longer than the step. */
const WARM_UP_MS_MAX = 9 * 60_000

/**
 * Busy brokers leave the compilers of three JVMs little time, so Kafka's rate rises slowly and with
 * pauses. So it gets many steps, and groups of them are compared.
 */
export const STEPS = { compared: 5, min: 15, max: 28 }

/** Whether the last rates are no longer above those before them. */
export function isLevel(rates: readonly number[]): boolean {
  const { compared, min } = STEPS
  const [earlier, last] = [rates.slice(-2 * compared, -compared), rates.slice(-compared)]
  return rates.length >= min && median(last) <= median(earlier) * (1 + RISE_PERCENT / 100)
}

/** @returns the rate of each step, in thousands a second */
export async function warmUntilLevel(
  step: () => Promise<Measures>,
  tell: (what: string) => void,
): Promise<number[]> {
  const rates: number[] = []
  const end = performance.now() + WARM_UP_MS_MAX
  while (rates.length < STEPS.max && performance.now() < end && !isLevel(rates)) {
    const { throughput = 0 } = await step()
    rates.push(throughput)
    tell(`warms up, step ${rates.length}: ${short(throughput)} thousand records a second`)
  }
  if (!isLevel(rates)) tell('has reached the limit of its warm-up before its rate was level')
  return rates
}
