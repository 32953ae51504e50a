/** Where `kafka-consumer-groups --reset-offsets` moves a group. */

import type { Client } from '../../runtime/client/client.ts'
import { committedOffsets } from '../../runtime/client/committed.ts'
import { type OffsetMove, type OffsetReset, planMoves } from '../../runtime/client/offset-reset.ts'
import { zonedTimeOf } from '../../runtime/client/time.ts'
import { systemClock } from '../../runtime/system/clock.ts'
import { UserError } from '../../util/user-error.ts'
import { integerArgument } from './arguments.ts'
import { readOffsetsCsv, type SavedOffset } from './offsets-csv.ts'
import type { Flag, ScriptArguments } from './script.ts'

const only = ['--reset-offsets']

export const resetFlags = {
  'all-topics': { only, help: 'all partitions of which the group has an offset' },
  'to-earliest': { only, help: 'to the first record' },
  'to-latest': { only, help: 'to the end' },
  'to-current': { only, help: 'to the committed offset, or else to the end' },
  'to-offset': { value: 'N', only, help: 'to this offset' },
  'shift-by': { value: 'N', only, help: 'so many records forward, or back if negative' },
  'to-datetime': { value: 'TIME', only, help: 'to a time such as 2025-01-31T12:00:00.000, in UTC' },
  'by-duration': { value: 'PnDTnHnMnS', only, help: 'to so long ago, such as PT30M' },
  'from-file': { value: 'FILE', only, help: 'to the offsets that --export has printed' },
  execute: { only, help: 'change the offsets' },
  'dry-run': { only, help: 'only print them (default)' },
  export: { only, help: 'print them as CSV' },
} satisfies Record<string, Flag>

type Resetting = ScriptArguments<keyof typeof resetFlags | 'topic' | 'group'>
type Named = { topic: string; partition: number[] | undefined }
/** Without names, all partitions for which the group has committed offsets. */
type Target = { named: Named[] | undefined; to: OffsetReset['to'] | 'current' }

const LARGEST = Number.MAX_SAFE_INTEGER

/** `orders`, or `orders:0,1`. */
export function partitionsIn(text: string): Named {
  const [topic = '', list] = text.split(':')
  return { topic, partition: list?.split(',').map((each) => integerArgument(each, 'a partition')) }
}

function dateOf(text: string): Date {
  // Java also takes a zone without minutes. No time may depend on the zone of this machine.
  const time = zonedTimeOf(text.replace(/[T ][\d:.]+$/, '$&Z').replace(/:[\d.]+[+-]\d\d$/, '$&:00'))
  if (time === undefined) throw new UserError('--to-datetime: write 2025-01-31T12:00:00.000')
  return new Date(time)
}

function agoOf(text: string): Date {
  const found = /^P(?=.*\d)(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i.exec(
    text,
  )
  if (found === null) throw new UserError('--by-duration: write PnDTnHnMnS, such as PT30M')
  const seconds = [86_400, 3_600, 60, 1].reduce(
    (sum, unit, at) => sum + unit * Number(found[at + 1] ?? 0),
    0,
  )
  return new Date(Math.max(0, systemClock.now() - 1_000 * seconds))
}

const places = {
  'to-earliest': () => 'earliest',
  'to-latest': () => 'latest',
  'to-current': () => 'current',
  'to-offset': (text) => Math.max(0, integerArgument(text, '--to-offset', -LARGEST, LARGEST)),
  'shift-by': (text) => ({ shift: integerArgument(text, '--shift-by', -LARGEST, LARGEST) }),
  'to-datetime': dateOf,
  'by-duration': agoOf,
} satisfies Record<string, (text: string) => Target['to']>

/** Undefined if the file has no offsets of this group. */
type Planner = (client: Client, group: string) => Promise<OffsetMove[] | undefined>

export function plannerOf(given: Resetting): Planner {
  const scope = given.oneOf('topic', 'all-topics')
  const all = [...(Object.keys(places) as (keyof typeof places)[]), 'from-file' as const]
  const place = given.oneOf(...all)
  if (place === 'from-file') {
    // As in Kafka, the file alone chooses the partitions.
    const saved = Map.groupBy(
      readOffsetsCsv(given.needed(place), given.all('group')),
      (one) => one.group,
    )
    return async (client, group) => {
      const offsets = saved.get(group)
      return offsets && movesTo(client, offsets)
    }
  }
  if (scope === undefined) throw new UserError('give --topic or --all-topics')
  if (place === undefined) throw new UserError(`give one of --${all.join(', --')}`)
  const named = scope === 'topic' ? given.all('topic').map(partitionsIn) : undefined
  const target = { named, to: places[place](given.needed(place)) }
  return (client, group) => movesOf(client, group, target)
}

/** Shifting by 0 keeps each offset, but moves an out-of-range offset into the log. */
async function movesTo(client: Client, saved: readonly SavedOffset[]): Promise<OffsetMove[]> {
  const planned = [...Map.groupBy(saved, ({ topic }) => topic)].map(([topic, offsets]) =>
    planMoves(
      client,
      offsets.map(({ partition, offset }) => ({ topic, partition, committed: offset })),
      { topics: [topic], partition: offsets.map(({ partition }) => partition), to: { shift: 0 } },
    ),
  )
  return (await Promise.all(planned)).flat()
}

async function movesOf(client: Client, group: string, target: Target): Promise<OffsetMove[]> {
  const { to } = target
  const offsets = [...(await committedOffsets(client, group))].sort(([a], [b]) => (a < b ? -1 : 1))
  const present = offsets.flatMap(([topic, ofTopic]) =>
    [...ofTopic].map(([partition, committed]) => ({ topic, partition, committed })),
  )
  const named =
    target.named ?? offsets.map(([topic, all]) => ({ topic, partition: [...all.keys()] }))
  const planned = named.map(({ topic, partition }) =>
    planMoves(client, present, {
      topics: [topic],
      partition,
      to: to === 'current' ? 'latest' : to,
    }),
  )
  return (await Promise.all(planned)).flat().map((move) => {
    if (move.from === null && typeof to === 'object' && 'shift' in to) {
      throw new UserError(`${move.topic}-${move.partition} has no committed offset to shift`)
    }
    return to === 'current' ? { ...move, to: move.from ?? move.to } : move
  })
}
