/** The live cluster as a source. Only a visible tab keeps a stream open, so a hidden one costs nothing. */
import { batch, signal } from '@preact/signals'
import type { ClusterStatus } from '../../../observe/model/status.ts'
import type { Refusal } from '../../model/calls.ts'
import { CallError, now, type Source, source, statuses } from './source.ts'

const KEPT_MS = 5 * 60_000

export const isConnected = signal(true)

const live: Source = {
  isLive: true,
  async call(name, input, abort) {
    const response = await fetch(`api/${name}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(input),
      signal: abort ?? null,
    }).catch(() => Promise.reject(new CallError('Samsa does not answer.')))
    if (response.ok) return response.json()
    const { message, code }: Refusal = await response.json()
    throw new CallError(message, code)
  },
}

function receive({ data }: MessageEvent<string>): void {
  const latest: ClusterStatus = JSON.parse(data)
  const kept = statuses.value.filter(
    ({ clusterId, timeMs }) => clusterId === latest.clusterId && timeMs > latest.timeMs - KEPT_MS,
  )
  batch(() => {
    isConnected.value = true
    statuses.value = [...kept, latest]
    now.value = latest.timeMs
  })
}

let stream: EventSource | undefined

function followVisibility(): void {
  stream?.close()
  if (document.hidden || source.value !== live) return
  stream = new EventSource('stream')
  stream.onmessage = receive
  stream.onerror = () => {
    isConnected.value = false
  }
}

document.addEventListener('visibilitychange', followVisibility)
source.subscribe(followVisibility)

/** Lets the pages show the live cluster. Setting another `source` ends that. */
export function showLive(): void {
  batch(() => {
    statuses.value = []
    source.value = live
  })
}
