/** Counts the traffic of a node's clients. */
import type { Observed } from '../common/observed.ts'
import type { Traffic } from '../model/status.ts'

const counted = new WeakMap<Observed, Traffic>()

export function trafficOf(observed: Observed): Traffic {
  const known = counted.get(observed)
  if (known !== undefined) return { ...known }
  const traffic = {
    recordsIn: 0,
    bytesIn: 0,
    bytesOut: 0,
    requests: 0,
    failedRequests: 0,
    produceMs: null,
  }
  counted.set(observed, traffic)
  observed.served.listen(({ requestBytes }) => {
    traffic.requests++
    traffic.bytesIn += requestBytes
  })
  return { ...traffic }
}
