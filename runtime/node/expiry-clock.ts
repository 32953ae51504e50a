/**
 * The time by which records, offsets, producers and other data may expire on this node (S31).
 *
 * A deletion cannot be undone, so data must be too old by the node's own clock and by the cluster's time,
 * as the node has seen both in the last ten minutes. The monotonic clock carries each reading forward.
 * Readings are forgotten, so neither a corrected clock nor a laptop's sleep delays expiry for long.
 *
 * The cluster's time is the one on which most nodes last agreed. Without such a time, any clock may be
 * the right one. The node then expires by the earliest clock, and stamps new data with the latest.
 */
import type { NodePorts } from '../../actors/node-ports.ts'

/** Long enough for NTP to take back a wrong step, or for a restart of the node with the right clock. */
const REMEMBER_MS = 600_000
/** Synchronized clocks differ by far less. */
export const DIFFERENCE_MS_MAX = 5_000

/** Another node's wall clock minus this node's monotonic clock lies between these two. */
export type ClockOffset = { leastMs: number; mostMs: number }

export type ExpiryClock = ReturnType<typeof createExpiryClock>

/** @param awaitsOthers - nothing expires until `compared` is called */
export function createExpiryClock(
  { clock, log }: NodePorts<'clock' | 'log'>,
  awaitsOthers: boolean,
) {
  /** Both fields rise from one reading to the next, so the first is the earliest clock. */
  const readings: { offsetMs: number; untilMs: number }[] = []
  let ownOffsetMs = Math.round(clock.now() - clock.monotonic())
  /** It outlasts a tie, so that one of two nodes can restart with a wrong clock. */
  let agreed: ClockOffset | undefined
  /** The node's own clock has differed from `agreed` since the last comparison with other nodes. */
  let isOutvoted = false
  /** The cluster's time for each purpose. It stays until the next comparison, since a cut-off node learns nothing new. */
  let expiryOffsetMs = awaitsOthers ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY
  let stampOffsetMs = Number.NEGATIVE_INFINITY

  function remember(offsetMs: number): void {
    while ((readings.at(-1)?.offsetMs ?? Number.NEGATIVE_INFINITY) >= offsetMs) readings.pop()
    readings.push({ offsetMs, untilMs: clock.monotonic() + REMEMBER_MS })
  }

  function expiryNow(): number {
    const [nowMs, monotonicMs] = [clock.now(), clock.monotonic()]
    while (readings[0] !== undefined && readings[0].untilMs <= monotonicMs) readings.shift()
    // The clock may have jumped only a moment ago, however old its last reading is.
    remember(ownOffsetMs)
    const jumpMs = Math.round(nowMs - monotonicMs) - ownOffsetMs
    ownOffsetMs += jumpMs
    if (jumpMs > DIFFERENCE_MS_MAX) {
      log.warn(
        { jumpMs },
        'the clock of this node has jumped ahead, or its machine has slept; for the next 10 minutes, records and offsets expire as if that had not happened',
      )
    }
    const offsetMs = Math.min(readings[0]?.offsetMs ?? ownOffsetMs, expiryOffsetMs)
    const earliestMs = Math.max(0, Math.floor(monotonicMs + offsetMs))
    return nowMs - earliestMs > DIFFERENCE_MS_MAX ? earliestMs : nowMs
  }

  /** The time for timestamps from which an expiry counts. A clock that is behind would make new data look old. */
  function stampNow(): number {
    const nowMs = clock.now()
    const clusterMs = Math.floor(clock.monotonic() + stampOffsetMs)
    return clusterMs - nowMs > DIFFERENCE_MS_MAX ? clusterMs : nowMs
  }

  /** Takes the clocks of all nodes that have just told their time. */
  function compared(others: ClockOffset[]): void {
    // Even a node that expires nothing now must notice a jump, and forget old readings.
    expiryNow()
    agreed = clockOfMajority([{ leastMs: ownOffsetMs, mostMs: ownOffsetMs }, ...others]) ?? agreed
    isOutvoted = (others.length > 0 || isOutvoted) && differs(ownOffsetMs, agreed)
    // Being alone does not make a wrong clock right.
    if (others.length === 0 && isOutvoted) return
    const earliestMs = Math.min(...others.map(({ mostMs }) => mostMs))
    const latestMs = Math.max(...others.map(({ leastMs }) => leastMs))
    // An outdated agreement, as after a sleep, must not delay expiry more than the present clocks do.
    expiryOffsetMs = Math.max(earliestMs, agreed?.mostMs ?? earliestMs)
    stampOffsetMs = Math.min(latestMs, agreed?.leastMs ?? latestMs)
    remember(expiryOffsetMs)
  }

  return { expiryNow, stampNow, compared }
}

const differs = (offsetMs: number, other: ClockOffset | undefined): boolean =>
  other !== undefined &&
  Math.max(other.leastMs - offsetMs, offsetMs - other.mostMs) > DIFFERENCE_MS_MAX

/** The earliest of the clocks that agree, if these are more than half of all, and at least two. */
function clockOfMajority(clocks: ClockOffset[]): ClockOffset | undefined {
  const sorted = clocks.toSorted((a, b) => a.mostMs - b.mostMs)
  const furtherClocks = Math.max(1, Math.floor(clocks.length / 2))
  return sorted.find(({ mostMs }, index) => {
    const last = sorted[index + furtherClocks]
    return last !== undefined && last.leastMs - mostMs <= DIFFERENCE_MS_MAX
  })
}
