/** Runs the application with one fault, until its output can be evaluated. */

import type { Baseline } from '../learn/learn.ts'
import { type Check, mayHaveDatabase } from '../model/check.ts'
import type { InjectionPoint } from '../run/journal.ts'
import { beginRun, type CheckRun } from '../run/run.ts'
import type { FaultyRun } from './evidence.ts'
import { judgeRun, type TrialOutcome } from './judge.ts'
import type { TrialStep } from './next-step.ts'
import { type PlannedFault, planned } from './plan.ts'
import { requestInWords } from './plays.ts'
import { silenceLimits, supervising } from './supervisor.ts'

export type TrialAttempt = {
  /** A repetition holds the request for longer. */
  isRepetition: boolean
  /** No later run will confirm that the application is stuck. */
  doubtsStall: boolean
  /** These causes already survived the long wait, so waiting again would show nothing new. */
  known: readonly string[]
  isLate(): boolean
}

type Trial = TrialAttempt & { check: Check; baseline: Baseline; fault: PlannedFault }
type Supervisor = ReturnType<typeof supervising>

export const late = { type: 'notTried', why: 'the time was over; --time gives more' } as const
export const notMet = {
  type: 'notTried',
  why: 'the application sent fewer such requests in this run',
} as const

const REPETITION_FACTOR = 1.7
const HOLD_SLACK_MS = 1_000
const briefly = { isPatient: false, mayHalt: false, mayRecover: false }

function holdRequest({ cluster }: Check, { journal, exchanges }: CheckRun, fault: PlannedFault) {
  const { api, series, nth, kind } = fault
  const effect = { hold: true, ...kind.effect?.(api) }
  let met: InjectionPoint | undefined
  function isMeant(point: InjectionPoint | undefined): boolean {
    const number = point?.numbers.get(series) ?? 0
    if (number === nth) met = point
    return kind.holdsLater ? number >= nth : number === nth
  }
  const { release } =
    api === 'Proxy'
      ? exchanges.hold(isMeant, { ...effect, rejects: kind.rejectsAtProxy })
      : cluster.fault(
          { api, times: kind.holdsLater ? 'always' : 1, when: () => isMeant(journal.current) },
          effect,
        )
  return { release, met: () => met }
}

async function stuckStepsOf(
  { diagnosis, app }: CheckRun,
  step: TrialStep,
): Promise<string[] | undefined> {
  if (step !== 'stuck' && step !== 'stalled') return undefined
  const lastLine = app.lastOutput().split('\n').at(-1)
  return [await diagnosis(), lastLine && `its last line was: ${lastLine}`].flatMap(
    (each) => each || [],
  )
}

const lacksOutput = (outcome: TrialOutcome): boolean =>
  outcome.type === 'unclear' ||
  (outcome.type === 'wrong' && ['lost', 'stuck'].includes(outcome.finding.kind))

/** Waits briefly first. Only a run that lacks output for a new reason gets the long wait. */
async function finish(
  played: FaultyRun,
  { supervise }: Supervisor,
  { known, isLate }: TrialAttempt,
): Promise<TrialOutcome> {
  const { check, run, baseline, fault } = played
  const { kind } = fault
  const hasInput = baseline.input.length > 0 || baseline.links !== undefined
  const mayHalt = hasInput && (kind.errorReaches === 'application' || kind.harm === 'rebalance')
  const starts = run.app.starts()
  let stall: TrialOutcome | undefined
  /** No supervisor restarts a process that only stops working. The restart still shows whether it also loses records. */
  async function onStall(): Promise<void> {
    if (kind.errorReaches !== 'application') return
    const output = await run.readOutput(true)
    // It may have set the record aside as a dead letter.
    if (judgeRun(played, output, undefined).type === 'right') return
    const seen = judgeRun(played, output, await stuckStepsOf(run, 'stalled'))
    if (seen.type === 'wrong' && seen.finding.kind === 'stuck') stall = seen
  }
  let step = await supervise({ ...briefly, mayHalt, isOver: isLate }, onStall)
  if (step === 'wait') return late
  const early = judgeRun(played, await run.readOutput(true), await stuckStepsOf(run, step))
  // After any finding, an unclear output cannot change the verdict.
  const isKnown = early.type === 'wrong' ? known.includes(early.finding.cause) : known.length > 0
  const isPatient = lacksOutput(early) && !isKnown
  if (isPatient) {
    const mayRecover = mayHaveDatabase(check) && !baseline.isJob && run.app.starts() === 1
    step = await supervise(
      {
        isPatient,
        mayHalt: mayHalt && run.app.starts() === starts,
        mayRecover,
        isOver: () => false,
      },
      onStall,
    )
  }
  const stuckSteps = await stuckStepsOf(run, step)
  // The application may still buffer records, and flush them on SIGTERM.
  await run.stop(lacksOutput(early) ? 'SIGTERM' : 'SIGKILL')
  const final = judgeRun(played, await run.readOutput(), stuckSteps)
  // Without the long wait, the run must not report a new cause.
  const outcome = lacksOutput(final) && lacksOutput(early) && !isPatient ? early : final
  const { jobsMs } = silenceLimits({ ...played, kind }, true)
  if (outcome.type === 'wrong' && outcome.finding.kind === 'lost' && jobsMs > 0 && !baseline.isJob)
    outcome.finding.steps.push(
      `no job makes up for it in ${Math.round(jobsMs / 1_000)} s (--quiet waits longer)`,
    )
  return outcome.type === 'right' ? (stall ?? outcome) : outcome
}

async function play(trial: Trial, run: CheckRun): Promise<TrialOutcome> {
  const { check, baseline, fault, isLate } = trial
  const { kind, series, nth } = fault
  const { journal, app, drive } = run
  const supervisor = supervising({ ...trial, run, kind })
  const usual = baseline.places.findLast(({ numbers }) => (numbers.get(series) ?? nth + 1) <= nth)
  if (usual !== undefined) await kind.prepare?.(check, baseline, usual.node)
  const { release, met } = holdRequest(check, run, fault)
  app.start()
  await supervisor.decide({
    ...briefly,
    isPatient: true,
    isOver: () => met() !== undefined || isLate(),
  })
  const point = met()
  if (point === undefined) return isLate() ? late : notMet
  journal.noteActivity('the held request')
  const factor = trial.isRepetition ? REPETITION_FACTOR : 1
  const whyWithoutEffect = await kind.play({
    ...{ ...check, run, baseline, place: point, release },
    who: point.by ?? baseline.name,
    request: `its ${requestInWords(point)}`,
    noteFault(text) {
      journal.add({ kind: 'fault' })
      journal.tell(text)
    },
    quiet(ms, isEnough = () => false) {
      // On a busy machine, each step of the application takes longer.
      const quietMs =
        factor * ms + Math.min(Math.max(journal.gaps.writeMs, baseline.gaps.writeMs), HOLD_SLACK_MS)
      return run.until(
        () => journal.quietMs() >= quietMs || isEnough(),
        2 * quietMs + HOLD_SLACK_MS,
      )
    },
    finishWork: () =>
      supervisor.decide({
        ...briefly,
        mayHalt: true,
        isOver: () => app.instances() < 2 || isLate(),
      }),
  })
  const linesAtFault = await run.readResult(true)
  release()
  journal.noteActivity('the end of the fault')
  if (kind.breaksRetries) run.exchanges.beginOutage(series, point)
  const outcome = await finish(
    { check, run, baseline, fault, place: point, linesAtFault },
    supervisor,
    trial,
  )
  if (outcome.type !== 'right') return outcome
  if (whyWithoutEffect !== undefined) return { type: 'notTried', why: whyWithoutEffect }
  const notes = [...(outcome.notes ?? [])]
  if (supervisor.hasHalted())
    notes.push(
      `after ${fault.name}, ${baseline.name} was stuck for a while, and was restarted (--quiet waits longer)`,
    )
  const lacksIds = drive.failure !== undefined && drive.lines.length === 0
  if (lacksIds && check.settings.replay)
    notes.push('--drive printed no id, so nothing had to arrive')
  return { ...outcome, notes, lacksIds }
}

export async function tryFault(trial: Trial): Promise<TrialOutcome> {
  const { check, baseline, fault } = trial
  const run = await beginRun(check, baseline, fault.kind.isNewGroup)
  const outcome = await play(trial, run).finally(run.close)
  // Its connections and ports must not disturb the next run.
  if (outcome.type === 'notTried') await run.stop('SIGKILL')
  const hasOtherPoint = fault.isRequired && fault.nth > 1 && check.settings.replay === undefined
  if (outcome !== notMet || !hasOtherPoint) return outcome
  const first = planned(fault.name, fault.api, fault.series, 1)
  const instead = await tryFault({ ...trial, fault: first })
  return instead.type === 'notTried' ? instead : { ...instead, playedAs: first.id }
}
