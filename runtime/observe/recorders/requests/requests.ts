/** Records client requests while watched. An embedded node always records all but routine ones. */
import type { CompletedRequest } from '../../../../actors/connection/completed-request.ts'
import type { Caller } from '../../../../actors/requests/handler.ts'
import type { Api } from '../../../../transport/protocol/api.ts'
import type { FindErrorCodes } from '../../../../transport/protocol/error-codes.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { errorFinder } from '../../decode/error-codes.ts'
import { createBudget } from '../../history/budget.ts'
import { isOwnClient } from '../../model/console-client.ts'
import type { Faulted } from '../../sources/node-parts.ts'
import type { ObservedNode, QueryHandler, Recorder } from '../../sources/observed.ts'
import { requestEvent, softwareOf } from './event.ts'
import { createRequestCounts, type RequestCount } from './request-counts.ts'
import { type RequestClass, requestClassOf } from './request-kinds.ts'

/** For each sort, and all clients together. */
const rates = {
  watched: { burst: 500, perSecond: 15 },
  unwatched: { burst: 500, perSecond: 1 },
}

const finders = new Map<Api, FindErrorCodes[]>()

function errorsIn({ api, response, caller: { apiVersion } }: CompletedRequest): string[] {
  const ofApi = finders.get(api) ?? []
  if (ofApi[apiVersion] === undefined) finders.set(api, ofApi)
  ofApi[apiVersion] ??= errorFinder(api, apiVersion)
  const errors: string[] = []
  ofApi[apiVersion](response, (code) => {
    if (code !== 0 && !errors.includes(errorName(code))) errors.push(errorName(code))
  })
  return errors
}

type Hit = {
  fault: string
  /** The request was recorded as pending, so its end must be recorded, too. */
  isShown: boolean
  /** Its connection has closed, and that was recorded as its end. */
  hasLeft?: true
  stopWatching?: (() => void) | undefined
}

/** The history of an embedded node outlives its restarts, and so do its counts. */
const counts = new WeakMap<ObservedNode['history'], ReturnType<typeof createRequestCounts>>()

function createRecording(observed: ObservedNode) {
  const { clock, history } = observed
  const tallies = counts.get(history) ?? createRequestCounts(clock)
  counts.set(history, tallies)
  const watched = createBudget(clock, rates.watched)
  const unwatched = createBudget(clock, rates.unwatched)
  const hits = new WeakMap<Caller, Hit>()

  function takes(tally: RequestCount, sort: RequestClass, now = clock.monotonic()): boolean {
    if (recording.isWatched) return tally.allows(sort, now) && watched(sort, now)
    return sort !== 'routine' && tally.allows(sort, now) && unwatched(sort, now)
  }

  function onFaulted({ fault, isPending, ...seen }: Faulted): void {
    if (isOwnClient(seen.caller.clientId)) return
    const isShown = isPending && takes(tallies.of(seen.caller, seen.api), 'failed')
    const hit: Hit = { fault, isShown }
    hits.set(seen.caller, hit)
    if (!isShown) return
    const [sinceMs, atMs] = [clock.monotonic(), clock.now()]
    function record(faults: string[], isOpen: boolean): void {
      const durationMs = isOpen ? 0 : Math.round(clock.monotonic() - sinceMs)
      const outcome = {
        durationMs,
        errors: [],
        faults,
        isRoutine: false,
        skipped: 0,
        isPending: isOpen,
      }
      history.record(
        'failed requests',
        atMs,
        ...requestEvent(observed, { ...seen, response: undefined }, outcome),
      )
    }
    record([fault], true)
    hit.stopWatching = seen.caller.disconnectSignal?.onDisconnect(() => {
      hit.hasLeft = true
      record([`${fault}, and the connection has closed`], false)
    })
  }

  function onServed(seen: CompletedRequest): void {
    const { api, caller } = seen
    if (isOwnClient(caller.clientId)) return
    const now = clock.monotonic()
    const tookMs = now - seen.begunAt
    const errors = errorsIn(seen)
    const hit = hits.get(caller)
    const sort = hit || errors.length > 0 ? 'failed' : requestClassOf(seen)
    const tally = tallies.of(caller, api)
    const { sum, skipped } = tally
    sum.software ??= softwareOf(caller)
    sum.requests++
    if (sort === 'failed') sum.failed++
    sum.totalMs += tookMs
    sum.maxMs = Math.max(sum.maxMs, tookMs)
    sum.lastMs = clock.now()
    hit?.stopWatching?.()
    if (hit?.hasLeft) return
    if (!hit?.isShown && !takes(tally, sort, now)) {
      skipped[sort]++
      return
    }
    const event = requestEvent(observed, seen, {
      durationMs: Math.round(tookMs * 100) / 100,
      errors,
      faults: hit ? [hit.fault] : [],
      isRoutine: sort === 'routine',
      skipped: skipped[sort],
    })
    skipped[sort] = 0
    history.record(`${sort} requests`, sum.lastMs - Math.round(tookMs), ...event)
  }

  const recording = { isWatched: false, onFaulted, onServed, sums: tallies.sums }
  return recording
}

const recordings = new WeakMap<ObservedNode, ReturnType<typeof createRecording>>()

function recordingOf(observed: ObservedNode) {
  const recording = recordings.get(observed) ?? createRecording(observed)
  recordings.set(observed, recording)
  return recording
}

export const recordEmbeddedRequests: Recorder = (observed) => {
  if (observed.faulted === undefined) return () => {}
  const { onFaulted, onServed } = recordingOf(observed)
  const ends = [observed.faulted.listen(onFaulted), observed.served.listen(onServed)]
  return () => {
    for (const end of ends) end()
  }
}

export const recordWatchedRequests: Recorder = (observed) => {
  const recording = recordingOf(observed)
  recording.isWatched = true
  const end = observed.faulted ? undefined : observed.served.listen(recording.onServed)
  return () => {
    recording.isWatched = false
    end?.()
  }
}

export const requestSumsOf: QueryHandler<'requestSums'> = (observed) => recordingOf(observed).sums()
