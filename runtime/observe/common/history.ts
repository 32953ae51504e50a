/** The latest events of one node. It outlives a restart of the node within this process. */
import { type EventBody, type EventQuery, fits, newest, type Recorded } from '../model/events.ts'

export type History = {
  /** @param shelf frequent events have a shelf of their own, so that they do not push rare ones out */
  record(shelf: string, timeMs: number, body: EventBody): void
  find(query: EventQuery): Recorded[]
  /** Gives this time to all later events, after the date has gone back. */
  rewind(nowMs: number): void
}

type Shelf = { entries: { event: Recorded; bytes: number }[]; bytes: number }

const SHELF_EVENTS_MAX = 2_000
/** Counted as JSON, for all shelves together. The largest shelf makes room. */
const BYTES_MAX = 6 * 1024 * 1024

function brief(event: Recorded): Recorded {
  if (event.kind !== 'request' && event.kind !== 'message') return event
  const { request: _request, answer: _answer, ...rest } = event
  return rest
}

/** @param onEvent gets each event at once */
export function createHistory(node: number, onEvent?: (event: Recorded) => void): History {
  const shelves = new Map<string, Shelf>()
  let bytes = 0
  let seq = 0

  function dropOldest(shelf: Shelf): void {
    const freed = shelf.entries.shift()?.bytes ?? 0
    shelf.bytes -= freed
    bytes -= freed
  }

  const largest = () => [...shelves.values()].reduce((a, b) => (b.bytes > a.bytes ? b : a))

  return {
    record(name, timeMs, body) {
      const shelf = shelves.get(name) ?? { entries: [], bytes: 0 }
      shelves.set(name, shelf)
      // With the spread first, V8 gives each event a shape of its own, and `find` takes nine times as long.
      const event = { node, timeMs, seq: seq++, ...body }
      const size = JSON.stringify(event).length
      shelf.entries.push({ event, bytes: size })
      shelf.bytes += size
      bytes += size
      if (shelf.entries.length > SHELF_EVENTS_MAX) dropOldest(shelf)
      while (bytes > BYTES_MAX) dropOldest(largest())
      onEvent?.(event)
    },
    find(query) {
      const found: Recorded[] = []
      for (const { entries } of shelves.values()) {
        for (const { event } of entries) if (fits(event, query)) found.push(event)
      }
      const events = newest(found, query.limit)
      return query.isBrief ? events.map(brief) : events
    },
    rewind(nowMs) {
      for (const { entries } of shelves.values()) {
        for (const { event } of entries) event.timeMs = Math.min(event.timeMs, nowMs)
      }
    },
  }
}
