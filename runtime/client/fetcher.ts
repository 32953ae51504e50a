/** Reads the partitions of a topic from their leaders, all at the same time. */

import { Fetch } from '../../transport/messages/01-fetch.ts'
import type { Response } from '../../transport/protocol/api.ts'
import { isRetriable, KafkaError } from '../../transport/protocol/errors.ts'
import { batches, isTransactional, nextOffset } from '../../transport/records/batch.ts'
import { sleep } from '../../util/timers.ts'
import type { Client } from './client.ts'
import { kafkaErrorOf, noLeaderError } from './failures.ts'
import { type Leaders, leadersOf } from './leaders.ts'
import { type Isolation, isolationLevels, offsetsOf } from './offsets.ts'
import {
  type VisibleBatch,
  type VisibleRecord,
  visibleBatches,
  visibleRecords,
} from './visible-records.ts'

/** Records of one partition, in offset order. A reader that has them continues at `next`. */
export type RecordChunk = { partition: number; entries: VisibleRecord[]; next: number }

/** Batches of one partition, as fetched. Only their records from `from` up to `next` count. */
export type BatchChunk = {
  partition: number
  bytes: Buffer
  found: VisibleBatch[]
  from: number
  next: number
}

export type Reading = {
  topic: string
  /** The next offset to read, by partition. It moves while reading. */
  positions: Map<number, number>
  /** Where to stop, by partition. Absent: never, and new records are waited for. */
  ends?: ReadonlyMap<number, number> | undefined
  isolation: Isolation
  /** With `read_uncommitted`: tells which records are aborted or open. Transactions then cost a second fetch. */
  marksUncommitted?: boolean | undefined
  /** As far as they are known already. */
  leaders?: Leaders
  /** How much one fetch gets of a partition, but one batch at least. @default 1 MiB */
  partitionBytes?: number | undefined
  /** Called at least twice a second. */
  isStopped?: (() => boolean) | undefined
}

type FetchResponse = Response<typeof Fetch>['responses'][number]['partitions'][number]
type FetchPosition = { partition: number; offset: number }
type Fetched = {
  node: number
  asked: FetchPosition[]
  responses: FetchResponse[]
  why?: KafkaError
}

/** Later versions name topics by id. */
const FETCH_UP_TO = 12
const MAX_WAIT_MS = 500
/** Kafka's `max.partition.fetch.bytes` and `fetch.max.bytes`. */
const PARTITION_BYTES = 1024 * 1024
const FETCH_BYTES = 50 * 1024 * 1024
const RETRY_MS = 50
/** A chunk of records ends with the batch that reaches one of these. */
const [CHUNK_RECORDS, CHUNK_BYTES] = [2_000, 1024 * 1024]

/** Returns a failure as part of the result, since the caller may have stopped waiting. */
async function fetchFrom(
  client: Client,
  node: number,
  asked: FetchPosition[],
  { topic, isolation, partitionBytes = PARTITION_BYTES }: Reading,
): Promise<Fetched> {
  const [first] = asked
  if (node < 0 && first !== undefined) {
    return { node, asked, responses: [], why: noLeaderError(topic, first.partition) }
  }
  const partitions = asked.map(({ partition, offset }) => ({
    partition,
    fetchOffset: offset,
    partitionMaxBytes: partitionBytes,
  }))
  const body = {
    replicaId: -1,
    maxWaitMs: MAX_WAIT_MS,
    minBytes: 1,
    maxBytes: FETCH_BYTES,
    isolationLevel: isolationLevels[isolation],
    topics: [{ topic, partitions }],
  }
  try {
    const { responses } = await client.request(Fetch, body, { node, upTo: FETCH_UP_TO })
    return { node, asked, responses: responses[0]?.partitions ?? [] }
  } catch (why) {
    if (!(why instanceof KafkaError)) throw why
    return { node, asked, responses: [], why }
  }
}

function hasTransactions({ records }: FetchResponse): boolean {
  if (records) for (const at of batches(records)) if (isTransactional(records, at)) return true
  return false
}

/** Brokers list aborted transactions only for `read_committed`, so such partitions are fetched again. */
async function fetchWithOutcomes(
  client: Client,
  node: number,
  asked: FetchPosition[],
  reading: Reading,
): Promise<Fetched> {
  const fetched = await fetchFrom(client, node, asked, reading)
  if (!reading.marksUncommitted || reading.isolation === 'read_committed') return fetched
  const responses = new Map(fetched.responses.map((each) => [each.partitionIndex, each]))
  const decided = asked.filter(({ partition, offset }) => {
    const response = responses.get(partition)
    return response && offset < response.lastStableOffset && hasTransactions(response)
  })
  if (decided.length === 0) return fetched
  for (const { partition } of decided) responses.delete(partition)
  const again = await fetchFrom(client, node, decided, { ...reading, isolation: 'read_committed' })
  return { ...again, asked, responses: [...responses.values(), ...again.responses] }
}

function unread({ positions, ends }: Reading, leaders: Leaders): Map<number, FetchPosition[]> {
  const left = [...positions].map(([partition, offset]) => ({ partition, offset }))
  const isUnread = ({ partition, offset }: FetchPosition) =>
    ends === undefined || offset < (ends.get(partition) ?? 0)
  return Map.groupBy(left.filter(isUnread), ({ partition }) => leaders.get(partition) ?? -1)
}

/** Decodes a little at a time, because a compressed fetch can hold millions of records. */
export function* recordChunksOf(chunk: BatchChunk): Generator<RecordChunk, void> {
  const { partition, bytes, found, next } = chunk
  let [entries, size]: [VisibleRecord[], number] = [[], 0]
  for (const batch of found) {
    for (const entry of visibleRecords(bytes, batch, chunk)) {
      entries.push(entry)
      size += entry.value?.length ?? 0
    }
    if (batch === found.at(-1) || (entries.length < CHUNK_RECORDS && size < CHUNK_BYTES)) continue
    yield { partition, entries, next: Math.min(next, nextOffset(bytes, batch.at)) }
    ;[entries, size] = [[], 0]
  }
  if (entries.length > 0) yield { partition, entries, next }
}

/** As `readBatches`, with decoded records. */
export async function* readChunks(
  client: Client,
  reading: Reading,
): AsyncGenerator<RecordChunk, void> {
  for await (const chunk of readBatches(client, reading)) yield* recordChunksOf(chunk)
}

/**
 * Yields batches as they arrive, and ends when each partition is read up to its end, or when the
 * reader stops.
 *
 * @throws KafkaError if nothing arrives for `apiTimeoutMs` though there is something to read
 */
export async function* readBatches(
  client: Client,
  reading: Reading,
): AsyncGenerator<BatchChunk, void> {
  const { clock, apiTimeoutMs } = client
  const fetching = new Map<number, Promise<Fetched>>()
  let leaders = reading.leaders ?? (await leadersOf(client, reading.topic))
  let progressAt = clock.monotonic()
  while (!reading.isStopped?.()) {
    const groups = unread(reading, leaders)
    if (groups.size === 0) return
    for (const [node, asked] of groups) {
      if (!fetching.has(node)) fetching.set(node, fetchWithOutcomes(client, node, asked, reading))
    }
    const fetched = await Promise.race(fetching.values())
    fetching.delete(fetched.node)
    const { chunks, hasMoved, failure, outOfRange } = taken(fetched, reading)
    yield* chunks
    // A reader that waits for new records has no timeout.
    const isWaiting = reading.ends === undefined && failure === undefined
    if (hasMoved || isWaiting) progressAt = clock.monotonic()
    const isLate = clock.monotonic() - progressAt > apiTimeoutMs
    if (isLate) throw failure ?? nothingArrived(reading)
    if (failure === undefined) continue
    if (failure.code !== 'OFFSET_OUT_OF_RANGE' && !isRetriable(failure.code)) throw failure
    await sleep(clock, RETRY_MS)
    leaders = await leadersOf(client, reading.topic)
    // A broker that has been replaced may only lack the newest records.
    const lost = outOfRange.filter((partition) => leaders.get(partition) === fetched.node)
    if (lost.length > 0) await restartAtLogStart(client, reading, lost)
  }
}

/**
 * Retention has deleted the records at the position, or the topic was created again. A new log may have grown past the
 * position by now, so a second look at its range would skip records.
 */
async function restartAtLogStart(
  client: Client,
  { topic, positions }: Reading,
  partitions: number[],
) {
  const first = await offsetsOf(client, topic, { at: 'earliest', partitions })
  for (const partition of partitions) positions.set(partition, first.get(partition) ?? 0)
}

const nothingArrived = ({ topic }: Reading) =>
  new KafkaError('REQUEST_TIMED_OUT', `${topic}: its leader sends no records`)

/** Advances the positions past the fetched records. */
function taken({ asked, responses, why }: Fetched, reading: Reading) {
  const { topic, positions, ends } = reading
  const chunks: BatchChunk[] = []
  const outOfRange: number[] = []
  let failure = why
  const byPartition = new Map(responses.map((response) => [response.partitionIndex, response]))
  for (const { partition, offset } of asked) {
    const response = byPartition.get(partition)
    // The partition may have moved to another broker meanwhile, and was read there.
    if (response === undefined || positions.get(partition) !== offset) continue
    if (response.errorCode !== 0) {
      failure = kafkaErrorOf(response.errorCode, `${topic}-${partition} at offset ${offset}`)
      if (failure.code === 'OFFSET_OUT_OF_RANGE') outOfRange.push(partition)
      continue
    }
    const chunk = chunkOf(response, offset, reading)
    if (chunk.next <= offset) continue
    // The records beyond the end are not given out, so a group must not commit them.
    chunk.next = Math.min(chunk.next, ends?.get(partition) ?? chunk.next)
    chunks.push(chunk)
    positions.set(partition, chunk.next)
  }
  return { chunks, hasMoved: chunks.length > 0, failure, outOfRange }
}

function chunkOf(response: FetchResponse, from: number, reading: Reading): BatchChunk {
  const { partitionIndex: partition, lastStableOffset, abortedTransactions } = response
  const bytes = response.records ?? Buffer.alloc(0)
  const { found, next } = visibleBatches(bytes, from, abortedTransactions)
  if (reading.isolation === 'read_committed')
    return { partition, bytes, found: found.filter((each) => !each.transaction), from, next }
  if (reading.marksUncommitted && from >= lastStableOffset)
    for (const batch of found) if (isTransactional(bytes, batch.at)) batch.transaction = 'open'
  return { partition, bytes, found, from, next }
}
