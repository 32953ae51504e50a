/** Plays the histories of a mutant until one of its rules catches it. */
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
  seed?: number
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

/** The rule id at the start of an error message, or `error` if there is none. */
const ruleOf = (message: string): string =>
  /^(?:invariant broken: )?([A-Z]\d+|scenario):/.exec(message)?.[1] ?? 'error'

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

function violationOf({ failure }: Outcome): string | undefined {
  if (/^(Type|Reference)Error/.test(failure?.stack ?? '')) {
    throw new Error(`the replacement does not fit: ${failure?.stack}`)
  }
  return failure?.message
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
  const planted = isPlanted ? mutant : undefined

  function verdictOf(message: string | undefined): Omit<Verdict, 'histories'> {
    if (message === undefined) return { isCaught: false }
    return { isCaught: rules.includes(ruleOf(message)), rule: ruleOf(message), message }
  }

  if ('costs' in run) {
    return { ...verdictOf(await thread.run('costs', undefined, planted)), histories: 1 }
  }
  if ('scenario' in run) {
    const outcome = await thread.run('scenario', run.scenario, planted)
    return { ...verdictOf(violationOf(outcome)), histories: 1 }
  }
  let other: Omit<Verdict, 'histories'> | undefined
  for (const [index, seed] of seeds.entries()) {
    const script = scriptOf('twice' in run ? run.twice : run, seed)
    const outcome = await thread.run('script', script, planted)
    let message = violationOf(outcome)
    if (message === undefined && 'twice' in run) {
      const { hash } = await thread.run('script', script, planted)
      if (hash !== outcome.hash) message = `X5: a seed has one history: ${outcome.hash}, ${hash}`
    }
    const verdict = { ...verdictOf(message), seed }
    if (verdict.isCaught) return { ...verdict, histories: index + 1 }
    if (message !== undefined) other ??= verdict
  }
  return { isCaught: false, ...other, histories: seeds.length }
}
