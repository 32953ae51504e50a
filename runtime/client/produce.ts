/** Keys choose their partition as in Kafka's Java client. Records without a key go round robin. */

import { Metadata } from '../../transport/messages/03-metadata.ts'
import type { Compression } from '../../transport/records/compression.ts'
import type { NewRecord } from '../../transport/records/records.ts'
import { pushTo } from '../../util/lists.ts'
import { UserError } from '../../util/user-error.ts'
import type { Client } from './client.ts'
import { type Content, contentBytes, type HeadersToSend, headersOf } from './content.ts'
import type { Leaders } from './leaders.ts'
import { partitionForKey } from './murmur2.ts'
import {
  type IndexedRecords,
  leadersToWrite,
  type OnRejected,
  producerStateOf,
  sendInOrder,
  type Written,
} from './sender.ts'
import { zonedTimeOf } from './time.ts'

export type ProducerRecord = {
  key?: Content | undefined
  /** Null writes a tombstone, which deletes the key from a compacted topic. */
  value?: Content | undefined
  headers?: HeadersToSend | undefined
  /** The name of each header in order. Absent: the order of `headers`. */
  headerOrder?: readonly string[] | undefined
  /** Absent: now. */
  timestamp?: number | Date
  /** Absent: the partition of the key. */
  partition?: number | undefined
}

export type SendRecordsOptions = {
  /** For all records that name no partition themselves. Absent: the partition of the key. */
  partition?: number | undefined
  /** How many replicas must have the records: all in sync, only the leader, or nobody. @default 'all' */
  acks?: 'all' | -1 | 0 | 1
  /** @default 'none' */
  compression?: Compression | undefined
  /** After a failure in a partition, later calls of this client fail there too, and so leave no gap. */
  stopsAtFailure?: boolean
  /** From `leadersToWrite`, to spare a lookup. Calls keep their order only if all of them have this, or none. */
  leaders?: Leaders | undefined
  /** Gets the results of a call that fails. The list has gaps where records were not written. */
  onFailure?(written: readonly (Written | undefined)[]): void
}

/** A batch may have `max.message.bytes`, which is 1,048,588 unless it is configured. */
const BATCH_BYTES = 900_000
const RECORD_OVERHEAD_BYTES = 30

type Batch = IndexedRecords & { bytes: number }

export type PlainRecord = NewRecord & Pick<ProducerRecord, 'partition'>

export function recordOf(record: ProducerRecord, now: number): PlainRecord {
  const { key, value, timestamp, partition } = record
  const time = timestamp === undefined ? now : (zonedTimeOf(timestamp) ?? Number(timestamp))
  if (!Number.isSafeInteger(time)) throw new UserError(`timestamp: ${timestamp} is no time`)
  return {
    key: contentBytes(key),
    value: contentBytes(value),
    headers: headersOf(record),
    timestamp: time,
    partition,
  }
}

/** An upper bound for its size in a batch. */
export function sizeOf({ key, value, headers }: NewRecord): number {
  let size = RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  if (headers?.length)
    for (const header of headers) size += header.key.length * 3 + (header.value?.length ?? 0) + 10
  return size
}

/**
 * Writes records to a topic, after those of earlier calls, and creates it if the cluster does so
 * (`auto.create.topics.enable`). Batches are repeated while a leader moves, without writing a record twice.
 *
 * @returns partition and offset of each record, in the order of `records`
 * @throws KafkaError with Kafka's error code; UserError if no broker responds
 */
export async function produce(
  client: Client,
  topic: string,
  records: readonly ProducerRecord[],
  options: SendRecordsOptions = {},
): Promise<Written[]> {
  const now = client.clock.now()
  const plain = records.map((record) => recordOf(record, now))
  return producePlain(client, topic, plain, options)
}

/** As `produce`, for records in Kafka's own form. */
export async function producePlain(
  client: Client,
  topic: string,
  records: readonly PlainRecord[],
  options: SendRecordsOptions,
  onRejected?: OnRejected,
): Promise<Written[]> {
  if (records.length === 0) return []
  const leaders = options.leaders ?? (await leadersToWrite(client, topic))
  const { turns } = producerStateOf(client)
  const placing = {
    topic,
    count: leaders.size,
    given: options.partition,
    turn: turns.get(topic) ?? 0,
  }
  const batches = batchesOf(records, placing)
  turns.set(topic, placing.turn)
  const { acks = 'all', compression = 'none', stopsAtFailure = false } = options
  const written = new Array<Written>(records.length)
  const sending = {
    topic,
    acks: acks === 'all' ? -1 : acks,
    compression,
    leaders,
    written,
    onRejected,
    stopsAtFailure,
  } as const
  const sent = [...batches].map(([partition, queue]) =>
    sendInOrder(client, partition, queue, sending),
  )
  // The other partitions go on after a failure, and the caller must learn what they have got.
  const outcomes = await Promise.allSettled(sent)
  if (outcomes.some(({ status }) => status === 'rejected')) options.onFailure?.(written)
  await Promise.all(sent)
  return written
}

/** Writes a fetched batch without decoding it, after the records of earlier calls. It must have no gaps. Its header is changed. */
export async function produceBatch(
  client: Client,
  { topic, partition, leaders }: { topic: string; partition: number; leaders: Leaders },
  batch: Buffer,
): Promise<void> {
  const sending = { topic, leaders, written: [], onRejected: undefined, stopsAtFailure: true }
  await sendInOrder(client, partition, [batch], { ...sending, acks: -1, compression: 'none' })
}

/** With `acks: 0`, closing could drop records. A response proves that they were read. */
export async function flush(client: Client, topic: string): Promise<void> {
  const leaders = new Set((await leadersToWrite(client, topic)).values())
  const asked = [...leaders].filter((node) => node >= 0)
  await Promise.all(asked.map((node) => client.request(Metadata, { topics: [] }, { node })))
}

/** `turn` is the partition of the next record without a key. */
type Placing = { topic: string; count: number; given: number | undefined; turn: number }

function partitionOf({ key, partition }: PlainRecord, placing: Placing): number {
  const { topic, count, given } = placing
  const named = partition ?? given
  if (named !== undefined) {
    if (Number.isInteger(named) && named >= 0 && named < count) return named
    throw new UserError(`${topic} has partitions 0 to ${count - 1}, not ${named}`)
  }
  if (key !== null) return partitionForKey(key, count)
  const inTurn = placing.turn % count
  placing.turn = inTurn + 1
  return inTurn
}

/** V8 would compile a loop in an async function again and again, each time with all the rest of it. */
function batchesOf(records: readonly PlainRecord[], placing: Placing): Map<number, Batch[]> {
  const batches = new Map<number, Batch[]>()
  let index = 0
  for (const record of records) {
    const partition = partitionOf(record, placing)
    const bytes = sizeOf(record)
    const last = batches.get(partition)?.at(-1)
    if (last === undefined || last.bytes + bytes > BATCH_BYTES) {
      pushTo(batches, partition, { records: [record], indexes: [index++], bytes })
    } else {
      last.records.push(record)
      last.indexes.push(index++)
      last.bytes += bytes
    }
  }
  return batches
}
