/**
 * Classifies proxied requests, so that a fault can find the same request in another run. A plain count
 * would not work, because pools and polls send a different number each time.
 *
 * Requests are of one kind if they have the same words, apart from input values. A request without an input
 * value, such as COMMIT, must also follow the same request.
 */
import { fieldsIn } from '../output/expectations.ts'
import type { OutputItem } from '../output/items.ts'
import type { ProxyExchange } from '../run/exchanges.ts'

export type ObservedRun = {
  exchanges: readonly ProxyExchange[]
  /** The input, and the output of each topic. */
  items: readonly (readonly OutputItem[])[]
  /** The application had no work before and after these times. */
  workMs: { from: number; until: number }
}

/** A routine request also comes while the application has no work. */
type Sort = { count: number; isRoutine: boolean; hasInput: boolean; followsInput: boolean }

const VALUES_MAX = 500
/**
 * The classes of request kinds, in the order in which they get faults. A pass requires a kind if it
 * is among the first `requiredAmong` of its proxy. The last two classes are a last resort.
 */
const classes: { fits(sort: Sort): boolean; requiredAmong: number; isLastResort?: true }[] = [
  { fits: (sort) => !sort.isRoutine && sort.hasInput && sort.count > 1, requiredAmong: 30 },
  { fits: (sort) => !sort.isRoutine && (sort.hasInput || sort.followsInput), requiredAmong: 30 },
  { fits: (sort) => !sort.isRoutine && sort.count > 2, requiredAmong: 6 },
  { fits: (sort) => !sort.isRoutine, requiredAmong: 6, isLastResort: true },
  { fits: () => true, requiredAmong: 6, isLastResort: true },
]
const SORTS_MAX = 100
/** Encrypted requests of one kind differ by a few bytes. */
const LENGTH_STEP = 32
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

function sorting(first: ObservedRun, second: ObservedRun) {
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
    return `${hasInput(text)} ${[...new Set(words)].join() || Math.round(text.length / LENGTH_STEP)}`
  }
  const sortOf = ({ proxy, request, previous }: ProxyExchange) =>
    `${proxy} ${shapeOf(request)} ${hasInput(request) ? '' : shapeOf(previous)}`
  return { hasInput, shapeOf, sortOf }
}

/** The longest pause between the requests of an application without work, or 0 if it sends none. */
function pollMsOf({ exchanges, workMs }: ObservedRun): number {
  const idle = exchanges.filter(
    ({ atMs, response }) => atMs > workMs.until + AFTERMATH_MS && response,
  )
  return Math.max(
    0,
    ...idle.map(({ atMs }, index) => atMs - (idle[index - 1]?.atMs ?? workMs.until)),
  )
}

export function learnSorts(first: ObservedRun, second: ObservedRun) {
  const { hasInput, shapeOf, sortOf } = sorting(first, second)
  const withoutWork = [first, second].flatMap(({ exchanges, workMs: { from, until } }) =>
    exchanges.filter(({ atMs }) => atMs < from || atMs > until + AFTERMATH_MS),
  )
  const routine = new Set(withoutWork.map(sortOf))
  const polls = new Set(withoutWork.map(({ request }) => shapeOf(request)))
  const inFirst = Map.groupBy(first.exchanges, sortOf)
  const sorts = [...Map.groupBy(second.exchanges, sortOf)].flatMap(([sort, all]) => {
    const count = Math.min(all.length, inFirst.get(sort)?.length ?? 0)
    // Skip goodbye messages. They get no response, so a fault there has no effect.
    const one = all.find(({ response }) => response !== '')
    if (one === undefined || count === 0) return []
    const seen = {
      count,
      isRoutine: routine.has(sort),
      hasInput: hasInput(one.request),
      followsInput: hasInput(one.previous),
    }
    const rank = classes.findIndex(({ fits }) => fits(seen))
    return {
      sort,
      count,
      rank,
      proxy: one.proxy,
      isRejectable: all.some((each) => each.isRejectable),
      hasInput: seen.hasInput,
    }
  })
  // Sort, so that a replay gets the same numbers whichever program was faster.
  sorts.sort((a, b) => a.rank - b.rank || (a.sort < b.sort ? -1 : 1))
  const series = [...Map.groupBy(sorts, ({ proxy }) => proxy)].flatMap(([proxy, all]) =>
    all.slice(0, SORTS_MAX).flatMap(({ sort, count, rank, isRejectable, hasInput }, index) => {
      const { requiredAmong = 0, isLastResort } = classes[rank] ?? {}
      const isLikely = !isLastResort || rank === all[0]?.rank
      const name = `${proxy}/${index + 1}`
      return isLikely
        ? {
            api: 'Proxy' as const,
            name,
            sort,
            count,
            isRejectable,
            hasInput,
            isOptional: index >= requiredAmong,
          }
        : []
    }),
  )
  const names = new Map(series.map(({ sort, name }) => [sort, name]))
  const readBack = second.exchanges.filter(
    ({ request, response }) => hasInput(response) && polls.has(shapeOf(request)),
  )
  return {
    series,
    sortCount: sorts.length,
    seriesOf: (exchange: ProxyExchange) => names.get(sortOf(exchange)),
    pollMs: pollMsOf(first),
    /** The programs that find their work by polling a database, as the relay of an outbox does. */
    relays: new Set(readBack.map(({ by }) => by)),
  }
}
