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
import { each, type Steps } from '../common/steps.ts'
import { addTo, type Role, type TaskId, type Tasks, taskId } from './tasks.ts'

export const STICKY = 'sticky'

export type TaskOffset = { subtopologyId: string; partition: number; offset: number }

export type Candidate = {
  memberId: string
  /** Members of one process share a state directory. */
  processId: string
  assigned: Tasks
  /** How far the state on its disk is, also for tasks that it does not run. */
  taskOffsets: readonly TaskOffset[]
}
export type Work = { subtopologyId: string; tasks: number; isStateful: boolean }

type Seat = { member: Candidate; target: Map<TaskId, { role: Role }> }
type Task = {
  id: TaskId
  partition: number
  isStateful: boolean
  /** The member on which it is active now. */
  owner: Seat | undefined
  /** The other members that have its state, the most recent state first. */
  copies: Seat[]
  /** The processes that get it in the new assignment. */
  processes: string[]
}

const active = { role: 'activeTasks' } as const
const standby = { role: 'standbyTasks' } as const

/** @returns the tasks of each member, by member id */
export function* assignTasks(
  members: readonly Candidate[],
  work: readonly Work[],
  standbyReplicas: number,
): Steps<Map<string, Tasks>> {
  const seats = alternatingProcesses(members).map((member): Seat => ({ member, target: new Map() }))
  yield 5 * seats.length
  const tasks = yield* tasksWithState(work, seats)
  // In this order, a member with too many tasks keeps some of each subtopology.
  const byPartition = tasks.toSorted((a, b) => a.partition - b.partition)
  yield tasks.length

  const keepActive = withinShare(seats, tasks.length, active)
  yield* each(byPartition, (task) => {
    if (task.owner !== undefined) keepActive(task, task.owner)
  })
  yield* each(byPartition, (task) => {
    if (task.processes.length === 0) task.copies.some((seat) => keepActive(task, seat))
  })
  yield* spread(seats, tasks, { as: active, copies: 1 })

  const processes = new Set(members.map(({ processId }) => processId)).size
  const standbys = Math.min(standbyReplicas, processes - 1)
  const stateful = standbys > 0 ? tasks.filter(({ isStateful }) => isStateful) : []
  const keepStandby = withinShare(seats, tasks.length + stateful.length * standbys, standby)
  yield* each(stateful, (task) => {
    for (const seat of [task.owner, ...task.copies]) {
      if (seat !== undefined && task.processes.length <= standbys) keepStandby(task, seat)
    }
  })
  yield* spread(seats, stateful, { as: standby, copies: 1 + standbys })
  return new Map(seats.map(({ member, target }) => [member.memberId, target]))
}

/** If there are few tasks, they should not all go to the threads of the first process. */
function alternatingProcesses(members: readonly Candidate[]): Candidate[] {
  const byProcess = new Map<string, Candidate[]>()
  for (const member of members) addTo(byProcess, member.processId, member)
  return [...byProcess.values()]
    .flatMap((threads) => threads.map((member, at) => ({ member, rank: at / threads.length })))
    .sort((a, b) => a.rank - b.rank)
    .map(({ member }) => member)
}

function* tasksWithState(work: readonly Work[], seats: Seat[]): Steps<Task[]> {
  const tasks = new Map<TaskId, Task>()
  for (const { subtopologyId, tasks: count, isStateful } of work) {
    for (let partition = 0; partition < count; partition++) {
      const id = taskId(subtopologyId, partition)
      tasks.set(id, { id, partition, isStateful, owner: undefined, copies: [], processes: [] })
      yield 2
    }
  }
  for (const seat of seats) {
    yield* each(seat.member.assigned, ([id, { role }]) => {
      const task = tasks.get(id)
      if (task !== undefined && role === 'activeTasks') task.owner = seat
      else task?.copies.push(seat)
    })
  }
  const onDisk = seats.flatMap((seat) => seat.member.taskOffsets.map((at) => ({ seat, at })))
  onDisk.sort((a, b) => b.at.offset - a.at.offset)
  yield* each(onDisk, ({ seat, at }) => {
    tasks.get(taskId(at.subtopologyId, at.partition))?.copies.push(seat)
  })
  return [...tasks.values()]
}

/** @returns false if the member's process has the task already */
function give(task: Task, { member, target }: Seat, as: { role: Role }): boolean {
  if (task.processes.includes(member.processId)) return false
  task.processes.push(member.processId)
  target.set(task.id, as)
  return true
}

/** Returns a `give` that refuses members who have their share of `total` tasks. */
function withinShare(seats: Seat[], total: number, as: { role: Role }) {
  const share = Math.floor(total / seats.length)
  let extras = (total % seats.length) - seats.filter(({ target }) => target.size > share).length
  return (task: Task, seat: Seat): boolean => {
    const limit = extras > 0 ? share + 1 : share
    if (seat.target.size >= limit || !give(task, seat, as)) return false
    if (seat.target.size > share) extras--
    return true
  }
}

/** Gives each task to the members with the fewest tasks, until it has enough copies. */
function* spread(
  seats: Seat[],
  tasks: Task[],
  goal: { as: { role: Role }; copies: number },
): Steps {
  const queue = seats.toSorted((a, b) => a.target.size - b.target.size)
  for (const task of tasks) {
    for (let copies = task.processes.length; copies < goal.copies; copies++) {
      const seat = queue.find((next) => give(task, next, goal.as))
      if (seat === undefined) break
      queue.splice(queue.indexOf(seat), 1)
      const behind = queue.findLastIndex(({ target }) => target.size <= seat.target.size)
      queue.splice(behind + 1, 0, seat)
      yield 2 + seats.length / 100
    }
  }
}
