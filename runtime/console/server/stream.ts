/** Sends the status of the cluster to all open pages, as server-sent events. Without a page, nothing runs. */
import type { ServerResponse } from 'node:http'
import type { Timer } from '../../../transport/timers.ts'
import type { ClusterObserver } from '../../observe/cluster.ts'
import { backgroundClock as clock } from '../../system/clock.ts'

const INTERVAL_MS = 1_000
/** The steps of an election follow each other within milliseconds, and one status shows them all. */
const AFTER_CHANGE_MS = 40

export function statusStream(observer: ClusterObserver) {
  const pages = new Set<ServerResponse>()
  let next: { timer: Timer; at: number } | undefined
  let stopListening = () => {}

  function sendIn(ms: number): void {
    const at = clock.monotonic() + ms
    if (pages.size === 0 || (next !== undefined && next.at <= at)) return
    if (next !== undefined) clock.clearTimeout(next.timer)
    next = { at, timer: clock.setTimeout(() => void send(), ms) }
  }

  async function send(): Promise<void> {
    next = undefined
    if (pages.size === 0) return
    sendIn(INTERVAL_MS)
    const text = `data: ${JSON.stringify(await observer.watch())}\n\n`
    // A page that lags misses a status, and the next one replaces it.
    for (const page of pages) if (!page.writableNeedDrain) page.write(text)
  }

  return (response: ServerResponse): void => {
    response.writeHead(200, { 'content-type': 'text/event-stream' })
    if (pages.size === 0) stopListening = observer.onChange(() => sendIn(AFTER_CHANGE_MS))
    pages.add(response)
    response.once('close', () => {
      pages.delete(response)
      if (pages.size === 0) stopListening()
    })
    sendIn(0)
  }
}
