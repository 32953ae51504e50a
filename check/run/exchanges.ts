/** Tracks the bytes in the proxies. A request is all that the application sends between two responses. */
import type { Clock } from '../../actors/ports/clock.ts'
import type { FaultEffect } from '../../testkit/faults/types.ts'
import type { ProxyAction, ProxyGate, TcpProxy } from '../model/ports.ts'
import { errorResponseTo } from './error-responses.ts'
import type { InjectionPoint, RunJournal, SendingProgram } from './journal.ts'
import { DEADLOCK, decodePostgres } from './postgres.ts'

/** The texts hold the first bytes as characters. They may contain passwords: never print them. */
export type ProxyExchange = {
  proxy: string
  by: SendingProgram
  atMs: number
  /** It came after the application had got its first input. */
  followsInput: boolean
  /** The request before it on the same connection. */
  previous: string
  request: string
  response: string
  /** The proxy knows its protocol, so it can get an error response. */
  isRejectable: boolean
  isPostgres?: boolean
  place?: InjectionPoint
}

type ProxyEffect = FaultEffect & { rejects?: boolean | undefined }
type HeldFault = {
  isMeant(point: InjectionPoint): boolean
  effect: ProxyEffect
  released: Promise<unknown>
}

/** The retries that were broken so far. `activities` is the journal's count after the last one. */
type Outage = {
  sinceMs: number
  series: string
  bytes: number
  retries: number
  activities: number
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
export const BYTES_KEPT = 4_096
/** This outlasts the drivers that retry a few times by themselves. A retry differs in length by at most `bytes`. */
const OUTAGE = { retries: 12, ms: 12_000, bytes: 32 }
const EXCHANGES_MAX = 10_000

const extended = (text: string, bytes: Buffer) =>
  text + bytes.toString('latin1', 0, BYTES_KEPT - text.length)

type Watch = Ports & { all: ProxyExchange[]; fault?: HeldFault; outage?: Outage }

const faultAt = ({ fault }: Watch, place: InjectionPoint | undefined) =>
  place && fault?.isMeant(place) ? fault : undefined

function hold(fault: HeldFault | undefined, bytes: Buffer, isResponse: boolean) {
  if (fault === undefined || (fault.effect.after ?? false) !== isResponse) return bytes
  return fault.released.then((): ProxyAction => (fault.effect.disconnect ? 'disconnect' : bytes))
}

/** A driver may hide a broken connection from the application, so its retries break too, until the application goes on. */
function isInOutage({ outage, journal, clock }: Watch, { place, request }: ProxyExchange): boolean {
  if (outage === undefined || !place?.numbers.has(outage.series)) return false
  if (Math.abs(request.length - outage.bytes) > OUTAGE.bytes) return false
  const isOver = outage.retries >= OUTAGE.retries || clock.monotonic() - outage.sinceMs > OUTAGE.ms
  if (isOver || journal.activities !== outage.activities) return false
  journal.tell('the connection breaks again at each retry, for a while')
  outage.retries++
  outage.activities = journal.activities
  return true
}

function notePlace({ seriesOf, journal }: Watch, exchange: ProxyExchange): void {
  const { place, by, proxy, request } = exchange
  const series = place ? undefined : seriesOf?.(exchange)
  if (series === undefined) return
  const verb = VERB.exec(request)?.[0].toUpperCase()
  exchange.place = journal.addPoint([series], { api: 'Proxy', by, node: -1, to: [proxy], verb })
}

/** A server may respond to the head of a request while its body is held. Then it is too late. */
function reject(
  { place, response }: ProxyExchange,
  lastResponse: Buffer,
  bytes: Buffer,
): ProxyAction {
  if (place === undefined || response !== '') return bytes
  place.isRejected = true
  return { lastResponse }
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

  function begin(followsInput: boolean): ProxyExchange {
    before = latest
    const texts = { previous: before?.request ?? '', request: '', response: '' }
    latest = {
      proxy,
      by,
      atMs: watch.clock.monotonic(),
      followsInput,
      ...texts,
      isRejectable: false,
    }
    if (watch.all.length < EXCHANGES_MAX) watch.all.push(latest)
    return latest
  }

  const request: ProxyGate = (bytes) => {
    const followsInput = watch.journal.inputAtMs !== undefined
    // Not each greeting gets a response, and the work must not become a part of one.
    const exchange =
      latest?.response === '' && latest.followsInput === followsInput ? latest : begin(followsInput)
    exchange.request = extended(exchange.request, bytes)
    // A body may arrive after its headers, so any chunk can determine the series.
    notePlace(watch, exchange)
    const passed = postgres.request(bytes)
    const error = postgres.isPostgres() ? undefined : errorResponseTo(exchange.request, before)
    exchange.isRejectable ||= error !== undefined
    exchange.isPostgres = postgres.isPostgres()
    const { place } = exchange
    if (place && error) place.errorResponse = error.words
    if (place && postgres.isPostgres()) place.errorResponse = `the error ${DEADLOCK} (deadlock)`
    const fault = faultAt(watch, place)
    if (fault === undefined && isInOutage(watch, exchange)) return Promise.resolve('disconnect')
    return error && fault?.effect.rejects
      ? fault.released.then(() => reject(exchange, error.bytes, bytes))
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
    /** Call this in the step that releases a held request, before the application can retry it. */
    beginOutage(series: string, broken: InjectionPoint): void {
      const bytes = watch.all.find(({ place }) => place === broken)?.request.length ?? 0
      const { activities } = ports.journal
      watch.outage = { sinceMs: ports.clock.monotonic(), series, bytes, retries: 0, activities }
    },
  }
}
