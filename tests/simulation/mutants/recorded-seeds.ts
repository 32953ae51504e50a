/**
 * `seeds.json` has the seed that last caught each mutant, and the mutant tries that seed first. An
 * entry that is missing or outdated only costs time.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { mutants } from './catalogue.ts'

const file = new URL('./seeds.json', import.meta.url)

/** Names of mutants → seeds. */
export const recordedSeeds = (): Record<string, number> => JSON.parse(readFileSync(file, 'utf8'))

/** Also drops the entries of mutants that no longer exist. */
export function recordSeed(mutant: string, seed: number | undefined): void {
  const seeds = { ...recordedSeeds(), [mutant]: seed }
  const entries = mutants.map(({ name }) => [name, seeds[name]])
  writeFileSync(file, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`)
}
