/** The metrics of a broker's replicas and logs. Sources: Kafka's ReplicaManager, Partition and UnifiedLog. */
import { hasMinIsr, type ReadonlyReplica } from '../../../actors/replica/state/replica.ts'
import { familyOf, labels, partitionLabels, samplesOf } from '../collect/family.ts'
import type { ScrapedNode } from '../collect/node.ts'
import type { ScrapedReplicas } from '../collect/replicas.ts'

/** The values of Kafka's BrokerState. */
const BROKER_STATES: Record<string, number> = {
  starting: 1,
  recovery: 2,
  running: 3,
  pendingControlledShutdown: 6,
  shuttingDown: 7,
}

const leads = ({ role }: ReadonlyReplica) => role === 'leader'
const isUnderMinIsr = (replica: ReadonlyReplica) => leads(replica) && !hasMinIsr(replica)
const isAtMinIsr = (replica: ReadonlyReplica) =>
  leads(replica) && replica.context.isr.length === replica.minIsr

const ofBroker = familyOf((node: ScrapedNode) => node.broker)
/** A broker with outdated metadata does not know what it leads, or which replicas are in sync. */
const ofCurrentBroker = familyOf((node: ScrapedNode) => (node.isOutdated ? undefined : node.broker))

const counted = (name: string, help: string, count: keyof ScrapedReplicas['counts']) =>
  ofBroker(name, help, (_, { replicas }) => replicas?.counts[count])

const countedAsLeader: typeof counted = (name, help, count) =>
  ofCurrentBroker(name, help, (_, { replicas }) => replicas?.counts[count])

export const replicaSamples = (
  { replicas, seesTopic }: ScrapedNode,
  read: (replica: ReadonlyReplica) => number | boolean | undefined,
) =>
  samplesOf(
    replicas?.replicas ?? [],
    (replica) => partitionLabels(replica.topic, replica.partition),
    (replica) =>
      replica.removed || replica.role === 'offline' || !seesTopic(replica.topic)
        ? undefined
        : read(replica),
  )

const ofReplica = (name: string, help: string, read: Parameters<typeof replicaSamples>[1]) =>
  ofBroker(name, help, (_, node) => replicaSamples(node, read))

const ofLeadership: typeof ofReplica = (name, help, read) =>
  ofCurrentBroker(name, help, (_, node) => replicaSamples(node, read))

export const replicaFamilies = [
  ofBroker(
    'kafka_server_kafkaserver_brokerstate',
    '1: starting, 2: recovery, 3: running, 6: pending controlled shutdown, 7: shutting down.',
    (broker) => BROKER_STATES[broker.state()],
  ),
  counted('kafka_server_replicamanager_partitioncount', 'Replicas on this broker.', 'all'),
  countedAsLeader(
    'kafka_server_replicamanager_leadercount',
    'Partitions that this broker leads.',
    'led',
  ),
  countedAsLeader(
    'kafka_server_replicamanager_underreplicatedpartitions',
    'Led partitions whose ISR lacks a replica.',
    'underReplicated',
  ),
  countedAsLeader(
    'kafka_server_replicamanager_underminisrpartitioncount',
    'Led partitions whose ISR is smaller than min.insync.replicas.',
    'underMinIsr',
  ),
  countedAsLeader(
    'kafka_server_replicamanager_atminisrpartitioncount',
    'Led partitions whose ISR has exactly min.insync.replicas.',
    'atMinIsr',
  ),
  counted(
    'kafka_server_replicamanager_offlinereplicacount',
    'Replicas that are offline, for example in a failed log directory.',
    'offline',
  ),
  ofBroker(
    'kafka_server_replicamanager_isrshrinks_total',
    'Times that this leader removed lagging replicas from an ISR.',
    ({ host }) => host.replicas.isrChanges.shrinks,
  ),
  ofBroker(
    'kafka_server_replicamanager_isrexpands_total',
    'Times that this leader added replicas to an ISR.',
    ({ host }) => host.replicas.isrChanges.expands,
  ),
  ofCurrentBroker(
    'kafka_server_replicafetchermanager_maxlag',
    'The most records that a follower on this broker lacked after its last fetch.',
    (_, { replicas }) => {
      const lagOf = (replica: ReadonlyReplica) =>
        replica.role === 'follower' ? replica.fetchLag : 0
      const lag = (replicas?.replicas ?? []).reduce(
        (max, replica) => Math.max(max, lagOf(replica)),
        0,
      )
      return [[labels({ clientId: 'Replica' }), lag]]
    },
  ),
  ofBroker(
    'kafka_server_leaderreplication_byte_rate',
    'Bytes per second that this leader sends of replicas that are listed as throttled.',
    ({ host }) => host.replicas.throttles.leader.bytesPerSecond(),
  ),
  ofBroker(
    'kafka_server_followerreplication_byte_rate',
    'Bytes per second that this follower fetches of replicas that are listed as throttled.',
    ({ host }) => host.replicas.throttles.follower.bytesPerSecond(),
  ),
  ofBroker(
    'kafka_server_alterlogdirsreplication_byte_rate',
    'Bytes per second that this broker copies between its log directories.',
    ({ host }) => host.replicas.movedBytesPerSecond(),
  ),
  ofBroker(
    'kafka_log_logmanager_offlinelogdirectorycount',
    'Log directories that have failed.',
    ({ host }) => host.replicas.directories().filter(({ online }) => !online).length,
  ),
  ofBroker(
    'kafka_log_logcleanermanager_uncleanable_partitions_count',
    'Logs that the cleaner has given up.',
    ({ host }) => host.replicas.cleanerStatus().uncleanable,
  ),
  ofBroker(
    'kafka_log_logcleanermanager_time_since_last_run_ms',
    'The time since the cleaner has looked for work, or has finished a log.',
    ({ host }) => Math.round(host.replicas.cleanerStatus().sinceLastRunMs),
  ),
  ofLeadership(
    'kafka_cluster_partition_underminisr',
    '1 at the leader if the ISR is smaller than min.insync.replicas.',
    isUnderMinIsr,
  ),
  ofLeadership(
    'kafka_cluster_partition_atminisr',
    '1 at the leader if the ISR has exactly min.insync.replicas.',
    isAtMinIsr,
  ),
  ofLeadership(
    'kafka_cluster_partition_replicascount',
    'The number of replicas at the leader, and 0 at followers.',
    (replica) => (leads(replica) ? replica.replicas.length : 0),
  ),
  ofReplica('kafka_log_log_size', 'The size of the log in bytes.', ({ log }) => log?.sizeBytes()),
  ofReplica('kafka_log_log_logstartoffset', 'The first offset.', ({ log }) => log?.startOffset()),
  ofReplica('kafka_log_log_logendoffset', 'The next offset.', ({ log }) => log?.endOffset()),
]
