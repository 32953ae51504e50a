/**
 * Detects another process with the same node id, as after a configuration was copied. Both would get the
 * requests to this id over NATS. Each process regularly queries for such a twin, and the younger one must
 * halt (N6).
 *
 * Only a response proves that the other process is alive. A process that was suspended for longer than a
 * broker session may have been replaced, so its age restarts at 0.
 *
 * While the two cannot reach each other, the younger one may stand in for the older one as a voter. It then
 * halts only after it has told the older one, whose disk lacks what was acknowledged in its name (R23).
 */
import type { LinkClock, Timer } from '../../../util/timers.ts'
import type { Endpoint, StandIns } from '../link.ts'

const CHECK_EVERY_MS = 1_000
/** The default of broker.session.timeout.ms. */
const SESSION_MS = 9_000
/**
 * The two ages come from two clocks, and with a delay. If they differ by less than this, the
 * incarnation ids decide.
 */
const SAME_AGE_MS = 100
const AGE_BYTES = 8

export type AgeResponse = { from: Endpoint; response: Buffer }

type Ports = {
  self: Endpoint
  clock: LinkClock
  /** broker.session.timeout.ms */
  sessionMs?: number | undefined
  /** Queries another process with this id. Rejects if none responds in time. */
  ask(timeoutMs: number): Promise<AgeResponse>
  /** Tells that process that this one has stood in for it. Rejects if it does not respond in time. */
  tell(other: Endpoint, timeoutMs: number): Promise<unknown>
  /** Called once, if an older process has the same id. */
  onOlderProcess(older: Endpoint): void
}

export function watchDuplicateId(ports: Ports) {
  const { self, clock, ask, tell, onOlderProcess, sessionMs = SESSION_MS } = ports
  // The normal pause between two checks must not count as a suspension.
  const stillMsMax = Math.max(sessionMs, 2 * CHECK_EVERY_MS)
  let startedAt = clock.monotonic()
  let checkedAt = startedAt
  let timer: Timer | undefined
  let hasStoodIn = false
  let wasTold = false
  let onTold = () => {}

  function ageMs(): number {
    const now = clock.monotonic()
    if (timer !== undefined && now - checkedAt > stillMsMax) startedAt = now
    return now - startedAt
  }

  function isOlder({ from, response }: AgeResponse): boolean {
    if (response.length < AGE_BYTES) return false
    const olderMs = response.readDoubleBE() - ageMs()
    if (Math.abs(olderMs) > SAME_AGE_MS) return olderMs > 0
    return from.incarnationId < self.incarnationId
  }

  function check(): void {
    ageMs()
    checkedAt = clock.monotonic()
    timer = clock.setTimeout(check, CHECK_EVERY_MS)
    compare()
  }

  function compare(): void {
    if (timer === undefined) return
    ask(CHECK_EVERY_MS).then(
      (other) => {
        if (!isOlder(other)) return
        const halt = () => haltFor(other.from)
        // If the other process does not get the message, the next check repeats it.
        if (hasStoodIn) tell(other.from, CHECK_EVERY_MS).then(halt, () => {})
        else halt()
      },
      () => {},
    )
  }

  function haltFor(older: Endpoint): void {
    if (timer === undefined) return
    stop()
    onOlderProcess(older)
  }

  function stop(): void {
    if (timer !== undefined) clock.clearTimeout(timer)
    timer = undefined
  }

  const standIns: StandIns = {
    begin() {
      hasStoodIn = true
    },
    listen(listener) {
      onTold = listener
      if (wasTold) listener()
    },
  }

  return {
    start: check,
    stop,
    /** Call it after a reconnect, because an election may begin before the next check. */
    compare,
    standIns,
    /** Another process with this id has stood in for this one. */
    told(): void {
      wasTold = true
      onTold()
    },
    /** The response to a query. */
    age(from: Endpoint): Buffer[] {
      // The other process may be about to vote, so it is told before the ages are compared.
      if (hasStoodIn && from.nodeId === self.nodeId)
        tell(from, CHECK_EVERY_MS).then(compare, () => {})
      const age = Buffer.alloc(AGE_BYTES)
      age.writeDoubleBE(ageMs())
      return [age]
    },
  }
}
