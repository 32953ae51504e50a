/** The groups of a trace, from their transitions and their coordinators. A trace has no offsets. */

import type { GroupsEvent } from '../../../../runtime/observe/model/events.ts'
import {
  type GroupDetail,
  type GroupMember,
  groupKinds,
  selectGroups,
} from '../../../model/groups.ts'
import { stateName } from '../../data/format.ts'
import {
  chartOfKind,
  epochIn,
  type GroupTransition,
  groupStateAfter,
} from '../../data/group-history.ts'
import { CallError } from '../../data/source.ts'
import type { ReplayHandlers } from '../trace/handler.ts'
import type { Moment } from '../trace/trace.ts'

type Replayed = Pick<GroupDetail, 'group' | 'type' | 'state'> & {
  coordinator: number
  epoch: number | null
  /** The states of the members that have a chart, by their ids. */
  members: Map<string, string>
  /** The events of a classic group count its members, but do not name them. */
  counted: number | null
}

const kindOfChart = new Map(groupKinds.map((kind) => [chartOfKind[kind], kind]))

function countIn({ event }: GroupTransition): number | undefined {
  const { members } = Object(event['roster'])
  return typeof members === 'number' ? members : undefined
}

function noteMember({ members }: Replayed, { entity, to }: GroupTransition): void {
  const memberId = String(entity['memberId'])
  if (to === 'removed') members.delete(memberId)
  else members.set(memberId, stateName(to))
}

type Groups = Map<string, Replayed>
type Seen = Pick<Replayed, 'group' | 'type' | 'state' | 'coordinator'>

function noteState(groups: Groups, seen: Seen, transition?: GroupTransition): void {
  const known = groups.get(seen.group)
  const before = known?.type === seen.type ? known : undefined
  if (seen.state === 'Dead') {
    // A group that changes its type begins as the new one before it ends as the old one.
    if (before !== undefined) groups.delete(seen.group)
    return
  }
  const isEmpty = seen.state === 'Empty'
  groups.set(seen.group, {
    ...seen,
    epoch: (transition && epochIn(transition)) ?? before?.epoch ?? null,
    members: isEmpty ? new Map() : (before?.members ?? new Map()),
    counted: isEmpty ? 0 : ((transition && countIn(transition)) ?? before?.counted ?? null),
  })
}

function noteTransition(groups: Groups, transition: GroupTransition): void {
  const { chart, entity, event, node } = transition
  const group = String(entity['groupId'])
  const known = groups.get(group)
  if (chart === 'consumerMember' && known !== undefined) noteMember(known, transition)
  const type = kindOfChart.get(chart)
  // The old coordinator may unload the group after the new one has loaded it.
  const isHandedOver = event.type === 'unloaded' || event.type === 'stopped'
  if (type === undefined || isHandedOver || transition.status === 'stopped') return
  noteState(
    groups,
    { group, type, state: groupStateAfter(transition), coordinator: node },
    transition,
  )
}

function noteHeld(groups: Groups, { groups: all, isWhole }: GroupsEvent): void {
  const held = Map.groupBy(all, ({ group }) => group)
  for (const group of groups.keys()) if (isWhole && !held.has(group)) groups.delete(group)
  for (const [group, copies] of held) {
    // A former coordinator that is cut off still holds its groups.
    const copy = copies.find(({ node }) => node === groups.get(group)?.coordinator) ?? copies[0]
    const type = copy && kindOfChart.get(copy.chart)
    if (copy === undefined || type === undefined) continue
    noteState(groups, {
      group,
      type,
      state: groupStateAfter({ to: copy.state }),
      coordinator: copy.node,
    })
  }
}

function groupsAt(moment: Moment): Groups {
  const groups: Groups = new Map()
  for (const event of moment.all('transition', 'groups')) {
    if (event.kind === 'groups') noteHeld(groups, event)
    else noteTransition(groups, event)
  }
  return groups
}

const memberCountOf = ({ type, members, counted }: Replayed): number | null =>
  type === 'consumer' || type === 'streams' ? members.size : counted

const memberOf = ([memberId, state]: [string, string]): GroupMember => ({
  memberId,
  state,
  clientId: '',
  host: '',
  instanceId: null,
  epoch: null,
  subscribed: [],
  assigned: [],
  target: null,
})

export const groupHandlers: ReplayHandlers = {
  groups: (moment, filter) => ({
    ...selectGroups([...groupsAt(moment).values()], filter),
    silent: [],
  }),
  groupSummaries: (moment) =>
    [...groupsAt(moment).values()].map((one) => ({
      group: one.group,
      members: memberCountOf(one),
      topics: [],
      partitions: 0,
      lag: null,
    })),
  group(moment, { group }) {
    const found = groupsAt(moment).get(group)
    if (found === undefined) throw new CallError('The group has ended.', 'GROUP_ID_NOT_FOUND')
    const { type, state, members } = found
    return {
      group,
      type,
      state,
      epochs: null,
      assignor: '',
      partitions: [],
      members: [...members].map(memberOf),
      memberCount: memberCountOf(found),
    }
  },
  groupDiagnosis(moment, { group }) {
    const { type = null, coordinator = null, epoch = null } = groupsAt(moment).get(group) ?? {}
    const unknown = { verdict: null, summary: '', findings: [], omissions: [], evictions: [] }
    return { type, coordinator, epoch, partitions: 0, isPartial: false, ...unknown }
  },
}
