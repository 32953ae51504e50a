/**
 * Computes the next state of a partition (ISR, replicas and leader) as one record, or none, like
 * Kafka's PartitionChangeBuilder.
 *
 * Source: KIP-106 and 631 (leader choice), KIP-455 (reassignment), KIP-841 (who may lead), KIP-966
 *         (eligible leader replicas). The controller makes every change of a partition here, so P9,
 *         P11, P18, P19 and P25 are enforced in one place.
 */

import type { RecordOf } from '../../transport/records/metadata.ts'
import { invariant } from '../../util/invariant.ts'
import { isSameList } from '../../util/lists.ts'
import { directoryOn } from '../metadata/directory-ids.ts'
import type { PartitionState } from '../metadata/image.ts'
import { chooseLeader, type ElectedLeader, type ElectionStep, NO_LEADER } from './choose-leader.ts'

/**
 * preferred: move the leadership to the preferred leader. unclean: elect any replica if neither ISR
 * nor ELR has a candidate.
 */
export type ElectionType = 'online' | 'preferred' | 'unclean'

export const RECOVERED = 0
export const RECOVERING = 1
const UNCHANGED = -2

export type PartitionTarget = {
  isr?: readonly number[]
  replicas?: readonly number[]
  removingReplicas?: readonly number[]
  addingReplicas?: readonly number[]
  leaderRecoveryState?: number
  /** The log directories of the replicas, one for each. */
  directories?: string[]
  /** The members that leave the ISR, in the order in which they count as leaving. */
  leaving?: readonly number[]
  /** These replicas may have lost records, so they must not be in the ELR. */
  unclean?: readonly number[]
}

export type ChangeRules = {
  election: ElectionType
  /** The broker is registered, unfenced and not stopping. */
  mayLead: (brokerId: number) => boolean
  /** The log directory is not known to be offline (KIP-858). */
  isOnline: (brokerId: number, directoryId: string) => boolean
  /** min.insync.replicas of the topic. */
  minIsr: number
  /** The ISR may become empty. Without ELR, its last member stays. */
  isElrEnabled: boolean
  /** Some broker is in ZooKeeper mode, and follows LeaderAndIsr requests. */
  hasZkBrokers?: boolean
  /** The log directory for a replica that is new in the partition. */
  directoryOf: (brokerId: number, partition: number) => string
  /** Absent while no listener observes the charts. */
  reportElection?: ((partition: number, step: ElectionStep) => void) | undefined
}

type Target = Required<
  Pick<PartitionTarget, 'isr' | 'replicas' | 'removingReplicas' | 'addingReplicas'>
>

export function partitionChange(
  topicId: string,
  known: PartitionState,
  target: PartitionTarget,
  rules: ChangeRules,
): RecordOf<'PartitionChangeRecord'> | undefined {
  const before = { ...known, directories: target.directories ?? known.directories }
  const desired = maybeCompleteReassignment(
    {
      isr: target.isr ?? before.isr,
      replicas: target.replicas ?? before.replicas,
      removingReplicas: target.removingReplicas ?? before.removingReplicas,
      addingReplicas: target.addingReplicas ?? before.addingReplicas,
    },
    rules,
  )
  const eligible = eligibleReplicas(before, desired, target, rules)
  const elected = elect(before, { ...desired, elr: eligible }, rules)
  const newLeader = elected.leader !== before.leader
  const unclean = newLeader && elected.unclean
  const isr = isrAfter(before, desired, elected, rules)
  const keepsElr = !unclean && (rules.isElrEnabled ? isr.length < rules.minIsr : isr.length === 0)
  const elr = keepsElr ? eligible.filter((id) => id !== elected.leader) : []
  const lastKnownElr = elected.leader === NO_LEADER ? lastLeader(before, isr, target, rules) : []
  // Raise the leader epoch when a replica is removed, so that its fetches are fenced.
  const lostReplica = before.replicas.some((id) => !desired.replicas.includes(id))
  const leaderRecoveryState = unclean
    ? RECOVERING
    : (target.leaderRecoveryState ?? before.leaderRecoveryState)
  const replicasChanged = !isSameList(desired.replicas, before.replicas)
  const moved =
    target.directories !== undefined && !isSameList(target.directories, known.directories)
  const change: RecordOf<'PartitionChangeRecord'> = {
    ...unchangedPartition(topicId, before.partition),
    isr: changedList(isr, before.isr),
    leader: newLeader || lostReplica ? elected.leader : UNCHANGED,
    replicas: replicasChanged ? [...desired.replicas] : null,
    removingReplicas: changedList(desired.removingReplicas, before.removingReplicas),
    addingReplicas: changedList(desired.addingReplicas, before.addingReplicas),
    leaderRecoveryState:
      leaderRecoveryState === before.leaderRecoveryState ? -1 : leaderRecoveryState,
    directories: replicasChanged || moved ? directories(before, desired.replicas, rules) : null,
    eligibleLeaderReplicas: changedList(elr, before.elr),
    lastKnownElr: changedList(lastKnownElr, before.lastKnownElr),
  }
  if (rules.hasZkBrokers && needsEpochInZkMode(before, change)) change.leader = elected.leader
  return isNothing(change) ? undefined : change
}

/**
 * Brokers in ZooKeeper mode expect a new leader epoch when the ISR shrinks (KAFKA-15021), and with
 * each step of a reassignment, as their own controller gave them one.
 */
const needsEpochInZkMode = (
  before: PartitionState,
  { isr, replicas, addingReplicas, removingReplicas }: RecordOf<'PartitionChangeRecord'>,
): boolean =>
  (isr !== null && before.isr.some((id) => !isr.includes(id))) ||
  (replicas ?? addingReplicas ?? removingReplicas) !== null

/** A record without changes. Applying it still raises the partition epoch. */
export const unchangedPartition = (
  topicId: string,
  partitionId: number,
): RecordOf<'PartitionChangeRecord'> => ({
  type: 'PartitionChangeRecord',
  partitionId,
  topicId,
  isr: null,
  leader: UNCHANGED,
  replicas: null,
  removingReplicas: null,
  addingReplicas: null,
  leaderRecoveryState: -1,
  directories: null,
  eligibleLeaderReplicas: null,
  lastKnownElr: null,
})

/**
 * A reassignment is complete when the ISR contains all added replicas and one that stays. If more
 * replicas leave than come, all that stay must be in the ISR. Unlike Kafka, it also waits if
 * completion would shrink the ISR below min.insync.replicas (P19).
 */
function maybeCompleteReassignment(desired: Target, { minIsr }: ChangeRules): Target {
  const { removingReplicas: removing } = desired
  if (desired.addingReplicas.length + removing.length === 0) return desired
  // A replica that an earlier reassignment added and this one does not want is in both lists.
  const adding = desired.addingReplicas.filter((id) => !removing.includes(id))
  const isr = desired.isr.filter((id) => !removing.includes(id))
  const replicas = desired.replicas.filter((id) => !removing.includes(id))
  const holds = (ids: readonly number[]) => ids.every((id) => isr.includes(id))
  const enough =
    isr.length === desired.isr.length || isr.length >= Math.min(minIsr, replicas.length)
  const isComplete =
    isr.length > 0 &&
    enough &&
    holds(adding) &&
    (adding.length >= removing.length || holds(replicas))
  return isComplete ? { isr, replicas, removingReplicas: [], addingReplicas: [] } : desired
}

/**
 * The ELR before the election. Below min.insync.replicas the high watermark does not advance (P8), so a
 * replica that leaves such an ISR keeps all committed records, unless it stops uncleanly (P3, P26).
 */
function eligibleReplicas(
  before: PartitionState,
  { isr, replicas }: Target,
  { leaving, unclean = [] }: PartitionTarget,
  { minIsr, isElrEnabled }: ChangeRules,
): number[] {
  // After ELR was disabled, a partition with an empty ISR still needs its candidates.
  if (isr.length >= minIsr || (!isElrEnabled && before.isr.length > 0)) return []
  // min.insync.replicas may have been lowered while ELR was disabled, which does not clear the ELR.
  const kept = before.isr.length < minIsr ? before.elr : []
  const added = leaving?.slice(isr.length - minIsr) ?? before.isr
  return replicas
    .filter((id) => kept.includes(id) || added.includes(id))
    .filter((id) => !isr.includes(id) && !unclean.includes(id))
    .sort((a, b) => a - b)
}

/** A leader that may stay needs no election, unless the preferred replica can replace it. */
function elect(
  before: PartitionState,
  { replicas, addingReplicas, isr, elr }: Target & { elr: readonly number[] },
  rules: ChangeRules,
): ElectedLeader {
  const { partition, leader, lastKnownElr } = before
  const { election, reportElection } = rules
  const first = replicas[0]
  invariant(first !== undefined, 'a partition has replicas', { partition })
  const alive = replicas.filter((id) => mayLeadPartition(before, id, rules))
  const isInSync = (id: number) => isr.includes(id) && alive.includes(id)
  const isReplaced = election === 'preferred' && first !== leader && isInSync(first)
  if (isInSync(leader) && !isReplaced) return { leader, unclean: false }
  return chooseLeader(
    { alive, addingReplicas, isr, elr, lastKnownElr },
    election === 'unclean',
    reportElection && ((step) => reportElection(partition, step)),
  )
}

/** A leader from outside the ISR becomes its only member. */
function isrAfter(
  before: PartitionState,
  { isr }: Target,
  { leader }: ElectedLeader,
  { isElrEnabled }: ChangeRules,
): readonly number[] {
  if (leader !== NO_LEADER && !isr.includes(leader)) return [leader]
  return isr.length > 0 || isElrEnabled ? isr : before.isr
}

/**
 * LastKnownElr of a partition without a leader. As in Kafka, it holds only the last leader. If the
 * whole ISR leaves at once, that is the member which would have led last.
 */
function lastLeader(
  before: PartitionState,
  isr: readonly number[],
  { leaving = before.isr }: PartitionTarget,
  { isElrEnabled }: ChangeRules,
): readonly number[] {
  if (isr.length === 0 && before.isr.length > 0) return leaving.slice(-1)
  return isElrEnabled && before.leader !== NO_LEADER ? [before.leader] : before.lastKnownElr
}

/** Whether a replica could lead: its broker is alive, and its log directory is not offline. */
export function mayLeadPartition(of: PartitionState, id: number, rules: ChangeRules): boolean {
  const directory = directoryOn(of, id)
  // A replica that is new in the partition goes to a directory that works.
  return rules.mayLead(id) && (directory === undefined || rules.isOnline(id, directory))
}

const directories = (
  before: PartitionState,
  replicas: readonly number[],
  { directoryOf }: ChangeRules,
): string[] => replicas.map((id) => directoryOn(before, id) ?? directoryOf(id, before.partition))

export const isReassigning = (partition: PartitionState): boolean =>
  partition.addingReplicas.length + partition.removingReplicas.length > 0

const changedList = (next: readonly number[], before: readonly number[]): number[] | null =>
  isSameList(next, before) ? null : [...next]

const isNothing = (change: RecordOf<'PartitionChangeRecord'>): boolean =>
  change.leader === UNCHANGED &&
  change.leaderRecoveryState === -1 &&
  change.isr === null &&
  change.replicas === null &&
  change.removingReplicas === null &&
  change.addingReplicas === null &&
  change.directories === null &&
  change.eligibleLeaderReplicas === null &&
  change.lastKnownElr === null
