/** The latest events of one node. It outlives a restart of the node within this process. */
import { type EventBody, type EventQuery, fits, newest, type Recorded } from '../model/events.ts'

export type History = {
  /** @param shelf frequent events have a shelf of their own, so that they do not push rare ones out */
  record(shelf: string, timeMs: number, body: EventBody): void
  find(query: EventQuery): Recorded[]
}

const SHELF_EVENTS_MAX = 2_000

/** @param onEvent gets each event at once */
export function createHistory(node: number, onEvent?: (event: Recorded) => void): History {
  const shelves = new Map<string, { events: Recorded[]; written: number }>()
  let seq = 0
  return {
    record(name, timeMs, body) {
      const shelf = shelves.get(name) ?? { events: [], written: 0 }
      shelves.set(name, shelf)
      const event = { ...body, node, timeMs, seq: seq++ }
      shelf.events[shelf.written++ % SHELF_EVENTS_MAX] = event
      onEvent?.(event)
    },
    find: (query) =>
      newest(
        [...shelves.values()].flatMap(({ events }) => events.filter((each) => fits(each, query))),
        query.limit,
      ),
  }
}
