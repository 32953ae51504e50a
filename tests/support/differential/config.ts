/** The configuration of both clusters. */
export const config = {
  'num.partitions': '2',
  'default.replication.factor': '1',
  'offsets.topic.num.partitions': '4',
  'offsets.topic.replication.factor': '1',
  'transaction.state.log.num.partitions': '4',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'share.coordinator.state.topic.num.partitions': '4',
  'share.coordinator.state.topic.replication.factor': '1',
  'share.coordinator.state.topic.min.isr': '1',
  'group.share.assignment.interval.ms': '0',
  'min.insync.replicas': '1',
  // Some scenarios write old records, which must not be deleted by retention before they are read.
  'log.retention.ms': '-1',
  'group.consumer.min.heartbeat.interval.ms': '5000',
  // Assignments must not depend on how fast a scenario runs.
  'group.consumer.assignment.interval.ms': '0',
  'group.initial.rebalance.delay.ms': '0',
  'group.streams.initial.rebalance.delay.ms': '30000',
  'group.share.min.heartbeat.interval.ms': '5000',
  'group.streams.min.heartbeat.interval.ms': '5000',
  'group.streams.topology.description.plugin.class':
    'org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin',
}
