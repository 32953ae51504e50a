/** Runs the application twice without faults, to learn what it does and how long that takes. */
import { counted } from '../../../runtime/observe/model/words.ts'
import { UserError } from '../../../runtime/system/user-error.ts'
import { expectationsOf } from '../output/expectations.ts'
import { type Item, type Output, RESULT, type Sources, sourcesIn } from '../output/items.ts'
import type { Expected } from '../output/matching.ts'
import { type Journal, nameOf, type Place } from '../run/journal.ts'
import {
  beginRun,
  type Check,
  isOfStreams,
  type Progress,
  RECORDS_MAX,
  type Run,
  readResult,
  readTopics,
  topicsIn,
} from '../run/run.ts'

export type Baseline = {
  name: string
  summary: string
  /** The records that the topics begin with, and those of them that the application reads. */
  setup: Output
  input: Item[]
  sources: Sources
  expected: Map<string, Expected>
  /** The places that both runs had. */
  places: Place[]
  groups: string[]
  /** How far each group comes. It is empty if the application commits no offsets. */
  progress: Map<string, Progress>
  /** How far the application fetches each partition. */
  positions: Map<string, number>
  gaps: Journal['gaps']
  /** It ends by itself. */
  isJob: boolean
  durationMs: number
}

/** Clients commit by themselves every 5 s. */
const quietMs = {
  committed: 1_000,
  withoutInput: 2_000,
  uncommitted: 6_000,
  joining: 10_000,
  starting: 30_000,
}
const SETTLE_WITHIN_MS = 60_000
const LOOK_AGAIN_MS = 250

function withOutput(text: string, { app }: Run): UserError {
  const printed = app.lastOutput()
  return new UserError(printed === '' ? text : `${text}. It printed:\n${printed}`)
}

async function progressOfAll({ journal, progressOf }: Run): Promise<Map<string, Progress>> {
  const all = new Map<string, Progress>()
  for (const group of journal.groups) {
    const progress = await progressOf(group)
    if (progress !== undefined) all.set(group, progress)
  }
  return all
}

async function settle(check: Check, run: Run, setup: Output, initialResult: string): Promise<void> {
  const { journal, app, clock } = run
  const { name } = check.programs
  let [lookedAtMs, result] = [0, initialResult]
  async function isSettled(): Promise<boolean> {
    if (!app.isRunning()) return true
    if (Math.min(journal.quietMs(), clock.monotonic() - lookedAtMs) < LOOK_AGAIN_MS) return false
    const before = result
    result = await resultText(check).catch(() => before)
    if (result !== before) journal.noteActivity('a change of the result')
    const lags = [...(await progressOfAll(run)).values()].map(({ lag }) => lag)
    lookedAtMs = clock.monotonic()
    const hasWritten =
      result !== initialResult || journal.places.some(({ api }) => api === 'Produce')
    const hasFetched = journal.fetchedTopics.size > 0
    const isCommitted =
      lags.length === journal.groups.size && lags.length > 0 && !lags.some(Boolean)
    const least = check.settings.quietMs ?? 0
    const isQuiet = (ms: number) => journal.quietMs() >= Math.max(ms, least)
    // If the setup has records, an application that has written may still join a group to read them.
    const onlyWrites = hasWritten && journal.groups.size === 0 && setup.size === 0
    if (!hasFetched)
      return isQuiet(
        onlyWrites ? quietMs.withoutInput : journal.isStarting ? quietMs.starting : quietMs.joining,
      )
    return isQuiet(hasWritten && isCommitted ? quietMs.committed : quietMs.uncommitted)
  }
  const limitMs = SETTLE_WITHIN_MS + (check.settings.quietMs ?? 0)
  if (!(await run.until(isSettled, limitMs))) {
    throw new UserError(
      `without faults, ${name} never settles: after ${limitMs / 1_000} s, its latest step was ${journal.lastActivity}. Give it less input, or leave out a topic that it writes all the time with --ignore`,
    )
  }
  const failure = app.isRunning() ? undefined : app.failure()
  if (failure !== undefined) throw withOutput(`without faults, ${name} ${failure}`, run)
}

const resultText = async (check: Check) =>
  (await readResult(check)).map(({ text }) => text).join('\n')

/** The records of the setup that the application has got. A share group has no positions. */
function inputOf({ fetchedTopics, places, positions }: Journal, setup: Output): Item[] {
  const read = new Set(places.flatMap(({ api, topics }) => (api === 'Fetch' ? topics : [])))
  const topics = positions.size === 0 ? fetchedTopics : read
  return [...setup].flatMap(([topic, items]) => (topics.has(topic) ? items : []))
}

/** @throws UserError if a pass would mean nothing */
async function checkFirstRun(
  { programs, kit }: Check,
  { run, output }: { run: Run; output: Output },
  setup: Output,
) {
  const { fetchedTopics } = run.journal
  const refusal = (why: string) => withOutput(`without faults, ${programs.name} ${why}`, run)
  const fetched = [...fetchedTopics].filter((topic) => setup.has(topic))
  const slowly = 'If it needs more time, give --quiet'
  const requests = kit.requests.find()
  if (requests.length === 0)
    throw refusal('sends no request. It must take its brokers from KAFKA_BROKERS')
  if (fetched.length > 0 && inputOf(run.journal, setup).length === 0)
    throw refusal(
      `starts at the end of ${fetched.join(' and ')}. Let it start at the earliest offset`,
    )
  if (fetched.length === 0 && output.size === 0) {
    const asked = [...new Set(requests.flatMap(({ topics }) => topics))].join(' and ') || 'no topic'
    const given = [...setup.keys()].join(' and ')
    const advice = given ? `The setup has records only in ${given}` : 'Give its input with --setup'
    const diagnosis =
      asked.split(' and ').some((topic) => setup.has(topic)) && (await run.diagnosis())
    throw refusal(
      `asks for ${asked}, and gets no input${diagnosis ? `: ${diagnosis}` : `. ${advice}`}`,
    )
  }
  if (programs.result !== undefined && !output.has(RESULT))
    throw refusal(
      `does not change what --result prints. Let --before empty the database. ${slowly}`,
    )
  if (output.size === 0)
    throw refusal(`writes nothing. If it writes to a database, print that with --result. ${slowly}`)
}

async function runWithoutFaults(check: Check, setup: Output) {
  const run = await beginRun(check, setup, check.programs.name)
  try {
    // The application may create its database itself.
    const initial = await readResult(check).catch(() => [])
    const initialResult = initial.map(({ text }) => text).join('\n')
    const startedAtMs = run.clock.monotonic()
    run.app.start()
    await settle(check, run, setup, initialResult)
    const durationMs = run.clock.monotonic() - startedAtMs - run.journal.quietMs()
    const [isJob, progress] = [!run.app.isRunning(), await progressOfAll(run)]
    await run.stop('SIGKILL')
    const output = await run.readOutput()
    const result =
      output
        .get(RESULT)
        ?.map(({ text }) => text)
        .join('\n') ?? ''
    for (const [topic, { length }] of output) {
      if (length > RECORDS_MAX)
        throw new UserError(`${topic} gets more than ${RECORDS_MAX} entries; give less input`)
      if (topic === RESULT ? result === initialResult : length === setup.get(topic)?.length)
        output.delete(topic)
    }
    return { run, output, initial, isJob, progress, durationMs }
  } finally {
    run.app.signal('SIGKILL')
  }
}

function summaryOf({ name, groups, input, expected }: Omit<Baseline, 'summary'>): string {
  const read = [...new Set(input.map(({ topic }) => topic))].join(' and ')
  const reads =
    input.length === 0 ? '' : `reads ${counted(input.length, 'record', String)} from ${read}, and `
  const writes = [...expected].map(([topic, { items, initial }]) =>
    topic === RESULT
      ? `${counted(items.length, 'line', String)} of the result`
      : `${counted(items.length - initial.length, 'record', String)} to ${topic}`,
  )
  return `${groups[0] === name ? 'group ' : ''}${name} ${reads}writes ${writes.join(' and ')}`
}

/** @throws UserError if no verdict is possible */
export async function learn(check: Check): Promise<Baseline> {
  const { kit, programs, settings } = check
  const setup = await readTopics(check, topicsIn(kit))
  if ([...setup.values()].flat().length > RECORDS_MAX)
    throw new UserError(`the setup has more than ${RECORDS_MAX} records; a dozen are enough`)
  const first = await runWithoutFaults(check, setup)
  await checkFirstRun(check, first, setup)
  const second = await runWithoutFaults(check, setup)
  const [one, { places, gaps, positions, ...other }] = [first.run.journal, second.run.journal]
  const unknown = settings.ignore.find((topic) => !topicsIn(kit).includes(topic))
  if (unknown !== undefined)
    throw new UserError(
      `--ignore ${unknown}: there is no such topic, only ${topicsIn(kit).join(', ')}`,
    )
  const input = inputOf(second.run.journal, setup)
  const sources = sourcesIn(input)
  // Kafka Streams writes more or fewer of a store's updates, depending on when it flushes its cache.
  const hasStores = topicsIn(kit).some(
    (topic) => topic.endsWith('-changelog') && isOfStreams(topic, other.groups),
  )
  const isCompacted = (name: string) =>
    kit.image()?.configs({ type: 'topic', name }).get('cleanup.policy')?.includes('compact') ??
    false
  const expected = expectationsOf({
    first: first.output,
    second: second.output,
    initial: new Map(setup).set(RESULT, second.initial),
    input,
    sources,
    identity: settings.identity,
    expect: settings.expect,
    isTable: (topic) => topic !== RESULT && (hasStores || isCompacted(topic)),
  })
  const groups = [...other.groups]
  // A group with a new name in each run cannot be followed from one start to the next.
  const lasting = groups.filter((group) => one.groups.has(group))
  const inBoth = new Set(one.places.map(({ api, nth }) => `${api} ${nth}`))
  const ends = new Map(
    input.flatMap(({ place }) => (place ? [[nameOf(place), place.offset + 1]] : [])),
  )
  const baseline = {
    name: lasting.length === 1 ? String(lasting[0]) : programs.name,
    setup,
    input,
    sources,
    expected,
    places: places.filter(({ api, nth }) => inBoth.has(`${api} ${nth}`)),
    groups: lasting,
    progress: new Map([...second.progress].filter(([group]) => lasting.includes(group))),
    positions: new Map(
      [...positions].map(([name, at]) => [name, Math.min(at, ends.get(name) ?? 0)]),
    ),
    gaps: {
      writeMs: Math.max(gaps.writeMs, one.gaps.writeMs),
      commitMs: Math.max(gaps.commitMs, one.gaps.commitMs),
    },
    isJob: second.isJob,
    durationMs: Math.max(first.durationMs, second.durationMs),
  }
  return { ...baseline, summary: summaryOf(baseline) }
}
