/** Bulk work: a broker returns with a backlog, which it copies over a thin line. */

import type { ClusterShape } from '../world/cluster.ts'
import type { LineShape } from '../world/line.ts'
import { cutMetadata, quietScript } from '../world/quiet-script.ts'
import type { Script } from '../world/script.ts'

export type BulkPlan = {
  /** The bandwidth of the line after the return, in Mbit/s. */
  megabits: number
  leaves: 'kill' | 'stop'
  /** The leader of each partition of the backlog. */
  leaders: number[]
  /** The batches go to the partitions in turn. */
  batches: number
  batchBytes: number
  /** The broker also follows this many partitions without records, and gets new ones meanwhile. */
  idlePartitions?: number
  /** The broker also lacks this much metadata. */
  metadata?: { bytes: number; as: 'log' | 'snapshot' }
}

export const RETURNING = 3
export const BACKLOG = 'backlog'

export const replicasLedBy = (leader: number): number[] => [leader, leader === 1 ? 2 : 1, RETURNING]

export type BulkShape = Partial<Pick<ClusterShape, 'controllers' | 'nats' | 'link'>> & {
  line?: Partial<LineShape>
}

/** Only the backlog causes a snapshot. Further ones would replace it while the broker downloads it. */
const oneSnapshot = { ...cutMetadata, 'metadata.log.max.record.bytes.between.snapshots': '100000' }

/** Brokers 1 and 2 stay healthy, and have the topic `first` for themselves. */
export function bulkScript(seed: number, { line, ...shaped }: BulkShape, bulk: BulkPlan): Script {
  const config = {
    ...(bulk.batchBytes > 1_000_000 && { 'message.max.bytes': String(2 * bulk.batchBytes) }),
    ...(bulk.metadata?.as === 'snapshot' && oneSnapshot),
    // Dozens of partitions then join the fetches in as many slices as thousands do.
    ...(bulk.idlePartitions && { 'internal.slice.partitions': '5' }),
  }
  const script = quietScript(seed, { ...shaped, config, replicas: [1, 2] })
  script.shape.line = { far: [RETURNING], latencyMs: 15, queueMs: 100, ...line }
  if (bulk.idlePartitions) script.shape.turnMs = 10
  const replicas = bulk.leaders.map(replicasLedBy)
  script.workload.topics.push({ name: BACKLOG, partitions: replicas.length, configs: {}, replicas })
  return { ...script, bulk }
}
