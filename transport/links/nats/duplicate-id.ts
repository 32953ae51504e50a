/**
 * Detects another process with the same node id, as after a configuration was copied. Both would get the
 * requests to this id over NATS. Each process regularly queries for such a twin, and the younger one must
 * halt (N6).
 *
 * Only a response proves that the other process is alive. A process that was suspended for longer than a
 * broker session may have been replaced, so its age restarts at 0.
 *
 * Two processes of a voter also tell each other what they have promised in its name (`actors/quorum/stand-in.ts`).
 */
import type { LinkClock, Timer } from '../../../util/timers.ts'
import type { Endpoint, StandIn } from '../link.ts'

const CHECK_EVERY_MS = 1_000
/** The default of broker.session.timeout.ms. */
const SESSION_MS = 9_000
/**
 * The two ages come from two clocks, and with a delay. If they differ by less than this, the
 * incarnation ids decide.
 */
const SAME_AGE_MS = 100
const AGE_BYTES = 8
/** How often a process that must halt tries to deliver its last message. */
const ATTEMPTS = 3

export type AgeResponse = { from: Endpoint; response: Buffer }

type Ports = {
  self: Endpoint
  clock: LinkClock
  /** broker.session.timeout.ms */
  sessionMs?: number | undefined
  /** Queries another process with this id. Rejects if none responds in time. */
  ask(timeoutMs: number): Promise<AgeResponse>
  /** Sends a message to that process. Rejects if it does not respond in time. */
  tell(other: Endpoint, message: Buffer, timeoutMs: number): Promise<unknown>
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
  let voter: StandIn | undefined
  /** Since the last check. Without this limit, two processes could query each other without end. */
  let hasMet = false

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
    hasMet = false
    compare()
  }

  function compare(): void {
    if (timer === undefined) return
    ask(CHECK_EVERY_MS).then(
      (other) => {
        if (timer !== undefined && isOlder(other)) void giveWayTo(other.from)
      },
      () => {},
    )
  }

  const delivers = (other: Endpoint, message: Buffer): Promise<boolean> =>
    tell(other, message, CHECK_EVERY_MS).then(
      () => true,
      () => false,
    )

  async function giveWayTo(older: Endpoint): Promise<void> {
    stop()
    voter?.stop()
    const message = voter?.promised()
    for (let attempt = 0; message && attempt < ATTEMPTS; attempt++) {
      if (await delivers(older, message)) break
    }
    onOlderProcess(older)
  }

  function stop(): void {
    if (timer !== undefined) clock.clearTimeout(timer)
    timer = undefined
  }

  return {
    start: check,
    stop,
    /** Call it after a reconnect, because an election may begin before the next check. */
    compare,
    setStandIn(own: StandIn): void {
      voter = own
    },
    told: (message: Buffer) => voter?.told(message),
    /** Another process with this id has sent a query. */
    met(other: Endpoint): void {
      // The other process may be about to vote or to halt, so it is told before it gets the response.
      const promised = voter?.promised()
      if (promised !== undefined) void delivers(other, promised)
      if (hasMet) return
      hasMet = true
      compare()
    },
    /** The response to a query. */
    age(): Buffer[] {
      const age = Buffer.alloc(AGE_BYTES)
      age.writeDoubleBE(ageMs())
      return [age]
    },
  }
}
