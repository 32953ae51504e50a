/** Watches a run with a fault, and restarts the application as a supervisor would. `next-step.ts` decides. */

import type { Baseline } from '../learn/learn.ts'
import { type Check, mayHaveDatabase } from '../model/check.ts'
import type { CheckRun } from '../run/run.ts'
import type { FaultKind } from './faults.ts'
import { differencesOf, isComplete } from './judge.ts'
import { nextTrialStep, type TrialState, type TrialStep } from './next-step.ts'
import { isRebalancing } from './plays.ts'

/** With `doubtsStall`, a silent application gets time for a slow retry before it is restarted. */
type Watched = {
  check: Check
  run: CheckRun
  baseline: Baseline
  kind: FaultKind
  doubtsStall?: boolean
}

/** `isPatient` waits as long as a correct application may need. `isOver` ends the wait. */
type Wait = { isPatient: boolean; mayHalt: boolean; mayRecover: boolean; isOver(): boolean }

const RESTARTS_MAX = 5
const IDLE_MS = 100
const RETRY_MS = 1_000
/** After a failed write, franz-go waits 5 s before it looks for the leader. */
const BACKOFF_MS = 7_000
/** A job may pick up work that a fault has left in the database. Polls show that there is one. */
const jobMs = { possible: 12_000, polling: 35_000 }
/** The long wait exceeds the clients' request timeout of 30 s. */
const silenceMs = { brief: 5_000, patient: 35_000 }
/** KafkaJS retries a request without success for half a minute, and then recovers. */
const futileMs = { brief: 15_000, patient: 90_000 }
/** Live members rejoin within the heartbeat interval of 3 s. */
const REBALANCE_MS = 4_000
/** Before it retries a record, KafkaJS may sleep as long as a fetch may wait: 5 s by default. */
const FETCH_SLEEP_MS_MAX = 5_000
const LOOK_AGAIN_MS = 250

/** How long the application may be silent in each situation. */
export function silenceLimits(
  { check, run, baseline, kind, doubtsStall }: Watched,
  isPatient: boolean,
) {
  const { gaps, durationMs, pollMs } = baseline
  const writeMs = Math.max(gaps.writeMs, pollMs)
  const mode = isPatient ? 'patient' : 'brief'
  const leastMs = isPatient ? check.settings.quietMs : 0
  const backoffMs = !isPatient ? 0 : kind.errorReaches === 'client' ? BACKOFF_MS : 3 * RETRY_MS
  const ofJobs =
    isPatient && mayHaveDatabase(check) ? jobMs[pollMs > 0 ? 'polling' : 'possible'] : 0
  const slackMs = (isPatient ? 3 : 1) * durationMs + leastMs
  const sleepMs = Math.min(run.journal.fetchWaitMs, FETCH_SLEEP_MS_MAX)
  return {
    writeMs,
    haltMs: Math.max(
      doubtsStall && kind.errorReaches === 'application' ? silenceMs.patient : 3 * RETRY_MS,
      sleepMs + 2 * RETRY_MS,
      check.settings.quietMs,
    ),
    commitMs: 3 * IDLE_MS + 1.3 * Math.max(writeMs, gaps.commitMs),
    retryMs: Math.max(leastMs, backoffMs, RETRY_MS + (isPatient ? 3 : 1.3) * writeMs),
    jobsMs: ofJobs && Math.max(ofJobs, leastMs, 2 * durationMs),
    silenceMs: silenceMs[mode] + slackMs,
    futileMs: futileMs[mode] + slackMs,
  }
}

const hasRead = ({ positions }: Baseline, { journal }: CheckRun): boolean =>
  [...positions].every(([name, end]) => (journal.positions.get(name) ?? -1) >= end)

/** Reading the output is expensive, so it happens only while the application is quiet. */
function looking({ run, baseline, kind }: Watched) {
  const { journal, clock, app, drive } = run
  // A service that reads no topic has nothing to commit.
  const isKnown = baseline.progress.size > 0 || (baseline.links && baseline.readers.size === 0)
  const seen = {
    isComplete: false,
    isCommitted: isKnown ? false : undefined,
    hasLostProgram: false,
  }
  let last = { atMs: 0, activities: -1 }
  return async function look() {
    const { activities } = journal
    const isNew = last.activities !== activities && journal.quietMs() >= IDLE_MS / 2
    const isDue = clock.monotonic() - last.atMs >= Math.max(LOOK_AGAIN_MS, journal.quietMs() / 8)
    if (!app.isRunning() || ((isNew || isDue) && !journal.isStarting)) {
      // Read the offsets first, so that all output that they cover is already stored.
      const reached = await Promise.all(
        [...baseline.progress].map((each) => run.hasReached(...each)),
      )
      // A new group that has skipped its input has nothing to commit.
      if (isKnown)
        seen.isCommitted =
          reached.every(Boolean) || (kind.isNewGroup === true && hasRead(baseline, run))
      seen.isComplete = isComplete(differencesOf(baseline, await run.readOutput(true), drive.lines))
      // A shell that has started several programs does not exit when one of them does.
      seen.hasLostProgram =
        app.isRunning() &&
        app.sinceStartMs() > RETRY_MS + 2 * baseline.durationMs &&
        baseline.services.some((name) => !app.programsAlive().includes(name))
      last = { atMs: clock.monotonic(), activities }
    }
    return { ...seen, isCurrent: last.activities === journal.activities || journal.isStarting }
  }
}

function trialStateOf(
  watched: Watched,
  { isPatient, mayHalt, mayRecover }: Wait,
  isCommitted: boolean | undefined,
) {
  const { check, run, baseline } = watched
  const { journal, app, drive } = run
  const limits = silenceLimits(watched, isPatient)
  const quietMs = journal.quietMs()
  const awaitsCommit =
    check.settings.expect === 'exactly-once' || !journal.events.some(({ kind }) => kind === 'fault')
  const mayWriteLater = !isCommitted || (awaitsCommit && mayHaveDatabase(check))
  return {
    hasRead: hasRead(baseline, run),
    isStarting: journal.isStarting && app.sinceStartMs() < check.settings.startMs,
    isDriven: drive.phase !== 'over',
    mustEnd: baseline.isJob && baseline.input.length === 0,
    awaitsCommit,
    mayHalt: mayHalt && (journal.positions.size > 0 || baseline.positions.size === 0),
    mayRecover,
    isIdle: quietMs >= IDLE_MS + (mayWriteLater ? 1.3 * limits.writeMs : 0),
    isPastCommit: quietMs >= limits.commitMs,
    isPastRetry: quietMs >= limits.retryMs,
    isPastHalt: quietMs >= Math.max(limits.haltMs, limits.retryMs, limits.commitMs),
    isPastJobs: quietMs >= limits.jobsMs,
  } satisfies Partial<TrialState>
}

export function supervising(watched: Watched) {
  const { check, run, baseline } = watched
  const { journal, app, clock } = run
  const look = looking(watched)
  let [restarts, hasHalted] = [0, false]

  /** @returns the first step that is not `wait`, or `wait` if `isOver` came first */
  async function decide(wait: Wait): Promise<TrialStep> {
    const limits = silenceLimits(watched, wait.isPatient)
    const leastMs = wait.mayHalt ? limits.haltMs : 0
    const endMs = clock.monotonic() + Math.max(limits.futileMs, 2 * leastMs)
    let step: TrialStep = 'wait'
    async function hasDecided(): Promise<boolean> {
      const isRunning = app.isRunning()
      // Open transactions must end before the output is read.
      if (!isRunning) await run.stop('SIGKILL')
      const { isCurrent, hasLostProgram, ...seen } = await look()
      const isFutile = clock.monotonic() >= endMs
      if (wait.isOver() || (isRunning && !isCurrent && !isFutile)) return false
      const hasFailed = app.failure() !== undefined || (hasLostProgram && !journal.isStarting)
      step = nextTrialStep({
        ...seen,
        ...trialStateOf(watched, wait, seen.isCommitted),
        ...{ isRunning, hasFailed },
        mayRestart: restarts < RESTARTS_MAX,
        isOverdue: isFutile || journal.quietMs() >= Math.max(limits.silenceMs, leastMs),
      })
      if (step === 'wait' && journal.quietMs() >= REBALANCE_MS && isRebalancing(check)) {
        // The group waits for a member id that the client has abandoned.
        await run.passTimeouts()
        journal.noteActivity('the end of a session')
      }
      return step !== 'wait'
    }
    await run.until(async () => wait.isOver() || (await hasDecided()), Number.POSITIVE_INFINITY)
    return step
  }

  async function supervise(wait: Wait, onStall: () => Promise<void>): Promise<TrialStep> {
    const step = await decide(wait)
    if (step === 'stalled') await onStall()
    else if (step !== 'restart') return step
    restarts++
    if (app.isRunning() && app.failure() === undefined) {
      hasHalted = true
      journal.tell(`${baseline.name} is restarted, because output is missing`)
    }
    await run.stop('SIGTERM')
    app.start()
    return supervise({ ...wait, mayHalt: false, mayRecover: false }, onStall)
  }

  return { decide, supervise, hasHalted: () => hasHalted }
}
