/**
 * The streams groups of a simulated cluster. Checks the rules G18 to G20 by what members do.
 *
 * A member that was removed may run its tasks until it notices. So two members with the same task
 * break a rule only if both of them can still commit afterwards.
 */
import type { TaskId } from '../../../actors/coordinators/group/streams/tasks.ts'
import { must } from '../checkers/violation.ts'
import type { GroupSpec, TopicSpec } from '../world/script.ts'
import type { World } from '../world/world.ts'
import type { Groups } from './groups.ts'
import {
  type Membership,
  type StreamsEvents,
  type StreamsMember,
  startStreamsMember,
} from './streams-member.ts'

/** Short sessions, so that dead members are removed within a history. */
export const streamsConfig = {
  'group.streams.min.session.timeout.ms': '10000',
  'group.streams.session.timeout.ms': '10000',
  'group.streams.num.standby.replicas': '1',
}

const rules = {
  G18: 'a task is active on one member at a time',
  G19: 'a process has one copy of a task',
}

/** `unconfirmed` has the members that have not committed since. */
type Overlap = { rule: keyof typeof rules; task: TaskId; unconfirmed: Set<Membership> }

const isActive = ({ running }: Membership, task: TaskId) =>
  running.get(task)?.role === 'activeTasks'

function checkTasks(
  { trace }: World,
  membersOf: (group: string) => (Membership | undefined)[],
): StreamsEvents {
  const overlaps: Overlap[] = []
  return {
    started(member, task) {
      const { memberId, processId, epoch } = member
      trace.note('task started', { memberId, processId, epoch, task, ...member.running.get(task) })
      for (const other of membersOf(member.groupId)) {
        if (other === member || !other?.running.has(task)) continue
        const areActive = isActive(member, task) && isActive(other, task)
        if (!areActive && other.processId !== processId) continue
        overlaps.push({
          rule: areActive ? 'G18' : 'G19',
          task,
          unconfirmed: new Set([member, other]),
        })
      }
    },
    committing(member) {
      const open = overlaps.filter(({ unconfirmed }) => unconfirmed.has(member))
      return () => {
        for (const { rule, task, unconfirmed } of open) {
          unconfirmed.delete(member)
          must(unconfirmed.size > 0, rule, rules[rule], () => ({ task, memberId: member.memberId }))
        }
      }
    },
    acceptedStale: ({ memberId, epoch }) =>
      must(false, 'G20', 'an older epoch commits only tasks held since then', () => ({
        memberId,
        epoch,
      })),
  }
}

export function createStreamsGroups(
  specs: readonly GroupSpec[],
  topics: readonly TopicSpec[],
  world: World,
): Groups {
  const threads = new Map<string, { member: StreamsMember; group: string }>()
  const membersOf = (id: string) =>
    [...threads.values()].filter(({ group }) => group === id).map(({ member }) => member.current())
  const events = checkTasks(world, membersOf)

  /** Each task of the two subtopologies is active. Those with state have a standby, if there is room. */
  function isSettled({ id, topic }: GroupSpec): boolean {
    const members = membersOf(id)
    if (members.length === 0) return true
    const { partitions } = topics.find(({ name }) => name === topic)!
    const hasStandbys = new Set(members.map((each) => each?.processId)).size > 1
    const tasks = members.flatMap((each) =>
      Array.from(each?.running ?? [], ([task, { role }]) => `${role} ${task}`),
    )
    return (
      new Set(members.map((each) => each?.epoch)).size === 1 &&
      new Set(tasks).size === tasks.length &&
      tasks.length === partitions * (hasStandbys ? 3 : 2)
    )
  }

  return {
    perform({ do: what, group, member: name }) {
      const spec = specs.find(({ id }) => id === group)
      const running = threads.get(name)?.member
      if (what !== 'joinGroup') {
        threads.delete(name)
        if (what === 'leaveGroup') running?.leave()
        else running?.die()
      } else if (spec !== undefined && running === undefined) {
        // The names end in a digit. Members 0 and 3 are threads of one process, and so are 1 and 4.
        const processId = `process-${Number(name.at(-1)) % 3}`
        threads.set(name, {
          group,
          member: startStreamsMember(world.client(name), { ...spec, processId }, events),
        })
      }
    },
    areSettled: () => specs.every(isSettled),
    stop() {
      for (const { member } of threads.values()) member.die()
    },
  }
}
