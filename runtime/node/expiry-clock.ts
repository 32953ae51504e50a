/**
 * The time by which records, offsets, producers and other data may expire on this node (S31).
 *
 * A deletion cannot be undone, and a node cannot know which of two clocks is right. So it goes by the
 * earliest clock that it has seen in the last ten minutes: its own before a jump, or that of another
 * node. The monotonic clock carries each reading forward, so data that is old by all of them still
 * expires. Readings are forgotten, so neither a dead node nor a laptop's sleep delays expiry for long.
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
  /** At least half of the other nodes have this offset, or a higher one. */
  let usualOffsetMs: number | undefined
  /** The lowest offset of the last comparison. It stays until the next, since a cut-off node learns nothing new. */
  let lowestOffsetMs = awaitsOthers ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY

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
    const offsetMs = Math.min(readings[0]?.offsetMs ?? ownOffsetMs, lowestOffsetMs)
    const earliestMs = Math.max(0, Math.floor(monotonicMs + offsetMs))
    return nowMs - earliestMs > DIFFERENCE_MS_MAX ? earliestMs : nowMs
  }

  /** The time for timestamps from which an expiry counts. A clock that is behind would make new data look old. */
  function stampNow(): number {
    const nowMs = clock.now()
    if (usualOffsetMs === undefined) return nowMs
    const usualMs = Math.floor(clock.monotonic() + usualOffsetMs)
    return usualMs - nowMs > DIFFERENCE_MS_MAX ? usualMs : nowMs
  }

  /** Takes the clocks of all nodes that have just told their time. */
  function compared(others: ClockOffset[]): void {
    // Even a node that expires nothing now must notice a jump, and forget old readings.
    expiryNow()
    lowestOffsetMs = Math.min(...others.map(({ mostMs }) => mostMs))
    remember(lowestOffsetMs)
    const sorted = others.map(({ leastMs }) => leastMs).sort((a, b) => a - b)
    usualOffsetMs = sorted[Math.floor((sorted.length - 1) / 2)]
  }

  return { expiryNow, stampNow, compared }
}
