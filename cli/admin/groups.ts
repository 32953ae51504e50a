/** `samsa groups`: lists and describes consumer groups, moves them to other offsets, deletes them. */

import type { Client } from '../../runtime/client/client.ts'
import { moveGroup } from '../../runtime/client/committed.ts'
import { unlessCode } from '../../runtime/client/failures.ts'
import { textIn } from '../../runtime/client/filter/decoders.ts'
import {
  describeGroup,
  type GroupDescription,
  withSortedMembers,
} from '../../runtime/client/group-members.ts'
import { deleteGroup, type GroupListing, listGroups } from '../../runtime/client/groups.ts'
import { type GroupLag, groupLag } from '../../runtime/client/lag.ts'
import { type OffsetMove, offsetsAfter, planMoves } from '../../runtime/client/offset-reset.ts'
import { streamRecords } from '../../runtime/client/records.ts'
import { cutText } from '../../util/cut-text.ts'
import { printable } from '../../util/printable.ts'
import { UserError } from '../../util/user-error.ts'
import { lines, plainCounted, table } from '../output/table.ts'
import { type Confirming, confirm, questionAbout } from './confirm.ts'
import { lagSummary, lagTable } from './lag-table.ts'
import { chosenItems, hasWildcard, rejectMisspelt, shellWord } from './names.ts'
import { checkReached, fromOf } from './position.ts'
import { type CommonOptions, printResult, withClient } from './with-client.ts'

const kind = { what: 'group', verbs: ['reset', 'skip', 'delete'] }

/** The groups that the user names, with their types. */
export const namedGroups = async (client: Client, names: string[]): Promise<GroupListing[]> =>
  chosenItems(names, await listGroups(client), ({ group }) => group, kind)

/** Skips groups that are deleted while they are read. */
export async function ofEach<T>(
  groups: readonly GroupListing[],
  read: (group: GroupListing) => Promise<T>,
): Promise<T[]> {
  const all = await Promise.all(
    groups.map((group) => read(group).catch(unlessCode('GROUP_ID_NOT_FOUND'))),
  )
  return all.filter((each) => each !== undefined)
}

const listed = (groups: GroupDescription[]): string =>
  groups.length === 0
    ? 'no groups'
    : table(
        ['GROUP', 'TYPE', 'STATE', 'MEMBERS'],
        groups.map(({ group, type, state, members }) => [group, type, state, members.length]),
      )

function detailed(description: GroupLag): string {
  const { group, type, state, members, partitions } = description
  const rows = members.map(({ memberId, clientId, host, assigned }) => [
    memberId,
    clientId,
    host,
    assigned.map(({ topic, partitions: of }) => `${topic} ${of.join(',')}`).join('; ') || null,
  ])
  const parts = [
    printable(`${group}: ${type} group, ${state}, ${plainCounted(members.length, 'member')}`),
  ]
  if (rows.length > 0) parts.push(table(['MEMBER', 'CLIENT', 'HOST', 'PARTITIONS'], rows))
  if (partitions.length > 0) parts.push(lagTable([description]))
  return parts.join('\n')
}

export type GroupsOptions = CommonOptions & { watch?: number }

/** A little longer than brokers need to detect that a member does not fetch. */
const WATCH_SECONDS = 12

const described = async (client: Client, { group, type }: GroupListing) =>
  withSortedMembers(await describeGroup(client, group, type))

async function list(client: Client, options: GroupsOptions): Promise<void> {
  const all = await ofEach(await listGroups(client), (group) => described(client, group))
  printResult(options, all, () => listed(all))
  if (options.json || all.length === 0) return
  const { stallLines } = await import('./diagnosis.ts')
  const stalls = await stallLines(
    client,
    all.map(({ group }) => group),
  )
  if (stalls.length > 0) console.log(`\n${stalls.join('\n')}`)
}

async function describe(client: Client, names: string[], options: GroupsOptions): Promise<void> {
  const { diagnoseAll, diagnosisText, whyUnlisted } = await import('./diagnosis.ts')
  const listings = await listGroups(client)
  const unlisted = names.find(
    (name) => !hasWildcard(name) && listings.every((it) => it.group !== name),
  )
  const why = unlisted === undefined ? undefined : await whyUnlisted(client, unlisted)
  if (why !== undefined) throw new UserError(printable(`group ${unlisted} is not listed. ${why}`))
  const found = chosenItems(names, listings, ({ group }) => group, kind)
  const { json, watch = json ? 0 : WATCH_SECONDS } = options
  const diagnosis = await diagnoseAll(
    client,
    found.map(({ group }) => group),
    {
      watchMs: 1_000 * watch,
      onWatch(open) {
        if (!process.stderr.isTTY) return
        const which = open.length === 1 ? open[0] : plainCounted(open.length, 'group')
        console.error(
          printable(`watching ${which} for up to ${watch} s; --watch 0 returns at once`),
        )
      },
    },
  )
  const all = await ofEach(found, async (listing) => ({
    ...(await groupLag(client, await described(client, listing))),
    diagnosis: diagnosis.get(listing.group) ?? null,
  }))
  const textOf = (one: (typeof all)[number]) =>
    [detailed(one), ...(one.diagnosis ? [diagnosisText(one.diagnosis)] : [])].join('\n')
  printResult(options, all, () => all.map(textOf).join('\n\n'))
}

/** Without names, lists the groups; with names, describes them. */
export async function groups(names: string[], options: GroupsOptions): Promise<void> {
  if (names.length === 0 && options.watch !== undefined)
    throw new UserError('--watch goes with the names of groups; name one, or "*" for all')
  await withClient(options, (client) =>
    names.length === 0 ? list(client, options) : describe(client, names, options),
  )
}

type ResetOptions = CommonOptions &
  Confirming & {
    to: string
    topic?: string[]
    partition?: number[]
    dryRun?: boolean
    new?: boolean
  }

/** @throws UserError if the group has members, which would commit their own offsets again */
function checkInactive({ group, state, members }: GroupLag): void {
  if (members.length === 0) return
  throw new UserError(
    `group ${group}: offsets can only be reset if the group is inactive, but the current state is ${state}; stop its ${plainCounted(members.length, 'member')} first`,
  )
}

async function movesOf(
  client: Client,
  lag: GroupLag,
  options: ResetOptions,
): Promise<OffsetMove[]> {
  const { group, partitions } = lag
  checkInactive(lag)
  const topics = [...new Set(options.topic ?? partitions.map(({ topic }) => topic))]
  if (topics.length === 0) throw new UserError(`group ${group} has read nothing; name a --topic`)
  const from = fromOf(options.to, Date.now())
  const { partition } = options
  await Promise.all(topics.map((topic) => checkReached(client, topic, { from, partition })))
  return planMoves(client, partitions, { topics, partition, to: from })
}

/** Committing offsets creates the group. */
const newGroup = (group: string): GroupLag => ({
  group,
  type: 'classic',
  state: 'Dead',
  isSubscribed: false,
  epochs: null,
  assignor: '',
  members: [],
  partitions: [],
})

export const reset = (group: string, options: ResetOptions): Promise<void> =>
  withClient(options, async (client) => {
    const all = await listGroups(client)
    const names = all.map((each) => each.group)
    if (!options.new) rejectMisspelt(group, names, 'group')
    const found = all.find((each) => each.group === group)
    const lag =
      found === undefined
        ? newGroup(group)
        : await groupLag(client, await describeGroup(client, group, found.type))
    const moves = await movesOf(client, lag, options)
    const rows = moves.map(({ topic, partition, from, to }) => [topic, partition, from, to])
    const plan = table(['TOPIC', 'PARTITION', 'OLD OFFSET', 'NEW OFFSET'], rows)
    if (!options.dryRun) {
      const what = found === undefined ? 'Create the group' : 'Reset the group'
      await confirm(options, `${plan}\n${what} ${printable(group)}?`)
      await moveGroup(client, lag, offsetsAfter(moves))
    }
    printResult(options, { group, dryRun: options.dryRun ?? false, moves }, () => plan)
  })

type SkipOptions = CommonOptions &
  Confirming & { topic?: string; partition?: number; dryRun?: boolean }

/** The offset after the committed one may be a marker or a gap, so this reads the record that comes next. */
async function nextRecordsOf(client: Client, { partitions }: GroupLag, options: SkipOptions) {
  const found = []
  for (const { topic, partition, committed, lag } of partitions) {
    if (
      lag === 0 ||
      (options.topic ?? topic) !== topic ||
      (options.partition ?? partition) !== partition
    )
      continue
    // The group may read aborted records, and be stuck at one.
    const place = {
      partition,
      from: committed ?? 'earliest',
      marksUncommitted: true,
      partitionBytes: 1,
    } as const
    for await (const { offset, key, transaction } of streamRecords(client, topic, place)) {
      found.push({
        topic,
        partition,
        offset,
        key: (key && textIn(key)) ?? null,
        ...(transaction && { transaction }),
      })
      break
    }
    if (found.length > 1) break
  }
  return found
}

export const skip = (group: string, options: SkipOptions): Promise<void> =>
  withClient(options, async (client) => {
    const [listing, ...others] = await namedGroups(client, [group])
    if (listing === undefined || others.length > 0)
      throw new UserError(`${group} matches several groups; name one`)
    const lag = await groupLag(client, await describeGroup(client, listing.group, listing.type))
    checkInactive(lag)
    const [next, second] = await nextRecordsOf(client, lag, options)
    if (next === undefined)
      throw new UserError(
        `group ${lag.group} has no record left there; samsa lag ${shellWord(lag.group)} shows its partitions`,
      )
    if (second !== undefined) {
      throw new UserError(
        `records are left at least in ${next.topic}-${next.partition} and in ${second.topic}-${second.partition}; choose with --topic and --partition`,
      )
    }
    const { topic, partition, offset, key, transaction } = next
    const record = printable(
      `offset ${offset} of ${topic}-${partition}${key === null ? '' : `, with the key ${cutText(key, 60)}`}${transaction ? `, of an ${transaction} transaction` : ''}`,
    )
    if (!options.dryRun) {
      await confirm(options, `Skip ${record}?`)
      await moveGroup(client, lag, offsetsAfter([{ topic, partition, to: offset + 1 }]))
    }
    const result = { group: lag.group, dryRun: options.dryRun ?? false, ...next }
    printResult(options, result, () => `${options.dryRun ? 'would skip' : 'skipped'} ${record}`)
  })

export const removeGroups = (names: string[], options: CommonOptions & Confirming): Promise<void> =>
  withClient(options, async (client) => {
    const found = (await namedGroups(client, names)).map(({ group }) => group)
    if (names.some(hasWildcard)) await confirm(options, questionAbout('Delete', 'group', found))
    for (const group of found) await deleteGroup(client, group)
    printResult(options, found, () => lines(found.map((group) => `deleted ${group}`)))
  })

/** `samsa lag`: one line per topic of each group, or one per partition if groups are named. */
export const lag = (names: string[], options: CommonOptions): Promise<void> =>
  withClient(options, async (client) => {
    const groups = await namedGroups(client, names)
    const all = await ofEach(groups, async ({ group, type }) =>
      groupLag(client, await describeGroup(client, group, type)),
    )
    const hasRead = all.some(({ partitions }) => partitions.length > 0)
    const text = () => (names.length === 0 ? lagSummary(all) : lagTable(all))
    printResult(options, all, () => (hasRead ? text() : 'no group has read anything'))
  })
