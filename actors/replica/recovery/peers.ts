/** Sends ReadReplicas to the other replicas, and decides how long to wait for each broker (P27). */
import { LinkError } from '../../../transport/links/link.ts'
import { ReadReplicas } from '../../../transport/messages/read-replicas.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { present } from '../../../util/invariant.ts'
import { sleep } from '../../../util/timers.ts'
import { unloadsReplicas } from '../../metadata/features.ts'
import type { BrokerState } from '../../metadata/image.ts'
import type { AssignedReplica } from '../state/assignments.ts'
import { createPartitionMap, type TopicIdPartition } from '../state/partition-map.ts'
import type { PortsOf } from '../state/ports.ts'
import { explainChangedLogs } from './advice.ts'
import { type LogPosition, logPositionOf } from './best-log.ts'
import { epochWithoutLeader, localLog } from './inspect.ts'
import { type LogEnd, logEndOf, type SendRequest } from './log-ends.ts'
import { BYTES_MAX, type LongerLog, type RequestedTopic } from './serve-replicas.ts'

type Ports = PortsOf<'link' | 'clock' | 'log' | 'store' | 'image' | 'isStopped'>

/** If `instead` is set, the request pretends that this broker's log ends at that position. */
export type OfferRequest = AssignedReplica & { instead?: LogPosition }

const OFFLINE = ['KAFKA_STORAGE_ERROR', 'REPLICA_NOT_AVAILABLE']
const BYTES_MIN = 512
const TIMEOUT_MS = 2_000
const TIMEOUT_MS_MAX = 10_000
const RETRY_MS = 200
/**
 * How long to wait for a broker that is not known to run. A request may get lost, or reach a broker that is
 * busy with its own start.
 */
const SILENCE_MS = 2 * TIMEOUT_MS
/**
 * How long to wait for a broker that is known to run, or for any broker if our logs are lost. It is below the
 * 30 s timeout of `startCluster`, so that a failed start can report its cause.
 */
const WAIT_MS = 20_000
/** How long to wait for the records that an unfenced broker has offered. */
const OFFER_MS = 60_000

/**
 * Thrown if logs are certainly missing, and a broker that may have their records does not respond.
 */
export class SilentReplicaError extends Error {}

const supportsReadReplicas = ({ link }: Pick<Ports, 'link'>, broker: BrokerState): boolean =>
  link.bus !== undefined && unloadsReplicas(broker)

/**
 * The size limit and the timeout of a ReadReplicas request. A slow link needs a longer timeout even with a
 * small size limit, because a response has at least one whole batch.
 */
type Limits = { bytes: number; timeoutMs: number }

const FIRST_LIMITS: Limits = { bytes: BYTES_MAX, timeoutMs: TIMEOUT_MS }

const afterTimeout = ({ bytes, timeoutMs }: Limits): Limits => ({
  bytes: Math.max(BYTES_MIN, bytes >> 3),
  timeoutMs: Math.min(TIMEOUT_MS_MAX, Math.ceil(timeoutMs * 1.5)),
})

const afterResponse = ({ bytes }: Limits, tookMs: number): Limits => ({
  bytes: Math.min(BYTES_MAX, Math.ceil(bytes * 1.25)),
  timeoutMs: Math.min(TIMEOUT_MS_MAX, Math.max(TIMEOUT_MS, Math.ceil(2 * tookMs))),
})

function ask(
  { link, store }: Ports,
  brokerId: number,
  all: readonly OfferRequest[],
  limits: Limits,
) {
  const byId = new Map<string, RequestedTopic>()
  for (const of of all) {
    const { topic, topicId, partition } = of
    let named = byId.get(topicId)
    if (named === undefined) {
      named = { topic, topicId, partitions: [], empty: [] }
      byId.set(topicId, named)
    }
    const own = store.get(of)
    const end = of.instead ?? (own && logPositionOf(localLog(own)))
    if (end === undefined) named.empty.push(partition)
    else named.partitions.push({ partition, ...end, leaderEpoch: epochWithoutLeader(of) })
  }
  const topics = [...byId.values()]
  const options = { timeoutMs: limits.timeoutMs, lane: 'bulk', mayLackInbox: true } as const
  return link.call(ReadReplicas, 0, brokerId, { maxBytes: limits.bytes, topics }, options)
}

/** @returns the log's end, or why the broker has not returned it */
async function logEndAt({ link, log }: Ports, brokerId: number, of: AssignedReplica) {
  const options = { timeoutMs: SILENCE_MS, lane: 'bulk' } as const
  const ask: SendRequest = (api, request) =>
    link.call(api, api.versions[1], brokerId, request, options)
  try {
    return await logEndOf(ask, { ...of, leaderEpoch: of.state.leaderEpoch })
  } catch (err) {
    if (!(err instanceof LinkError || err instanceof KafkaError)) throw err
    if (err instanceof KafkaError && OFFLINE.includes(err.code)) return 'offline'
    log.warn({ brokerId, err }, 'another replica does not tell where its log ends')
    return err instanceof LinkError ? 'mute' : 'refused'
  }
}

export type RecoveryPeers = ReturnType<typeof createPeers>

/**
 * @param proof - the files that show that logs are missing. If set, every broker must respond.
 * @param silent - the brokers that have not responded. They get no further request.
 */
export function createPeers(ports: Ports, proof?: string, silent = new Set<number>()) {
  const { link, clock, log, image, isStopped } = ports
  /** The current read limits of each broker that has responded. */
  const limits = new Map<number, Limits>()
  const withoutDirectory = createPartitionMap<number[]>()
  const markOffline = (of: TopicIdPartition, brokerId: number) =>
    withoutDirectory.set(of, [...new Set(withoutDirectory.get(of)).add(brokerId)])
  /**
   * The brokers that do not support ReadReplicas, and have not responded to ListOffsets or Fetch.
   */
  const mute = new Set<number>()

  /** @returns why the broker has not responded, or its response */
  async function tryOnce(brokerId: number, all: readonly OfferRequest[], maxBytes: number) {
    const broker = image().brokers().get(brokerId)
    if (broker === undefined) return []
    if (!supportsReadReplicas(ports, broker)) return 'cannotAnswer'
    const limit = limits.get(brokerId) ?? FIRST_LIMITS
    const sentAt = clock.monotonic()
    try {
      const { logs, offline } = await ask(ports, brokerId, all, {
        ...limit,
        bytes: Math.min(maxBytes, limit.bytes),
      })
      limits.set(brokerId, afterResponse(limit, clock.monotonic() - sentAt))
      for (const of of offline ?? []) markOffline(of, brokerId)
      return logs
    } catch (error) {
      if (!(error instanceof LinkError)) throw error
      if (maxBytes > 0 && error.failure === 'timeout') limits.set(brokerId, afterTimeout(limit))
      return error.failure
    }
  }

  const isUnfenced = (brokerId: number) => image().brokers().get(brokerId)?.fenced === false

  /**
   * Whether the broker is probably running. An unfenced broker is, because a stopped broker is soon fenced.
   * A fenced broker may be starting. Assume that it is if it has responded before, and this request has
   * only timed out.
   */
  const seemsToRun = (brokerId: number, failure: string): boolean =>
    isUnfenced(brokerId) || (failure === 'timeout' && limits.has(brokerId))

  /** @returns the response, or the last failure if the broker has not responded in time */
  async function keepTrying(brokerId: number, all: readonly OfferRequest[], maxBytes: number) {
    const mustRespond = proof !== undefined
    let since = clock.monotonic()
    let wasCutOff = false
    for (let tries = 1; !isStopped(); tries++) {
      const response = await tryOnce(brokerId, all, maxBytes)
      if (typeof response !== 'string' || response === 'cannotAnswer' || isStopped())
        return response
      // While this node's link is down, a failure says nothing about the other broker. Restart the wait.
      if (!link.isUp()) [since, wasCutOff] = [clock.monotonic(), true]
      const isExpected = mustRespond || seemsToRun(brokerId, response)
      if (!isExpected && response === 'noResponders' && !wasCutOff) return response
      const waitMs = maxBytes > 0 && isUnfenced(brokerId) ? OFFER_MS : WAIT_MS
      if (clock.monotonic() - since >= (isExpected ? waitMs : SILENCE_MS)) return response
      if (mustRespond && tries === 1)
        log.warn({ brokerId }, 'logs are missing; waiting for another replica')
      if (response !== 'timeout') await sleep(clock, RETRY_MS)
    }
    return []
  }

  return {
    isSilent: (brokerId: number) => silent.has(brokerId),
    /** The brokers whose log of this partition is possibly in an offline log directory. */
    withoutDirectory: (of: AssignedReplica): number[] => withoutDirectory.get(of) ?? [],

    /**
     * Returns the ends of the logs that cannot be copied. Their brokers use TCP, or run Kafka.
     */
    async logEnds(of: AssignedReplica): Promise<(LogEnd & { brokerId: number })[]> {
      const ends = []
      for (const brokerId of of.state.replicas) {
        const broker = silent.has(brokerId) ? image().brokers().get(brokerId) : undefined
        if (!broker || broker.fenced || supportsReadReplicas(ports, broker) || mute.has(brokerId))
          continue
        const end = await logEndAt(ports, brokerId, of)
        if (end === 'mute') mute.add(brokerId)
        else if (end === 'offline') markOffline(of, brokerId)
        else if (end !== 'refused') ends.push({ ...end, brokerId })
      }
      return ends
    },

    /** @returns an empty list if the broker does not respond; it then gets no further request */
    async read(brokerId: number, all: readonly OfferRequest[], maxBytes = 0): Promise<LongerLog[]> {
      const response = silent.has(brokerId) ? [] : await keepTrying(brokerId, all, maxBytes)
      if (typeof response !== 'string') return response
      silent.add(brokerId)
      if (response === 'timeout')
        log.warn(
          { brokerId },
          'another replica does not respond, so no missing records come from it',
        )
      if (proof === undefined || isStopped()) return []
      const first = present(all[0], 'a replica')
      throw new SilentReplicaError(
        explainChangedLogs(first, brokerId, proof, response === 'cannotAnswer'),
      )
    },
  }
}
