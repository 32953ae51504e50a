/**
 * One slice of a search: merges the partitions by timestamp until it has enough records or its budget is
 * spent. The page holds the state between slices.
 */

import { filterBounds, isChosen, recordTest } from '../../../runtime/client/filter/record-test.ts'
import { listOffsets } from '../../../runtime/client/offsets.ts'
import type { CallContext } from '../../context/call.ts'
import { slicesOfCall } from '../../context/pause.ts'
import type { RecordPosition, Remainder, SearchInput, SearchSlice } from '../../model/records.ts'
import { type TopicMetadata, topicNamed } from './partitions.ts'
import {
  fetchNext,
  type MatchedRecord,
  type PartitionScan,
  type Scan,
  scanFetched,
} from './scan.ts'

const SLICE_MS = 250
const SLICE_BYTES = 8 * 1024 * 1024
const FETCHES_AT_ONCE = 6
const WARNINGS_MAX = 10

/**
 * The offsets that can hold matches. An end time cannot narrow them: timestamps may be out of order.
 */
async function rangesOf({ source: { client }, search, warn }: Scan, topic: TopicMetadata) {
  const { filters, after = [] } = search
  const partitions = topic.partitions.filter((one) => isChosen(filters, one.partitionIndex))
  const chosen = [{ ...topic, partitions }]
  const [offsets, since] = [filterBounds(filters, 'offset'), filterBounds(filters, 'time').min]
  const [begins, ends] = await Promise.all([
    listOffsets(client, chosen, { at: since > 0 ? since : 'earliest' }),
    listOffsets(client, chosen, { at: 'latest' }),
  ])
  const seen = new Map(after.map(({ partition, offset }) => [partition, offset]))
  const ranges = { rest: [] as Remainder[], ends: [] as RecordPosition[] }
  for (const { partitionIndex: partition } of partitions) {
    const begin = begins.offsets.get(search.topic)?.get(partition)
    const end = ends.offsets.get(search.topic)?.get(partition)
    if (begin === undefined || end === undefined) {
      warn(`Partition ${partition} was skipped, because no leader responds for it.`)
      continue
    }
    ranges.ends.push({ partition, offset: end })
    const from = Math.max(begin < 0 ? end : begin, offsets.min, seen.get(partition) ?? 0)
    const to = Math.min(end, offsets.max + 1)
    if (from < to) ranges.rest.push({ partition, from, to })
  }
  return ranges
}

/** Takes matches in search order. A partition is read only when its records may come next. */
async function merge(
  scan: Scan,
  all: PartitionScan[],
  take: (match: MatchedRecord) => boolean,
): Promise<void> {
  const direction = scan.search.order === 'oldest' ? 1 : -1
  const rank = ({ matches, timestamp }: PartitionScan): number => {
    const next = matches[0]?.timestamp ?? timestamp
    return next === undefined ? -Number.MAX_VALUE : next * direction
  }
  let scans = all
  for (let isFirst = true; ;) {
    scans = scans.filter(({ matches, from, to }) => matches.length > 0 || from < to)
    scans.sort((a, b) => rank(a) - rank(b) || a.partition - b.partition)
    if (scans[0] === undefined) return
    const match = scans[0].matches.shift()
    if (match !== undefined) {
      if (!take(match)) return
      if (scan.slices.isOver()) await scan.slices.next()
      continue
    }
    // Each slice makes progress, however slowly the brokers respond.
    if (!isFirst && scan.isSpent()) return
    const empty = scans.filter(({ matches }) => matches.length === 0).slice(0, FETCHES_AT_ONCE)
    const fetched = await Promise.all(empty.map((scanned) => fetchNext(scan, scanned)))
    for (const [index, scanned] of empty.entries()) {
      if (index > 0 && scan.isSpent()) break
      const piece = fetched[index]
      if (piece !== undefined) await scanFetched(scan, scanned, piece)
    }
    isFirst = false
  }
}

/** Matches that were not taken are read again by the next slice. */
function remainderOf(
  { matches: [next], ...scanned }: PartitionScan,
  { order }: SearchInput,
): Remainder {
  if (next === undefined) return scanned
  const edge = order === 'oldest' ? { from: next.offset } : { to: next.offset + 1 }
  return { ...scanned, ...edge, timestamp: next.timestamp }
}

const offsetsIn = (rest: readonly Remainder[]): number =>
  rest.reduce((sum, { from, to }) => sum + to - from, 0)

function decoderOf({ registry, clock }: CallContext, topic: string): Scan['decode'] {
  if (registry === undefined) return undefined
  let loading: Promise<NonNullable<Scan['decode']>> | undefined
  return async (record, decoders) => {
    loading ??= import('./by-schema.ts').then((each) => each.schemaDecoder(registry, clock, topic))
    return (await loading)(record, decoders)
  }
}

export async function searchSlice<Item>(
  context: CallContext,
  search: SearchInput,
  itemOf: (match: MatchedRecord) => Item,
): Promise<SearchSlice<Item>> {
  const { client } = context
  const warnings = new Set<string>()
  const warn = (warning: string) => void (warnings.size < WARNINGS_MAX && warnings.add(warning))
  const test = recordTest(search.filters, warn)
  const topic = await topicNamed(client, search.topic)
  const leaders = new Map(topic.partitions.map((one) => [one.partitionIndex, one.leaderId]))
  const slices = slicesOfCall(context)
  const { clock } = context.client
  const startedAt = clock.monotonic()
  const source = { client, topic: search.topic, leaders }
  // The time counts from the first records, or slow brokers would leave one record for each slice.
  let endMs: number | undefined
  const isSpent = () => {
    endMs ??= clock.monotonic() + SLICE_MS
    return scan.bytes > SLICE_BYTES || clock.monotonic() > endMs
  }
  const decode = decoderOf(context, search.topic)
  const scan: Scan = {
    source,
    search,
    test,
    decode,
    slices,
    bytes: 0,
    untimedBytes: 0,
    isSpent,
    warn,
  }
  const { rest: before, ends } = search.rest
    ? { rest: search.rest, ends: [] }
    : await rangesOf(scan, topic)
  const scans = before.map((remainder): PartitionScan => ({ ...remainder, matches: [] }))
  const found: Item[] = []
  await merge(scan, scans, (match) => found.push(itemOf(match)) < search.limit)
  const rest = scans
    .map((scanned) => remainderOf(scanned, search))
    .filter(({ from, to }) => from < to)
  return {
    found,
    rest,
    ends,
    offsetsBefore: offsetsIn(before),
    offsetsLeft: offsetsIn(rest),
    bytes: scan.bytes,
    ms: clock.monotonic() - startedAt,
    warnings: [...warnings],
  }
}
