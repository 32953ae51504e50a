/**
 * Remembers which processes a prober may take for dead, since a NATS server reported for long
 * enough that nobody listens there. A split route, a revoked permission or a reconnecting node
 * looks the same as a death (N7). A report counts only if the prober had received something from
 * that incarnation since its own link was last down.
 */
export type Unreachable = {
  heard(asker: number, incarnationId: string): void
  refused(asker: number, incarnationId: string): void
  /** The asker lost its own link. */
  forget(asker: number): void
  /** Whether the asker may have taken the incarnation for dead within this time. */
  wasBelieved(asker: number, incarnationId: string, withinMs: number): boolean
}

type Report = { isHeard: boolean; since: number | undefined; believedAt: number }

/** Shorter than the grace period of a prober, since its clock may run fast. */
const believedAfterMs = 150

export function trackUnreachable(now: () => number): Unreachable {
  const reportsTo = new Map<number, Map<string, Report>>()

  return {
    heard(asker, incarnationId) {
      const reports = reportsTo.get(asker) ?? new Map<string, Report>()
      reportsTo.set(asker, reports)
      const { believedAt = Number.NEGATIVE_INFINITY } = reports.get(incarnationId) ?? {}
      reports.set(incarnationId, { isHeard: true, since: undefined, believedAt })
    },
    refused(asker, incarnationId) {
      const known = reportsTo.get(asker)?.get(incarnationId)
      if (!known?.isHeard) return
      known.since ??= now()
      if (now() - known.since >= believedAfterMs) known.believedAt = now()
    },
    forget(asker) {
      // The effects of an earlier belief may still be committed.
      for (const each of reportsTo.get(asker)?.values() ?? []) {
        each.isHeard = false
        each.since = undefined
      }
    },
    wasBelieved: (asker, incarnationId, withinMs) =>
      (reportsTo.get(asker)?.get(incarnationId)?.believedAt ?? Number.NEGATIVE_INFINITY) >=
      now() - withinMs,
  }
}
