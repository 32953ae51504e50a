/**
 * Serves Fetch for the metadata log. A node that does not lead answers with the leader it knows.
 *
 * Source: KIP-595, 630. Records are sent before they are committed, and before the leader has
 * synced them, because only a majority counts. A fetch waits if the answer would tell nothing new.
 */
import type { Request } from '../../transport/protocol/api.ts'
import { LONG_MAX } from '../../transport/protocol/schema.ts'
import type { Fetch } from '../../transport/schemas/01-fetch.ts'
import { FETCH_MAX_WAIT_MS, type FetchResponse, fetchFailure, fetchResponse } from './fetch-wire.ts'
import type { Leadership } from './leadership.ts'
import { advertisedLeader, nodeEndpoints, type Replica, TOPIC_ID } from './replica.ts'

type RequestedPartition = Request<typeof Fetch>['topics'][number]['partitions'][number]

export function serveFetch(
  replica: Replica,
  leadership: () => Leadership | undefined,
): (
  request: Request<typeof Fetch>,
  from: { incarnationId?: string },
) => FetchResponse | Promise<FetchResponse> {
  const { clusterId, log, clock, config } = replica

  const currentLeader = () => {
    const { leaderId, epoch } = advertisedLeader(replica)
    return { leaderId, leaderEpoch: epoch }
  }

  function refusal(asked: RequestedPartition) {
    const { epoch } = advertisedLeader(replica)
    const valid =
      asked.fetchOffset >= 0 && asked.lastFetchedEpoch >= 0 && asked.currentLeaderEpoch >= 0
    if (!valid) return 'INVALID_REQUEST'
    if (asked.currentLeaderEpoch < epoch) return 'FENCED_LEADER_EPOCH'
    return asked.currentLeaderEpoch > epoch ? 'UNKNOWN_LEADER_EPOCH' : undefined
  }

  /** Builds the answer from the current state. */
  function answer(asked: RequestedPartition, maxBytes: number): FetchResponse {
    const led = leadership()
    const refused = refusal(asked)
    const leader = currentLeader()
    const withEndpoints = (response: FetchResponse): FetchResponse => ({
      ...response,
      nodeEndpoints: nodeEndpoints(replica, leader.leaderId).map((node) => ({
        ...node,
        rack: null,
      })),
    })
    if (led === undefined || refused !== undefined) {
      const error = refused ?? 'NOT_LEADER_OR_FOLLOWER'
      return withEndpoints(fetchResponse({ currentLeader: leader }, error))
    }
    const highWatermark = led.highWatermark()
    const common = {
      currentLeader: leader,
      highWatermark,
      lastStableOffset: highWatermark,
      logStartOffset: log.startOffset(),
    }
    const position = log.position(asked.fetchOffset, asked.lastFetchedEpoch)
    if (position.kind === 'snapshot') {
      const { offset: endOffset, epoch } = position.id
      return fetchResponse({ ...common, snapshotId: { endOffset, epoch } })
    }
    if (position.kind === 'diverging') {
      const { epoch, endOffset } = position
      return fetchResponse({ ...common, divergingEpoch: { epoch, endOffset } })
    }
    const records =
      asked.fetchOffset < log.endOffset()
        ? log.read(asked.fetchOffset, maxBytes, log.endOffset())
        : null
    return fetchResponse({ ...common, records })
  }

  return (request, from) => {
    if (request.clusterId !== null && request.clusterId !== clusterId) {
      return fetchFailure('INCONSISTENT_CLUSTER_ID')
    }
    const topic = request.topics[0]
    const asked = topic?.partitions[0]
    if (topic?.topicId !== TOPIC_ID || asked === undefined || asked.partition !== 0) {
      return fetchFailure('INVALID_REQUEST')
    }
    const maxBytes = Math.min(request.maxBytes, asked.partitionMaxBytes, config.fetchMaxBytes)
    const led = leadership()
    if (led === undefined || refusal(asked) !== undefined) return answer(asked, maxBytes)

    const isValid = log.position(asked.fetchOffset, asked.lastFetchedEpoch).kind === 'valid'
    const replicaKey = {
      id: request.replicaState.replicaId,
      directoryId: asked.replicaDirectoryId,
    }
    if (replicaKey.id >= 0) {
      const { incarnationId } = from
      const times = { nowMs: clock.monotonic(), wallMs: clock.now() }
      const { fetchOffset: offset } = asked
      led.contact({ replica: replicaKey, incarnationId, offset, isValid, ...times })
    }
    const known = asked.highWatermark === LONG_MAX ? led.highWatermark() : asked.highWatermark
    const hasNewData =
      !isValid || asked.fetchOffset < log.endOffset() || led.highWatermark() > known
    const maxWaitMs = Math.min(request.maxWaitMs, FETCH_MAX_WAIT_MS)
    if (hasNewData || maxWaitMs <= 0) return answer(asked, maxBytes)
    return new Promise((resolve) => {
      const { fetchOffset: offset } = asked
      const fetcherKey = `${replicaKey.id}:${replicaKey.directoryId}:${from.incarnationId}`
      const fetch = {
        fetcherKey,
        offset,
        highWatermark: known,
        answer: () => resolve(answer(asked, maxBytes)),
      }
      led.parked.park(fetch, maxWaitMs)
    })
  }
}
