/**
 * Tracks whether clients do more than wait for records. If not, nobody waits for a failover either, so
 * nodes probe each other rarely, which saves half of their CPU time.
 *
 * A node that gets any other request notifies the others at once, and then every few seconds. A client
 * whose broker has crashed thus starts the probes with its first request to another broker.
 */
import type { Endpoint, Inboxes } from '../../transport/links/link.ts'
import type { Clock } from '../ports/clock.ts'

/** Fetch, ShareFetch, PushTelemetry, and the heartbeats of the four kinds of groups. */
const APIS_OF_WAITING: readonly number[] = [1, 78, 72, 12, 68, 76, 88]
const INBOX = 'ClientsActive'
const TELL_EVERY_MS = 2_000
/** Several notices may be lost within this time. */
const IDLE_AFTER_MS = 10_000
const NOTICE = { timeoutMs: TELL_EVERY_MS, lane: 'control', mayLackInbox: true } as const

type Ports = {
  link: Inboxes
  clock: Pick<Clock, 'monotonic'>
  others(): Iterable<Endpoint>
  /** Called when an idle cluster has got a request. */
  onActive(): void
}

/** Call it before the link connects. */
export function watchClientActivity({ link, clock, others, onActive }: Ports) {
  /** The other nodes may be idle when this one starts, so its first request must notify them. */
  let notifiedAt = clock.monotonic() - TELL_EVERY_MS
  const isIdle = (): boolean => clock.monotonic() - notifiedAt >= IDLE_AFTER_MS

  function markActive(): void {
    const wasIdle = isIdle()
    notifiedAt = clock.monotonic()
    if (wasIdle) onActive()
  }

  /** A lost notice only delays the probes of that node until the next one. */
  function tellOthers(): void {
    for (const id of new Set(Array.from(others(), ({ nodeId }) => nodeId)))
      link.request(id, INBOX, [], NOTICE).catch(() => {})
  }

  link.serve(INBOX, () => {
    markActive()
    return []
  })

  return {
    isIdle,
    noteRequest(apiKey: number, now: number): void {
      if (now - notifiedAt < TELL_EVERY_MS || APIS_OF_WAITING.includes(apiKey)) return
      markActive()
      tellOthers()
    },
  }
}
