/** Runs the application without faults, until it has done all its work. */
import { UserError } from '../../util/user-error.ts'
import { type Check, mayHaveDatabase } from '../model/check.ts'
import { type OutputItem, RESULT, type RunOutput } from '../output/items.ts'
import { type GroupPosition, READ_RECORDS_MAX, textOfLines, userTopicsIn } from '../run/reading.ts'
import { watchRisks } from '../run/risks.ts'
import { beginRun, type CheckRun, type KnownBehaviour } from '../run/run.ts'

/** An application does not signal that its work is done, so a run ends after this much silence. */
const quietMs = {
  likeFirstRun: 300,
  committed: 1_000,
  withoutInput: 2_000,
  /** Clients auto-commit every 5 s, and many jobs run as often. */
  timer: 6_000,
  missing: 12_000,
  /** A program may still start, or a relay may not have run yet. */
  longest: 35_000,
}
const SETTLE_WITHIN_MS = 60_000
/** Poll often while the application works, to measure how long the work takes. */
const lookMs = { least: 20, most: 250 }
const TELL_AFTER_MS = 3_000

/** Such topics stay empty unless something fails. */
const FOR_ERRORS =
  /(^|[._-])(dl[qt]|dead|deadletters?|retry|retries|failed|failures|errors?)($|[._-])/i

const FIND_BROKERS =
  'No request has reached the brokers, which are in KAFKA_BROKERS, KAFKA_BOOTSTRAP_SERVERS, SPRING_KAFKA_BOOTSTRAP_SERVERS and others. Name its own variable with --brokers-env, or give --port 9092 if it connects to localhost:9092'

/** These errors quote the name of a Kafka library. */
const CANNOT_LOAD =
  /SyntaxError|Cannot find (module|package)|ModuleNotFoundError|NoClassDefFoundError/

type Seen = { output: RunOutput; progress: Map<string, GroupPosition> }
type First = Seen & { silenceMs: number; durationMs: number }

/** @param ending - further lines, which follow the application's own */
export function cannotCheck(
  { programs, kit }: Check,
  { app }: CheckRun,
  text: string,
  ending?: string,
): UserError {
  const printed = app.lastOutput()
  const failures = programs.proxies.flatMap((proxy) => proxy.failure() ?? [])
  // An application that has crashed for another reason needs no advice about brokers.
  const mayMissBrokers =
    app.failure() === undefined ||
    (/kafka|broker|bootstrap|9092/i.test(printed) && !CANNOT_LOAD.test(printed))
  const missesBrokers = mayMissBrokers && failures.length === 0 && kit.requests.find().length === 0
  const sentences = [`without faults, ${text}`, ...failures, printed && `It printed:\n${printed}`]
  const lines = [sentences.filter(Boolean).join('. '), ending, missesBrokers && FIND_BROKERS]
  return new UserError(lines.filter(Boolean).join('\n'))
}

export const emptyTopics = (
  { kit, settings }: Check,
  { journal }: CheckRun,
  setup: RunOutput,
): string[] =>
  userTopicsIn(kit).filter(
    (topic) =>
      !setup.has(topic) && !journal.producers.has(topic) && !settings.ignore.includes(topic),
  )

async function look(run: CheckRun, initial: RunOutput, mayFail: boolean): Promise<Seen> {
  const progress = new Map<string, GroupPosition>()
  for (const group of run.journal.groups) {
    const found = await run.progressOf(group)
    if (found !== undefined) progress.set(group, found)
  }
  const isChanged = ([topic, items]: [string, OutputItem[]]) =>
    textOfLines(items) !== textOfLines(initial.get(topic))
  return { progress, output: new Map([...(await run.readOutput(mayFail))].filter(isChanged)) }
}

/** The silence that ends the run, and what the run is waiting for. */
type Wait = [ms: number, what: string]

const isCommitted = ({ journal }: CheckRun, { progress }: Seen) =>
  progress.size === journal.groups.size && [...progress.values()].every(({ lag }) => lag === 0)

function firstWait(check: Check, run: CheckRun, { setup }: KnownBehaviour, seen: Seen): Wait {
  const { journal, app } = run
  const { startMs } = check.settings
  const { output } = seen
  const [hasFetched, hasJoined] = [journal.readers.size > 0, journal.groups.size > 0]
  const offline = app.offlinePrograms()
  const empty = emptyTopics(check, run, setup).filter((topic) => !FOR_ERRORS.test(topic))
  const mayRelay = mayHaveDatabase(check) && journal.producers.size === 0
  const rows: [fits: boolean, ...Wait][] = [
    [offline.length > 0, startMs, `${offline.join(' and ')} to connect`],
    [setup.size > 0 && !hasFetched && !hasJoined && output.size === 0, startMs, 'its consumer'],
    [app.isBusy(), quietMs.longest, 'the end of its work'],
    [
      empty.length > 0,
      mayRelay ? quietMs.longest : quietMs.missing,
      `a record in ${empty.join(' and ')}`,
    ],
    [
      check.programs.result ? !output.has(RESULT) : output.size === 0,
      quietMs.missing,
      'its output',
    ],
    [!hasFetched && (setup.size > 0 || hasJoined), quietMs.missing, 'its first fetch'],
    [!isCommitted(run, seen), quietMs.timer, 'a commit of offsets'],
    [mayHaveDatabase(check) || (hasFetched && !hasJoined), quietMs.timer, 'further output'],
    [hasJoined, quietMs.committed, 'further output'],
  ]
  const [, ms = quietMs.withoutInput, what = 'further output'] = rows.find(([fits]) => fits) ?? []
  // A periodic job that has run once may run again.
  return [Math.max(ms, check.settings.quietMs, 1.5 * journal.gaps.writeMs), what]
}

/** The first run has shown which output to expect, so the second need not wait for more. */
function secondWait({ settings }: Check, run: CheckRun, seen: Seen, first: First): Wait {
  const { output } = seen
  const lacks = ([topic, { length }]: [string, OutputItem[]]) =>
    (output.get(topic)?.length ?? 0) < length
  const timerMs = Math.max(quietMs.timer + first.silenceMs, settings.quietMs)
  if ([...first.output].some(lacks))
    return [
      (run.app.isBusy() ? quietMs.longest : timerMs) + first.durationMs,
      'the output of the first run',
    ]
  if (!isCommitted(run, seen) && first.progress.size > 0) return [timerMs, 'a commit of offsets']
  // Rows may still change, unless they are the same as in the first run.
  const isSame = textOfLines(output.get(RESULT)) === textOfLines(first.output.get(RESULT))
  return [isSame ? quietMs.likeFirstRun : timerMs, 'further output']
}

async function settle(
  check: Check,
  run: CheckRun,
  known: KnownBehaviour,
  initial: RunOutput,
  first: First | undefined,
) {
  const { journal, app, clock, drive } = run
  const { settings } = check
  const limitMs = Math.max(SETTLE_WITHIN_MS, settings.startMs) + 3 * settings.quietMs
  let workingSinceMs = clock.monotonic()
  async function isSettled(): Promise<boolean> {
    if (app.failure() !== undefined || (!app.isRunning() && drive.phase !== 'running')) return true
    if (journal.isStarting || drive.phase === 'running') workingSinceMs = clock.monotonic()
    if (check.programs.drive && drive.phase === 'over' && drive.lines.length === 0) return true
    if (clock.monotonic() - journal.quietMs() - workingSinceMs > limitMs) {
      throw new UserError(
        `without faults, ${known.name} never settles: after ${limitMs / 1_000} s, its latest step was ${journal.lastActivity}. Give it less input, or leave out a topic that it writes all the time with --ignore`,
      )
    }
    const { activities } = journal
    await run.until(
      () => journal.activities !== activities,
      Math.min(lookMs.most, lookMs.least + journal.quietMs() / 4),
    )
    const seen = await look(run, initial, true)
    const wait = first ? secondWait(check, run, seen, first) : firstWait(check, run, known, seen)
    const [ms, what] = journal.isStarting
      ? [Math.max(settings.startMs, settings.quietMs), 'its first request']
      : wait
    const waitingFor = { waiting: 'it to be ready', running: '--drive', over: what }[drive.phase]
    if (journal.quietMs() > TELL_AFTER_MS) settings.onProgress({ doing: 'learning', waitingFor })
    return drive.phase === 'over' && journal.quietMs() >= ms
  }
  await run.until(isSettled, Number.POSITIVE_INFINITY)
  const failure = app.failure()
  if (failure !== undefined) throw cannotCheck(check, run, failure)
}

export type CleanRun = Awaited<ReturnType<typeof runWithoutFaults>>

/** @throws UserError if the application fails, or never settles */
export async function runWithoutFaults(check: Check, known: KnownBehaviour, first?: First) {
  const { kit } = check
  const run = await beginRun(check, known)
  const { journal, app, clock } = run
  const [watch, risks] = [kit.watch, watchRisks(kit.image)]
  kit.watch = (call, node) => risks.watch(watch?.(call, node) ?? call)
  try {
    // The application may create its database itself.
    const initial = new Map(known.setup).set(RESULT, await run.readResult(true))
    app.start()
    await settle(check, run, known, initial, first)
    const whileRunning = {
      durationMs: app.sinceStartMs() - journal.quietMs(),
      waitedMs: journal.quietMs(),
      workEndMs: clock.monotonic() - journal.quietMs(),
      isJob: !app.isRunning(),
      ports: app.listeningPorts(),
      offline: app.offlinePrograms(),
      alive: app.programsAlive(),
      progress: (await look(run, initial, true)).progress,
      silenceMs: journal.gaps.writeMs,
    }
    await run.stop('SIGKILL')
    const { output } = await look(run, initial, false)
    for (const [topic, { length }] of output) {
      if (length > READ_RECORDS_MAX)
        throw new UserError(`${topic} gets more than ${READ_RECORDS_MAX} entries; give less input`)
    }
    return { run, output, initial, risks: risks.risks(), ...whileRunning }
  } finally {
    run.close()
  }
}
