/** Runs the application with one fault, as a supervisor would, until its output can be judged. */

import type { Baseline } from '../learn/learn.ts'
import type { Place } from '../run/journal.ts'
import { beginRun, type Check, type Run } from '../run/run.ts'
import { faultKinds, isRebalancing, requestInWords, type Stage } from './faults.ts'
import { differencesOf, isComplete, judge, type Outcome } from './judge.ts'
import { nextStep, type Step } from './next-step.ts'
import type { Planned } from './plan.ts'

export type Trial = {
  fault: Planned
  baseline: Baseline
  /** A repetition waits longer. */
  isRepetition: boolean
  /** The causes that have been reported. */
  known: readonly string[]
  /** The time of the search is over. */
  isLate(): boolean
}

export const TIME_WAS_OVER = 'the time was over; --time gives more'

const RESTARTS_MAX = 5
const IDLE_MS = 100
const RETRY_MS = 1_000
/** After a failed write, franz-go waits 5 s before it looks for the leader. */
const BACKOFF_MS = 7_000
/** Clients back off for some seconds. A repetition also outlasts their request timeout of 30 s. */
const silenceMs = { first: 8_000, repeated: 35_000 }
/** KafkaJS repeats a request in vain for half a minute, and then recovers. */
const futileMs = { first: 45_000, repeated: 90_000 }
const REPETITION_FACTOR = 3
/** Members that live answer within a heartbeat, which is 3 s. */
const REBALANCE_MS = 4_000
const LOOK_AGAIN_MS = 250

/** Reading the output costs more than the other facts, so it waits for a pause of the application. */
function looking(run: Run, { baseline }: Trial) {
  const { journal, clock, app } = run
  const seen = { isComplete: false, isCommitted: baseline.progress.size > 0 ? false : undefined }
  let last = { atMs: 0, activities: -1 }
  return async function look() {
    const sinceMs = clock.monotonic() - last.atMs
    const isNew = last.activities !== journal.activities && journal.quietMs() >= IDLE_MS / 2
    if (app.isRunning() && !isNew && sinceMs < LOOK_AGAIN_MS) return seen
    const { activities } = journal
    // The offsets come first: all output that they cover is stored by then.
    const reached = await Promise.all([...baseline.progress].map((each) => run.hasReached(...each)))
    if (reached.length > 0) seen.isCommitted = reached.every(Boolean)
    seen.isComplete = isComplete(differencesOf(baseline, await run.readOutput(true)))
    last = { atMs: clock.monotonic(), activities }
    return seen
  }
}

function deciding(check: Check, run: Run, trial: Trial) {
  const { journal, app, clock } = run
  const { baseline, isRepetition, known } = trial
  const { writeMs, commitMs } = baseline.gaps
  const factor = isRepetition ? REPETITION_FACTOR : 1
  const leastMs = check.settings.quietMs ?? 0
  // Once `stuck` is reported, a long wait for it would tell nothing new.
  const limitOf = ({ first, repeated }: typeof silenceMs) =>
    (isRepetition ? repeated : known.includes('stuck') ? REBALANCE_MS : first) +
    3 * baseline.durationMs +
    leastMs
  const backoffMs = faultKinds[trial.fault.name].causesRetry ? BACKOFF_MS : 0
  const isCutOff = () => !isRepetition && trial.isLate()
  const hasStruck = () => journal.events.some(({ kind }) => kind === 'struck')
  const look = looking(run, trial)
  let restarts = 0

  /** @returns the first step that is not `wait`, or `wait` if `isOver` or the end of the search came first */
  async function decide(mayHalt: boolean, isOver = () => false): Promise<Step> {
    const endMs = clock.monotonic() + limitOf(futileMs)
    let step: Step = 'wait'
    async function hasDecided(): Promise<boolean> {
      const [isRunning, activities] = [app.isRunning(), journal.activities]
      // Its transactions must end before its output is read.
      if (!isRunning && !isOver()) await run.stop('SIGKILL')
      const seen = await look()
      if (isOver() || (isRunning && activities !== journal.activities && clock.monotonic() < endMs))
        return isOver()
      const quietMs = journal.quietMs()
      const isReading = ([name, end]: [string, number]) => (journal.positions.get(name) ?? -1) < end
      const hasRead = ![...baseline.positions].some(isReading)
      step = nextStep({
        ...seen,
        isRunning,
        hasFailed: app.failure() !== undefined,
        hasRead,
        isStarting: journal.isStarting,
        mustEnd: baseline.isJob && baseline.input.length === 0,
        awaitsCommit: check.settings.expect === 'exactly-once' || !hasStruck(),
        mayRestart: restarts < RESTARTS_MAX,
        mayHalt: mayHalt && (journal.positions.size > 0 || baseline.positions.size === 0),
        isIdle: quietMs >= IDLE_MS + (seen.isCommitted ? 0 : writeMs),
        isPastCommit: quietMs >= 3 * IDLE_MS + 1.3 * Math.max(writeMs, commitMs),
        isPastRetry: quietMs >= Math.max(leastMs, backoffMs, factor * (RETRY_MS + 2 * writeMs)),
        isOverdue: quietMs >= limitOf(silenceMs) || clock.monotonic() >= endMs,
      })
      if (step === 'wait' && quietMs >= REBALANCE_MS && isRebalancing(check)) {
        // The group waits for a member that the client has given up.
        await run.passTimeouts()
        journal.noteActivity('the end of a session')
      }
      return step !== 'wait'
    }
    await run.until(async () => isCutOff() || (await hasDecided()), Number.POSITIVE_INFINITY)
    return step
  }

  async function supervise(mayHalt: boolean): Promise<Step> {
    const step = await decide(mayHalt)
    if (step !== 'restart') return step
    restarts++
    const hasHalted = app.isRunning()
    if (hasHalted) journal.tell(`${baseline.name} stops working, and is restarted`)
    await run.stop('SIGTERM')
    app.start()
    return supervise(false)
  }

  return { decide, supervise, factor }
}

const late = { type: 'notTried', why: TIME_WAS_OVER } as const
const notMet = {
  type: 'notTried',
  why: 'the application sent fewer such requests in this run',
} as const

export async function tryFault(check: Check, trial: Trial): Promise<Outcome> {
  const { fault, baseline } = trial
  const { api, nth } = fault.place
  const kind = faultKinds[fault.name]
  const run = await beginRun(check, baseline.setup, baseline.name)
  const { journal, app } = run
  const { decide, supervise, factor } = deciding(check, run, trial)
  const met: Place[] = []
  const when = () =>
    journal.current?.api === api && journal.current.nth === nth && met.push(journal.current) > 0
  try {
    await kind.prepare?.(check, baseline, fault.place)
    const held = check.cluster.fault({ api, when }, { hold: true, ...kind.effect?.(api) })
    app.start()
    await decide(false, () => met.length > 0)
    const [place] = met
    if (place === undefined) {
      await run.stop('SIGKILL')
      return trial.isLate() && !trial.isRepetition ? late : notMet
    }
    const stage: Stage = {
      ...check,
      run,
      baseline,
      place,
      request: requestInWords(place),
      release: held.release,
      strike(text) {
        journal.add({ kind: 'struck' })
        journal.tell(text)
      },
      quiet: (ms, isEnough = () => false) =>
        run.until(
          () => journal.quietMs() >= Math.sqrt(factor) * ms || isEnough(),
          2 * ms + RETRY_MS,
        ),
      finishWork: () => decide(true, () => app.instances() < 2),
    }
    const why = await kind.play(stage)
    held.release()
    journal.noteActivity('the end of the fault')
    const step = await supervise(kind.mayHalt === true && baseline.input.length > 0)
    if (step === 'wait') return late
    const outcome = await judge(check, run, trial, step === 'stuck')
    return outcome.type === 'right' && why !== undefined ? { type: 'notTried', why } : outcome
  } finally {
    app.signal('SIGKILL')
  }
}
