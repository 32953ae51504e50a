/**
 * Queries another broker for the offsets and last epochs of its log, while the partition has no leader. It
 * uses only Kafka's requests, so it also works over TCP, and with Kafka's brokers.
 *
 * Source: Kafka's Partition.readRecords, in which a follower also returns the end offset of an epoch
 *         (KIP-392, 595).
 */

import { Fetch } from '../../../transport/messages/01-fetch.ts'
import { ListOffsets } from '../../../transport/messages/02-list-offsets.ts'
import type { Api, Request, Response } from '../../../transport/protocol/api.ts'
import { errorName, reject } from '../../../transport/protocol/errors.ts'
import { LONG_MAX, ZERO_UUID } from '../../../transport/protocol/schema.ts'
import { EARLIEST, LATEST } from '../../../transport/protocol/timestamps.ts'
import type { Divergence } from '../fetch/read-checks.ts'
import type { KnownLog } from './best-log.ts'

export type SendRequest = <A extends Api>(api: A, request: Request<A>) => Promise<Response<A>>
export type LeaderlessPartition = {
  topic: string
  topicId: string
  partition: number
  leaderEpoch: number
}

export type LogEnd = {
  startOffset: number
  endOffset: number
  highWatermark: number
  /** The last epochs, the latest first. The latest epoch may have no records. */
  epochs: Divergence[]
}

/**
 * Kafka's debugging replica id. With it, followers also respond to ListOffsets, and return their
 * log end offset.
 */
const DEBUGGER = -2
const EPOCHS_MAX = 64

/**
 * Whether to stop querying earlier epochs. Each epoch costs a request, so stop at the high watermark. Below it, logs
 * differ only after an unclean election or a restore from a backup.
 */
const endsSearch = (epochs: readonly Divergence[], highWatermark: number): boolean =>
  epochs.length >= EPOCHS_MAX || epochs.some(({ endOffset }) => endOffset < highWatermark)

/** @throws KafkaError (REPLICA_NOT_AVAILABLE during a recovery), and whatever `send` throws */
export async function logEndOf(send: SendRequest, of: LeaderlessPartition): Promise<LogEnd> {
  const endOffset = await offsetOf(send, of, LATEST)
  const startOffset = await offsetOf(send, of, EARLIEST)
  // A broker rejects an epoch above its latest epoch, so a binary search finds the latest.
  let known: Awaited<ReturnType<typeof endOfEpoch>>
  for (let low = 0, high = of.leaderEpoch; low <= high;) {
    const middle = (low + high) >>> 1
    const found = await endOfEpoch(send, of, middle)
    if (found === undefined) high = middle - 1
    else [known, low] = [found, middle + 1]
  }
  // The high watermark is at least the log start, because only committed records are deleted.
  const highWatermark = Math.min(Math.max(known?.highWatermark ?? 0, startOffset), endOffset)
  const epochs = known === undefined ? [] : [known.divergingEpoch]
  for (let last = epochs[0]; last && last.epoch > 0 && !endsSearch(epochs, highWatermark);) {
    const before = (await endOfEpoch(send, of, last.epoch - 1))?.divergingEpoch
    // For an epoch that is older than all epochs of the log, a broker returns the start offset of the
    // log's first epoch. So if two queries return the same offset, the log does not have the epoch of
    // `last`. Drop it.
    const isUnknown = epochs.length > 1 && before?.endOffset === last.endOffset
    if (isUnknown) epochs.pop()
    last = isUnknown || before === undefined || before.endOffset <= startOffset ? undefined : before
    if (last !== undefined) epochs.push(last)
  }
  return { startOffset, endOffset, highWatermark, epochs }
}

async function offsetOf(
  send: SendRequest,
  of: LeaderlessPartition,
  timestamp: number,
): Promise<number> {
  const { topic, partition, leaderEpoch: currentLeaderEpoch } = of
  const partitions = [{ partitionIndex: partition, currentLeaderEpoch, timestamp }]
  const topics = [{ name: topic, partitions }]
  const request = { replicaId: DEBUGGER, isolationLevel: 0, topics, timeoutMs: 0 }
  const response = (await send(ListOffsets, request)).topics[0]?.partitions[0]
  const error = errorName(response?.errorCode ?? -1)
  return response && error === 'NONE' ? response.offset : reject(error, `ListOffsets: ${error}`)
}

/**
 * Queries the end offset of an epoch. It sends a Fetch beyond the log end, so the broker responds
 * with `divergingEpoch`, which contains the epoch's end offset.
 */
async function endOfEpoch(send: SendRequest, of: LeaderlessPartition, epoch: number) {
  const { topic, topicId, partition, leaderEpoch: currentLeaderEpoch } = of
  const position = { partition, fetchOffset: LONG_MAX, lastFetchedEpoch: epoch }
  const rest = {
    currentLeaderEpoch,
    logStartOffset: -1,
    highWatermark: LONG_MAX,
    syncedOffset: LONG_MAX,
    isSyncSlow: false,
  }
  const partitions = [{ ...position, ...rest, partitionMaxBytes: 1, replicaDirectoryId: ZERO_UUID }]
  const { errorCode, responses } = await send(Fetch, {
    ...{ clusterId: null, replicaId: -1, replicaState: { replicaId: -1, replicaEpoch: -1 } },
    ...{ maxWaitMs: 0, minBytes: 0, maxBytes: 1, isolationLevel: 0, rackId: '' },
    ...{ sessionId: 0, sessionEpoch: -1, forgottenTopicsData: [] },
    topics: [{ topic, topicId, partitions }],
  })
  const response = responses[0]?.partitions[0]
  // If the client exceeds its quota, the response has no partitions and no error. Treat that as a
  // timeout.
  const error =
    response || errorCode ? errorName(response?.errorCode ?? errorCode) : 'REQUEST_TIMED_OUT'
  if (error === 'OFFSET_OUT_OF_RANGE') return undefined
  return error === 'NONE' ? response : reject(error, `Fetch: ${error}`)
}

/** @returns the epoch of the record at `offset`; -1 if it is deleted, or older than all `epochs` */
export function epochInLogEnd(
  { epochs, startOffset, highWatermark }: LogEnd,
  offset: number,
): number {
  const found = epochs.findLast(({ endOffset }) => offset < endOffset)
  if (found === undefined || offset < startOffset) return -1
  // If `logEndOf` has not queried all epochs, the record can be older than the oldest known epoch.
  const mayBeOlder = found === epochs.at(-1) && found.epoch > 0 && endsSearch(epochs, highWatermark)
  return mayBeOlder ? -1 : found.epoch
}

/** Converts a log end into the type that `best-log.ts` compares. */
export const knownLog = <L extends LogEnd>(log: L): L & KnownLog => ({
  ...log,
  latestEpoch: log.epochs[0]?.epoch ?? -1,
  epochAt: (offset: number) => epochInLogEnd(log, offset),
})
