/**
 * ListOffsets v1-11: finds offsets by timestamp. Negative timestamps have names: latest -1,
 * earliest -2, largest timestamp -3 (v7, KIP-734), earliest local -4 (v8, KIP-405), latest tiered
 * -5 (v9, KIP-1005), earliest pending upload -6 (v11).
 *
 * - The latest offset is the high watermark for a consumer, with `read_committed` the last stable offset, and the log end for a follower and a
 *   debugger.
 * - After an election, a consumer gets OFFSET_NOT_AVAILABLE (before v5 LEADER_NOT_AVAILABLE) until
 *   the high watermark has reached the start of the leader epoch (KIP-207).
 * - There is no tiered storage: -4 is the log start, -5 and -6 are unknown.
 */

import { ListOffsets } from '../../transport/messages/02-list-offsets.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes, KafkaError, reject } from '../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../transport/protocol/schema.ts'
import { EARLIEST, LATEST } from '../../transport/protocol/timestamps.ts'
import { duplicatesIn } from '../../util/duplicates.ts'
import { StorageError } from '../ports/partition-log.ts'
import { checkLeaderEpoch } from '../replica/fetch/read-checks.ts'
import { type ReaderKind, readableEnd } from '../replica/state/readable.ts'
import type { ReadonlyReplica } from '../replica/state/replica.ts'
import { andThen, handleEach } from '../requests/budget.ts'
import { handler } from '../requests/handler.ts'
import { isAuthorized } from '../security/authorizer/authorization.ts'
import type { BrokerHost } from './hosts/broker.ts'
import { isolationLevelOf } from './partitions/isolation-level.ts'
import { locateReplica, namesPartitions } from './partitions/locate-partition.ts'

type Topic = Request<typeof ListOffsets>['topics'][number]
type RequestedPartition = Topic['partitions'][number]
type PartitionResponse = Response<typeof ListOffsets>['topics'][number]['partitions'][number]

const MAX_TIMESTAMP = -3
const EARLIEST_LOCAL = -4
const LATEST_TIERED = -5
const EARLIEST_PENDING_UPLOAD = -6
/** The first version of each named timestamp that older versions lack. */
const since = new Map([
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL, 8],
  [LATEST_TIERED, 9],
  [EARLIEST_PENDING_UPLOAD, 11],
])
const OFFSET_NOT_AVAILABLE_SINCE = 5
const LEADER_EPOCH_SINCE = 4

const CONSUMER = -1
const DEBUGGER = -2

type ReadContext = { reader: ReaderKind; replicaId: number; apiVersion: number }
type Found = { timestamp: number; offset: number; leaderEpoch: number }
const unknown: Found = { timestamp: -1, offset: -1, leaderEpoch: -1 }

export const handleListOffsets = handler<typeof ListOffsets, BrokerHost>(
  ListOffsets,
  { versions: [1, 11], needs: { 'Topic:Describe': 'inHandler' } },
  ({ replicaId, isolationLevel, topics }, caller, host) => {
    const { apiVersion } = caller
    const level = isolationLevelOf(isolationLevel)
    const reader = replicaId === CONSUMER ? level : 'replica'
    const responses = handleEach(caller, merged(topics.filter(namesPartitions)), topicResponse)
    return andThen(responses, (topics) => ({ throttleTimeMs: 0, topics }))

    function topicResponse({ name, partitions }: Topic) {
      if (!isAuthorized(caller, 'Topic:Describe', name))
        return rejectedTopic({ name, partitions }, 'TOPIC_AUTHORIZATION_FAILED')
      // If a partition is requested twice, it is rejected, and the response lists it once.
      const repeated = duplicatesIn(partitions.map(({ partitionIndex }) => partitionIndex))
      const single = partitions.filter(({ partitionIndex }) => !repeated.has(partitionIndex))
      const rejections = Array.from(repeated, (index) => rejection(index, 'INVALID_REQUEST'))
      return andThen(
        handleEach(caller, single, (wanted) => responseOf(name, wanted)),
        (found) => ({ name, partitions: [...rejections, ...found] }),
      )
    }

    function responseOf(name: string, wanted: RequestedPartition): PartitionResponse {
      const { partitionIndex } = wanted
      try {
        const found = { ...find(host, name, wanted, { reader, replicaId, apiVersion }) }
        if (apiVersion < LEADER_EPOCH_SINCE) found.leaderEpoch = -1
        return { partitionIndex, errorCode: errorCodes.NONE, ...found }
      } catch (error) {
        if (error instanceof KafkaError) return rejection(partitionIndex, error.code)
        if (error instanceof StorageError) return rejection(partitionIndex, 'KAFKA_STORAGE_ERROR')
        throw error
      }
    }
  },
  ({ topics }, error) => ({
    throttleTimeMs: 0,
    topics: topics.filter(namesPartitions).map((topic) => rejectedTopic(topic, error)),
  }),
)

/** As in Kafka, the entries of one topic count as one. */
function merged(topics: Topic[]): Topic[] {
  const byName = new Map<string, Topic>()
  for (const { name, partitions } of topics) {
    const topic = byName.get(name) ?? { name, partitions: [] }
    byName.set(name, topic)
    for (const wanted of partitions) topic.partitions.push(wanted)
  }
  return [...byName.values()]
}

const rejectedTopic = ({ name, partitions }: Topic, error: ErrorName) => ({
  name,
  partitions: partitions.map(({ partitionIndex }) => rejection(partitionIndex, error)),
})

const rejection = (partitionIndex: number, error: ErrorName): PartitionResponse => ({
  partitionIndex,
  errorCode: errorCodes[error],
  ...unknown,
})

function find(
  host: BrokerHost,
  name: string,
  { partitionIndex, currentLeaderEpoch, timestamp }: RequestedPartition,
  { reader, replicaId, apiVersion: version }: ReadContext,
): Found {
  if (timestamp < EARLIEST_PENDING_UPLOAD || version < (since.get(timestamp) ?? 0)) {
    reject('UNSUPPORTED_VERSION', `ListOffsets v${version} does not support timestamp ${timestamp}`)
  }
  const { replica, error } = locateReplica(host, { name, topicId: ZERO_UUID }, partitionIndex)
  if (replica === undefined)
    return reject(error, `this broker does not lead ${name}-${partitionIndex}`)
  const fenced = checkLeaderEpoch(replica, currentLeaderEpoch, replicaId !== DEBUGGER)
  const { log } = replica
  if (fenced === 'KAFKA_STORAGE_ERROR' && replicaId === DEBUGGER && mayStillLead(host, replica)) {
    return reject('REPLICA_NOT_AVAILABLE', `${name}-${partitionIndex} is being recovered`)
  }
  if (fenced !== 'NONE') {
    return reject(fenced, `leader epoch ${currentLeaderEpoch} is not that of this broker`)
  }
  if (log === undefined) {
    return reject('KAFKA_STORAGE_ERROR', `the log of ${name}-${partitionIndex} is offline`)
  }
  const upTo = readableEnd(replica, log, reader)
  switch (timestamp) {
    case LATEST:
      if (reader !== 'replica') checkAvailable(replica, version)
      return { timestamp: -1, offset: upTo, leaderEpoch: replica.context.leaderEpoch }
    case EARLIEST:
    case EARLIEST_LOCAL: {
      const offset = log.startOffset()
      return { timestamp: -1, offset, leaderEpoch: log.epochAt(offset) ?? -1 }
    }
    case LATEST_TIERED:
    case EARLIEST_PENDING_UPLOAD:
      return unknown
    default: {
      const found =
        timestamp === MAX_TIMESTAMP
          ? log.maxTimestamp(upTo)
          : log.offsetForTimestamp(timestamp, upTo)
      if (found !== undefined && found.offset < upTo) return found
      // The record may exist above a high watermark that still has to catch up after an election.
      if (reader !== 'replica') checkAvailable(replica, version)
      return unknown
    }
  }
}

/** `samsa elect` must not skip a damaged log that may still turn out to be the best (S28). */
function mayStillLead({ replicas }: BrokerHost, replica: ReadonlyReplica): boolean {
  const state = replicas.recoveryOf(replica)
  return state !== undefined && state !== 'waitsForOperator' && state !== 'waitsForDirectory'
}

/** The high watermark of a new leader may still be lower than one that clients have seen (P5). */
function checkAvailable(
  { highWatermark, epochStart, role }: ReadonlyReplica,
  version: number,
): void {
  if (role !== 'leader' || highWatermark >= epochStart) return
  reject(
    version >= OFFSET_NOT_AVAILABLE_SINCE ? 'OFFSET_NOT_AVAILABLE' : 'LEADER_NOT_AVAILABLE',
    `high watermark ${highWatermark} is below the start ${epochStart} of this leader epoch`,
  )
}
