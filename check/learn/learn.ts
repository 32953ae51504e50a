/** Runs the application twice without faults, to learn what it does and how long that takes. */
import { counted } from '../../util/format.ts'
import { UserError } from '../../util/user-error.ts'
import type { Check } from '../model/check.ts'
import type { Risk } from '../model/types.ts'
import { expectationsOf } from '../output/expectations.ts'
import { describeItem, type OutputItem, RESULT, shortText, sourcesIn } from '../output/items.ts'
import { type InputLink, learnLinks } from '../output/links.ts'
import type { ExpectedOutput } from '../output/matching.ts'
import {
  type InjectionApi,
  kafkaApis,
  type RunJournal,
  type SendingProgram,
} from '../run/journal.ts'
import { isOfStreams, READ_RECORDS_MAX, readTopics, userTopicsIn } from '../run/reading.ts'
import { endsOf, type KnownBehaviour } from '../run/run.ts'
import { checkFirstRun, inputTopics, PRINT_IDS, skippedTopics } from './rejections.ts'
import { learnSorts } from './request-kinds.ts'
import { type CleanRun, emptyTopics, runWithoutFaults } from './settle.ts'

/** Requests that come from the same line of the application, such as `Produce/invoices`. */
export type RequestSeries = {
  name: string
  api: InjectionApi
  count: number
  /** False for requests that the application only sends off. */
  hasResponse?: boolean
  /** Its proxy can respond with an error. */
  isRejectable?: boolean
  /** Its drivers do not repeat a statement by themselves. */
  isPostgres?: boolean
  /** Its requests contain an id of the input. */
  hasInput?: boolean
}

export type Baseline = KnownBehaviour &
  Required<Pick<KnownBehaviour, 'progress'>> &
  Pick<RunJournal, 'events' | 'places' | 'producers' | 'readers' | 'gaps'> & {
    /** The records of the setup that the application reads. */
    input: OutputItem[]
    /** By topic, in the order of the first writes. */
    expected: Map<string, ExpectedOutput>
    /** Set with `--drive`. */
    links: Map<string, InputLink[]> | undefined
    /** How many inputs `--drive` reports. */
    acknowledged: number
    series: RequestSeries[]
    irregularSorts: number
    groups: string[]
    /** How far the application fetches each partition. */
    positions: Map<string, number>
    /** The interval at which the idle application polls through a proxy, or 0. */
    pollMs: number
    relays: Set<SendingProgram>
    /** The senders that keep running. */
    services: string[]
    fixedPort: number | undefined
    emptyTopics: string[]
    offlinePrograms: string[]
    risks: Risk[]
    /** The application exits by itself. */
    isJob: boolean
    durationMs: number
  }

export function baselineSummary({ name, groups, input, expected, acknowledged }: Baseline): string {
  const read = [...new Set(input.map(({ topic }) => topic))].join(' and ')
  const writes = [...expected].map(([topic, { items, initial }]) =>
    topic === RESULT
      ? `${counted(items.length, 'line', String)} of the result`
      : `${counted(items.length - initial.length, 'record', String)} to ${topic}`,
  )
  const deeds = [
    acknowledged > 0 && `acknowledges ${acknowledged} inputs`,
    input.length > 0 && `reads ${counted(input.length, 'record', String)} from ${read}`,
    `writes ${writes.join(' and ')}`,
  ]
  return `${groups[0] === name ? 'group ' : ''}${name} ${deeds.filter(Boolean).join(', and ')}`
}

function kafkaSeries({ settings }: Check, first: RunJournal, second: RunJournal): RequestSeries[] {
  // An ignored topic still gets faults if the application reads it, because the output depends on it.
  const left = settings.ignore
    .filter((topic) => !second.readers.has(topic))
    .map((topic) => `Produce/${topic}`)
  const all = [...second.counts].flatMap(([name, count]) =>
    first.counts.has(name) && !left.includes(name)
      ? { name, count: Math.min(count, first.counts.get(name) ?? 0) }
      : [],
  )
  return kafkaApis.flatMap((api) => {
    const whole = all.filter(({ name }) => name === api)
    const parts = all.filter(({ name }) => name.startsWith(`${api}/`))
    return (parts.length > 1 || whole.length === 0 ? parts : whole).map((each) => ({
      ...each,
      api,
    }))
  })
}

function linksOf(first: CleanRun, second: CleanRun): Map<string, InputLink[]> {
  const [lines, again] = [first.run.drive.lines, second.run.drive.lines]
  if (lines.length !== again.length) {
    throw new UserError(
      `without faults, --drive prints ${counted(lines.length, 'line', String)} in the first run, and ${again.length} in the second. Empty the database with --before, or tell with --ready when the application is ready`,
    )
  }
  const links = learnLinks({ ...first, lines }, { ...second, lines: again })
  const [item] = [...first.output.values()].flat()
  // If the runs differ, comparing their output gives better advice.
  const differs = [...first.output].some(
    ([topic, { length }]) => second.output.get(topic)?.length !== length,
  )
  if (links.size > 0 || item === undefined || differs) return links
  throw new UserError(
    `the lines of --drive do not lead to the output. ${PRINT_IDS}. Its first line is\n${shortText(lines[0]?.text ?? '')}\nand the output has ${describeItem(item)}`,
  )
}

function learnOutput(
  { kit, programs, settings }: Check,
  first: CleanRun,
  second: CleanRun,
  input: OutputItem[],
) {
  const links = programs.drive && linksOf(first, second)
  // Kafka Streams writes more or fewer of a store's updates, depending on when it flushes its cache.
  const hasStores = userTopicsIn(kit).some(
    (topic) => topic.endsWith('-changelog') && isOfStreams(topic, second.run.journal.groups),
  )
  const isCompacted = (name: string) =>
    kit.image()?.configs({ type: 'topic', name }).get('cleanup.policy')?.includes('compact') ??
    false
  const expected = expectationsOf({
    first: first.output,
    second: second.output,
    initial: second.initial,
    input,
    sources: sourcesIn([...input, ...first.run.drive.lines]),
    identity: settings.identity,
    expect: settings.expect,
    isTable: (topic) => topic !== RESULT && (hasStores || isCompacted(topic)),
    linked: links,
  })
  const counts = [...(links?.values() ?? [])]
    .flat()
    .map(({ ids }) => [...ids.values()].flat().length)
  return { expected, links, acknowledged: Math.max(0, ...counts) }
}

function sendersIn({ run: { journal, exchanges } }: CleanRun): string[] {
  const all = new Set([...journal.places, ...exchanges.all].flatMap(({ by }) => by ?? []))
  return all.size > 1 ? [...all] : []
}

function baselineOf(
  check: Check,
  known: KnownBehaviour,
  first: CleanRun,
  second: CleanRun,
): Baseline {
  const { setup, senders = [] } = known
  const [one, other] = [first.run.journal, second.run.journal]
  const { events, places, producers, readers, gaps } = other
  const input = inputTopics(other, setup).flatMap((topic) => setup.get(topic) ?? [])
  const observed = ({ run, output, workEndMs }: CleanRun) => ({
    exchanges: run.exchanges.all,
    // The result may contain column names, which occur in every statement.
    items: [
      input,
      run.drive.lines,
      ...[...output].map(([topic, items]) => (topic === RESULT ? [] : items)),
    ],
    hasInput: run.journal.inputAtMs !== undefined,
    workEndMs,
  })
  const sorts = learnSorts(observed(first), observed(second))
  // A group with a new name in each run cannot be followed from one start to the next.
  const groups = [...other.groups].filter((group) => one.groups.has(group))
  const [onlyGroup] = groups.length === 1 && !check.programs.drive ? groups : []
  const ends = endsOf(setup)
  return {
    ...known,
    ...sorts,
    ...learnOutput(check, first, second, input),
    ...{ input, groups, events, places, producers, readers },
    name: senders.length > 0 ? 'the application' : (onlyGroup ?? known.name),
    series: [...kafkaSeries(check, one, other), ...sorts.series],
    progress: new Map([...second.progress].filter(([group]) => groups.includes(group))),
    positions: new Map(
      [...other.positions].map(([name, at]) => [name, Math.min(at, ends.get(name) ?? 0)]),
    ),
    gaps: {
      writeMs: Math.max(gaps.writeMs, one.gaps.writeMs),
      commitMs: Math.max(gaps.commitMs, one.gaps.commitMs),
      resultMs: Math.min(gaps.resultMs, one.gaps.resultMs),
    },
    services: senders.filter((name) => first.alive.includes(name)),
    fixedPort: second.ports.find((port) => first.ports.includes(port)),
    emptyTopics: emptyTopics(check, second.run, setup),
    offlinePrograms: first.offline,
    risks: second.risks,
    isJob: first.isJob,
    durationMs: second.durationMs,
  }
}

/** @throws UserError if no verdict is possible */
export async function learnBaseline(check: Check): Promise<Baseline> {
  const { name } = check.programs
  const setup = await readTopics(check, userTopicsIn(check.kit))
  if ([...setup.values()].flat().length > READ_RECORDS_MAX)
    throw new UserError(`the setup has more than ${READ_RECORDS_MAX} records; a dozen are enough`)
  let first = await runWithoutFaults(check, { name, setup, skipped: [] })
  const { journal } = first.run
  const skipped = inputTopics(journal, setup).length === 0 ? skippedTopics(journal, setup) : []
  if (skipped.length > 0) first = await runWithoutFaults(check, { name, setup, skipped })
  await checkFirstRun(check, first, setup)
  const known = { name, setup, skipped, ready: first.run.drive.signs, senders: sendersIn(first) }
  return baselineOf(check, known, first, await runWithoutFaults(check, known, first))
}
