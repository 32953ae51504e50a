/**
 * Builds Fetch requests and responses for the metadata log: version 18 of Kafka's Fetch, with one
 * partition and no session (KIP-595, 630, 853, 1166). These requests have their own subject on the
 * link, because a broker on the same node serves Fetch for ordinary partitions.
 */

import { Fetch } from '../../transport/messages/01-fetch.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes } from '../../transport/protocol/errors.ts'
import { LONG_MAX } from '../../transport/protocol/schema.ts'
import { type RaftReplica, TOPIC_ID } from './replica.ts'

export const MetadataFetch = { ...Fetch, name: 'Fetch.metadata' }
export const FETCH_VERSION = 18
/** The highest `maxWaitMs` of a metadata fetch, as in Kafka. */
export const FETCH_MAX_WAIT_MS = 500

type FetchRequest = Request<typeof Fetch>
export type RaftFetchResponse = Response<typeof Fetch>
export type RaftFetchPartition = RaftFetchResponse['responses'][number]['partitions'][number]

/**
 * @param of - its `from` is a committed position at which the fetch starts. The default is the log end.
 */
export function fetchRequest(
  { clusterId, self, log, config, highWatermark }: RaftReplica,
  of: { epoch: number; maxWaitMs: number; from?: { offset: number; epoch: number } },
): FetchRequest {
  return {
    clusterId,
    replicaId: -1,
    replicaState: { replicaId: self.id, replicaEpoch: -1 },
    maxWaitMs: of.maxWaitMs,
    minBytes: 0,
    maxBytes: config.fetchMaxBytes,
    isolationLevel: 0,
    sessionId: 0,
    sessionEpoch: -1,
    topics: [
      {
        topic: '',
        topicId: TOPIC_ID,
        partitions: [
          {
            partition: 0,
            currentLeaderEpoch: of.epoch,
            fetchOffset: of.from?.offset ?? log.endOffset(),
            lastFetchedEpoch: of.from?.epoch ?? log.lastEpoch(),
            logStartOffset: -1,
            partitionMaxBytes: config.fetchMaxBytes,
            replicaDirectoryId: self.directoryId,
            highWatermark: of.from?.offset ?? highWatermark(),
            syncedOffset: LONG_MAX,
            isSyncSlow: false,
          },
        ],
      },
    ],
    forgottenTopicsData: [],
    rackId: '',
  }
}

/** A fetch without a replica id acknowledges no record, and changes nothing at its receiver. */
export const withoutReplicaId = (request: FetchRequest): FetchRequest => ({
  ...request,
  replicaState: { replicaId: -1, replicaEpoch: -1 },
})

export const fetchFailure = (error: ErrorName): RaftFetchResponse => ({
  throttleTimeMs: 0,
  errorCode: errorCodes[error],
  sessionId: 0,
  responses: [],
  nodeEndpoints: [],
})

export const emptyPartition: RaftFetchPartition = {
  partitionIndex: 0,
  errorCode: errorCodes.NONE,
  highWatermark: -1,
  lastStableOffset: -1,
  logStartOffset: -1,
  divergingEpoch: { epoch: -1, endOffset: -1 },
  currentLeader: { leaderId: -1, leaderEpoch: -1 },
  snapshotId: { endOffset: -1, epoch: -1 },
  abortedTransactions: [],
  preferredReadReplica: -1,
  records: Buffer.alloc(0),
}

export const fetchResponse = (partition: Partial<RaftFetchPartition>): RaftFetchResponse => ({
  ...fetchFailure('NONE'),
  responses: [{ topic: '', topicId: TOPIC_ID, partitions: [{ ...emptyPartition, ...partition }] }],
})
