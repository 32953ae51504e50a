/**
 * Remembers which processes a prober may take for dead, since a NATS server reported for long
 * enough that nobody listens there. A split route, a revoked permission or a reconnecting node
 * looks the same as a death (N7). A report counts only if the prober had received something from
 * that incarnation since its own link was last down.
 */
export type Unreachable = {
  heard(caller: number, incarnationId: string): void
  refused(caller: number, incarnationId: string): void
  /** The caller lost its own link. */
  forget(caller: number): void
  /** Whether the caller may have taken the incarnation for dead within this time. */
  wasBelieved(caller: number, incarnationId: string, withinMs: number): boolean
}

type Report = { isHeard: boolean; since: number | undefined; believedAt: number }

/** Shorter than the grace period of a prober, since its clock may run fast. */
const believedAfterMs = 150

export function trackUnreachable(now: () => number): Unreachable {
  const reportsTo = new Map<number, Map<string, Report>>()

  return {
    heard(caller, incarnationId) {
      const known = reportsTo.get(caller)?.get(incarnationId)
      if (known?.isHeard && known.since === undefined) return
      const reports = reportsTo.get(caller) ?? new Map<string, Report>()
      reportsTo.set(caller, reports)
      const believedAt = known?.believedAt ?? Number.NEGATIVE_INFINITY
      reports.set(incarnationId, { isHeard: true, since: undefined, believedAt })
    },
    refused(caller, incarnationId) {
      const known = reportsTo.get(caller)?.get(incarnationId)
      if (!known?.isHeard) return
      known.since ??= now()
      if (now() - known.since >= believedAfterMs) known.believedAt = now()
    },
    forget(caller) {
      // The effects of an earlier belief may still be committed.
      for (const each of reportsTo.get(caller)?.values() ?? []) {
        each.isHeard = false
        each.since = undefined
      }
    },
    wasBelieved: (caller, incarnationId, withinMs) =>
      (reportsTo.get(caller)?.get(incarnationId)?.believedAt ?? Number.NEGATIVE_INFINITY) >=
      now() - withinMs,
  }
}
