import type { MetadataImage } from '../../../actors/metadata/image.ts'
import { includes, isSame } from '../../../machines/quorum/votes.ts'
import { Produce } from '../../../transport/messages/00-produce.ts'
import { hasOutdatedMetadata } from '../counters/contact.ts'
import { countersOf } from '../counters/counters.ts'
import { noDurations, quantilesOf } from '../counters/durations.ts'
import type {
  MetadataStatus,
  NodeStatus,
  QuorumReplica,
  QuorumStatus,
  Traffic,
} from '../model/status.ts'
import type { ObservedNode } from '../sources/observed.ts'

const LATENCY_WINDOW_MS = 5_000

/** The same as in DescribeQuorum. */
export function replicasOf({ quorum, clock }: ObservedNode): QuorumReplica[] {
  const progress = quorum.rpc.leadership()?.progress
  if (progress === undefined) return []
  const voters = quorum.voters()
  const observers = progress
    .states()
    .map(({ replica }) => replica)
    .filter((key) => !includes(voters, key))
  const now = clock.now()
  const own = { endOffset: quorum.endOffset(), lastFetchWallMs: now, lastCaughtUp: { wallMs: now } }
  return [...voters, ...observers].map((key, place) => {
    const state = isSame(key, quorum.self) ? own : progress.stateOf(key)
    return {
      id: key.id,
      isVoter: place < voters.length,
      logEndOffset: state?.endOffset ?? -1,
      lastFetchMs: state?.lastFetchWallMs ?? -1,
      lastCaughtUpMs: state?.lastCaughtUp?.wallMs ?? -1,
    }
  })
}

function quorumOf(observed: ObservedNode): QuorumStatus {
  const { quorum } = observed
  const role = quorum.hasStarted() ? quorum.role() : undefined
  return {
    state: role?.state ?? 'unattached',
    epoch: role?.context.epoch ?? 0,
    leaderId: role?.context.leaderId ?? -1,
    votedFor: role?.context.voted?.id ?? -1,
    voters: role?.context.voters.map(({ id }) => id) ?? [],
    logEndOffset: role ? quorum.endOffset() : 0,
    highWatermark: quorum.highWatermark(),
    replicas: replicasOf(observed),
  }
}

function metadataOf(image: MetadataImage): MetadataStatus {
  const { replicas, offline, underReplicated, outOfSync } = image.census()
  const state = image.zkMigrationState()
  return {
    offset: image.offset,
    topics: image.topicCount(),
    partitions: image.partitionCount(),
    brokers: [...image.brokers().values()].map(({ id, epoch, rack, ...broker }) => ({
      id,
      epoch,
      rack,
      isFenced: broker.fenced,
      isStopping: broker.inControlledShutdown,
      replicas: replicas.get(id) ?? 0,
      leaders: image.leaderships(id),
    })),
    controllers: [...image.controllers().keys()],
    ...((state === 'preMigration' || state === 'migration') && { isMigrating: true }),
    underReplicated,
    offline,
    outOfSync: outOfSync.map(({ topicName: topic, partition: state }) => {
      const { partition, leader, leaderEpoch, replicas, isr, elr } = state
      return { topic, partition, leader, leaderEpoch, replicas, isr, elr }
    }),
  }
}

export function statusOf(observed: ObservedNode): NodeStatus {
  const { endpoint, clock, link, loader, controller, broker } = observed
  const image = loader.image()
  const others = new Map(
    [...image.controllers().values(), ...image.brokers().values()]
      .map(({ id, incarnationId }) => [id, incarnationId] as const)
      .filter(([id]) => id !== endpoint.nodeId),
  )
  return {
    ...endpoint,
    timeMs: clock.now(),
    startedAtMs: observed.startedAtMs,
    listeners: observed.listeners().map(({ name, advertised }) => ({ name, ...advertised })),
    quorum: quorumOf(observed),
    controller: controller ? { isActive: controller.isActive() } : null,
    broker: broker ? { state: broker.state(), epoch: broker.host.brokerEpoch() } : null,
    metadata: metadataOf(image),
    ...(hasOutdatedMetadata(observed) && { isOutdated: true }),
    traffic: trafficOf(observed),
    peers: [...others].map(([nodeId, incarnationId]) => {
      const contact = link.contactWith?.(nodeId)
      const heard = link.bus?.lastHeard({ nodeId, incarnationId }) ?? contact?.answeredAt
      return {
        nodeId,
        ...(contact && { way: contact.way }),
        silentMs: heard === undefined ? null : Math.round(clock.monotonic() - heard),
      }
    }),
  }
}

/** The traffic of a node's clients. Bytes are those of record batches. */
function trafficOf(observed: ObservedNode): Traffic {
  const { apis, ofClients } = countersOf(observed)
  const since = observed.clock.monotonic() - LATENCY_WINDOW_MS
  const quantile = quantilesOf(apis[Produce.key]?.durations ?? noDurations(), 'total', since)
  const [p50, p99] = [quantile(0.5), quantile(0.99)]
  return { ...ofClients, produceMs: p50 === undefined || p99 === undefined ? null : { p50, p99 } }
}
