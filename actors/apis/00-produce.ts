/**
 * Produce v3-13: appends record batches to partitions that this broker leads (topics by id from v13).
 *
 * - A partition takes one batch of format v2 per request, with zstd from v7 on (KIP-110).
 * - acks=0 gets no response. With acks=1, the response is sent once the leader has the batch. With acks=-1, it is
 *   sent once the high watermark has passed the batch (a delayed produce).
 * - If a batch with acks=0 is rejected, the broker closes the connection, so that the client refreshes its metadata.
 * - A broker that is cut off stores a batch with acks=0 before it closes the connection, because the client would not
 *   send that batch again (L10).
 * - A transaction's first batch in a partition waits until the coordinator confirms that the partition is in the
 *   transaction. Up to v11, the producer has added the partition itself; from v12 on, this broker adds it (KIP-890).
 *   If the transaction ends during that wait, the log rejects all batches of that transaction.
 * - If a request has transactional batches but no transactional id, the whole request gets
 *   TRANSACTIONAL_ID_AUTHORIZATION_FAILED, as in Kafka.
 * - If an incomplete batch follows the first one, its bytes are ignored.
 * - The broker logs a warning about corrupt or invalid records, at a limited rate.
 * - From v10 on, NOT_LEADER_OR_FOLLOWER comes with the current leader (KIP-951).
 */

import { Produce } from '../../transport/messages/00-produce.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes, KafkaError, reject } from '../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../transport/protocol/schema.ts'
import {
  BATCH_HEADER_BYTES,
  batchLayout,
  batchSize,
  codecIn,
  isTransactional,
  LOG_OVERHEAD,
  MAGIC,
  magic,
} from '../../transport/records/batch.ts'
import { invariant } from '../../util/invariant.ts'
import { warnLimited } from '../../util/warnings.ts'
import { verifyTransactions, writerError } from '../coordinators/transaction/verification.ts'
import { isInternalTopic } from '../metadata/topic-names.ts'
import { transactionVersion } from '../metadata/transaction-version.ts'
import type { AppendEntry } from '../replica/leader/append.ts'
import { type AppendResult, failedAppend } from '../replica/state/types.ts'
import { type Caller, handler } from '../requests/handler.ts'
import { authorize, isAuthorized } from '../security/authorizer/authorization.ts'
import type { BrokerHost } from './hosts/broker.ts'
import {
  currentLeader,
  isRejectedByCut,
  type LocatedReplica,
  locateReplica,
  needsLeaderHint,
  nodeEndpoints,
  topicNameOf,
  unknownLeader,
} from './partitions/locate-partition.ts'

type Reply = Response<typeof Produce>
type TopicResponse = Reply['responses'][number]
type PartitionResponse = TopicResponse['partitionResponses'][number]
type Topic = Request<typeof Produce>['topicData'][number]

export const handleProduce = handler<typeof Produce, BrokerHost>(
  Produce,
  {
    versions: [3, 13],
    needs: { 'TransactionalId:Write': 'inHandler', 'Topic:Write': 'inHandler' },
  },
  (request, caller, host, log) => {
    const { acks, timeoutMs, transactionalId } = request
    checkTransactionalId(request, caller)
    const mayWriteInternal = caller.clientId === '__admin_client'
    const entries: AppendEntry[] = []
    /** Rejected batches, by their index in `entries`. */
    const rejections = new Map<number, AppendResult>()
    let isSentAway = false
    for (const topic of request.topicData) {
      const isAllowed = mayWrite(caller, host, topic)
      for (const { index, records } of topic.partitionData) {
        const at = entries.length
        const { replica, error } = isAllowed ? locate(topic, index) : forbidden
        const batch = replica === undefined ? failedAppend(error) : check(replica.topic, records)
        if (Buffer.isBuffer(batch)) {
          entries.push({ replica, records: batch })
        } else {
          rejections.set(at, batch)
          entries.push({ replica: undefined, records: noRecords })
        }
      }
    }
    const verification =
      transactionalId === null
        ? undefined
        : verifyOrAddPartitions(host, { transactionalId, version: caller.apiVersion }, entries)
    if (verification === undefined) return append()
    // Block later requests of this connection. Otherwise a later batch of the transaction could be appended
    // before this batch.
    if (caller.turn !== undefined) caller.turn.isBlocking = true
    return verification.then((rejected) => {
      const withhold = (at: number, rejection: AppendResult) => {
        rejections.set(at, rejection)
        entries[at] = { replica: undefined, records: noRecords }
      }
      for (const [at, { code, message }] of rejected) {
        withhold(at, failedAppend(errorForVersion(code, caller.apiVersion), message))
      }
      // The wait may have been long, and an ACL of the producer may have been deleted since.
      checkTransactionalId(request, caller)
      for (const [at, { replica }] of entries.entries()) {
        if (replica === undefined || isAuthorized(caller, 'Topic:Write', replica.topic)) continue
        withhold(at, failedAppend('TOPIC_AUTHORIZATION_FAILED'))
      }
      return append()
    })

    function append(): Reply | undefined | Promise<Reply | undefined> {
      const results = host.replicas.appendAll(entries, {
        requiredAcks: acks === 0 || acks === 1 ? acks : -1,
        timeoutMs,
        origin: 'client',
        transactionVersion: caller.apiVersion >= ADDS_PARTITIONS_SINCE ? 2 : 1,
        disconnectSignal: caller.disconnectSignal,
        budget: caller.budget,
        producer: caller,
        denialOf:
          caller.authorizer &&
          ((topic, records) => denialOf(caller, transactionalId, topic, records)),
        onAppended() {
          entries.length = 0
          caller.budget?.turn.onAppended?.()
        },
      })
      const responseOf: (all: AppendResult[]) => Reply | undefined =
        acks === 0 ? disconnectOnError : respond
      return results instanceof Promise ? results.then(responseOf) : responseOf(results)
    }

    function disconnectOnError(appended: AppendResult[]): undefined {
      const rejected = appended
        .map((result, at) => rejections.get(at) ?? result)
        .find(({ error }) => error !== 'NONE')
      if (rejected !== undefined)
        caller.disconnect?.(withoutResponse(rejected.error, rejected.message))
      else if (isSentAway) caller.disconnect?.()
      return undefined
    }

    function locate(topic: Topic, index: number): LocatedReplica {
      if (caller.apiVersion >= TOPIC_IDS_SINCE && topic.topicId === ZERO_UUID) {
        return { replica: undefined, error: 'UNKNOWN_TOPIC_ID' }
      }
      if (isRejectedByCut(host, caller, topic, index)) {
        if (acks !== 0) return { replica: undefined, error: 'NOT_LEADER_OR_FOLLOWER' }
        isSentAway = true
      }
      return locateReplica(host, topic, index, 'find')
    }

    function check(topic: string, records: Buffer | null): AppendResult | Buffer {
      const checked = checkBatch(records, caller.apiVersion)
      if (!Buffer.isBuffer(checked)) return checked
      if (acks !== -1 && acks !== 0 && acks !== 1) {
        return failedAppend('INVALID_REQUIRED_ACKS', `acks=${acks} is not valid; use -1, 0 or 1`)
      }
      if (isInternalTopic(topic) && !mayWriteInternal) {
        return failedAppend('INVALID_TOPIC_EXCEPTION', `Cannot append to internal topic ${topic}`)
      }
      return checked
    }

    function respond(appended: AppendResult[]): Reply {
      let at = 0
      let corrupt: object | undefined
      const leaders: number[] = []
      const responses: TopicResponse[] = request.topicData.map((topic) => ({
        name: topic.name,
        topicId: topic.topicId,
        partitionResponses: topic.partitionData.map(({ index }) => {
          const result = rejections.get(at) ?? appended[at]
          invariant(result !== undefined, 'each partition of a Produce has a result')
          at++
          // Log the cause of these two errors, because clients do not show it.
          if (result.error === 'CORRUPT_MESSAGE' || result.error === 'UNKNOWN_SERVER_ERROR') {
            corrupt ??= { topic: topic.name, partition: index, why: result.message }
          }
          if (result.error === 'INVALID_RECORD' || result.error === 'INVALID_TIMESTAMP')
            warnOfInvalid(host, caller, topic, result)
          const response = partitionResponse(index, result)
          if (caller.apiVersion >= LEADERS_SINCE && needsLeaderHint(result.error)) {
            response.currentLeader = currentLeader(host, topic, index)
            leaders.push(response.currentLeader.leaderId)
          }
          return response
        }),
      }))
      if (corrupt !== undefined) {
        const { connectionId, clientId } = caller
        log.warn({ connectionId, clientId, ...corrupt }, 'produce rejected: corrupt records')
      }
      const endpoints = leaders.length > 0 ? nodeEndpoints(host, leaders, caller.listenerName) : []
      return {
        responses: responses.filter(({ partitionResponses }) => partitionResponses.length > 0),
        throttleTimeMs: 0,
        nodeEndpoints: endpoints,
      }
    }
  },
  ({ acks, topicData }, error, message, caller) => {
    if (acks === 0) {
      caller.disconnect?.(withoutResponse(error, message))
      return undefined
    }
    return {
      responses: topicData.map(({ name, topicId, partitionData }: Topic) => ({
        name,
        topicId,
        partitionResponses: partitionData.map(({ index }) =>
          partitionResponse(index, failedAppend(error, message)),
        ),
      })),
      throttleTimeMs: 0,
      nodeEndpoints: [],
    }
  },
)

function checkTransactionalId(request: Request<typeof Produce>, caller: Caller): void {
  if (!hasTransactionalBatch(request)) return
  const id =
    request.transactionalId ??
    reject(
      'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
      'a transactional batch needs a transactional id',
    )
  authorize(caller, 'TransactionalId:Write', id)
}

function denialOf(
  caller: Caller,
  transactionalId: string | null,
  topic: string,
  records: Buffer,
): ErrorName | undefined {
  const needsId = transactionalId !== null && isTransactional(records, 0)
  if (needsId && !isAuthorized(caller, 'TransactionalId:Write', transactionalId))
    return 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
  return isAuthorized(caller, 'Topic:Write', topic) ? undefined : 'TOPIC_AUTHORIZATION_FAILED'
}

/** An unknown topic id passes this check. It gets UNKNOWN_TOPIC_ID later. */
function mayWrite(caller: Caller, host: BrokerHost, topic: Topic): boolean {
  if (caller.authorizer === undefined) return true
  const name = topicNameOf(host, topic)
  return name === undefined || isAuthorized(caller, 'Topic:Write', name)
}

const forbidden: LocatedReplica = { replica: undefined, error: 'TOPIC_AUTHORIZATION_FAILED' }

const withoutResponse = (error: ErrorName, message: string | null): string =>
  `Produce with acks=0: ${error}${message === null ? '' : `, ${message}`}`

const noRecords = Buffer.alloc(0)
const ZSTD_SINCE = 7
/** The shortest record of magic 0, without its offset and size. */
const OLD_RECORD_BYTES_MIN = 14
const TOPIC_IDS_SINCE = 13
const LEADERS_SINCE = 10
const ABORTABLE_SINCE = 11
const ADDS_PARTITIONS_SINCE = 12

/** @throws KafkaError if the cluster's transaction.version is too low for this request */
function verifyOrAddPartitions(
  host: BrokerHost,
  { transactionalId, version }: { transactionalId: string; version: number },
  entries: readonly AppendEntry[],
) {
  const verifyOnly = version < ADDS_PARTITIONS_SINCE
  if (!verifyOnly && transactionVersion(host.image()) === 0) {
    reject('UNSUPPORTED_VERSION', `Produce v${version} needs transaction.version 1`)
  }
  return verifyTransactions(host, { transactionalId, verifyOnly }, entries)
}

/** Producers up to v11 do not handle CONCURRENT_TRANSACTIONS here, but they retry after NOT_ENOUGH_REPLICAS. */
const errorForVersion = (error: ErrorName, version: number): ErrorName =>
  error === 'CONCURRENT_TRANSACTIONS' && version < ADDS_PARTITIONS_SINCE
    ? 'NOT_ENOUGH_REPLICAS'
    : writerError(error, version >= ABORTABLE_SINCE)

function hasTransactionalBatch({ topicData }: Request<typeof Produce>): boolean {
  return topicData.some(({ partitionData }) =>
    partitionData.some(
      ({ records }) =>
        records !== null &&
        records.length >= BATCH_HEADER_BYTES &&
        magic(records, 0) === MAGIC &&
        isTransactional(records, 0),
    ),
  )
}

/**
 * Checks the rules that depend on the request version. The log checks all other rules.
 *
 * @returns the partition's only batch, or the error
 */
function checkBatch(records: Buffer | null, version: number): AppendResult | Buffer {
  try {
    const size = records === null ? 0 : sizeOfNext(records, 0)
    if (records === null || size === 0) {
      return failedAppend('INVALID_RECORD', `Produce v${version} needs a record batch`)
    }
    if (magic(records, 0) !== MAGIC) {
      return failedAppend('INVALID_RECORD', `Produce v${version} takes record batches of magic 2`)
    }
    if (size < BATCH_HEADER_BYTES) {
      return failedAppend('CORRUPT_MESSAGE', `a batch of ${size} bytes is shorter than its header`)
    }
    if (version < ZSTD_SINCE) checkCodec(records)
    if (sizeOfNext(records, size) > 0) {
      return failedAppend('INVALID_RECORD', `Produce v${version} takes exactly one record batch`)
    }
    return size === records.length ? records : records.subarray(0, size)
  } catch (error) {
    if (error instanceof KafkaError) return failedAppend(error.code, error.message)
    throw error
  }
}

/** Returns the same errors as Kafka for zstd before v7, and for an unknown codec. */
function checkCodec(records: Buffer) {
  const codec = codecIn(records, 0)
  if (codec === 'zstd') reject('UNSUPPORTED_COMPRESSION_TYPE', 'zstd needs Produce v7')
  if (codec === undefined)
    reject('UNKNOWN_SERVER_ERROR', 'the attributes of the batch name an unknown codec')
}

/**
 * Returns the size of the batch that begins at `at`. The checks run in the same order as in Kafka.
 *
 * @returns 0 if the remaining bytes are no complete batch
 * @throws KafkaError CORRUPT_MESSAGE if the size or the magic is invalid
 */
function sizeOfNext(records: Buffer, at: number): number {
  const left = records.length - at
  if (left < LOG_OVERHEAD) return 0
  const size = batchSize(records, at)
  if (size < LOG_OVERHEAD + OLD_RECORD_BYTES_MIN) {
    reject('CORRUPT_MESSAGE', `a batch of ${size} bytes is too short for a record`)
  }
  if (left <= batchLayout.magic) return 0
  const version = magic(records, at)
  if (version < 0 || version > MAGIC) reject('CORRUPT_MESSAGE', `unknown magic ${version}`)
  return size <= left ? size : 0
}

const partitionResponse = (index: number, result: AppendResult): PartitionResponse => ({
  index,
  errorCode: errorCodes[result.error],
  baseOffset: result.baseOffset,
  logAppendTimeMs: result.logAppendTimeMs,
  logStartOffset: result.logStartOffset,
  recordErrors: (result.recordErrors ?? []).map(({ batchIndex, message }) => ({
    batchIndex,
    batchIndexErrorMessage: message,
  })),
  errorMessage: result.message,
  currentLeader: unknownLeader,
})

export const TIMESTAMP_WARNING =
  'produce rejected: a timestamp is too far from the time of this broker; check both clocks, or raise message.timestamp.after.max.ms or message.timestamp.before.max.ms of the topic. For all topics, put log. before these names'

function warnOfInvalid(
  host: BrokerHost,
  { clientId }: Caller,
  of: Pick<TopicResponse, 'name' | 'topicId'>,
  { error, message, recordErrors }: AppendResult,
): void {
  const topic = topicNameOf(host, of) ?? of.topicId
  warnLimited(
    host,
    { clientId, topic, error, why: recordErrors?.[0]?.message ?? message },
    error === 'INVALID_TIMESTAMP'
      ? TIMESTAMP_WARNING
      : 'produce rejected: invalid records; correct the producer',
    topic,
  )
}
