/**
 * `kafka-consumer-groups`. The formats are those of Kafka's ConsumerGroupCommand. Like that tool, it
 * prints the cluster's errors to standard output, and still exits with 0.
 */
import type { Client } from '../../runtime/client/client.ts'
import { deleteOffsets, moveGroup } from '../../runtime/client/committed.ts'
import type { AssignedPartitions, MemberDescription } from '../../runtime/client/descriptions.ts'
import { unlessCode } from '../../runtime/client/failures.ts'
import { describeGroup, type GroupDescription } from '../../runtime/client/group-members.ts'
import { deleteGroup, findCoordinator, listGroups } from '../../runtime/client/groups.ts'
import { groupLag } from '../../runtime/client/lag.ts'
import { leadersOf } from '../../runtime/client/leaders.ts'
import { offsetsAfter } from '../../runtime/client/offset-reset.ts'
import { isRetriableError } from '../../runtime/client/pool.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { UserError } from '../../util/user-error.ts'
import { confirm, questionAbout } from '../admin/confirm.ts'
import { connected, connectionFlags } from './connect.ts'
import { columns } from './java.ts'
import { csvLine } from './offsets-csv.ts'
import { partitionsIn, plannerOf, resetFlags } from './reset-offsets.ts'
import { type Flag, rejectedAlike, type Script, type ScriptCall } from './script.ts'

const naming = ['--describe', '--delete', '--reset-offsets']

const flags = {
  ...connectionFlags,
  group: { value: 'ID', help: 'the group; repeatable' },
  'all-groups': { only: naming, help: 'all consumer groups' },
  topic: {
    value: 'NAME[:0,1]',
    only: ['--reset-offsets', '--delete-offsets'],
    help: 'a topic; repeatable',
  },
  state: { value: '[STATES]', only: ['--list', '--describe'], help: 'show the state' },
  type: { value: '[TYPES]', only: ['--list'], help: 'show the type: classic or consumer' },
  offsets: { only: ['--describe'], help: 'show offsets and lag (default)' },
  members: { only: ['--describe'], help: 'show the members' },
  verbose: { only: ['--describe'], help: 'with --members or --state, epochs and assignments' },
  ...resetFlags,
  timeout: { value: 'MS', help: 'how long to wait for a broker' },
} satisfies Record<string, Flag>

type Groups = ScriptCall<keyof typeof flags>
type Work = (client: Client) => Promise<void>

const states = [
  ...['PreparingRebalance', 'CompletingRebalance', 'Stable', 'Dead', 'Empty'],
  ...['Assigning', 'Reconciling'],
]

/** Other tools show share groups, streams groups and the workers of Kafka Connect. */
const consumerGroups = async (client: Client) =>
  (await listGroups(client)).filter(
    ({ type, protocolType }) =>
      type === 'consumer' || (type === 'classic' && ['consumer', ''].includes(protocolType)),
  )

function namesOf(call: Groups): (client: Client) => Promise<string[]> {
  const how = call.oneOf('group', 'all-groups')
  if (how === undefined) throw new UserError('give --group or --all-groups')
  return async (client) =>
    how === 'group'
      ? [...new Set(call.all('group'))].sort()
      : (await consumerGroups(client)).map(({ group }) => group)
}

/** A user may be authorized for a group, but not to list it. */
async function descriptionOf(client: Client, group: string) {
  const missing = unlessCode('GROUP_ID_NOT_FOUND', 'UNSUPPORTED_VERSION')
  const as = (type: 'consumer' | 'classic') => describeGroup(client, group, type).catch(missing)
  return (await as('consumer')) ?? (await as('classic'))
}

const printError = (call: Groups, text: string) => call.print('', `Error: ${text}`)

function list(call: Groups): Work {
  function filterOf(flag: 'state' | 'type', known: string[]): (value: string) => boolean {
    const lower = (text: string) => text.trim().toLowerCase()
    const wanted = (call.text(flag) || undefined)?.split(',').map(lower)
    if (wanted?.some((each) => !known.map(lower).includes(each))) {
      throw new UserError(`--${flag}: write some of ${known.join(',')}`)
    }
    return (value) => wanted?.includes(lower(value)) ?? true
  }
  const [isOfState, isOfType] = [
    filterOf('state', states),
    filterOf('type', ['classic', 'consumer']),
  ]
  const [hasType, hasState] = [call.has('type'), call.has('state')]
  return async (client) => {
    const found = (await consumerGroups(client)).filter(
      (one) => isOfState(one.state) && isOfType(one.type),
    )
    const width = found.reduce((most, { group }) => Math.max(most, group.length), 15) + 10
    const layout = { GROUP: width, ...(hasType && { TYPE: 20 }), ...(hasState && { STATE: 20 }) }
    const rows = found.map(({ group, type, state }) => [
      group,
      ...(hasType ? [type === 'classic' ? 'Classic' : 'Consumer'] : []),
      state,
    ])
    const lines = hasType || hasState ? columns(layout, rows) : found.map(({ group }) => group)
    for (const line of lines) call.print(line)
  }
}

type View = (client: Client, described: GroupDescription, isVerbose: boolean) => Promise<string[]>

const countOf = ({ assigned }: MemberDescription): number =>
  assigned.reduce((sum, { partitions }) => sum + partitions.length, 0)

const offsetsView: View = async (client, described) => {
  const { group, partitions } = await groupLag(client, described)
  const members = described.members.toSorted((a, b) => countOf(b) - countOf(a))
  const owners = new Map(
    members.flatMap((member) =>
      member.assigned.flatMap(({ topic, partitions }) =>
        partitions.map((partition) => [`${topic}-${partition}`, member] as const),
      ),
    ),
  )
  const rows = [...members, undefined].flatMap((member) =>
    partitions
      .filter(({ topic, partition }) => owners.get(`${topic}-${partition}`) === member)
      .filter(({ committed }) => member !== undefined || committed !== null)
      .map(({ topic, partition, committed, end }) => [
        ...[group, topic, partition, committed, end],
        committed === null || end === null ? null : end - committed,
        ...(member ? [member.memberId, `/${member.host}`, member.clientId] : [null, null, null]),
      ]),
  )
  const offsets = { PARTITION: 10, 'CURRENT-OFFSET': 15, 'LOG-END-OFFSET': 15, LAG: 15 }
  const layout = {
    GROUP: -15,
    TOPIC: -15,
    ...offsets,
    'CONSUMER-ID': -15,
    HOST: -15,
    'CLIENT-ID': 0,
  }
  return rows.length === 0 ? [] : columns(layout, rows)
}

const assignmentText = (assigned: readonly AssignedPartitions[] | null): string | undefined =>
  assigned
    ?.filter(({ partitions }) => partitions.length > 0)
    .map(({ topic, partitions }) => `${topic}:${partitions.toSorted((a, b) => a - b)}`)
    .sort()
    .join(';') || undefined

const membersView: View = async (_, { group, members, epochs }, isVerbose) => {
  const hasInstances = members.some(({ instanceId }) => instanceId)
  const epochsAndAssignments = {
    ...{ 'CURRENT-EPOCH': 15, 'CURRENT-ASSIGNMENT': -20 },
    ...{ 'TARGET-EPOCH': 15, 'TARGET-ASSIGNMENT': -20 },
  }
  const layout = {
    ...{ GROUP: -15, 'CONSUMER-ID': -15, ...(hasInstances && { 'GROUP-INSTANCE-ID': -17 }) },
    ...{ HOST: -15, 'CLIENT-ID': -15, '#PARTITIONS': 15 },
    ...(isVerbose && epochsAndAssignments),
  }
  const rows = members.map((member) => [
    ...[group, member.memberId, ...(hasInstances ? [member.instanceId ?? ''] : [])],
    ...[`/${member.host}`, member.clientId, countOf(member)],
    ...[member.epoch, assignmentText(member.assigned)],
    ...[epochs?.assignment, assignmentText(member.target)],
  ])
  return columns(layout, rows).map((line) => (isVerbose ? line : `${line} `))
}

const stateView: View = async (client, { group, assignor, state, epochs, members }, isVerbose) => {
  const id = await client.retrying(() => findCoordinator(client, 'group', group))
  const broker = (await client.metadata([])).brokers.find(({ nodeId }) => nodeId === id)
  const layout = {
    ...{ GROUP: -15, 'COORDINATOR (ID)': -25, 'ASSIGNMENT-STRATEGY': 20, STATE: 20 },
    ...(isVerbose && { 'GROUP-EPOCH': 15, 'TARGET-ASSIGNMENT-EPOCH': 25 }),
    '#MEMBERS': 0,
  }
  const row = [group, `${broker?.host}:${broker?.port}  (${id})`, assignor || null, state]
  const more = isVerbose ? [epochs?.group, epochs?.assignment] : []
  return columns(layout, [[...row, ...more, members.length]])
}

function describe(call: Groups): Work {
  const names = namesOf(call)
  const shown = call.oneOf('offsets', 'members', 'state') ?? 'offsets'
  if (call.text('state')) throw new UserError('with --describe, --state takes no value')
  if (call.has('verbose') && shown === 'offsets') {
    throw new UserError('--verbose is not supported for offsets; leave it out, or add --members')
  }
  const view = { offsets: offsetsView, members: membersView, state: stateView }[shown]
  return async (client) => {
    for (const group of await names(client)) {
      const described = await descriptionOf(client, group)
      if (described === undefined) {
        printError(call, `Consumer group '${group}' does not exist.`)
        continue
      }
      const { state } = described
      if (state === 'Empty') call.warn(`Consumer group '${group}' has no active members.`)
      else if (state !== 'Stable') call.warn(`Warning: Consumer group '${group}' is rebalancing.`)
      const lines = await view(client, described, call.has('verbose'))
      if (lines.length > 0) for (const line of ['', ...lines]) call.print(line)
    }
  }
}

/** @returns the cluster's error. A network failure is thrown. */
const rejectionOf = (work: Promise<void>): Promise<KafkaError | undefined> =>
  work.then(
    () => undefined,
    (why: unknown) => {
      if (!(why instanceof KafkaError)) throw why
      if (isRetriableError(why) && why.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw why
      return why
    },
  )

function remove(call: Groups): Work {
  const names = namesOf(call)
  return async (client) => {
    const deleted: string[] = []
    const failed: string[] = []
    const groups = await names(client)
    if (call.isInteractive && call.has('all-groups') && groups.length > 0) {
      await confirm({}, questionAbout('Delete', 'group', groups))
    }
    for (const group of groups) {
      const why = await rejectionOf(deleteGroup(client, group))
      if (why === undefined) deleted.push(`'${group}'`)
      else failed.push(`* Group '${group}' could not be deleted due to: ${why.code}`)
    }
    const all = deleted.join(', ')
    if (failed.length === 0) {
      return call.print(`Deletion of requested consumer groups (${all}) was successful.`)
    }
    printError(call, 'Deletion of some consumer groups failed:')
    call.print(...failed)
    if (all !== '') call.print('', `These consumer groups were deleted successfully: ${all}`)
  }
}

function reset(call: Groups): Work {
  const names = namesOf(call)
  const plan = plannerOf(call)
  const isForReal = call.oneOf('execute', 'dry-run') === 'execute'
  if (!isForReal && !call.has('dry-run')) call.warn('warning: only --execute changes the offsets')
  return async (client) => {
    const groups = await names(client)
    const rows: (string | number)[][] = []
    for (const group of groups) {
      const state = (await descriptionOf(client, group))?.state ?? 'Empty'
      if (state !== 'Empty') {
        const text = `Assignments can only be reset if the group '${group}' is inactive`
        printError(call, `${text}, but the current state is ${state}.`)
        continue
      }
      const moves = await plan(client, group)
      if (moves === undefined) {
        printError(call, `No reset plan for group ${group} found.`)
        continue
      }
      if (isForReal && moves.length > 0) {
        await moveGroup(client, { group, type: 'classic' }, offsetsAfter(moves))
      }
      for (const { topic, partition, to } of moves) rows.push([group, topic, partition, to])
    }
    const lines = call.has('export')
      ? [...rows.map((row) => csvLine(row.slice(call.all('group').length === 1 ? 1 : 0))), '']
      : ['', ...columns({ GROUP: -15, TOPIC: -15, PARTITION: 10, 'NEW-OFFSET': 0 }, rows)]
    for (const line of lines) call.print(line)
  }
}

function removeOffsets(call: Groups): Work {
  const group = call.needed('group')
  const named = call.all('topic').map(partitionsIn)
  if (named.length === 0) throw new UserError('--topic is missing')
  return async (client) => {
    const rows: [string, number | null, string][] = []
    for (const { topic, partition: given } of named) {
      let partitions = given
      const deleting = async () => {
        partitions ??= [...(await leadersOf(client, topic)).keys()].sort((a, b) => a - b)
        await deleteOffsets(client, { group, type: 'classic' }, topic, partitions)
      }
      const why = await rejectionOf(deleting())
      const status = why === undefined ? 'Successful' : `Error: ${why.message}`
      for (const partition of partitions ?? [null]) rows.push([topic, partition, status])
    }
    if (rows.every(([, , status]) => status === 'Successful')) {
      call.print(`Request succeeded for deleting offsets from group ${group}.`)
    } else printError(call, `Some offsets of group ${group} were not deleted.`)
    call.print('', ...columns({ TOPIC: -15, PARTITION: 10, STATUS: 15 }, rows))
  }
}

const action = (help: string, prepare: (call: Groups) => Work) => ({
  help,
  run(call: Groups) {
    const work = prepare(call)
    const attempt = async (client: Client) => {
      const why = await rejectionOf(work(client))
      if (why) printError(call, `Executing consumer group command failed due to ${why.message}`)
    }
    return connected(call, attempt, { waitMs: call.integer('timeout') })
  },
})

export const script: Script<keyof typeof flags> = {
  actions: {
    '--list': action('print the names of the consumer groups', list),
    '--describe': action('print their offsets, members or state', describe),
    '--delete': action('delete groups without members', remove),
    '--reset-offsets': action('move groups without members to other offsets', reset),
    '--delete-offsets': action('forget the offsets of topics', removeOffsets),
  },
  flags,
  rejected: rejectedAlike('leave it out', '--validate-regex', '--new-consumer'),
  examples: [
    '--bootstrap-server localhost:9092 --describe --group billing',
    '--bootstrap-server localhost:9092 --reset-offsets --group billing --topic orders --to-earliest --execute',
  ],
}
