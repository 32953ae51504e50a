/**
 * Decides the changes of many partitions. A million partitions are in a few different states, so the
 * change for each state is computed once and copied for the others.
 */
import type { RecordOf } from '../../transport/records/metadata.ts'
import { isSameList } from '../../util/lists.ts'
import type { PartitionRef, PartitionState } from '../metadata/image.ts'
import { type ClusterState, ownRules } from './cluster.ts'
import {
  type ChangeRules,
  type ElectionType,
  type PartitionTarget,
  partitionChange,
} from './partition-change.ts'

export type PartitionChange = RecordOf<'PartitionChangeRecord'>
type Target = Omit<PartitionTarget, 'replicas' | 'addingReplicas' | 'removingReplicas'>

/** Like `partitionChange`, but the records share their lists. */
export type BulkChanges = (of: PartitionRef, target: Target) => PartitionChange | undefined

type Decided = {
  partition: PartitionState
  target: Target
  election: ElectionType
  minIsr: number
  change: PartitionChange | undefined
}

/** @param rulesOf - the rules of two topics may differ only in `election` and `minIsr` */
export function bulkChanges(
  cluster: ClusterState,
  rulesOf = (topicName: string) => ownRules(cluster, topicName),
): BulkChanges {
  /** By the list of replicas, which is the same array for partitions in the same state. */
  const decided = new Map<readonly number[], Decided>()
  let last: { topicName: string; rules: ChangeRules } | undefined
  let decidedAtOffset = -1

  return ({ topicId, topicName, partition }, target) => {
    // Brokers and configurations may have changed since the last slice.
    if (decidedAtOffset !== cluster.image.offset) {
      decidedAtOffset = cluster.image.offset
      decided.clear()
      last = undefined
    }
    if (last?.topicName !== topicName) last = { topicName, rules: rulesOf(topicName) }
    const { election, minIsr, reportElection } = last.rules
    const known = decided.get(partition.replicas)
    const hasSameRules = known?.election === election && known.minIsr === minIsr
    if (hasSameRules && !reportElection && isSameCase(known, partition, target)) {
      return known.change && { ...known.change, topicId, partitionId: partition.partition }
    }
    const change = partitionChange(topicId, partition, target, last.rules)
    decided.set(partition.replicas, { partition, target, election, minIsr, change })
    return change
  }
}

const isSameCase = (known: Decided, partition: PartitionState, target: Target): boolean =>
  known.partition.leader === partition.leader &&
  known.partition.isr === partition.isr &&
  known.partition.directories === partition.directories &&
  known.partition.leaderRecoveryState === partition.leaderRecoveryState &&
  known.partition.elr === partition.elr &&
  known.partition.lastKnownElr === partition.lastKnownElr &&
  known.partition.addingReplicas === partition.addingReplicas &&
  known.partition.removingReplicas === partition.removingReplicas &&
  known.target.leaderRecoveryState === target.leaderRecoveryState &&
  isSameIfAny(known.target.isr, target.isr) &&
  isSameIfAny(known.target.leaving, target.leaving) &&
  isSameIfAny(known.target.unclean, target.unclean) &&
  isSameIfAny(known.target.directories, target.directories)

const isSameIfAny = <T>(a: readonly T[] | undefined, b: readonly T[] | undefined): boolean =>
  a === undefined || b === undefined ? a === b : isSameList(a, b)
