/**
 * The changes of leaders and ISRs when brokers start, stop or fail. The records are in an order in
 * which a controller failover between two batches does no harm.
 */
import type { MetadataRecord, RecordOf } from '../../transport/records/metadata.ts'
import { directoryOn } from '../metadata/directory-ids.ts'
import type { BrokerState, PartitionRef } from '../metadata/image.ts'
import { type Cluster, changeRules, ownRules } from './cluster.ts'
import { type ChangeRules, partitionChange } from './partition-change.ts'

type PartitionChange = RecordOf<'PartitionChangeRecord'>

/**
 * Removes a broker from these ISRs and leaderships. The last member of an ISR stays in it, without
 * a leader.
 */
function withdrawn(cluster: Cluster, brokerId: number, from: PartitionRef[]): PartitionChange[] {
  const rulesOf = rulesByTopic(cluster)
  return from.flatMap(({ topicId, topicName, partition }) => {
    const rules = rulesOf(topicName)
    const change = partitionChange(
      topicId,
      partition,
      { isr: partition.isr.filter((id) => id !== brokerId) },
      { ...rules, mayLead: (id) => id !== brokerId && rules.mayLead(id) },
    )
    return change ?? []
  })
}

const leavesAll = (cluster: Cluster, brokerId: number): PartitionChange[] =>
  withdrawn(cluster, brokerId, cluster.image.partitionsWithIsrMember(brokerId))

export const registrationChange = (
  { id, epoch }: Pick<BrokerState, 'id' | 'epoch'>,
  change: {
    fenced?: -1 | 1
    inControlledShutdown?: 1
    logDirs?: string[]
    cordonedLogDirs?: string[]
  },
): RecordOf<'BrokerRegistrationChangeRecord'> => ({
  type: 'BrokerRegistrationChangeRecord',
  brokerId: id,
  brokerEpoch: epoch,
  fenced: change.fenced ?? 0,
  inControlledShutdown: change.inControlledShutdown ?? 0,
  logDirs: change.logDirs ?? [],
  cordonedLogDirs: change.cordonedLogDirs ?? null,
})

/** `fenced` comes last: when it is set, all partitions have been moved. */
export const fenceRecords = (cluster: Cluster, broker: BrokerState): MetadataRecord[] => [
  ...leavesAll(cluster, broker.id),
  registrationChange(broker, { fenced: 1 }),
]

/** Partitions without a leader may get this one. */
export function unfenceRecords(cluster: Cluster, broker: BrokerState): MetadataRecord[] {
  return [
    registrationChange(broker, { fenced: -1 }),
    ...elected(cluster, cluster.image.partitionsWithoutLeader(), broker.id),
  ]
}

/** `inControlledShutdown` comes first, so that the broker is not elected again. */
export const handOverRecords = (cluster: Cluster, broker: BrokerState): MetadataRecord[] => [
  registrationChange(broker, { inControlledShutdown: 1 }),
  ...leavesAll(cluster, broker.id),
]

export const unregisterRecords = (cluster: Cluster, broker: BrokerState): MetadataRecord[] => [
  ...leavesAll(cluster, broker.id),
  { type: 'UnregisterBrokerRecord', brokerId: broker.id, brokerEpoch: broker.epoch },
]

/** A new incarnation of a broker does not have what the former one held. */
export const reincarnationRecords = (cluster: Cluster, brokerId: number): MetadataRecord[] =>
  leavesAll(cluster, brokerId)

/**
 * For log directories that a broker reports as failed: their replicas leave the ISRs, then the
 * directories are removed.
 */
export function offlineDirectoryRecords(
  cluster: Cluster,
  broker: BrokerState,
  offline: readonly string[],
): MetadataRecord[] {
  const lost = broker.logDirs.filter((directory) => offline.includes(directory))
  if (lost.length === 0 || lost.length === broker.logDirs.length) return []
  const hit = cluster.image.partitionsWithIsrMember(broker.id).filter(({ partition }) => {
    const directory = directoryOn(partition, broker.id)
    return directory !== undefined && lost.includes(directory)
  })
  const logDirs = broker.logDirs.filter((directory) => !lost.includes(directory))
  return [...withdrawn(cluster, broker.id, hit), registrationChange(broker, { logDirs })]
}

/** @param joining a broker that may lead although the image does not show it yet */
function elected(
  cluster: Cluster,
  of: Iterable<PartitionRef>,
  joining = -1,
  changesMax = Number.POSITIVE_INFINITY,
): PartitionChange[] {
  const changes: PartitionChange[] = []
  const rulesOf = rulesByTopic(cluster)
  for (const { topicId, topicName, partition } of of) {
    const rules = rulesOf(topicName)
    const change = partitionChange(
      topicId,
      partition,
      {},
      {
        ...rules,
        mayLead: (id) => id === joining || rules.mayLead(id),
      },
    )
    if (change !== undefined) changes.push(change)
    if (changes.length === changesMax) break
  }
  return changes
}

/** Looks up a topic's configuration once, not for each of its partitions. */
function rulesByTopic(cluster: Cluster): (topicName: string) => ChangeRules {
  const known = new Map<string, ChangeRules>()
  return (topicName) => {
    const rules = known.get(topicName) ?? ownRules(cluster, topicName)
    known.set(topicName, rules)
    return rules
  }
}

/** How many leaders one run of a periodic task moves, as in Kafka. */
export const ELECTIONS_PER_RUN = 1_000

/**
 * Leaders that are not the preferred replica, if that replica could lead (auto.leader.rebalance).
 *
 * @returns the changes of one run; there may be more
 */
export function balanceRecords(cluster: Cluster): PartitionChange[] {
  const changes: PartitionChange[] = []
  for (const { topicId, topicName, partition } of cluster.image.partitionsNotPreferred()) {
    const [preferred] = partition.replicas
    if (preferred === undefined || !partition.isr.includes(preferred)) continue
    const rules = changeRules(cluster, topicName, 'preferred')
    const change = partitionChange(topicId, partition, {}, rules)
    if (change !== undefined) changes.push(change)
    if (changes.length === ELECTIONS_PER_RUN) break
  }
  return changes
}

/** Partitions without a leader whose topics now allow an unclean election. */
export const uncleanRecords = (cluster: Cluster): PartitionChange[] =>
  elected(cluster, cluster.image.partitionsWithoutLeader(), -1, ELECTIONS_PER_RUN)
