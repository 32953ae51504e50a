/**
 * Selects the inspection events that are worth showing: actors and their changes of state. Events
 * that change nothing, such as most heartbeats, are limited to a number per second.
 *
 * Actors are announced again from time to time, because a browser that opens late has missed their
 * start.
 */
import type { InspectionEvent } from 'xstate'

export type SamplerLimits = {
  /** The number of actors that are shown. Thousands of rows would be unreadable. */
  actorsMax: number
  /** The number of events per second that change no state. */
  quietEventsPerSecond: number
}

type Budget = { second: number; left: number }
type Shown = { announcement: InspectionEvent; value: string }

const stateOf = (snapshot: unknown): string => {
  const { value, status } = snapshot as { value?: unknown; status?: string }
  return JSON.stringify([status, value])
}

/** @param nowMs monotonic */
export function createSampler(
  limits: SamplerLimits,
  show: (event: InspectionEvent) => void,
  nowMs: () => number,
) {
  const shown = new Map<string, Shown>()
  const budget: Budget = { second: 0, left: limits.quietEventsPerSecond }

  function withinBudget(): boolean {
    const second = Math.floor(nowMs() / 1_000)
    if (second !== budget.second) {
      budget.second = second
      budget.left = limits.quietEventsPerSecond
    }
    return budget.left-- > 0
  }

  function inspect(event: InspectionEvent): void {
    const { sessionId } = event.actorRef
    if (event.type === '@xstate.actor') {
      if (shown.size >= limits.actorsMax) return
      shown.set(sessionId, { announcement: event, value: '' })
      show(event)
      return
    }
    const actor = shown.get(sessionId)
    if (actor === undefined) return
    if (event.type !== '@xstate.snapshot') {
      if (event.type === '@xstate.event' && withinBudget()) show(event)
      return
    }
    const value = stateOf(event.snapshot)
    const changed = value !== actor.value
    actor.value = value
    if (changed || withinBudget()) show(event)
    if (event.snapshot.status !== 'active') shown.delete(sessionId)
  }

  return {
    inspect,
    announce() {
      for (const { announcement } of shown.values()) show(announcement)
    },
  }
}
