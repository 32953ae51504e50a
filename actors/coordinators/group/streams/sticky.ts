/**
 * The task assignor `sticky`. Its goals, in this order:
 *
 * 1. Each task is active on one member, and no process has two copies of a task.
 * 2. The numbers of active tasks of two members differ by at most one.
 * 3. A task stays where it is, or goes where its state is, because restoring state takes long.
 * 4. The tasks of each subtopology, and all standby tasks, are spread over the members.
 *
 * Like Kafka 4.4's, it assigns no warm-up tasks and does not look at racks or client tags.
 */

import { forEachPausable, type Pausable } from '../modern/pausable.ts'
import { type TaskId, type TaskRole, type Tasks, taskId } from './tasks.ts'

export const STICKY = 'sticky'

export type TaskOffset = { subtopologyId: string; partition: number; offset: number }

export type TaskAssignee = {
  memberId: string
  /** Members of one process share a state directory. */
  processId: string
  assigned: Tasks
  /**
   * The offsets of the task state on the member's disk. They may include tasks that the member does
   * not run.
   */
  taskOffsets: readonly TaskOffset[]
}
export type SubtopologyTasks = { subtopologyId: string; tasks: number; isStateful: boolean }

type Placement = { member: TaskAssignee; target: Map<TaskId, { role: TaskRole }> }
type Task = {
  id: TaskId
  partition: number
  isStateful: boolean
  /** The member that runs this task as the active task now. */
  owner: Placement | undefined
  /** The other members that have state for this task. The most up-to-date member comes first. */
  copies: Placement[]
  /** The processes that get this task in the new assignment. */
  processes: string[]
}

const active = { role: 'activeTasks' } as const
const standby = { role: 'standbyTasks' } as const

/** @returns the tasks of each member, by member id */
export function* assignTasks(
  members: readonly TaskAssignee[],
  work: readonly SubtopologyTasks[],
  standbyReplicas: number,
): Pausable<Map<string, Tasks>> {
  const placements = alternatingProcesses(members).map(
    (member): Placement => ({ member, target: new Map() }),
  )
  yield 5 * placements.length
  const tasks = yield* tasksWithState(work, placements)
  // Sort by partition, so that the subtopologies alternate. A member that must give up tasks then
  // keeps some of each subtopology.
  const byPartition = tasks.toSorted((a, b) => a.partition - b.partition)
  yield tasks.length

  const keepActive = withinShare(placements, tasks.length, active)
  yield* forEachPausable(byPartition, (task) => {
    if (task.owner !== undefined) keepActive(task, task.owner)
  })
  yield* forEachPausable(byPartition, (task) => {
    if (task.processes.length === 0) task.copies.some((placement) => keepActive(task, placement))
  })
  yield* spread(placements, tasks, { as: active, copies: 1 })

  const processes = new Set(members.map(({ processId }) => processId)).size
  const standbys = Math.min(standbyReplicas, processes - 1)
  const stateful = standbys > 0 ? tasks.filter(({ isStateful }) => isStateful) : []
  const keepStandby = withinShare(placements, tasks.length + stateful.length * standbys, standby)
  yield* forEachPausable(stateful, (task) => {
    for (const placement of [task.owner, ...task.copies]) {
      if (placement !== undefined && task.processes.length <= standbys) keepStandby(task, placement)
    }
  })
  yield* spread(placements, stateful, { as: standby, copies: 1 + standbys })
  return new Map(placements.map(({ member, target }) => [member.memberId, target]))
}

/**
 * Orders the members so that their processes alternate. Otherwise, if there are only a few tasks, the members of the
 * first process would get all of them.
 */
function alternatingProcesses(members: readonly TaskAssignee[]): TaskAssignee[] {
  const byProcess = Map.groupBy(members, ({ processId }) => processId)
  return [...byProcess.values()]
    .flatMap((threads) => threads.map((member, at) => ({ member, rank: at / threads.length })))
    .sort((a, b) => a.rank - b.rank)
    .map(({ member }) => member)
}

function* tasksWithState(
  work: readonly SubtopologyTasks[],
  placements: Placement[],
): Pausable<Task[]> {
  const tasks = new Map<TaskId, Task>()
  for (const { subtopologyId, tasks: count, isStateful } of work) {
    for (let partition = 0; partition < count; partition++) {
      const id = taskId(subtopologyId, partition)
      tasks.set(id, { id, partition, isStateful, owner: undefined, copies: [], processes: [] })
      yield 2
    }
  }
  for (const placement of placements) {
    yield* forEachPausable(placement.member.assigned, ([id, { role }]) => {
      const task = tasks.get(id)
      if (task !== undefined && role === 'activeTasks') task.owner = placement
      else task?.copies.push(placement)
    })
  }
  const onDisk = placements.flatMap((placement) =>
    placement.member.taskOffsets.map((at) => ({ placement, at })),
  )
  onDisk.sort((a, b) => b.at.offset - a.at.offset)
  yield* forEachPausable(onDisk, ({ placement, at }) => {
    tasks.get(taskId(at.subtopologyId, at.partition))?.copies.push(placement)
  })
  return [...tasks.values()]
}

/** @returns false if the member's process has the task already */
function give(task: Task, { member, target }: Placement, as: { role: TaskRole }): boolean {
  if (task.processes.includes(member.processId)) return false
  task.processes.push(member.processId)
  target.set(task.id, as)
  return true
}

/** Wraps `give` with a limit: no member gets more than its equal share of the `total` tasks. */
function withinShare(placements: Placement[], total: number, as: { role: TaskRole }) {
  const share = Math.floor(total / placements.length)
  let extras =
    (total % placements.length) - placements.filter(({ target }) => target.size > share).length
  return (task: Task, placement: Placement): boolean => {
    const limit = extras > 0 ? share + 1 : share
    if (placement.target.size >= limit || !give(task, placement, as)) return false
    if (placement.target.size > share) extras--
    return true
  }
}

/** Gives each task to the members with the fewest tasks, until it has enough copies. */
function* spread(
  placements: Placement[],
  tasks: Task[],
  goal: { as: { role: TaskRole }; copies: number },
): Pausable {
  const queue = placements.toSorted((a, b) => a.target.size - b.target.size)
  for (const task of tasks) {
    for (let copies = task.processes.length; copies < goal.copies; copies++) {
      const placement = queue.find((next) => give(task, next, goal.as))
      if (placement === undefined) break
      queue.splice(queue.indexOf(placement), 1)
      const behind = queue.findLastIndex(({ target }) => target.size <= placement.target.size)
      queue.splice(behind + 1, 0, placement)
      yield 2 + placements.length / 100
    }
  }
}
