/**
 * Runs trials in rounds, in each of which every contender has one run. It keeps to a budget, and a
 * run that fails or hangs costs only its own figures.
 */
import { endScenario } from '../support/processes.ts'
import { inScope, type Scope } from './scope.ts'
import { words } from './table.ts'
import type { Measures } from './workloads/workload.ts'

export const CONTENDERS = {
  samsa: 'Samsa',
  oneReplica: 'Samsa with one replica',
  nats: 'Samsa over NATS',
  unsynced: 'Samsa over NATS without syncs',
  tcp: 'Samsa over TCP',
  library: 'Samsa’s library',
  node: 'Node alone',
  kafka: 'Kafka',
  syncingKafka: 'Kafka that syncs',
  kfake: 'kfake',
  librdkafka: 'librdkafka’s mock',
}
export type Contender = keyof typeof CONTENDERS

export const isKafka = (contender: Contender): boolean =>
  contender === 'kafka' || contender === 'syncingKafka'

/** Runs with the same index belong to one round. A run that failed is null. */
type Runs = Partial<Record<Contender, (Measures | null)[]>>

export type Outcome = {
  runs: Partial<Record<string, Runs>>
  failures: { trial: string; contender: Contender; why: string }[]
}

/** @param scope ends with this run */
export type Run = (scope: Scope) => Promise<Measures>

export type Trial = {
  name: string
  contenders: readonly Contender[]
  rounds: number
  /** Estimates for all contenders together, on two slow cores. Both are 0 if there are none. */
  seconds: { prepare: number; round: number }
  /** Does all that is not measured. @param session ends after the last trial of the same session */
  prepare(contender: Contender, session: Scope, tell: (what: string) => void): Promise<Run>
  ended?(runs: Runs): void
}

export type Schedule = {
  /** The trials of a session may share servers. */
  sessions: readonly (readonly Trial[])[]
  /** If the estimate exceeds this, trials end after their second round. The last ones do so first. */
  budgetSeconds?: number
  /** A run that takes longer fails. A preparation may take twice as long, since it warms a JVM. */
  limitSeconds?: number
  told(line: string): void
  /** Called after each run. */
  changed?(): void
}

const ROUNDS_MIN = 2
/** A contender that has failed this often leaves the trial. */
const FAILURES_MAX = 2

export async function runSchedule(schedule: Schedule, outcome: Outcome): Promise<void> {
  const progress = progressOf(schedule.sessions.flat())
  for (const trials of schedule.sessions) {
    await inScope(async (session) => {
      for (const trial of trials) {
        const runs = await runTrial(trial, session, { schedule, outcome, progress })
        trial.ended?.(runs)
      }
    })
  }
  if (outcome.failures.length > 0) schedule.told(`runs that failed: ${outcome.failures.length}`)
}

type Running = { schedule: Schedule; outcome: Outcome; progress: ReturnType<typeof progressOf> }

async function runTrial(trial: Trial, session: Scope, { schedule, outcome, progress }: Running) {
  const { name, contenders, rounds, seconds } = trial
  const { budgetSeconds = Infinity, limitSeconds = Infinity } = schedule
  const runs: Runs = {}
  outcome.runs[name] = runs
  const tell = (what: string) => schedule.told(`${progress.text()}  ${name} ${what}`)
  const failuresOf = (contender: Contender) =>
    outcome.failures.filter((each) => each.trial === name && each.contender === contender).length

  async function attempt<T>(contender: Contender, work: () => Promise<T>): Promise<T | null> {
    try {
      return await work()
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error)
      tell(`${CONTENDERS[contender]} failed: ${text}`)
      outcome.failures.push({ trial: name, contender, why: shortly(text) })
      await endScenario()
      return null
    }
  }

  if (seconds.prepare === 0 && seconds.round > 0) tell('begins')
  const entries = []
  for (const contender of contenders) {
    if (seconds.prepare > 0) tell(`prepares ${CONTENDERS[contender]}`)
    const prepare = () => limited(2 * limitSeconds, trial.prepare(contender, session, tell))
    const measured: (Measures | null)[] = []
    runs[contender] = measured
    entries.push({ contender, measured, run: await attempt(contender, prepare) })
    progress.done(seconds.prepare / contenders.length)
  }
  for (let round = 0; round < rounds; round++) {
    if (round >= ROUNDS_MIN && progress.leastSeconds(trial) > budgetSeconds) {
      tell(`ends after ${round} rounds, to keep to the budget`)
      progress.skip((rounds - round) * seconds.round)
      break
    }
    // Each round begins with another contender, so that none always runs first.
    const first = round % entries.length
    for (const { contender, measured, run } of [
      ...entries.slice(first),
      ...entries.slice(0, first),
    ]) {
      const isOut = run === null || failuresOf(contender) >= FAILURES_MAX
      const measures = isOut
        ? null
        : await attempt(contender, () => inScope((scope) => limited(limitSeconds, run(scope))))
      measured.push(measures)
      progress.done(seconds.round / contenders.length)
      if (measures) tell(`${round + 1}/${rounds} ${CONTENDERS[contender]}: ${words(measures)}`)
      schedule.changed?.()
    }
  }
  return runs
}

function limited<T>(seconds: number, work: Promise<T>): Promise<T> {
  if (seconds === Infinity) return work
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`it took more than ${seconds} s`)), seconds * 1_000)
  })
  return Promise.race([work, late]).finally(() => clearTimeout(timer))
}

/** The last line of a program's output has the cause. The paths of this machine stay off the page. */
const shortly = (text: string): string =>
  (text.trim().split('\n').at(-1) ?? '').replaceAll(/(?<=^|\s)\/\S*\//g, '').slice(0, 200)

/** The first runs say little about the machine, so the estimates count as this much evidence. */
const TRUSTED_SECONDS = 600

export const estimateOf = (trials: readonly Trial[]): number =>
  trials.reduce((sum, { seconds, rounds }) => sum + seconds.prepare + rounds * seconds.round, 0)

function progressOf(trials: readonly Trial[]) {
  const beganAt = performance.now()
  let left = estimateOf(trials)
  let done = 0
  const passed = () => (performance.now() - beganAt) / 1_000
  const pace = () => (passed() + TRUSTED_SECONDS) / (done + TRUSTED_SECONDS)
  const savedAfter = (trial: Trial) =>
    trials
      .slice(trials.indexOf(trial) + 1)
      .reduce(
        (sum, { seconds, rounds }) => sum + Math.max(0, rounds - ROUNDS_MIN) * seconds.round,
        0,
      )
  const minutes = (seconds: number) => Math.max(0, Math.round(seconds / 60))
  return {
    done(seconds: number): void {
      done += seconds
      left -= seconds
    },
    skip(seconds: number): void {
      left -= seconds
    },
    /** The whole run, if this trial has all its rounds, and later ones have the fewest. */
    leastSeconds: (trial: Trial) => passed() + (left - savedAfter(trial)) * pace(),
    text: () =>
      `[${minutes(passed())} min${left > 0 ? `, about ${minutes(left * pace())} left` : ''}]`,
  }
}
