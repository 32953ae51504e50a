/** Plays the histories of a mutant until one of its rules catches it, and checks that the bug was the cause. */
import { drawScript } from '../draw/draw.ts'
import type { Outcome } from '../runner/outcome.ts'
import type { Thread } from '../runner/thread.ts'
import type { Mutant, MutantRun } from './mutant.ts'

export type Verdict = {
  isCaught: boolean
  /** The rule that caught the mutant, or else the first other rule that was broken. */
  rule?: string
  message?: string
  /** The seed that broke the rule, if the mutant is played with seeds. */
  seed?: number | undefined
  /** The time of the violation since the start of the faults. */
  atMs?: number
  histories: number
}

/**
 * Usually one of the first seeds catches a mutant. More are allowed, since any change of the code
 * can give each seed another history.
 */
export const USUAL_SEEDS = { from: 1, count: 40 }

/** The seeds of a search, and before them the seed that caught the mutant last time. */
export function seedsFor(recorded: number | undefined, { from, count } = USUAL_SEEDS): number[] {
  const range = Array.from({ length: count }, (_, index) => from + index)
  return recorded === undefined ? range : [...new Set([recorded, ...range])]
}

/** The rule id or the expectation at the start of an error message, or `error` if there is none. */
const ruleOf = (message: string): string =>
  /^(?:invariant broken: )?([A-Z]\d+(?=:)|scenario: .*?(?= [{[]|$))/.exec(message)?.[1] ?? 'error'

/**
 * The rules of transactions notice many other bugs, too, and sometimes first. So only mutants that name
 * transactions in their `workload` get them. The same holds for the newer kinds of groups.
 */
const scriptOf = (run: MutantRun, seed: number) =>
  drawScript({
    without: ['transactions', 'streams', 'shares', 'acls', 'consumers', 'schemas'],
    ...run,
    seed,
  })

/** The faults of a control run go on for this long after the violation. To reuse a run, half is enough. */
const CONTROL_MARGIN_MS = 2_000

type Broken = { message: string; atMs: number }

function brokenIn({ failure }: Outcome): Broken | undefined {
  if (/^(Type|Reference)Error/.test(failure?.stack ?? '')) {
    throw new Error(`the replacement does not fit: ${failure?.stack}`)
  }
  return failure
}

type History = {
  run: Mutant['run']
  seed: number | undefined
  /** The faults of a seed end at this time, if they would last longer. */
  healsAtMs?: number
}

async function play(
  thread: Thread,
  { run, seed = 0, healsAtMs = Infinity }: History,
  planted?: Mutant,
): Promise<Broken | undefined> {
  if ('scenario' in run) return brokenIn(await thread.run('scenario', run.scenario, planted))
  if ('costs' in run) {
    const message = await thread.run('costs', undefined, planted)
    return message === undefined ? undefined : { message, atMs: Infinity }
  }
  const script = scriptOf('twice' in run ? run.twice : run, seed)
  script.faultyMs = Math.min(script.faultyMs, healsAtMs)
  const outcome = await thread.run('script', script, planted)
  if (outcome.failure !== undefined || !('twice' in run)) return brokenIn(outcome)
  const { hash } = await thread.run('script', script, planted)
  if (hash === outcome.hash) return undefined
  return { message: `X5: a seed has one history: ${outcome.hash}, ${hash}`, atMs: Infinity }
}

/**
 * @param isPlanted if false, plays the same histories with the original code, where all rules must hold
 * @throws if a replacement does not fit the code any more
 */
export async function runMutant(
  thread: Thread,
  mutant: Mutant,
  seeds: readonly number[],
  isPlanted = true,
): Promise<Verdict> {
  const { run, rules } = mutant
  const tried = 'scenario' in run || 'costs' in run ? [undefined] : seeds
  let other: Verdict | undefined
  for (const [index, seed] of tried.entries()) {
    const broken = await play(thread, { run, seed }, isPlanted ? mutant : undefined)
    if (broken === undefined) continue
    const { message, atMs } = broken
    const rule = ruleOf(message)
    const isCaught = rules.some((named) => named === rule)
    const verdict = { isCaught, rule, message, atMs, seed, histories: index + 1 }
    if (isCaught) return verdict
    other ??= verdict
  }
  return { isCaught: false, ...other, histories: tried.length }
}

/** @throws if the history that caught the mutant also fails on the unchanged code */
export type Control = (mutant: Mutant, verdict: Verdict) => Promise<void>

/**
 * Faults after a violation cannot have caused it. So a control run ends the faults soon after that time, and
 * the cluster must then recover as in every history. Mutants with the same history share a control run.
 *
 * @param thread plays only the unchanged code, which V8 then has to optimize only once
 */
export function createControl(thread: () => Thread): Control {
  const passedUntilMs = new Map<string, number>()
  return async ({ run }, { seed, atMs = Infinity }) => {
    const key = JSON.stringify([run, seed])
    const drawnMs = 'faultyMs' in run ? scriptOf(run, seed ?? 0).faultyMs : 0
    if (atMs + CONTROL_MARGIN_MS / 2 <= (passedUntilMs.get(key) ?? 0)) return
    const healsAtMs = atMs + CONTROL_MARGIN_MS < drawnMs ? atMs + CONTROL_MARGIN_MS : Infinity
    const broken = await play(thread(), { run, seed, healsAtMs })
    if (broken !== undefined) {
      const history = JSON.stringify({ run, seed, healsAtMs })
      throw new Error(`the history also fails without the bug: ${broken.message}\n${history}`)
    }
    passedUntilMs.set(key, healsAtMs)
  }
}
