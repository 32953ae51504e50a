/** The traffic of a node's clients. Bytes are those of record batches. */
import { Produce } from '../../../transport/schemas/00-produce.ts'
import type { Observed } from '../common/observed.ts'
import { countersOf } from '../counters/counters.ts'
import { noDurations, quantilesOf } from '../counters/durations.ts'
import type { Traffic } from '../model/status.ts'

const LATENCY_WINDOW_MS = 5_000

export function trafficOf(observed: Observed): Traffic {
  const { apis, ofClients } = countersOf(observed)
  const since = observed.clock.monotonic() - LATENCY_WINDOW_MS
  const quantile = quantilesOf(apis[Produce.key]?.durations ?? noDurations(), 'total', since)
  const [p50, p99] = [quantile(0.5), quantile(0.99)]
  return { ...ofClients, produceMs: p50 === undefined || p99 === undefined ? null : { p50, p99 } }
}
