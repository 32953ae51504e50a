/** Runs a search slice by slice, and adds the records that arrive later. */
import { signal } from '@preact/signals'
import { useEffect, useMemo } from 'preact/hooks'
import {
  filtersFor,
  type ListedRecord,
  type RecordPosition,
  type RecordSearch,
  type Remainder,
  type SearchInput,
  type SearchSlice,
} from '../../../../model/records.ts'
import { call } from '../../../data/source.ts'

const PAGE = 100
/** A search stops after this much work, until the user continues it. */
const BUDGET = { ms: 15_000, bytes: 256_000_000 }
/** The tail waits longer after more work, so that it takes a few percent of a core on any topic. */
const WAIT_MS = { least: 500, eachPartition: 2, eachFetch: 40, restart: 1_500 }
/** The tail restarts from the newest page when its list is this long. */
const TAILED_MAX = 2_000
const WATCHED_TRANSACTIONS = 5

type Results = {
  records: ListedRecord[]
  /** Undefined until the first slice has arrived. */
  rest: Remainder[] | undefined
  ends: RecordPosition[]
  offsets: number
  offsetsLeft: number
  bytes: number
  warnings: string[]
}

type Phase = 'searching' | 'resting' | 'spent' | 'cancelled'

const none: Results = {
  records: [],
  rest: undefined,
  ends: [],
  offsets: 0,
  offsetsLeft: 0,
  bytes: 0,
  warnings: [],
}

const continued = (last: Results, slice: SearchSlice<ListedRecord>): Results => ({
  records: [...last.records, ...slice.found],
  rest: slice.rest,
  ends: last.rest ? last.ends : slice.ends,
  offsets: last.rest ? last.offsets : slice.offsetsBefore,
  offsetsLeft: slice.offsetsLeft,
  bytes: last.bytes + slice.bytes,
  warnings: [...new Set([...last.warnings, ...slice.warnings])].slice(0, 10),
})

/** A partition without a leader keeps its old end, so that its records do not come twice. */
const prepended = (last: Results, fresh: Results): Results => ({
  ...last,
  records: [...fresh.records, ...last.records],
  ends: [...new Map([...last.ends, ...fresh.ends].map((end) => [end.partition, end])).values()],
  offsets: last.offsets + fresh.offsets,
  bytes: last.bytes + fresh.bytes,
})

/** Searches until a page is full. @returns whether the budget ended it before that */
async function searchPage(
  input: Omit<SearchInput, 'limit'>,
  abort: AbortSignal,
  onSlice: (slice: SearchSlice<ListedRecord>) => void,
): Promise<boolean> {
  const used = { records: 0, ms: 0, bytes: 0 }
  for (let { rest } = input; used.ms < BUDGET.ms && used.bytes < BUDGET.bytes;) {
    const slice = await call('searchRecords', { ...input, rest, limit: PAGE - used.records }, abort)
    abort.throwIfAborted()
    onSlice(slice)
    rest = slice.rest
    used.records += slice.found.length
    used.ms += slice.ms
    used.bytes += slice.bytes
    if (rest.length === 0 || used.records >= PAGE) return false
  }
  return true
}

/** Whether the transaction of a listed record has ended. */
async function hasEnded(search: RecordSearch, last: Results, abort: AbortSignal): Promise<boolean> {
  const open = last.records.filter(({ outcome }) => outcome === 'open')
  const oldest = new Map(open.map((record) => [`${record.partition} ${record.producerId}`, record]))
  for (const record of [...oldest.values()].slice(-WATCHED_TRANSACTIONS)) {
    const filters = filtersFor(record)
    const { found } = await call('searchRecords', { ...search, filters, limit: 1 }, abort)
    if (found[0]?.outcome !== 'open') return true
  }
  return false
}

async function newsSince(search: RecordSearch, last: Results, abort: AbortSignal) {
  let fresh = none
  await searchPage({ ...search, after: last.ends }, abort, (slice) => {
    fresh = continued(fresh, slice)
  })
  const before = new Map(last.ends.map(({ partition, offset }) => [partition, offset]))
  const growths = fresh.ends.map(({ partition, offset }) => offset - (before.get(partition) ?? 0))
  const isNewTopic = growths.some((growth) => growth < 0)
  const isTooLong = fresh.records.length > 0 && last.records.length > TAILED_MAX
  const isOutdated =
    fresh.offsetsLeft > 0 || isNewTopic || isTooLong || (await hasEnded(search, last, abort))
  return { fresh, isOutdated, grown: growths.filter((growth) => growth > 0).length }
}

function createSearch(search: RecordSearch) {
  const results = signal(none)
  const phase = signal<Phase>('searching')
  const error = signal<Error | undefined>(undefined)
  let running = new AbortController()

  /** The old records stay until the first slice replaces them. */
  async function run(from: Results): Promise<void> {
    running.abort()
    running = new AbortController()
    const abort = running.signal
    phase.value = 'searching'
    let last = from
    try {
      const isSpent = await searchPage({ ...search, rest: from.rest }, abort, (slice) => {
        last = continued(last, slice)
        results.value = last
        error.value = undefined
      })
      phase.value = isSpent ? 'spent' : 'resting'
    } catch (why) {
      if (abort.aborted) return
      error.value = why as Error
      phase.value = 'cancelled'
    }
  }

  /**
   * If more than a page of records has arrived, the search restarts, so that the list has no gap.
   * @returns the additional time to wait
   */
  async function poll(abort: AbortSignal): Promise<number> {
    const last = results.value
    if (phase.value === 'searching' || last.rest === undefined) return 0
    const { fresh, isOutdated, grown } = await newsSince(search, last, abort)
    if (results.value !== last || phase.peek() === 'searching') return 0
    const { length } = fresh.ends
    const waitMs = length * WAIT_MS.eachPartition + grown * WAIT_MS.eachFetch
    if (isOutdated) {
      await run(none)
      return waitMs + WAIT_MS.restart + length * WAIT_MS.eachFetch
    }
    results.value = prepended(last, fresh)
    error.value = undefined
    return waitMs
  }

  return {
    results,
    phase,
    error,
    poll,
    restart: () => void run(none),
    more: () => void run(results.value),
    cancel(): void {
      running.abort()
      phase.value = 'cancelled'
    },
  }
}

export type Searching = ReturnType<typeof createSearch>

async function tail(searching: Searching, abort: AbortSignal): Promise<void> {
  for (let waitMs = 0; !abort.aborted;) {
    await new Promise((resolve) => setTimeout(resolve, WAIT_MS.least + waitMs))
    if (document.hidden || abort.aborted) continue
    waitMs = await searching.poll(abort).catch((why: Error) => {
      if (!abort.aborted) searching.error.value = why
      return WAIT_MS.restart
    })
  }
}

export function useSearch(search: RecordSearch, isTailing: boolean): Searching {
  const searching = useMemo(() => createSearch(search), [JSON.stringify(search)])
  useEffect(() => {
    searching.restart()
    return searching.cancel
  }, [searching])
  useEffect(() => {
    const left = new AbortController()
    if (isTailing) void tail(searching, left.signal)
    return () => left.abort()
  }, [searching, isTailing])
  return searching
}
