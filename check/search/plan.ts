/** Chooses the request for each fault. The faults that a pass requires come first. */
import { noSuch } from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'
import type { Baseline, RequestSeries } from '../learn/learn.ts'
import type { Check } from '../model/check.ts'
import { type InjectionApi, kafkaApis } from '../run/journal.ts'
import {
  type FaultKind,
  type FaultName,
  type FaultPosition,
  faultKinds,
  faultNames,
} from './faults.ts'

export type PlannedFault = {
  /** Such as `kill-before:Produce:2`. */
  id: string
  name: FaultName
  kind: FaultKind
  api: InjectionApi
  /** The API, or the variable of the proxy. */
  target: string
  series: string
  nth: number
  /** A pass needs it. */
  isRequired: boolean
}

/** One input rarely causes more requests of one series. Behind a proxy, different statements may look alike. */
const stepsOfInputMax = (api: InjectionApi) => (api === 'Proxy' ? 12 : 4)

function numbersAt(
  position: FaultPosition,
  { api, count }: RequestSeries,
  inputs: number,
): number[] {
  const middle = Math.ceil(count / 2)
  if (position !== 'eachStep') return [{ first: 1, middle, last: count }[position]]
  // Fewer requests than inputs belong to a batch, and each may be another statement.
  const steps = api === 'Proxy' && count < inputs ? count : Math.ceil(count / (inputs || count))
  const length = Math.min(steps, stepsOfInputMax(api))
  return Array.from({ length }, (_, step) => 1 + ((middle - 1 + step) % count))
}

export function planned(
  name: FaultName,
  api: InjectionApi,
  series: string,
  nth: number,
): PlannedFault {
  const row = faultKinds[name]
  // Behind a proxy, there is no Kafka client that would retry.
  const kind: FaultKind =
    api === 'Proxy' && row.errorReaches ? { ...row, errorReaches: 'application' } : row
  return {
    id: `${name}:${series}:${nth}`,
    name,
    kind,
    api,
    target: targetOf(series),
    series,
    nth,
    isRequired: true,
  }
}

/** The first of each list, then the second of each, and so on. */
const interleaved = <T>(lists: readonly T[][]): T[] =>
  lists
    .flatMap((list) => list.map((item, index) => ({ item, turn: index })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ item }) => item)

const targetOf = (series: string) => series.replace(/\/.*/s, '')

function canGet(kind: FaultKind, series: RequestSeries, all: readonly RequestSeries[]): boolean {
  const { api, name, isRejectable = false, hasResponse = true } = series
  if (kind.rejectsAtProxy) return isRejectable
  if (kind.breaksRetries)
    return !all.some((each) => each.isPostgres && targetOf(each.name) === targetOf(name))
  return hasResponse || !kind.effect?.(api).after
}

function faultsOfKind(name: FaultName, check: Check, baseline: Baseline) {
  const kind = faultKinds[name]
  const positions = {
    ...kind.required,
    ...(check.settings.expect === 'exactly-once' && kind.requiredIfExact),
  }
  const possible = baseline.series.filter((each) => canGet(kind, each, baseline.series))
  const all = kind.at.flatMap((api) => possible.filter((each) => each.api === api))
  const inputs = baseline.acknowledged || baseline.input.length
  const at = (position: FaultPosition) => (series: RequestSeries) =>
    numbersAt(position, series, inputs).map((nth) => planned(name, series.api, series.name, nth))
  const main = all.filter(({ api }) => api in positions)
  // A finding is likely, so try more positions. One lucky run must not become a pass.
  const more: FaultPosition[] = kind.isSuggested?.(check, baseline) ? ['first', 'last'] : []
  const likely = interleaved(
    main.map((series) =>
      [...(positions[series.api] ?? []), ...more].flatMap((each) => at(each)(series)),
    ),
  )
  const middles = all.flatMap(at('middle'))
  return {
    likely,
    once: likely.length > 0 ? [] : middles.slice(0, 1),
    further: kind.holdsLater
      ? []
      : [...main.flatMap(at('last')), ...main.flatMap(at('first')), ...middles],
  }
}

export function planFaults(check: Check, baseline: Baseline): PlannedFault[] {
  const rankOf = (name: FaultName) => (faultKinds[name].isSuggested?.(check, baseline) ? 0 : 1)
  const places = faultNames
    .filter((name) => faultKinds[name].fits?.(check, baseline) ?? true)
    .sort((a, b) => rankOf(a) - rankOf(b))
    .map((name) => faultsOfKind(name, check, baseline))
  const all = [
    ...interleaved(places.map(({ likely }) => likely)),
    ...places.flatMap(({ once }) => once),
    ...interleaved(places.map(({ further }) => further)).map((each) => ({
      ...each,
      isRequired: false,
    })),
  ]
  return all.filter(({ id }, index) => all.findIndex((each) => each.id === id) === index)
}

/** @throws UserError unless the text has the form of a fault's id */
export function parseFault(id: string, proxies: readonly string[]): PlannedFault {
  const [, named, series = '', called = '', nth] =
    /^([^:]+):(([^:/]+)(?:\/.+)?):([1-9]\d{0,8})$/s.exec(id) ?? []
  if (nth === undefined)
    throw new UserError(`--replay ${id}: copy it from a finding, such as kill-before:Produce:3`)
  const name = faultNames.find((each) => each === named)
  if (name === undefined) throw new UserError(`--replay ${noSuch(named, 'fault', faultNames)}`)
  const api = proxies.includes(called) ? 'Proxy' : kafkaApis.find((each) => each === called)
  if (api === undefined)
    throw new UserError(`--replay ${noSuch(called, 'request', [...proxies, ...kafkaApis])}`)
  if (api === 'Proxy' && !faultKinds[name].at.includes(api))
    throw new UserError(`--replay ${id}: ${name} goes only to Kafka's requests`)
  if (api !== 'Proxy' && (faultKinds[name].rejectsAtProxy || faultKinds[name].breaksRetries))
    throw new UserError(`--replay ${id}: ${name} goes only to requests through --proxy`)
  return planned(name, api, series, Number(nth))
}

/** Batches differ between runs, so a replay may reach a request that the runs without faults lacked. */
export function replayed(
  id: string,
  { programs }: Check,
  { places, series }: Baseline,
): PlannedFault {
  const fault = parseFault(
    id,
    programs.proxies.map(({ name }) => name),
  )
  const names = series.map(({ name }) => name)
  if (names.includes(fault.series) || places.some(({ numbers }) => numbers.has(fault.series)))
    return fault
  throw new UserError(
    `--replay ${id}: the application sends no ${fault.series}, only ${names.join(', ')}`,
  )
}
