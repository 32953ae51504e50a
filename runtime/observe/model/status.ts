/**
 * The status of a node and of a cluster, as plain JSON. Its size does not grow with the number of
 * partitions, groups or clients. Nothing in `model/` imports anything else, since the page uses it too.
 */

/** A replica of the metadata log, as the quorum's leader sees it. */
export type QuorumReplica = {
  id: number
  isVoter: boolean
  logEndOffset: number
  /** In ms since the epoch; -1 if never. */
  lastFetchMs: number
  lastCaughtUpMs: number
}

export type QuorumStatus = {
  /** The outer state of the chart `quorum`, such as `leader` or `follower`. */
  state: string
  epoch: number
  /** -1 if there is none. */
  leaderId: number
  votedFor: number
  voters: number[]
  logEndOffset: number
  highWatermark: number
  /** Only at the leader. */
  replicas: QuorumReplica[]
}

export type PartitionStatus = {
  topic: string
  partition: number
  /** -1 if the partition is offline. */
  leader: number
  leaderEpoch: number
  replicas: number[]
  isr: number[]
  /** Eligible leader replicas. */
  elr: number[]
}

/** The cluster, as the node's metadata image describes it. */
export type MetadataStatus = {
  offset: number
  topics: number
  partitions: number
  brokers: {
    id: number
    epoch: number
    rack: string | null
    isFenced: boolean
    isStopping: boolean
    /** By the metadata, so they are known for dead brokers too. */
    replicas: number
    leaders: number
  }[]
  controllers: number[]
  /** A migration from ZooKeeper has begun, and is not finalized. */
  isMigrating?: true
  underReplicated: number
  offline: number
  /** The first 100 partitions that are offline or lack an in-sync replica. */
  outOfSync: PartitionStatus[]
}

/** Totals since the counting began, so two samples give a rate. */
export type Traffic = {
  recordsIn: number
  bytesIn: number
  bytesOut: number
  requests: number
  failedRequests: number
  /** The durations of the Produce requests of the last few seconds; null if there were none. */
  produceMs: { p50: number; p99: number } | null
}

export type NodeStatus = {
  nodeId: number
  incarnationId: string
  /** By the node's clock, in ms since the epoch. */
  timeMs: number
  startedAtMs: number
  listeners: { name: string; host: string; port: number }[]
  quorum: QuorumStatus
  /** Null without that role. */
  controller: { isActive: boolean } | null
  /** `state` is Kafka's BrokerState. */
  broker: { state: string; epoch: number } | null
  metadata: MetadataStatus
  /** The node has no contact with the active controller, so `metadata` may be outdated. */
  isOutdated?: true
  traffic: Traffic
  /** The time since each peer's last message; null if none came. `way` is set if the node may use TCP. */
  peers: { nodeId: number; silentMs: number | null; way?: 'nats' | 'tcp' }[]
}

/**
 * `unreachable`: another process does not respond. `unknown`: a follower over TCP has no contact with it.
 */
export type NodeCondition = 'running' | 'frozen' | 'stopped' | 'unreachable' | 'unknown'

export type ClusterNodeStatus = {
  id: number
  isBroker: boolean
  isController: boolean
  condition: NodeCondition
  /** Null if the node is stopped, unreachable, or reached over TCP. */
  status: NodeStatus | null
  /** Queries do not travel over TCP, so the condition follows from the metadata and the quorum. */
  isOverTcp?: true
}

export type ClusterStatus = {
  clusterId: string
  timeMs: number
  /** In the order of their ids. */
  nodes: ClusterNodeStatus[]
  /** Pairs of nodes between which an injected fault drops all messages. */
  cuts: [number, number][]
}

/** The newest image of all nodes. A node that has just started has none, rather than an empty cluster. */
export const newestMetadata = ({ nodes }: ClusterStatus): MetadataStatus | undefined =>
  nodes
    .flatMap(({ status }) => status?.metadata ?? [])
    .filter(({ offset }) => offset >= 0)
    .sort((a, b) => b.offset - a.offset)
    .at(0)

/** No node that runs and responds has contact with the active controller. */
export function isStatusOutdated({ nodes }: ClusterStatus): boolean {
  const running = nodes.flatMap(
    ({ condition, status }) => (condition === 'running' && status) || [],
  )
  return running.length > 0 && running.every(({ isOutdated }) => isOutdated)
}
