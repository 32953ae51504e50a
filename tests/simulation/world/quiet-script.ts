/** The script from which scenarios and bulk work begin. */
import type { NatsShape } from './nats-hops.ts'
import { quietNetwork } from './paths.ts'
import type { Script } from './script.ts'

type Shaped = {
  brokers?: number
  controllers?: number
  config?: Record<string, string>
  nats?: NatsShape
  link?: 'tcp' | 'direct'
  features?: string[]
  partitions?: number
  /** The replicas of the topic `first`, which then has one partition. */
  replicas?: number[]
}

/** The metadata log has tiny segments, which are soon deleted up to a snapshot. */
export const cutMetadata = {
  'internal.metadata.log.segment.bytes': '600',
  'metadata.log.max.record.bytes.between.snapshots': '1500',
  'metadata.max.retention.bytes': '4000',
}

/** A broker that is cut off then serves its clients for as long as the cut lasts, and not only for 10 s. */
export const lastingZombies = { 'cut.off.broker.rejects.clients': 'false' }

/** The default of a kept directory. Other scripts have Kafka's behaviour, in which a power cut loses more. */
export const syncedCommits = { 'log.flush.before.commit': 'true' }

/** A script without faults. It has one topic, `first`, and one producer, `producer`. */
export function quietScript(seed: number, shaped: Shaped = {}): Script {
  const { brokers = 3, controllers = 0, config = {}, nats, partitions = 1, replicas } = shaped
  return {
    seed,
    shape: {
      brokers,
      controllers,
      config: {
        'offsets.topic.num.partitions': '1',
        'transaction.state.log.num.partitions': '1',
        'transaction.abort.timed.out.transaction.cleanup.interval.ms': '1000',
        'min.insync.replicas': '2',
        'default.replication.factor': '3',
        ...config,
      },
      ...(nats && { nats }),
      ...(shaped.link && { link: shaped.link }),
      ...(shaped.features && { features: shaped.features }),
    },
    workload: {
      topics: [
        { name: 'first', partitions, configs: {}, ...(replicas && { replicas: [replicas] }) },
      ],
      producers: [{ name: 'producer', acks: -1, inFlightMax: 5 }],
      groups: [],
    },
    network: { ...quietNetwork },
    faultyMs: 0,
    actions: [],
  }
}
