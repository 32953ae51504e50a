/**
 * Sends batches, one at a time for each partition. A retry has the same producer id and sequence, so
 * the leader stores the batch once (KIP-98).
 */

import { Produce } from '../../transport/messages/00-produce.ts'
import { InitProducerId } from '../../transport/messages/22-init-producer-id.ts'
import { errorName, isRetriable, KafkaError, reject } from '../../transport/protocol/errors.ts'
import { recordCount, rewriteAsProduced } from '../../transport/records/batch.ts'
import type { Compression } from '../../transport/records/compression.ts'
import { encodeBatch, type NewRecord } from '../../transport/records/records.ts'
import type { Client } from './client.ts'
import { checkErrorCode, noLeaderError } from './failures.ts'
import { type Leaders, leadersOf } from './leaders.ts'

/** `indexes` has the place of each record in `written`. */
export type IndexedRecords = { records: NewRecord[]; indexes: number[] }

/** Records, or a batch that another producer has encoded. */
type Entries = IndexedRecords | Buffer

/** The position of a written record. With `acks: 0`, the offset is -1. */
export type Written = { partition: number; offset: number; timestamp: number }

/** Called if the leader rejects a batch for its content. Later batches are still sent. */
export type OnRejected = (why: unknown) => void

type Sending = {
  topic: string
  acks: -1 | 0 | 1
  compression: Compression
  /** The leader of each partition. Failures replace it. */
  leaders: Leaders
  /** Collects the partition and offset of each record. */
  written: Written[]
  onRejected: OnRejected | undefined
  stopsAtFailure: boolean
}

type Producer = { id: number; epoch: number; sequences: Map<string, number> }

type ProducerState = {
  producer: Promise<Producer> | undefined
  /** The last batches of partitions that are being written. */
  lanes: Map<string, Promise<void>>
  /** The next partition for records without key, by topic. */
  turns: Map<string, number>
  /** Leaders that are being looked up, by topic. */
  lookups: Map<string, Promise<Leaders>>
}

/** Later versions name topics by id. */
const PRODUCE_UP_TO = 12
const SEQUENCES = 2 ** 31
const NONE = -1
const withoutId: Producer = { id: NONE, epoch: NONE, sequences: new Map() }

/** The leader has forgotten the producer, or knows another sequence. A new id begins again. */
const forgotten: readonly string[] = [
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'UNKNOWN_PRODUCER_ID',
  'INVALID_PRODUCER_EPOCH',
  'PRODUCER_FENCED',
]

const states = new WeakMap<Client, ProducerState>()

export function producerStateOf(client: Client): ProducerState {
  const known = states.get(client)
  if (known !== undefined) return known
  const fresh: ProducerState = {
    producer: undefined,
    lanes: new Map(),
    turns: new Map(),
    lookups: new Map(),
  }
  states.set(client, fresh)
  return fresh
}

/** Creates a missing topic. Overlapping calls share one lookup, which keeps their order. */
export function leadersToWrite(client: Client, topic: string): Promise<Leaders> {
  const { lookups } = producerStateOf(client)
  const known = lookups.get(topic)
  if (known !== undefined) return known
  const lookup = leadersOf(client, topic, true).finally(() => lookups.delete(topic))
  lookups.set(topic, lookup)
  return lookup
}

const NO_ID_YET =
  'the broker has no producer id to give. It gets them from the active controller, so check that a majority of the controllers runs'

/** Other servers, and clusters that deny it to this client, give no id. Kafka's clients go on, too. */
async function newProducer(client: Client): Promise<Producer> {
  try {
    return await client.retrying(async () => {
      const body = { transactionalId: null, transactionTimeoutMs: 60_000, producerId: NONE }
      const response = await client.request(InitProducerId, { ...body, producerEpoch: NONE })
      const isLoading = errorName(response.errorCode) === 'COORDINATOR_LOAD_IN_PROGRESS'
      checkErrorCode(response.errorCode, 'no producer id', isLoading ? NO_ID_YET : undefined)
      return { id: response.producerId, epoch: response.producerEpoch, sequences: new Map() }
    })
  } catch (why) {
    if (why instanceof KafkaError && !isRetriable(why.code)) return withoutId
    throw why
  }
}

function producerOf(client: Client): Promise<Producer> {
  const state = producerStateOf(client)
  if (state.producer !== undefined) return state.producer
  const fresh = newProducer(client)
  state.producer = fresh
  fresh.catch(() => {
    if (state.producer === fresh) state.producer = undefined
  })
  return fresh
}

/** Writes batches of one partition in order, after those of earlier calls. */
export async function sendInOrder(
  client: Client,
  partition: number,
  batches: Entries[],
  sending: Sending,
): Promise<void> {
  const { lanes } = producerStateOf(client)
  const lane = `${sending.topic}-${partition}`
  const before = lanes.get(lane)
  const work = async () => {
    // An earlier call reports its own failure.
    await (sending.stopsAtFailure ? before : before?.catch(() => {}))
    for (const entries of batches) await deliver(client, partition, entries, sending)
  }
  const mine = work()
  lanes.set(lane, mine)
  await mine
  // A call that has failed stays, so that a later one can stop at it.
  if (lanes.get(lane) === mine) lanes.delete(lane)
}

async function deliver(
  client: Client,
  partition: number,
  entries: Entries,
  sending: Sending,
): Promise<void> {
  const state = producerStateOf(client)
  const lane = `${sending.topic}-${partition}`
  // Kafka's producers use an id only with `acks=all`.
  const using = sending.acks === -1 ? producerOf(client) : Promise.resolve(withoutId)
  const producer = await using
  const sequence = producer.sequences.get(lane) ?? 0
  try {
    await sendBatch(client, partition, entries, { ...sending, producer, sequence })
    if (producer.id !== NONE) {
      const count = 'records' in entries ? entries.records.length : recordCount(entries, 0)
      producer.sequences.set(lane, (sequence + count) % SEQUENCES)
    }
  } catch (why) {
    const code = why instanceof KafkaError ? why.code : undefined
    if (code === 'MESSAGE_TOO_LARGE' && 'records' in entries && entries.records.length > 1) {
      const { records, indexes } = entries
      const half = records.length >> 1
      for (const [from, to] of [[0, half], [half]]) {
        const part = { records: records.slice(from, to), indexes: indexes.slice(from, to) }
        await deliver(client, partition, part, sending)
      }
      return
    }
    // The leader may have stored the batch, so its sequence must not be used for another one.
    if (state.producer === using) state.producer = undefined
    if (sending.onRejected && (code === 'MESSAGE_TOO_LARGE' || code === 'INVALID_RECORD')) {
      return sending.onRejected(why)
    }
    const mayBeginAgain = code !== undefined && forgotten.includes(code) && sequence > 0
    if (!mayBeginAgain) throw why
    await deliver(client, partition, entries, sending)
  }
}

type Batch = Sending & { producer: Producer; sequence: number }

/** Repeats the same bytes at the present leader until it has them. */
async function sendBatch(
  client: Client,
  partition: number,
  entries: Entries,
  batch: Batch,
): Promise<void> {
  const { topic, acks, compression, producer, written } = batch
  const header = {
    producerId: producer.id,
    producerEpoch: producer.epoch,
    baseSequence: producer.id === NONE ? NONE : batch.sequence,
  }
  const bytes =
    'records' in entries
      ? encodeBatch({
          ...header,
          baseOffset: 0,
          leaderEpoch: NONE,
          records: entries.records,
          compression,
        })
      : rewriteAsProduced(entries, header)
  const body = {
    transactionalId: null,
    acks,
    timeoutMs: client.requestTimeoutMs,
    topicData: [{ name: topic, partitionData: [{ index: partition, records: bytes }] }],
  }
  const response = await client.retrying(
    async () => {
      try {
        const node = leaderOf(batch, partition)
        const to = { node, upTo: PRODUCE_UP_TO, isOneWay: acks === 0 }
        const sent = await client.request(Produce, body, to)
        if (acks === 0) return { baseOffset: NONE, logAppendTimeMs: NONE }
        const result = sent.responses[0]?.partitionResponses[0]
        // The error of a record is more specific than that of its batch.
        const why = result?.recordErrors[0]?.batchIndexErrorMessage ?? result?.errorMessage
        checkErrorCode(result?.errorCode ?? -1, `${topic}-${partition}`, why)
        return result ?? reject('UNKNOWN_SERVER_ERROR', `${topic}-${partition}: an empty response`)
      } catch (why) {
        if (why instanceof KafkaError && isRetriable(why.code)) {
          for (const [id, leader] of await leadersOf(client, topic)) batch.leaders.set(id, leader)
        }
        throw why
      }
    },
    { newTopic: true },
  )
  if ('records' in entries) noteWritten(written, partition, entries, response)
}

function noteWritten(
  written: Written[],
  partition: number,
  { records, indexes }: IndexedRecords,
  { baseOffset, logAppendTimeMs }: { baseOffset: number; logAppendTimeMs: number },
): void {
  records.forEach((record, at) => {
    const offset = baseOffset === NONE ? NONE : baseOffset + at
    const timestamp = logAppendTimeMs === NONE ? record.timestamp : logAppendTimeMs
    written[indexes[at] ?? NONE] = { partition, offset, timestamp }
  })
}

function leaderOf({ leaders, topic }: Sending, partition: number): number {
  const leader = leaders.get(partition) ?? NONE
  if (leader === NONE) throw noLeaderError(topic, partition)
  return leader
}
