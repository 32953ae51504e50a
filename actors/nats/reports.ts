/** The log of a node's connection to NATS. A problem is logged at once, and then once a minute while it lasts. */
import type { DialError } from '../../transport/links/nats/dial-errors.ts'
import type { NatsServer } from '../../transport/links/nats/dialer.ts'
import type { LinkClock } from '../../util/timers.ts'

export type ReportPorts = {
  /** Logs a problem that lasts, and its end. */
  onTrouble?: ((what: string) => void) | undefined
  /** Logs a single event, such as a lost connection or a move. */
  onEvent?: ((level: 'info' | 'warn', what: string) => void) | undefined
}

type Failures = ReadonlyMap<NatsServer, DialError>

const REPEAT_MS = 60_000
/** A server may accept and drop a node many times a second. */
const REPEAT_EVENT_MS = 1_000

const moves: Record<string, string> = {
  ownServerBack: 'returned to NATS at',
  lameDuck: 'the NATS server is about to stop; moved to',
}

/** Either side may have refused the other: the node refuses an open server, or a bad certificate. */
function rejectionIn(failures: Failures): string | undefined {
  const [server, why] = [...failures].find(([, { kind }]) => kind === 'refused') ?? []
  return server && `cannot use NATS at ${server.shown}: ${why?.message}`
}

export function createReports(
  ports: ReportPorts & { clock: LinkClock; servers: readonly NatsServer[] },
) {
  const { clock, servers, onTrouble, onEvent } = ports
  const loggedAt = new Map<string, number>()
  let isFirst = true

  function isDue(about: string, everyMs: number): boolean {
    const now = clock.monotonic()
    if (now - (loggedAt.get(about) ?? Number.NEGATIVE_INFINITY) < everyMs) return false
    loggedAt.set(about, now)
    return true
  }

  return {
    rejectionIn,
    failed(failures: Failures, isStarting: boolean): void {
      const rejection = rejectionIn(failures)
      if (!isDue(rejection === undefined ? 'unreached' : 'refused', REPEAT_MS)) return
      const [first] = failures.values()
      const where = `${servers.map(({ shown }) => shown).join(', ')}${isStarting ? ' yet' : ''}`
      const what = rejection ?? `cannot reach a NATS server at ${where} (${first?.message})`
      onTrouble?.(`${what}; retrying`)
    },
    started({ shown }: NatsServer, failures: Failures): void {
      const [own, why] = [...failures][0] ?? []
      // The probe connection to that server logs a rejection.
      if (own === undefined || why?.kind === 'refused') return
      onEvent?.(
        'warn',
        `cannot reach this node's own NATS server ${own.shown} (${why?.message}); using ${shown}`,
      )
    },
    connected({ shown }: NatsServer, cause: string): void {
      const what = `${moves[cause] ?? 'connected to NATS at'} ${shown}`
      const ended = ['unreached', 'refused'].filter((about) => loggedAt.delete(about))
      if (ended.length > 0) onTrouble?.(what)
      else if (!isFirst && isDue(cause, REPEAT_EVENT_MS)) onEvent?.('info', what)
      isFirst = false
    },
    lost({ shown }: NatsServer, why: string): void {
      if (isDue('loss', REPEAT_EVENT_MS))
        onEvent?.('warn', `lost the connection to NATS at ${shown}: ${why}`)
    },
    droppedAsSlow({ shown }: NatsServer): void {
      if (!isDue('slow', REPEAT_EVENT_MS)) return
      onEvent?.(
        'warn',
        `NATS at ${shown} still runs, so probably this node or the server was paused, or the server dropped this node as a slow consumer; if the server's log says "Slow Consumer", check the link's bandwidth, and the server's max_pending and write_deadline`,
      )
    },
  }
}
