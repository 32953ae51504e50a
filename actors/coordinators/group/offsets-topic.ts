/** Creates `__consumer_offsets` as the broker is configured. */
import { type Creator, createInternalTopic } from '../base/create-topic.ts'
import { OFFSETS_TOPIC } from './types.ts'

export function createOffsetsTopic(host: Creator): void {
  const { config } = host
  createInternalTopic(host, {
    name: OFFSETS_TOPIC,
    numPartitions: config.int('offsets.topic.num.partitions'),
    replicationFactor: config.int('offsets.topic.replication.factor'),
    assignments: [],
    configs: [
      { name: 'cleanup.policy', value: 'compact' },
      { name: 'compression.type', value: 'producer' },
      { name: 'segment.bytes', value: String(config.int('offsets.topic.segment.bytes')) },
    ],
  })
}
