/** One partition of `__consumer_offsets` that this broker coordinates, with its groups. */
import type { Shard as CoordinatedPartition } from '../../base/shard.ts'
import type { Group } from '../kinds.ts'
import type { Offsets } from './offsets.ts'
import type { PendingOffsets } from './pending-offsets.ts'

export type Shard = CoordinatedPartition & {
  readonly groups: Map<string, Group>
  /** For each group, the number of its changes that wait for their commit (`change.ts`). */
  readonly uncommitted: Map<string, number>
  /** The last epochs of the share groups that were deleted most recently, oldest first. */
  readonly deletedShareGroups: Map<string, number>
  readonly offsets: Offsets
  readonly pending: PendingOffsets
}
