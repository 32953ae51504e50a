/** Requests to the leader of `_schemas`, fenced by topic id and leader epoch. All throw KafkaError. */

import type { Client } from '../../runtime/client/client.ts'
import { checkErrorCode } from '../../runtime/client/failures.ts'
import { Produce } from '../../transport/messages/00-produce.ts'
import { Fetch } from '../../transport/messages/01-fetch.ts'
import { ListOffsets } from '../../transport/messages/02-list-offsets.ts'
import { OffsetForLeaderEpoch } from '../../transport/messages/23-offset-for-leader-epoch.ts'
import { DescribeProducers } from '../../transport/messages/61-describe-producers.ts'
import { errorCodes, reject } from '../../transport/protocol/errors.ts'
import { EARLIEST, LATEST } from '../../transport/protocol/timestamps.ts'
import { nextSequence, PRODUCER_ID } from './batch.ts'
import type { Leader } from './topic.ts'

export type SchemaLogTarget = { client: Client; topic: string; leader: Leader }

/** Short enough to leave time for the next leader. */
const REQUEST_MS = 4_000
const COMMIT_MS = 3_000
const FETCH_BYTES = 1024 * 1024
const CONSUMER = -1
/** It is told the end of the log, and not the high watermark. */
const DEBUGGING_REPLICA = -2

/** Another batch has the sequence number. */
const SEQUENCE_TAKEN: readonly number[] = [
  errorCodes.OUT_OF_ORDER_SEQUENCE_NUMBER,
  errorCodes.DUPLICATE_SEQUENCE_NUMBER,
]

const to = ({ leader }: SchemaLogTarget) => ({ node: leader.node, timeoutMs: REQUEST_MS })

function checked<T extends { errorCode: number }>(
  { topic }: SchemaLogTarget,
  response: T | undefined,
): T {
  // A broker responds without partitions while it throttles the client.
  if (response === undefined) return reject('REQUEST_TIMED_OUT', `${topic}-0: an empty response`)
  checkErrorCode(response.errorCode, `${topic}-0`)
  return response
}

async function offsetAt(
  target: SchemaLogTarget,
  timestamp: number,
  replicaId = CONSUMER,
): Promise<number> {
  const { client, topic: name, leader } = target
  const partitions = [{ partitionIndex: 0, currentLeaderEpoch: leader.epoch, timestamp }]
  const body = { replicaId, topics: [{ name, partitions }] }
  const { topics } = await client.request(ListOffsets, body, to(target))
  return checked(target, topics[0]?.partitions[0]).offset
}

export const startOffset = (target: SchemaLogTarget): Promise<number> => offsetAt(target, EARLIEST)

/** A new leader rejects this until its high watermark covers all earlier commits (KIP-207). A Fetch does not. */
export const confirmHighWatermark = (target: SchemaLogTarget): Promise<number> =>
  offsetAt(target, LATEST)

/**
 * The leader still expects the sequence that follows batches which a client has deleted. An uncommitted batch
 * must not count, since the registry has not read it.
 */
export async function sequenceAtLeader(target: SchemaLogTarget): Promise<number> {
  const { client, topic: name } = target
  const body = { topics: [{ name, partitionIndexes: [0] }] }
  const { topics } = await client.request(DescribeProducers, body, to(target))
  const { activeProducers } = checked(target, topics[0]?.partitions[0])
  const own = activeProducers.find(({ producerId }) => producerId === PRODUCER_ID)
  if (own === undefined) return 0
  const end = await offsetAt(target, LATEST, DEBUGGING_REPLICA)
  return (await confirmHighWatermark(target)) >= end ? nextSequence(own.lastSequence) : 0
}

/** Whether the leader has the records before `offset`, of which the last one is from `epoch` (KIP-320). */
export async function leaderHasRecords(
  target: SchemaLogTarget,
  epoch: number,
  offset: number,
): Promise<boolean> {
  const { client, topic, leader } = target
  const partitions = [{ partition: 0, currentLeaderEpoch: leader.epoch, leaderEpoch: epoch }]
  const body = { replicaId: CONSUMER, topics: [{ topic, partitions }] }
  const { topics } = await client.request(OffsetForLeaderEpoch, body, to(target))
  const { leaderEpoch, endOffset } = checked(target, topics[0]?.partitions[0])
  return leaderEpoch === epoch && endOffset >= offset
}

export async function fetchFrom(target: SchemaLogTarget, fetchOffset: number) {
  const { client, topic, leader } = target
  const partitions = [
    { partition: 0, currentLeaderEpoch: leader.epoch, fetchOffset, partitionMaxBytes: FETCH_BYTES },
  ]
  const topics = [{ topic, topicId: leader.topicId, partitions }]
  const body = { replicaId: CONSUMER, maxWaitMs: 0, minBytes: 0, maxBytes: FETCH_BYTES, topics }
  const { responses } = await client.request(Fetch, body, to(target))
  const { records, highWatermark, logStartOffset } = checked(target, responses[0]?.partitions[0])
  return { bytes: records ?? Buffer.alloc(0), highWatermark, logStartOffset }
}

/** Also returns if the leader has another batch with this sequence number. */
export async function sendBatch(target: SchemaLogTarget, records: Buffer): Promise<void> {
  const { client, topic: name, leader } = target
  const topicData = [{ name, topicId: leader.topicId, partitionData: [{ index: 0, records }] }]
  const body = { transactionalId: null, acks: -1, timeoutMs: COMMIT_MS, topicData }
  const { responses } = await client.request(Produce, body, to(target))
  const { errorCode = -1, errorMessage } = responses[0]?.partitionResponses[0] ?? {}
  if (!SEQUENCE_TAKEN.includes(errorCode)) checkErrorCode(errorCode, `${name}-0`, errorMessage)
}
