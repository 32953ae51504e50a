import { useEffect, useRef, useState } from 'preact/hooks'
import type { EventKind, EventOf, EventQuery } from '../../../runtime/observe/model/events.ts'
import type { CallInput, CallName, CallResult } from '../../model/calls.ts'
import { outage } from './live.ts'
import { NO_RESPONSE } from './session.ts'
import { call, now, source } from './source.ts'

/** While a call is repeated, the last response stays. */
export type CallState<T> = { response: T | undefined; error: Error | undefined; again(): void }

export type Repeat = {
  /** Repeats the call after this much cluster time. 0: with each status. Absent: never. */
  everyMs?: number
}

/** @param input - null: do not call yet */
export function useCall<Name extends CallName>(
  name: Name,
  input: CallInput<Name> | null,
  { everyMs }: Repeat = {},
): CallState<CallResult<Name>> {
  type Result = { key: string; response?: CallResult<Name> | undefined; error?: Error }
  const [result, setResult] = useState<Result>()
  const key = JSON.stringify([name, input])
  const from = source.value
  const ask = useRef(() => {})

  useEffect(() => {
    if (input === null) return undefined
    const left = new AbortController()
    let state: 'idle' | 'asking' | 'outdated' = 'idle'
    let askedAt = 0
    // After a reconnect, even a call without `everyMs` is repeated.
    let wasLost = false
    ask.current = async () => {
      // One call at a time, so that calls do not pile up on a slow cluster.
      if (state !== 'idle') {
        state = 'outdated'
        return
      }
      state = 'asking'
      askedAt = now.peek()
      const outcome = await call(name, input, left.signal).then(
        (response) => ({ response }),
        (error: Error) => ({ error }),
      )
      if (left.signal.aborted) return
      wasLost = 'error' in outcome && outcome.error.message === NO_RESPONSE
      setResult((last) => ({
        key,
        response: last?.key === key ? last.response : undefined,
        ...outcome,
      }))
      const isOutdated = state !== 'asking'
      state = 'idle'
      if (isOutdated) ask.current()
    }
    ask.current()
    const unsubscribe = now.subscribe((timeMs) => {
      const dueMs = from?.isLive && !wasLost ? everyMs : 0
      if (dueMs !== undefined && timeMs !== askedAt && Math.abs(timeMs - askedAt) >= dueMs)
        ask.current()
    })
    return () => {
      unsubscribe()
      left.abort()
    }
  }, [key, from, everyMs])

  const current = result?.key === key ? result : undefined
  // The shell reports a lost connection once, for the whole page.
  const error = current?.error?.message === outage.value ? undefined : current?.error
  return { response: current?.response, error, again: () => ask.current() }
}

export const useEvents = <Kind extends EventKind>(
  query: EventQuery<Kind> | null,
  repeat?: Repeat,
) => useCall('events', query, repeat) as CallState<EventOf<Kind>[]>

/** Keeps the last response while the response for a new input is loading. */
export function useLatest<T>(response: T | undefined): T | undefined {
  const latest = useRef(response)
  latest.current = response ?? latest.current
  return latest.current
}

/** An action may end before the second click of a double click, so being busy does not keep it from running twice. */
let isRepeatedClick = false
addEventListener(
  'click',
  ({ detail }) => {
    isRepeatedClick = detail > 1
    // The click's handlers, and the submit that it causes, come first.
    setTimeout(() => {
      isRepeatedClick = false
    })
  },
  { capture: true },
)

/** For a button or a form: runs `work`, and tracks whether it is running or has failed. */
export function useAction<Args extends unknown[]>(work: (...args: Args) => Promise<unknown>) {
  const [state, setState] = useState<{ isBusy: boolean; error?: Error }>({ isBusy: false })
  function run(...args: Args): void {
    if (isRepeatedClick) return
    setState({ isBusy: true })
    work(...args).then(
      () => setState({ isBusy: false }),
      (error: Error) => setState({ isBusy: false, error }),
    )
  }
  return { run, ...state }
}
