/** Reads the records of a topic: all that it has now, or also those that come later. */
import type { RecordEntry } from '../../transport/records/entry.ts'
import { UserError } from '../../util/user-error.ts'
import type { Client } from './client.ts'
import { headersByName, orderUnlessKept, type ReceivedHeaders } from './content.ts'
import { type Reading, readChunks } from './fetcher.ts'
import { offsetsOfLast } from './last-records.ts'
import { type Leaders, leadersOf } from './leaders.ts'
import { type Isolation, offsetsOf } from './offsets.ts'
import type { Uncommitted, VisibleRecord } from './visible-records.ts'
import type { DecodedParts, RecordPart } from './wire-format.ts'

export type ReceivedRecord = {
  partition: number
  offset: number
  /** Milliseconds since 1970. */
  timestamp: number
  key: Buffer | null
  /** Null: a tombstone. */
  value: Buffer | null
  /** A header that occurs several times is a list. */
  headers: ReceivedHeaders
  /** The name of each header in order, if `headers` has them in another order than the record. */
  headerOrder?: string[]
  /** The value as text; '' for a tombstone. */
  text(): string
  /** The value, parsed as JSON. If it names a schema of the cluster's registry, it is decoded by that. */
  json<T = unknown>(): T
  /** The key as text; '' if there is none. */
  keyText(): string
  /** The key, in the way of `json()`. */
  keyJson<T = unknown>(): T
  /** The last header of this name as text; '' if its value is null. */
  header(name: string): string | undefined
  /** All headers in the way of `header()`. */
  textHeaders(): Record<string, string>
  /** If key or value is in Confluent's wire format: its schema, and its content or why it has none. */
  readonly decoded?: DecodedParts
  /** Present if its transaction is aborted or still open. */
  readonly transaction?: Uncommitted
}

/**
 * Where to begin: at the first record, at the end, at an offset, at a time, or so many records
 * before the end (negative).
 */
export type From = 'earliest' | 'latest' | number | Date

export type ReadRecordsOptions = {
  /** One partition, or several. Absent: all. */
  partition?: number | readonly number[] | undefined
  /** @default 'earliest' */
  from?: From | undefined
  /** Where to stop, exclusive. @default 'latest' */
  to?: From | undefined
  /** `read_committed` hides records of transactions that are open or aborted. @default 'read_uncommitted' */
  isolation?: Isolation | undefined
}

export type StreamOptions = ReadRecordsOptions & {
  /** Waits for new records, and never ends. @default false */
  follow?: boolean
  /** Ends soon after this has become true. */
  isStopped?: (() => boolean) | undefined
} & Pick<Reading, 'marksUncommitted' | 'partitionBytes'>

function jsonIn(record: ReceivedRecord, part: RecordPart) {
  const decoded = record.decoded?.[part]
  if (decoded !== undefined && decoded.error === undefined) return decoded.json
  try {
    return JSON.parse(record[part]?.toString() ?? '')
  } catch (cause) {
    if (decoded === undefined) throw cause
    throw new UserError(`the ${part} at offset ${record.offset}: ${decoded.error}`, { cause })
  }
}

const lastText = (values: ReceivedHeaders[string]): string =>
  [values].flat().at(-1)?.toString() ?? ''

type Methods = 'text' | 'json' | 'keyText' | 'keyJson' | 'header' | 'textHeaders'

/** All records share their methods as a prototype. */
const methods: Pick<ReceivedRecord, Methods> & ThisType<ReceivedRecord> = {
  text() {
    return this.value?.toString() ?? ''
  },
  json() {
    return jsonIn(this, 'value')
  },
  keyText() {
    return this.key?.toString() ?? ''
  },
  keyJson() {
    return jsonIn(this, 'key')
  },
  header(name) {
    return Object.hasOwn(this.headers, name) ? lastText(this.headers[name] ?? null) : undefined
  },
  textHeaders() {
    return Object.fromEntries(
      Object.entries(this.headers).map(([name, values]) => [name, lastText(values)]),
    )
  },
}

type Plain = Pick<ReceivedRecord, 'offset' | 'timestamp' | 'key' | 'value'>

/** A literal with `__proto__` would take several times as long. */
function withMethods(partition: number, plain: Plain, headers: ReceivedHeaders) {
  const record: { -readonly [Name in keyof ReceivedRecord]: ReceivedRecord[Name] } =
    Object.create(methods)
  record.partition = partition
  record.offset = plain.offset
  record.timestamp = plain.timestamp
  record.key = plain.key
  record.value = plain.value
  record.headers = headers
  return record
}

export function received(partition: number, entry: VisibleRecord): ReceivedRecord {
  const headers = headersByName(entry.headers)
  const record = withMethods(partition, entry, headers)
  // It is not enumerable, like `decoded`.
  if (entry.transaction) Object.defineProperty(record, 'transaction', { value: entry.transaction })
  const headerOrder = mayChangeOrder(entry, headers) && orderUnlessKept(namesOf(entry), headers)
  if (headerOrder) record.headerOrder = headerOrder
  return record
}

/** A copy for printing, whose `decoded` is enumerable. */
export function withDecoded(record: ReceivedRecord, decoded: DecodedParts): ReceivedRecord {
  const copy = withMethods(record.partition, record, record.headers)
  copy.headerOrder = record.headerOrder
  copy.transaction = record.transaction
  copy.decoded = decoded
  return copy
}

const namesOf = ({ headers }: RecordEntry): string[] => headers.map(({ key }) => key)

/** A quick check, because it runs for each record that is read. */
function mayChangeOrder({ headers }: RecordEntry, byName: ReceivedHeaders): boolean {
  if (headers.length < 2) return false
  const names = Object.keys(byName)
  return headers.some(({ key }, at) => key !== names[at])
}

export type ReadRange = {
  /** The start offset in each chosen partition. */
  positions: Map<number, number>
  /** The end of each partition now, or the offset of `to`. */
  ends: Map<number, number>
  leaders: Leaders
}

/** @throws UserError for a partition that does not exist */
function chosenOf(
  topic: string,
  partition: ReadRecordsOptions['partition'],
  leaders: Leaders,
): number[] {
  const chosen = partition === undefined ? [...leaders.keys()] : [partition].flat()
  const strange = chosen.find((each) => !leaders.has(each))
  if (strange !== undefined) {
    throw new UserError(`${topic} has partitions 0 to ${leaders.size - 1}, not ${strange}`)
  }
  return chosen.sort((a, b) => a - b)
}

/** Resolves `from` and `to`. Offsets outside the log are clamped to its start or end. */
export async function rangeOf(
  client: Client,
  topic: string,
  {
    partition,
    from = 'earliest',
    to = 'latest',
    isolation = 'read_uncommitted',
  }: ReadRecordsOptions,
): Promise<ReadRange> {
  const leaders = await leadersOf(client, topic)
  const chosen = chosenOf(topic, partition, leaders)
  const [begins, ends] = await Promise.all([
    offsetsOf(client, topic, { at: 'earliest', partitions: chosen }),
    offsetsOf(client, topic, { at: 'latest', isolation, partitions: chosen }),
  ])
  async function offsetsAt(place: From): Promise<Map<number, number>> {
    if (typeof place === 'string') return place === 'earliest' ? begins : ends
    if (place instanceof Date)
      return offsetsOf(client, topic, { at: place.getTime(), partitions: chosen })
    if (place >= 0)
      return new Map(chosen.map((each) => [each, Math.max(place, begins.get(each) ?? 0)]))
    return offsetsOfLast(client, { topic, begins, ends, leaders, isolation }, -place)
  }
  /** A time after the last record has the offset -1. */
  const upToEnd = (offsets: Map<number, number>) =>
    new Map(
      chosen.map((each) => {
        const [offset = -1, end = 0] = [offsets.get(each), ends.get(each)]
        return [each, offset < 0 ? end : Math.min(offset, end)]
      }),
    )
  return { positions: upToEnd(await offsetsAt(from)), ends: upToEnd(await offsetsAt(to)), leaders }
}

/** Pieces of the topic as they arrive: those that it has now, or also those that come later. */
export async function* arrivals(
  client: Client,
  topic: string,
  { follow = false, ...options }: StreamOptions = {},
): AsyncGenerator<ReceivedRecord[], void> {
  const { isolation = 'read_uncommitted' } = options
  const { positions, ends, leaders } = await rangeOf(client, topic, options)
  const reading = {
    ...options,
    topic,
    positions,
    ends: follow ? undefined : ends,
    leaders,
    isolation,
  }
  const reader = follow ? client.fork() : client
  try {
    for await (const { partition, entries } of readChunks(reader, reading)) {
      yield entries.map((entry) => received(partition, entry))
    }
  } finally {
    if (reader !== client) reader.close()
  }
}

export async function* streamRecords(
  client: Client,
  topic: string,
  options: StreamOptions = {},
): AsyncGenerator<ReceivedRecord, void> {
  for await (const some of arrivals(client, topic, options)) yield* some
}

/**
 * All records that the topic has at the time of the call: one partition after the other, each in
 * the order of its offsets.
 *
 * @throws KafkaError UNKNOWN_TOPIC_OR_PARTITION if there is no such topic
 */
export async function readAllRecords(
  client: Client,
  topic: string,
  options: ReadRecordsOptions = {},
): Promise<ReceivedRecord[]> {
  const found: ReceivedRecord[] = []
  for await (const some of arrivals(client, topic, { ...options, marksUncommitted: true })) {
    for (const record of some) found.push(record)
  }
  // The records of each partition are in order, and stay so.
  return found.sort((a, b) => a.partition - b.partition)
}
