/**
 * Selects the transitions to show. Thousands of partitions, or events that change nothing, would be
 * unreadable. The last transition of each shown entity is kept for browsers that connect later.
 */
import type { Transition, TransitionSource } from '../../actors/hosting/transitions.ts'
import { changesState } from '../../runtime/observe/model/events.ts'

type SamplerLimits = {
  /** A new entity replaces the entity whose state has been unchanged the longest. */
  entitiesPerChart: number
  /** Limits the events that change no state, and the replacements of entities. */
  quietEventsPerSecond: number
}

/** An entity keeps its id while it is shown. */
export type Shown = { id: string; isNew: boolean; transition: Transition; source: TransitionSource }

/** @param nowMs - monotonic */
export function createSampler(limits: SamplerLimits, nowMs: () => number) {
  /** For each chart, its entities in the order of their last change. */
  const charts = new Map<string, Map<string, Shown>>()
  const budget = { second: 0, left: limits.quietEventsPerSecond }
  let nextId = 0

  function withinBudget(): boolean {
    const second = Math.floor(nowMs() / 1_000)
    if (second !== budget.second) {
      budget.second = second
      budget.left = limits.quietEventsPerSecond
    }
    return budget.left-- > 0
  }

  function evict(entities: Map<string, Shown>): boolean {
    if (entities.size < limits.entitiesPerChart) return true
    const [oldest] = entities.keys()
    return oldest !== undefined && withinBudget() && entities.delete(oldest)
  }

  return {
    /** @returns undefined if the transition is left out */
    sample(transition: Transition, source: TransitionSource): Shown | undefined {
      const { node, chart, entity, status } = transition
      const entities = charts.getOrInsertComputed(chart, () => new Map())
      const key = JSON.stringify([node, entity])
      const before = entities.get(key)
      if (before === undefined && !evict(entities)) return undefined
      const isNew = before === undefined
      const shown = { id: before?.id ?? `x:${nextId++}`, isNew, transition, source }
      const hasChanged = changesState(transition)
      if (hasChanged) entities.delete(key)
      if (status === undefined) entities.set(key, shown)
      return isNew || hasChanged || withinBudget() ? shown : undefined
    },
    shown: (): Shown[] => [...charts.values()].flatMap((entities) => [...entities.values()]),
  }
}
