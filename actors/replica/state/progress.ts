import type { ReadonlyReplica } from './replica.ts'
import type { AppendOptions } from './types.ts'

/**
 * Reports that the records from `from` to `to` (exclusive) have completed one step of replication. The
 * range is empty for a duplicate batch.
 */
export type ReplicationStep = { replica: ReadonlyReplica; from: number; to: number } & (
  | { step: 'appended'; records: Buffer; options: AppendOptions }
  /** This follower has appended the records. */
  | { step: 'received' }
  /** A follower has fetched from `to`, which confirms that it has the records. */
  | { step: 'confirmed'; replicaId: number }
  /** The leader's high watermark has passed the records. */
  | { step: 'committed' }
)
