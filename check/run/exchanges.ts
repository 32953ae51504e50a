/** Tracks the bytes in the proxies. A request is all that the application sends between two responses. */
import type { Clock } from '../../actors/ports/clock.ts'
import type { FaultEffect } from '../../testkit/faults/types.ts'
import type { ProxyAction, ProxyGate, TcpProxy } from '../model/ports.ts'
import { httpMethodOf, unavailableResponse } from './http.ts'
import type { InjectionPoint, RunJournal, SendingProgram } from './journal.ts'
import { DEADLOCK, decodePostgres } from './postgres.ts'

/** The texts hold the first bytes as characters. They may contain passwords: never print them. */
export type ProxyExchange = {
  proxy: string
  by: SendingProgram
  atMs: number
  /** The request before it on the same connection. */
  previous: string
  request: string
  response: string
  /** It is an HTTP request or has a PostgreSQL statement, so it can get an error response. */
  isRejectable: boolean
  place?: InjectionPoint
}

type ProxyEffect = FaultEffect & { rejects?: boolean | undefined }
type HeldFault = {
  isMeant(point: InjectionPoint): boolean
  effect: ProxyEffect
  released: Promise<unknown>
}

type Ports = {
  journal: RunJournal
  clock: Clock
  proxies: readonly TcpProxy[]
  senderAt(port: number): SendingProgram
  /** The series of a request that can get a fault. The runs without faults define the series. */
  seriesOf?: ((exchange: ProxyExchange) => string | undefined) | undefined
}

/** A finding shows no other part of a request. */
const VERB = /^(GET|POST|PUT|PATCH)(?= )|(SELECT|INSERT|UPDATE|DELETE|BEGIN|COMMIT)\b/i
const BYTES_KEPT = 4_096
const EXCHANGES_MAX = 10_000

const extended = (text: string, bytes: Buffer) =>
  text + bytes.toString('latin1', 0, BYTES_KEPT - text.length)

type Watch = Ports & { all: ProxyExchange[]; fault?: HeldFault }

const faultAt = ({ fault }: Watch, place: InjectionPoint | undefined) =>
  place && fault?.isMeant(place) ? fault : undefined

function hold(fault: HeldFault | undefined, bytes: Buffer, isResponse: boolean) {
  if (fault === undefined || (fault.effect.after ?? false) !== isResponse) return bytes
  return fault.released.then((): ProxyAction => (fault.effect.disconnect ? 'disconnect' : bytes))
}

function notePlace({ seriesOf, journal }: Watch, exchange: ProxyExchange): void {
  const { place, by, proxy, request } = exchange
  const series = place ? undefined : seriesOf?.(exchange)
  if (series === undefined) return
  const verb = VERB.exec(request)?.[0].toUpperCase()
  exchange.place = journal.addPoint([series], { api: 'Proxy', by, node: -1, to: [proxy], verb })
}

/** A server may respond to the head of a request while its body is held. Then it is too late. */
function rejectHttp(
  { place, response }: ProxyExchange,
  method: string,
  bytes: Buffer,
): ProxyAction {
  if (place === undefined || response !== '') return bytes
  place.isRejected = true
  return { lastResponse: unavailableResponse(method) }
}

function gatesOf(watch: Watch, proxy: string, by: SendingProgram) {
  let before: ProxyExchange | undefined
  let latest: ProxyExchange | undefined

  const postgres = decodePostgres((verb) => {
    if (latest) latest.isRejectable = true
    const place = latest?.place
    if (!place || place.isRejected || !faultAt(watch, place)?.effect.rejects) return false
    // A driver may send BEGIN together with the first statement.
    if (verb !== 'WITH') place.verb = verb
    place.isRejected = true
    return true
  })

  function begin(): ProxyExchange {
    before = latest
    const texts = { previous: before?.request ?? '', request: '', response: '' }
    latest = { proxy, by, atMs: watch.clock.monotonic(), ...texts, isRejectable: false }
    if (watch.all.length < EXCHANGES_MAX) watch.all.push(latest)
    return latest
  }

  const request: ProxyGate = (bytes) => {
    const exchange = latest?.response === '' ? latest : begin()
    exchange.request = extended(exchange.request, bytes)
    // A body may arrive after its headers, so any chunk can determine the series.
    notePlace(watch, exchange)
    const passed = postgres.request(bytes)
    const method = postgres.isPostgres() ? undefined : httpMethodOf(exchange.request, before)
    exchange.isRejectable ||= method !== undefined
    const { place } = exchange
    if (place && method) place.errorResponse = '503 Service Unavailable'
    if (place && postgres.isPostgres()) place.errorResponse = `the error ${DEADLOCK} (deadlock)`
    const fault = faultAt(watch, place)
    return method && fault?.effect.rejects
      ? fault.released.then(() => rejectHttp(exchange, method, bytes))
      : hold(fault, passed, false)
  }

  const response: ProxyGate = (bytes) => {
    if (latest === undefined) return bytes
    latest.response = extended(latest.response, bytes)
    const { place } = latest
    if (place && !place.isRejected) place.isDone = true
    return hold(faultAt(watch, place), postgres.response(bytes), true)
  }

  return { request, response }
}

export function watchExchanges(ports: Ports) {
  const watch: Watch = { ...ports, all: [] }
  for (const proxy of ports.proxies)
    proxy.onConnection = (port) => gatesOf(watch, proxy.name, ports.senderAt(port))
  return {
    all: watch.all,
    /** Holds one request or its response, as `cluster.fault` does at a broker. */
    hold(isMeant: HeldFault['isMeant'], effect: ProxyEffect): { release(): void } {
      const { promise: released, resolve: release } = Promise.withResolvers<void>()
      watch.fault = { isMeant, effect, released }
      return { release }
    },
  }
}
