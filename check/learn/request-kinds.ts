/**
 * Classifies proxied requests, so that a fault can find the same request in another run. A plain count
 * would not work, because pools and polls send a different number each time.
 *
 * Each request during the work gets faults. The only exception is a repetition: without faults, the application has
 * also sent the same bytes while it had no work, and after the same kind of request.
 */
import { fieldsIn } from '../output/expectations.ts'
import type { OutputItem } from '../output/items.ts'
import { isUnfinishedHttp } from '../run/error-responses.ts'
import { BYTES_KEPT, type ProxyExchange } from '../run/exchanges.ts'

export type ObservedRun = {
  exchanges: readonly ProxyExchange[]
  /** The input, and the output of each topic. */
  items: readonly (readonly OutputItem[])[]
  /** An application without input works from its start. */
  hasInput: boolean
  /** The application had no work after this time. */
  workEndMs: number
}

const VALUES_MAX = 500
/** How long the application may clean up after its last output. */
const AFTERMATH_MS = 500

/** The values that identify items. Short numbers are skipped, because any request has them. */
function valuesIn({ items: lists }: ObservedRun): Set<string> {
  const all = lists.flatMap((items) =>
    fieldsIn(items).flatMap((name) => {
      const values = new Set(items.flatMap(({ fields }) => fields.get(name) ?? []))
      return values.size > 1 || items.length === 1 ? [...values] : []
    }),
  )
  return new Set(
    all.filter(
      (value) => /\w./.test(value) && value.length < 200 && !/^(\d\d|true|false|null)$/.test(value),
    ),
  )
}

/** Finds one of these values as a whole word in the text of an exchange. */
export function wordPatternOf(values: readonly string[]): RegExp {
  const escaped = values.map((value) =>
    Buffer.from(value).toString('latin1').replace(/\W/g, '\\$&'),
  )
  return new RegExp(`(?<![A-Za-z\\d])(?:${escaped.join('|') || '(?!)'})(?![A-Za-z\\d])`)
}

/** Requests have one shape if they have the same words, apart from input values and words that only one run has. Encrypted ones all have the same. */
function shaping(first: ObservedRun, second: ObservedRun) {
  const again = valuesIn(second)
  const pattern = wordPatternOf(
    [...valuesIn(first)].filter((each) => again.has(each)).slice(0, VALUES_MAX),
  )
  const hasInput = (text: string) => pattern.test(text)
  const wordsIn = (text: string) =>
    (
      text
        .split(pattern)
        .join(' ')
        .match(/\w{3,}/g) ?? []
    ).filter((word) => !/^(\d.*|[\da-f]+)$/i.test(word))
  const vocabularies = [first, second].map(
    ({ exchanges }) => new Set(exchanges.flatMap(({ request }) => wordsIn(request))),
  )
  function shapeOf(text: string): string {
    const words = wordsIn(text).filter((word) => vocabularies.every((each) => each.has(word)))
    return `${hasInput(text)} ${[...new Set(words)]}`
  }
  return { hasInput, shapeOf }
}

const isAfterWork = ({ workEndMs }: ObservedRun, { atMs }: ProxyExchange) =>
  atMs > workEndMs + AFTERMATH_MS

/** The longest pause between the requests of an application without work, or 0 if it sends none. */
function pollMsOf(run: ObservedRun): number {
  const idle = run.exchanges.filter((each) => isAfterWork(run, each) && each.response)
  return Math.max(
    0,
    ...idle.map(({ atMs }, index) => atMs - (idle[index - 1]?.atMs ?? run.workEndMs)),
  )
}

export function learnSorts(first: ObservedRun, second: ObservedRun) {
  const { hasInput, shapeOf } = shaping(first, second)
  const isBeforeWork = ({ followsInput }: ProxyExchange) => first.hasInput && !followsInput
  const withoutWork = [first, second].flatMap((run) =>
    run.exchanges.filter((each) => isBeforeWork(each) || isAfterWork(run, each)),
  )
  const bytesOf = ({ proxy, previous, request }: ProxyExchange) =>
    `${proxy} ${shapeOf(previous)} ${request}`
  const routine = new Set(
    withoutWork.filter(({ request }) => request.length < BYTES_KEPT).map(bytesOf),
  )
  const ownSortOf = (exchange: ProxyExchange) =>
    isBeforeWork(exchange) || routine.has(bytesOf(exchange))
      ? undefined
      : `${exchange.proxy} ${shapeOf(exchange.request)}`
  const workIn = (run: ObservedRun) => run.exchanges.filter((each) => !isAfterWork(run, each))
  const ownSortsIn = (run: ObservedRun) => new Set(workIn(run).map(ownSortOf))
  const inBoth = ownSortsIn(first).intersection(ownSortsIn(second))
  /** The words of a batch depend on the records that it happens to get. So all other shapes count as one sort. */
  function sortOf(exchange: ProxyExchange): string | undefined {
    const own = ownSortOf(exchange)
    if (own === undefined || inBoth.has(own)) return own
    const { proxy, request } = exchange
    // The rest of the request may still give it a sort of its own.
    if (request.length < BYTES_KEPT && isUnfinishedHttp(request)) return undefined
    return `${proxy} ${hasInput(request)} (any other)`
  }
  const inFirst = Map.groupBy(workIn(first), sortOf)
  const inSecond = Map.groupBy(workIn(second), sortOf)
  const sorts = [...inSecond].flatMap(([sort, all]) => {
    const [one] = all
    // A request that one run did not need, such as the login of a further connection, may not come again.
    const count = Math.min(all.length, inFirst.get(sort)?.length ?? 0)
    if (sort === undefined || one === undefined || count === 0) return []
    return {
      api: 'Proxy' as const,
      sort,
      count,
      proxy: one.proxy,
      hasInput: hasInput(one.request),
      hasResponse: all.some(({ response }) => response !== ''),
      isPostgres: one.isPostgres === true,
      isRejectable: all.some((each) => each.isRejectable),
    }
  })
  // Sort, so that a replay gets the same numbers whichever program was faster. Likely findings come first.
  sorts.sort((a, b) => Number(b.hasInput) - Number(a.hasInput) || (a.sort < b.sort ? -1 : 1))
  const series = [...Map.groupBy(sorts, ({ proxy }) => proxy)].flatMap(([proxy, all]) =>
    all.map((each, index) => ({ ...each, name: `${proxy}/${index + 1}` })),
  )
  const names = new Map<string | undefined, string>(series.map(({ sort, name }) => [sort, name]))
  const polls = new Set(withoutWork.map(({ request }) => shapeOf(request)))
  const readBack = second.exchanges.filter(
    ({ request, response }) => hasInput(response) && polls.has(shapeOf(request)),
  )
  return {
    series,
    /** How many sorts came in only one of the runs. */
    irregularSorts: [...inFirst.keys(), ...inSecond.keys()].filter(
      (sort) => sort && !names.has(sort),
    ).length,
    seriesOf: (exchange: ProxyExchange) => names.get(sortOf(exchange)),
    pollMs: pollMsOf(first),
    /** The programs that find their work by polling a database, as the relay of an outbox does. */
    relays: new Set(readBack.map(({ by }) => by)),
  }
}
