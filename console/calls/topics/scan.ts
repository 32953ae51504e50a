/** Searches the next piece of one partition, forwards or backwards. */

import { headersByName } from '../../../runtime/client/content.ts'
import type { Decoders } from '../../../runtime/client/filter/decoders.ts'
import { AUTOMATIC } from '../../../runtime/client/filter/decoders.ts'
import type { RecordTest, Searched } from '../../../runtime/client/filter/record-test.ts'
import { offsetsOf } from '../../../runtime/client/offsets.ts'
import {
  type DecodedParts,
  looksEncoded,
  type RecordPart,
  type RecordParts,
} from '../../../runtime/client/wire-format.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { baseOffset, batchSize, isControl, lastOffset } from '../../../transport/records/batch.ts'
import type { RecordEntry } from '../../../transport/records/entry.ts'
import { batchRecords } from '../../../transport/records/records.ts'
import type { TimeSlices } from '../../../util/slices.ts'
import type { BySchema, Remainder, SearchInput, TxnOutcome } from '../../model/records.ts'
import {
  FETCH_BYTES,
  type FetchedBatches,
  fetchAt,
  outcomesOf,
  type TopicSource,
} from './fetching.ts'
import { decodedOf } from './internal.ts'

export type MatchedRecord = Searched & {
  bySchema: BySchema & { decoded?: DecodedParts }
  /** The number of partitions of its topic. */
  partitionCount: number
  partition: number
  outcome: TxnOutcome | null
  batch: Buffer
}

/** A partition during a slice. Its `matches` are no longer within `from` and `to`. */
export type PartitionScan = Remainder & { matches: MatchedRecord[] }

export type Scan = {
  source: TopicSource
  search: SearchInput
  test: RecordTest
  /** Undefined without a Schema Registry. */
  decode: ((record: RecordParts, decoders: Decoders) => Promise<BySchema>) | undefined
  slices: TimeSlices
  /** The fetched bytes, or the decompressed and decoded bytes if those are more. */
  bytes: number
  /** The bytes that were handled since the clock was read. */
  untimedBytes: number
  isSpent(): boolean
  warn(warning: string): void
}

const UNPACKED_MIB_MAX = 16
const GROWTH_MAX = 8
/** Reading the clock takes longer than testing a small record, so it is read after this many bytes. */
const BYTES_PER_LOOK = 4_096
const RECORD_OVERHEAD_BYTES = 32

function sizeOf({ key, value, headers }: RecordEntry): number {
  let size = (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) size += header.key.length + (header.value?.length ?? 0)
  return size
}

/** @returns whether it is time to read the clock */
function isDue(scan: Scan, entry: RecordEntry): boolean {
  scan.untimedBytes += RECORD_OVERHEAD_BYTES + sizeOf(entry)
  if (scan.untimedBytes < BYTES_PER_LOOK) return false
  scan.untimedBytes = 0
  return true
}

/** Kafka reads only forwards, so a search from the end steps back by a guessed number of offsets. */
const startOf = ({ from, to, step }: PartitionScan, { order, limit }: SearchInput): number =>
  order === 'oldest' ? from : Math.max(from, to - (step ?? limit))

/** @returns undefined if retention has deleted the offset meanwhile; the scan then starts later */
export async function fetchNext({ source, search }: Scan, scanned: PartitionScan) {
  const start = startOf(scanned, search)
  try {
    return await fetchAt(source, scanned.partition, start)
  } catch (why) {
    if (!(why instanceof KafkaError && why.code === 'OFFSET_OUT_OF_RANGE')) throw why
    const begins = await offsetsOf(source.client, source.topic, { at: 'earliest' })
    const begin = begins.get(scanned.partition) ?? 0
    if (begin <= start) throw why
    scanned.from = begin
    return undefined
  }
}

/** The records of a batch that are still to be read, in the order of the search. */
async function entriesOf(
  scan: Scan,
  scanned: PartitionScan,
  batch: Buffer,
): Promise<RecordEntry[]> {
  const entries: RecordEntry[] = []
  let unpacked = 0
  try {
    for (const entry of batchRecords(batch, 0, UNPACKED_MIB_MAX * 1024 * 1024)) {
      if (entry.offset >= scanned.from && entry.offset < scanned.to) entries.push(entry)
      unpacked += sizeOf(entry)
      if (isDue(scan, entry) && scan.slices.isOver()) await scan.slices.next()
    }
  } catch (why) {
    if (!(why instanceof KafkaError)) throw why
    scan.warn(
      `The batch up to offset ${lastOffset(batch, 0)} of partition ${scanned.partition} was skipped: ` +
        `it is damaged, or larger than ${UNPACKED_MIB_MAX} MiB when decompressed. Try samsa consume.`,
    )
  }
  scan.bytes += Math.max(0, unpacked - batch.length)
  return scan.search.order === 'oldest' ? entries : entries.reverse()
}

/** @returns undefined, synchronously, unless a key or value needs decoding by a schema */
function decodeBySchema(scan: Scan, entry: RecordEntry, decoders: Decoders) {
  if (scan.decode === undefined) return undefined
  if (entry.headers.length === 0 && entry.key?.[0] !== 0 && entry.value?.[0] !== 0) return undefined
  const asked = (part: RecordPart) =>
    decoders[part] === 'auto' || decoders[part] === 'schema' ? entry[part] : null
  const parts = { key: asked('key'), value: asked('value'), headers: headersByName(entry.headers) }
  if (!looksEncoded(parts)) return undefined
  return scan.decode(parts, decoders).then((found) => {
    const characters = (found.key?.json?.length ?? 0) + (found.value?.json?.length ?? 0)
    scan.bytes += Math.max(0, characters - (parts.key?.length ?? 0) - (parts.value?.length ?? 0))
    return found
  })
}

/** Explains why a key or value has no schema although its decoder requires one. */
function withProblems(scan: Scan, found: BySchema, { key, value }: Decoders): BySchema {
  if (key !== 'schema' && value !== 'schema') return found
  const problem = scan.decode ? 'the bytes name no schema' : 'this process has no Schema Registry'
  return {
    ...found,
    key: found.key ?? (key === 'schema' ? { problem } : undefined),
    value: found.value ?? (value === 'schema' ? { problem } : undefined),
  }
}

/** @returns whether all fetched records were searched */
async function scanBatches(
  scan: Scan,
  scanned: PartitionScan,
  fetched: FetchedBatches,
): Promise<boolean> {
  const { topic, order, limit, showsMarkers, hidesAborted } = scan.search
  const { bytes, partition } = fetched
  const partitionCount = scan.source.leaders.size
  const isForwards = order === 'oldest'
  const hasPattern = scan.search.filters.some(({ operator }) => operator === 'matches')
  const outcomeAt = outcomesOf(scan.source, fetched)
  for (const at of isForwards ? fetched.positions : fetched.positions.toReversed()) {
    if (baseOffset(bytes, at) >= scanned.to) continue
    const batch = bytes.subarray(at, at + batchSize(bytes, at))
    const isMarker = isControl(batch, 0)
    if (isMarker && !showsMarkers) continue
    let outcome: TxnOutcome | null | undefined
    for (const entry of await entriesOf(scan, scanned, batch)) {
      const decoded = decodedOf(topic, entry, isMarker)
      const decoders = (decoded === null && scan.search.decoders) || AUTOMATIC
      const decoding = decoded === null ? decodeBySchema(scan, entry, decoders) : undefined
      const bySchema = withProblems(scan, decoding ? await decoding : {}, decoders)
      const { offset, timestamp, key, value, headers } = entry
      const searched = { offset, timestamp, key, value, headers, decoded, bySchema, decoders }
      if (scan.test(searched)) {
        if (outcome === undefined) outcome = await outcomeAt(at)
        const isHidden = hidesAborted && outcome === 'aborted' && !isMarker
        const place = { partition, partitionCount, outcome, batch }
        if (!isHidden) scanned.matches.push(Object.assign(searched, place))
      }
      if (isForwards) scanned.from = entry.offset + 1
      else scanned.to = entry.offset
      scanned.timestamp = entry.timestamp
      if (scanned.matches.length >= limit) return false
      // Patterns and schemas can take long for a small record.
      if (!hasPattern && decoding === undefined && !isDue(scan, entry)) continue
      if (scan.isSpent()) return false
      if (scan.slices.isOver()) await scan.slices.next()
    }
    // A batch without readable records has taken time, too.
    if (isForwards) scanned.from = Math.max(scanned.from, lastOffset(batch, 0) + 1)
    else if (baseOffset(batch, 0) >= 0) scanned.to = Math.min(scanned.to, baseOffset(batch, 0))
    if (scan.isSpent()) return false
    if (scan.slices.isOver()) await scan.slices.next()
  }
  return true
}

/** Collects the matches among the fetched records, and moves the scan past them. */
export async function scanFetched(
  scan: Scan,
  scanned: PartitionScan,
  fetched: FetchedBatches,
): Promise<void> {
  const { bytes, positions, reached } = fetched
  scan.bytes += bytes.length
  if (scan.search.order === 'oldest') {
    if (await scanBatches(scan, scanned, fetched)) scanned.from = reached
    return
  }
  const { to } = scanned
  const start = startOf(scanned, scan.search)
  if (reached < to) {
    scanned.step = Math.min(to - reached, Math.ceil((to - start) / 2))
  } else if (await scanBatches(scan, scanned, fetched)) {
    scanned.to = Math.min(scanned.to, start)
    const usedBytes = positions.find((at) => baseOffset(bytes, at) >= to) ?? bytes.length
    const growth = Math.min(GROWTH_MAX, (0.8 * FETCH_BYTES) / usedBytes)
    scanned.step = Math.min(to, Math.ceil((to - scanned.to) * growth))
  }
}
