/** Creates `__share_group_state` as the broker is configured. */
import type { NodeConfigName } from '../../config/names.ts'
import { type Creator, createInternalTopic } from '../base/create-topic.ts'
import { SHARE_STATE_TOPIC } from './types.ts'

export function createShareStateTopic(host: Creator): void {
  const { config } = host
  const text = (name: NodeConfigName<'int'>) => String(config.int(name))
  createInternalTopic(host, {
    name: SHARE_STATE_TOPIC,
    numPartitions: config.int('share.coordinator.state.topic.num.partitions'),
    replicationFactor: config.int('share.coordinator.state.topic.replication.factor'),
    assignments: [],
    configs: [
      { name: 'cleanup.policy', value: 'delete' },
      { name: 'compression.type', value: 'producer' },
      { name: 'min.insync.replicas', value: text('share.coordinator.state.topic.min.isr') },
      { name: 'retention.ms', value: '-1' },
      { name: 'segment.bytes', value: text('share.coordinator.state.topic.segment.bytes') },
    ],
  })
}
