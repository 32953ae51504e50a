/** Runs a mutant in a separate process, and returns the rule that caught it, if any did. */
import { playAside } from '../runner/aside.ts'
import type { Tried } from '../runner/tried.ts'
import { scenariosEntry } from '../scenarios.ts'
import type { Mutant, Seeds } from './mutant.ts'

export type MutantOutcome = {
  mutant: Mutant
  /** Undefined if the mutant survived. */
  rule: string | undefined
  words: string
  /** How many seeds were played. */
  seeds: number
  ms: number
}

export const enough: Seeds = { from: 1, most: 40 }

export const seedsEntry = `import './mutants/seeds-child.ts'`
const costsEntry = `import './mutants/costs-child.ts'`

function entryOf({ run }: Mutant): string {
  if ('costs' in run) return costsEntry
  return 'scenario' in run ? scenariosEntry([run.scenario]) : seedsEntry
}

/**
 * @param isPatched if false, plays the same seeds with the original code, where all rules must hold
 */
export async function runMutant(
  mutant: Mutant,
  seeds: Seeds = enough,
  isPatched = true,
): Promise<MutantOutcome> {
  const startedAt = performance.now()
  const patches = isPatched ? mutant.patches : []
  const { run } = mutant
  const tried = (await playAside(entryOf(mutant), { run, seeds }, patches)) as Tried[]
  const last = tried.at(-1)
  return {
    mutant,
    rule: last?.rule,
    words: last?.words ?? '',
    seeds: tried.length,
    ms: performance.now() - startedAt,
  }
}

export const isCaught = ({ mutant, rule }: MutantOutcome): boolean =>
  rule !== undefined && mutant.rules.includes(rule)
