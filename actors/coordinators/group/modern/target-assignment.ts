/**
 * Computes the target assignment of a group without blocking the event loop (KIP-1263).
 *
 * For a small group, one heartbeat computes and stores it. For a large group, the work continues in
 * slices, and a later heartbeat stores the result. If the group has changed meanwhile, the result is
 * still stored, with the epoch at which the computation began. Otherwise a group that keeps changing
 * would never get a target assignment.
 */

import type { Clock } from '../../../ports/clock.ts'
import type { KeyValue } from '../../base/log.ts'
import { type CoordinatorShard, isUnloaded } from '../../base/shard.ts'
import type { AtomicChange } from '../shard/transact.ts'
import { forEachPausable, type Pausable, runPausable } from './pausable.ts'

/**
 * How much work is done inside the heartbeat. This is enough for a few hundred partitions, so a
 * small group gets its assignment without a second heartbeat.
 */
const WORK_IN_HEARTBEAT = 3_000
const WORK_PER_SLICE = 1_000
const WORK_PER_RECORD = 30

export type NewTarget<Target> = { memberId: string; target: Target; record: KeyValue }
export type TargetPlan<Target> = { epoch: number; changed: NewTarget<Target>[] }
/** `changed` is undefined until the computation has ended. */
export type PlanInProgress<Target> = { epoch: number; changed: NewTarget<Target>[] | undefined }

type Planned<Target> = {
  readonly assignmentEpoch: number
  readonly members: ReadonlyMap<string, unknown>
  readonly targets: Map<string, Target>
  planning: PlanInProgress<Target> | undefined
}

type GroupChange<Target> = {
  env: { clock: Clock; halt(why: unknown): void }
  shard: CoordinatorShard
  group: Planned<Target>
  change: AtomicChange
}

export type TargetPlanner<Target> = {
  groupEpoch: number
  /**
   * Must copy what it needs from the group before its first pause, because the group may change during
   * a pause.
   */
  assign(): Pausable<Map<string, Target>>
  isSame(a: Target, b: Target): boolean
  recordOf(memberId: string, target: Target): KeyValue
}

/** Starts a computation unless one is running. @returns undefined until it has finished */
export function computePlan<Target>(
  scope: GroupChange<Target>,
  planner: TargetPlanner<Target>,
): TargetPlan<Target> | undefined {
  const { group, change } = scope
  const { planning } = group
  // Ignore a computation if `assignmentEpoch` has already reached its epoch. This happens if the
  // group became empty during the computation.
  const isUseful = planning !== undefined && planning.epoch > group.assignmentEpoch
  const { epoch, changed } = isUseful ? planning : begin(scope, planner)
  if (changed === undefined) return undefined
  change.assign(group, { planning: undefined })
  return { epoch, changed }
}

function begin<Target>(
  { env, shard, group, change }: GroupChange<Target>,
  planner: TargetPlanner<Target>,
) {
  const steps = changesOf(group, planner)
  const planning = { epoch: planner.groupEpoch, changed: runPausable(steps, WORK_IN_HEARTBEAT) }
  function resumeLater(): void {
    if (planning.changed === undefined) env.clock.setTimeout(resume, 0)
  }
  function resume(): void {
    if (isUnloaded(shard) || group.planning !== planning) return
    try {
      planning.changed = runPausable(steps, WORK_PER_SLICE)
      resumeLater()
    } catch (error) {
      env.halt(error)
    }
  }
  change.assign(group, { planning })
  change.afterwards(resumeLater)
  return planning
}

function* changesOf<Target>(
  { targets }: Planned<Target>,
  { assign, isSame, recordOf }: TargetPlanner<Target>,
): Pausable<NewTarget<Target>[]> {
  const changed: NewTarget<Target>[] = []
  function compare([memberId, target]: [string, Target]): void {
    const before = targets.get(memberId)
    if (before !== undefined && isSame(before, target)) return
    changed.push({ memberId, target, record: recordOf(memberId, target) })
  }
  yield* forEachPausable(yield* assign(), compare, () => WORK_PER_RECORD)
  return changed
}

/**
 * Stores the new target assignments, and skips members that have left meanwhile. The next
 * assignment will give their partitions to other members.
 */
export function storeTargets<Target>(
  { group, change }: GroupChange<Target>,
  plan: TargetPlan<Target>,
): void {
  for (const { memberId, target, record } of plan.changed) {
    if (!group.members.has(memberId)) continue
    change.set(group.targets, memberId, target)
    change.write(record)
  }
}

/** A plan that gives every member the same target. */
export const planForAll = <Target>(
  { members }: { members: ReadonlyMap<string, unknown> },
  epoch: number,
  target: Target,
  recordOf: (memberId: string) => NewTarget<Target>['record'],
): TargetPlan<Target> => ({
  epoch,
  changed: Array.from(members.keys(), (memberId) => ({
    memberId,
    target,
    record: recordOf(memberId),
  })),
})

/**
 * Discards the running computation. Call this when a static member gets a new member id, because
 * the computation uses the old id.
 */
export const dropPlan = <Target>({ group, change }: GroupChange<Target>): void =>
  change.assign(group, { planning: undefined })
