/** One fault that a test has set, and its effects on a matching request. */

import { blockLater, type InterceptedRequest } from '../../actors/connection/intercept.ts'
import type { ClientIncident } from '../../actors/ports/client-incident.ts'
import type { Clock } from '../../actors/ports/clock.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import type { ResponseOrNone } from '../../actors/requests/handler.ts'
import { fillDefaults } from '../../runtime/client/message.ts'
import {
  fieldsOf,
  groupsOf,
  type MessageFields,
  partitionFilterOf,
} from '../../runtime/observe/decode/subjects.ts'
import type { Faulted } from '../../runtime/observe/sources/node-parts.ts'
import type { Api } from '../../transport/protocol/api.ts'
import { sleepUntilWoken } from '../../util/timers.ts'
import type { Requests } from '../requests/requests.ts'
import type { errorResponses } from './error-response.ts'
import type { FaultEffect, FaultMatch } from './types.ts'

export type EffectPorts = {
  waitFor(fault: ActiveFault): Promise<void>
  log: Logger
  requests: Requests
  reject: ReturnType<typeof errorResponses>
  onObstacle?(node: number, incident: ClientIncident): void
  onHit?(node: number, faulted: Faulted): void
}

export type ActiveFault = ReturnType<typeof activeFault>

export function activeFault(match: FaultMatch, effect: FaultEffect) {
  const met = occurrences()
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  let isRemoved = false
  function isOver(): boolean {
    const { times = 1 } = match
    return isRemoved || (times !== 'always' && met.count() >= times)
  }
  function remove(): void {
    isRemoved = true
    release()
  }
  // `seen` counts the requests that have matched, and `met` those that got the effect.
  return { match, effect, seen: 0, met, released, release, remove, isOver }
}

export function faultWaits(clock: Clock) {
  const waiting = new Set<{ wake?: () => void }>()
  return {
    async waitFor({ effect: { hold, delayMs = 0 }, released }: ActiveFault): Promise<void> {
      const request = {}
      waiting.add(request)
      if (delayMs > 0)
        await sleepUntilWoken(clock, delayMs, (wake) => Object.assign(request, { wake }))
      if (hold) await released
      waiting.delete(request)
    },
    /** @returns whether any request was delayed or held */
    endDelays(): boolean {
      for (const { wake } of waiting) wake?.()
      return waiting.size > 0
    },
  }
}

/** Applies the effects, and reports them to the console. */
export function applyFault(
  fault: ActiveFault,
  call: InterceptedRequest,
  node: number,
  ports: EffectPorts,
): Promise<ResponseOrNone<Api>> {
  const { caller, handler, request } = call
  let isHeld = true
  const endHolding = () => {
    isHeld = false
  }
  const stopWatching = caller.disconnectSignal?.onDisconnect(endHolding)
  ports.onObstacle?.(node, {
    kind: 'fault',
    client: caller,
    api: handler.api.name,
    groups: groupsOf(fieldsOf(request)),
    topic: fault.match.topic,
    effect: describeEffect(fault.effect),
    lasts: () => isHeld || !fault.isOver(),
  })
  const { effect } = fault
  const isPending = Boolean(effect.silent || effect.hold || effect.delayMs)
  ports.onHit?.(node, {
    api: handler.api,
    request,
    caller,
    fault: describeEffect(effect),
    isPending,
  })
  const response = respondWithFault(fault, call, node, ports)
  // The caller handles failures. This does not delay the response.
  void response.then(endHolding, endHolding).then(stopWatching)
  return response
}

async function respondWithFault(
  fault: ActiveFault,
  call: InterceptedRequest,
  node: number,
  { waitFor, log, requests, reject }: EffectPorts,
): Promise<ResponseOrNone<Api>> {
  const { effect, match } = fault
  const { error, disconnect, after = false, silent, throttleMs } = effect
  const { caller, handler, handle, request } = call
  const seen = effect.answer && requests.describe(call, node)
  const hangUp = (): undefined => caller.disconnect?.('injected fault') as undefined
  const { clientId, connectionId } = caller
  const fields = { fault: effect, node, api: handler.api.name, clientId, connectionId }
  log.info(fields, 'injected fault')
  // Later requests must not overtake this one.
  blockLater(call)
  fault.met.note()
  if (!after) await waitFor(fault)
  if (disconnect === 'before') return hangUp()
  const { topic, partition } = match
  const wanted = topic === undefined ? undefined : partitionFilterOf(topic, partition)
  const given =
    error === undefined ? await handle(request) : await reject(call, { error, wanted, after })
  if (after) await waitFor(fault)
  if (disconnect === 'after') return hangUp()
  if (silent) return new Promise(() => {})
  if (given === undefined) return undefined
  const change = effect.answer
  const changed =
    typeof change === 'function'
      ? change(given, seen ?? requests.describe(call, node))
      : { ...given, ...withDefaults(change, handler.api) }
  return throttleMs === undefined ? changed : { ...changed, throttleTimeMs: throttleMs }
}

/** Within the fields that a test replaces, those that it leaves out get Kafka's defaults. */
function withDefaults(change: MessageFields = {}, { response }: Api): MessageFields {
  const all = Object.entries(fillDefaults(response.struct, change) as MessageFields)
  return Object.fromEntries(all.filter(([name]) => change[name] !== undefined))
}

/** Counts how often something happened, and lets others wait for it. */
function occurrences() {
  let count = 0
  let waiting: { times: number; resolve: () => void }[] = []
  return {
    count: () => count,
    note(): void {
      count++
      const reached = waiting.filter(({ times }) => times <= count)
      waiting = waiting.filter(({ times }) => times > count)
      for (const { resolve } of reached) resolve()
    },
    reached: (times: number): Promise<void> =>
      times <= count
        ? Promise.resolve()
        : new Promise((resolve) => void waiting.push({ times, resolve })),
  }
}

/** Tells the console what a fault does to a request. */
export function describeEffect(effect: FaultEffect): string {
  const { error, httpError, disconnect, hold, delayMs, silent, after, throttleMs, answer } = effect
  const waiting = after ? 'the response' : 'the request'
  const parts: Record<Exclude<keyof FaultEffect, 'after'>, unknown> = {
    delayMs: delayMs && `delays ${waiting} by ${delayMs} ms`,
    hold: hold && `holds ${waiting} until it is released`,
    error: error && `returns ${error}${after ? ', although the broker has done the work' : ''}`,
    httpError: httpError && `returns ${httpError}${after ? ', although the work is done' : ''}`,
    disconnect: disconnect && `closes the connection ${disconnect} the broker does the work`,
    silent: silent && 'never responds',
    throttleMs: throttleMs && `throttles the client for ${throttleMs} ms`,
    answer: answer && 'changes the response',
  }
  return Object.values(parts).filter(Boolean).join(' and ') || 'changes nothing'
}
