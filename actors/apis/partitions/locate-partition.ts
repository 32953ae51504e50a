/**
 * Finds a partition on this broker, or the error that says why it is not here. Also finds the
 * current leader, which some error responses name (KIP-951).
 */
import type { ErrorName } from '../../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../../transport/protocol/schema.ts'
import type { BrokerEndpoint, BrokerState, MetadataImage } from '../../metadata/image.ts'
import type { BrokerReplicas } from '../../replica/replica-manager.ts'
import type { ReadonlyReplica } from '../../replica/state/replica.ts'
import type { Caller } from '../../requests/handler.ts'
import type { CutOff } from '../hosts/cut-off.ts'

type Host = {
  image(): MetadataImage
  readonly replicas: Pick<BrokerReplicas, 'find' | 'peek'>
  readonly cutOff: CutOff
}

export type LocatedReplica =
  { replica: ReadonlyReplica; error: 'NONE' } | { replica: undefined; error: ErrorName }

/** A topic as the request names it: by id in versions that have ids, otherwise by name. */
export type TopicRef = { name: string; topicId: string }

export function findTopic({ image }: Host, { name, topicId }: TopicRef) {
  return topicId === ZERO_UUID ? image().topicByName(name) : image().topicById(topicId)
}

/** The name on which ACLs are checked; undefined for an unknown id. */
export const topicNameOf = (host: Host, of: TopicRef): string | undefined =>
  of.topicId === ZERO_UUID ? of.name : findTopic(host, of)?.name

/** @param how - `find` loads an unused replica, which only an append needs */
export function locateReplica(
  host: Host,
  of: TopicRef,
  partition: number,
  how: 'peek' | 'find' = 'peek',
): LocatedReplica {
  const byId = of.topicId !== ZERO_UUID
  const topic = findTopic(host, of)
  if (topic === undefined) {
    return { replica: undefined, error: byId ? 'UNKNOWN_TOPIC_ID' : 'UNKNOWN_TOPIC_OR_PARTITION' }
  }
  const replica = host.replicas[how]({ topicId: topic.id, partition })
  if (replica !== undefined) return { replica, error: 'NONE' }
  const exists = topic.partition(partition) !== undefined
  return {
    replica: undefined,
    error: exists ? 'NOT_LEADER_OR_FOLLOWER' : 'UNKNOWN_TOPIC_OR_PARTITION',
  }
}

/** Like Kafka, several APIs omit a topic from the response if the request names none of its partitions. */
export const namesPartitions = ({ partitions }: { partitions: readonly unknown[] }): boolean =>
  partitions.length > 0

/** The broker is registered and not fenced. */
export const isBrokerAlive = (broker: BrokerState | undefined): broker is BrokerState =>
  broker !== undefined && !broker.fenced

export const brokerEndpoint = (
  broker: BrokerState,
  listenerName: string,
): BrokerEndpoint | undefined => broker.endpoints.find(({ name }) => name === listenerName)

export type CurrentLeader = { leaderId: number; leaderEpoch: number }
export const unknownLeader: CurrentLeader = Object.freeze({ leaderId: -1, leaderEpoch: -1 })

/** After these errors, a client needs the current leader. */
export const needsLeaderHint = (error: ErrorName): boolean =>
  error === 'NOT_LEADER_OR_FOLLOWER' || error === 'FENCED_LEADER_EPOCH'

export function currentLeader(host: Host, of: TopicRef, partition: number): CurrentLeader {
  const state = findTopic(host, of)?.partition(partition)
  // A client that is given a leader goes there without asking for metadata.
  if (state === undefined || host.cutOff.mayHaveNewLeader(state)) return unknownLeader
  return { leaderId: state.leader, leaderEpoch: state.leaderEpoch }
}

/** Whether this broker is cut off, and rejects the partition because it may have a new leader. */
export const isRejectedByCut = (
  host: Host,
  caller: Caller,
  of: TopicRef,
  partition: number,
): boolean =>
  host.cutOff.isActive() && host.cutOff.rejects(caller, findTopic(host, of)?.partition(partition))

/** The addresses of these leaders on the listener that the client uses. */
export function nodeEndpoints(host: Host, leaderIds: Iterable<number>, listenerName: string) {
  const brokers = host.image().brokers()
  return [...new Set(leaderIds)].flatMap((id) => {
    const broker = brokers.get(id)
    const endpoint = broker && brokerEndpoint(broker, listenerName)
    if (broker === undefined || endpoint === undefined) return []
    return [{ nodeId: id, host: endpoint.host, port: endpoint.port, rack: broker.rack }]
  })
}
