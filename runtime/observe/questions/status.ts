/** Reads the status of a node from its parts. */
import type { MetadataImage } from '../../../actors/metadata/image.ts'
import type { Observed } from '../common/observed.ts'
import type { MetadataStatus, NodeStatus, QuorumStatus } from '../model/status.ts'
import { trafficOf } from './traffic.ts'

const OUT_OF_SYNC_MAX = 100

function quorumOf({ quorum }: Observed): QuorumStatus {
  const { state, context } = quorum.role()
  return {
    state,
    epoch: context.epoch,
    leaderId: context.leaderId,
    votedFor: context.voted?.id ?? -1,
    voters: context.voters.map(({ id }) => id),
    logEndOffset: quorum.endOffset(),
    highWatermark: quorum.highWatermark(),
    replicas: [],
  }
}

function metadataOf(image: MetadataImage): MetadataStatus {
  const brokers = [...image.brokers().values()].map((broker) => ({
    id: broker.id,
    epoch: broker.epoch,
    rack: broker.rack,
    isFenced: broker.fenced,
    isStopping: broker.inControlledShutdown,
    replicas: 0,
    leaders: 0,
  }))
  const status: MetadataStatus = {
    offset: image.offset,
    topics: image.topicCount(),
    partitions: image.partitionCount(),
    brokers,
    controllers: [...image.controllers().keys()],
    underReplicated: 0,
    offline: 0,
    outOfSync: [],
  }
  for (const topic of image.topics()) {
    for (let index = 0; index < topic.partitionCount(); index++) {
      const state = topic.partition(index)
      if (state === undefined) continue
      const { partition, leader, leaderEpoch, replicas, isr } = state
      for (const broker of brokers) {
        if (replicas.includes(broker.id)) broker.replicas++
        if (leader === broker.id) broker.leaders++
      }
      if (leader < 0) status.offline++
      else if (isr.length < replicas.length) status.underReplicated++
      else continue
      if (status.outOfSync.length < OUT_OF_SYNC_MAX)
        status.outOfSync.push({ topic: topic.name, partition, leader, leaderEpoch, replicas, isr })
    }
  }
  return status
}

export function statusOf(observed: Observed): NodeStatus {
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
    traffic: trafficOf(observed),
    peers: [...others].map(([nodeId, incarnationId]) => {
      const heard = link.lastHeard({ nodeId, incarnationId })
      return {
        nodeId,
        silentMs: heard === undefined ? null : Math.round(clock.monotonic() - heard),
      }
    }),
  }
}
