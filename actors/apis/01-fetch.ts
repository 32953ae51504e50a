/**
 * Fetch v4-18: sends record batches to consumers and followers, over TCP and over the link.
 *
 * - Sessions from v7 (KIP-227), topics by id from v13, the follower's broker epoch from v15 (KIP-903).
 * - Consumers read up to the high watermark, from v11 on also from followers (KIP-392). With `read_committed`
 *   they stop at the last stable offset, and get a list of aborted transactions, whose records they skip
 *   (KIP-98).
 * - A response that would exceed the client's quota has no partitions, only a throttle time.
 * - With a rack-aware replica.selector.class, a leader sends consumers to a follower in their rack.
 * - ACLs are checked again when a delayed fetch completes. A client needs ClusterAction to fetch as a
 *   follower.
 */

import { Fetch } from '../../transport/messages/01-fetch.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { NO_RECORDS } from '../replica/fetch/read-checks.ts'
import type { FetchedPartition } from '../replica/fetch/read-partition.ts'
import type { FetchOptions, FetchResult, TopicCheck } from '../replica/fetch/read-response.ts'
import type { FetchPartition } from '../replica/state/replica.ts'
import { type Caller, handler } from '../requests/handler.ts'
import { isAuthorized, maySee } from '../security/authorizer/authorization.ts'
import type { BrokerHost } from './hosts/broker.ts'
import { isolationLevelOf } from './partitions/isolation-level.ts'
import {
  type CurrentLeader,
  currentLeader,
  isRejectedByCut,
  needsLeaderHint,
  nodeEndpoints,
  topicNameOf,
  unknownLeader,
} from './partitions/locate-partition.ts'

type FetchRequest = Request<typeof Fetch>
type FetchResponse = Response<typeof Fetch>
type TopicResponse = FetchResponse['responses'][number]
type PartitionResponse = TopicResponse['partitions'][number]

const TOPIC_IDS_SINCE = 13
const FOLLOWER_READS_SINCE = 11
const LEADERS_SINCE = 16
/**
 * For consumers with an older Fetch version, empty batches are left out, because KafkaJS and kafka-go
 * fail on them.
 */
const EMPTY_BATCHES_SINCE = 12
/** The longest wait of a delayed fetch, in case its client is gone. Kafka has no such limit. */
export const WAIT_MS_MAX = 300_000

export const handleFetch = handler<typeof Fetch, BrokerHost>(
  Fetch,
  { versions: [4, 18], needs: { 'Topic:Read': 'inHandler', 'Cluster:ClusterAction': 'inHandler' } },
  (request, caller, host) => {
    // Reject an unauthorized follower fetch before it gets a session. Otherwise the leader would record
    // its offsets as the progress of the real follower.
    if (replicaIdOf(request) >= 0 && !isAuthorized(caller, 'Cluster:ClusterAction'))
      return forbidden(request)
    const fetched = host.replicas.fetch(optionsOf(request, caller, host))
    return fetched instanceof Promise
      ? fetched.then((done) => responseOf(done, request, caller, host))
      : responseOf(fetched, request, caller, host)
  },
  (request, error, _, { apiVersion }) => ({
    throttleTimeMs: 0,
    errorCode: errorCodes[error],
    sessionId: 0,
    // As in Kafka, a request before v13 also gets the error in each partition, if it has no session.
    responses:
      request.sessionEpoch === -1 && apiVersion < TOPIC_IDS_SINCE
        ? rejectedTopics(request, errorCodes[error])
        : [],
    nodeEndpoints: [],
  }),
)

/** From v15 on, the replica id is in `replicaState`. */
const replicaIdOf = ({ replicaId, replicaState }: FetchRequest): number =>
  replicaState.replicaId >= 0 ? replicaState.replicaId : replicaId

function optionsOf(request: FetchRequest, caller: Caller, host: BrokerHost): FetchOptions {
  const level = isolationLevelOf(request.isolationLevel)
  const replicaId = replicaIdOf(request)
  const leaderOnly = replicaId >= 0 || caller.apiVersion < FOLLOWER_READS_SINCE
  const maxBytes = Math.min(request.maxBytes, host.config.int('fetch.max.bytes'))
  const requestedPartitions: FetchPartition[] = []
  for (const { topic, topicId, partitions } of request.topics) {
    for (const each of partitions) {
      requestedPartitions.push({
        topic,
        topicId,
        partition: each.partition,
        fetchOffset: each.fetchOffset,
        currentLeaderEpoch: each.currentLeaderEpoch,
        lastFetchedEpoch: each.lastFetchedEpoch,
        logStartOffset: each.logStartOffset,
        highWatermark: each.highWatermark,
        syncedOffset: each.syncedOffset,
        isSyncSlow: each.isSyncSlow,
        partitionMaxBytes: each.partitionMaxBytes,
      })
    }
  }
  return {
    sessionId: request.sessionId,
    sessionEpoch: request.sessionEpoch,
    replicaId,
    replicaEpoch: request.replicaState.replicaEpoch,
    reads: replicaId >= 0 ? 'replica' : level,
    usesTopicIds: caller.apiVersion >= TOPIC_IDS_SINCE,
    partitions: requestedPartitions,
    forgotten: request.forgottenTopicsData,
    maxWaitMs: Math.min(request.maxWaitMs, WAIT_MS_MAX),
    minBytes: Math.min(request.minBytes, maxBytes),
    maxBytes,
    disconnectSignal: caller.disconnectSignal,
    bytesLeft:
      replicaId >= 0 && caller.isOnListenerOfNodes ? followerBytes(caller, host) : caller.bytesLeft,
    withholds: caller.withholds,
    allocate: caller.allocate,
    hidesHeaders: replicaId < 0 && caller.apiVersion < EMPTY_BATCHES_SINCE,
    leaderOnly,
    checkTopic:
      caller.authorizer === undefined || replicaId >= 0 ? undefined : topicCheck(caller, host),
    rejectsIfIdle:
      replicaId < 0 && host.cutOff.isActive()
        ? ({ topic: name, topicId, partition }) => {
            const isRejected = isRejectedByCut(host, caller, { name, topicId }, partition)
            if (isRejected) host.cutOff.noteRejectedFetch(caller)
            return isRejected
          }
        : undefined,
    reader: leaderOnly ? undefined : { rack: request.rackId, listenerName: caller.listenerName },
  }
}

/**
 * The memory limit for a response to a follower. It always allows a response of full size, even if
 * responses that consumers have not read yet have used up the memory. Otherwise slow consumers would slow
 * down replication.
 */
const followerBytes =
  ({ bytesLeft }: Caller, { config }: BrokerHost) =>
  (): number =>
    Math.max(bytesLeft?.() ?? 0, config.int('replica.fetch.response.max.bytes'))

const topicCheck =
  (caller: Caller, host: BrokerHost): TopicCheck =>
  ({ topic, topicId }, attempt) => {
    const name = topicNameOf(host, { name: topic, topicId })
    if (name === undefined) return 'UNKNOWN_TOPIC_ID'
    return (attempt === 'first' ? isAuthorized : maySee)(caller, 'Topic:Read', name)
      ? 'NONE'
      : 'TOPIC_AUTHORIZATION_FAILED'
  }

const forbidden = (request: FetchRequest): FetchResponse => ({
  throttleTimeMs: 0,
  errorCode: errorCodes.NONE,
  sessionId: 0,
  responses: rejectedTopics(request, errorCodes.TOPIC_AUTHORIZATION_FAILED),
  nodeEndpoints: [],
})

function responseOf(
  { sessionId, partitions }: FetchResult,
  request: FetchRequest,
  caller: Caller,
  host: BrokerHost,
): FetchResponse {
  const byTopic = new Map<string, TopicResponse>()
  const usesTopicIds = caller.apiVersion >= TOPIC_IDS_SINCE
  const leaders: number[] = []
  for (const each of partitions) {
    const { topic, topicId, error, partition } = each
    const key = usesTopicIds ? topicId : topic
    let response = byTopic.get(key)
    if (response === undefined) {
      response = { topic, topicId, partitions: [] }
      byTopic.set(key, response)
    }
    let leader = unknownLeader
    if (caller.apiVersion >= LEADERS_SINCE && needsLeaderHint(error)) {
      leader = currentLeader(host, { name: topic, topicId }, partition)
      leaders.push(leader.leaderId)
    }
    response.partitions.push(partitionResponse(each, leader, abortedTransactions(request, each)))
  }
  return {
    throttleTimeMs: 0,
    errorCode: errorCodes.NONE,
    sessionId,
    responses: [...byTopic.values()],
    // Followers get no endpoints, because they look up the leader in their own metadata.
    nodeEndpoints:
      leaders.length > 0 && replicaIdOf(request) < 0
        ? nodeEndpoints(host, leaders, caller.listenerName)
        : [],
  }
}

/**
 * The aborted transactions of a partition that was read with `read_committed`. For other reads it returns
 * null. As in Kafka, an unknown or forbidden partition gets an empty list.
 */
function abortedTransactions(
  { isolationLevel }: FetchRequest,
  { error, preferredReadReplica, aborted }: FetchedPartition,
): FetchedPartition['aborted'] | null {
  if (error === 'UNKNOWN_TOPIC_OR_PARTITION' || error === 'UNKNOWN_TOPIC_ID') return []
  if (error === 'TOPIC_AUTHORIZATION_FAILED') return []
  const isRead = error === 'NONE' && preferredReadReplica < 0
  return isRead && isolationLevelOf(isolationLevel) === 'read_committed' ? aborted : null
}

const none = Object.freeze({ epoch: -1, endOffset: -1 })

const partitionResponse = (
  fetched: FetchedPartition,
  leader: CurrentLeader,
  abortedTransactions: FetchedPartition['aborted'] | null,
): PartitionResponse => ({
  partitionIndex: fetched.partition,
  errorCode: errorCodes[fetched.error],
  highWatermark: fetched.highWatermark,
  lastStableOffset: fetched.lastStableOffset,
  logStartOffset: fetched.logStartOffset,
  divergingEpoch: fetched.diverging ?? none,
  currentLeader: leader,
  snapshotId: none,
  abortedTransactions,
  preferredReadReplica: fetched.preferredReadReplica,
  records: fetched.records,
})

const rejectedTopics = ({ topics }: FetchRequest, errorCode: number): TopicResponse[] =>
  topics.map(({ topic, topicId, partitions }) => ({
    topic,
    topicId,
    partitions: partitions.map(({ partition }) => ({
      partitionIndex: partition,
      errorCode,
      highWatermark: -1,
      lastStableOffset: -1,
      logStartOffset: -1,
      divergingEpoch: none,
      currentLeader: unknownLeader,
      snapshotId: none,
      abortedTransactions: [],
      preferredReadReplica: -1,
      records: NO_RECORDS,
    })),
  }))
