/**
 * Plays seeds with patched code until a rule is broken. With `twice`, each seed is played twice,
 * and both histories must be the same.
 */

import { Violation } from '../checkers/violation.ts'
import { tellTried } from '../runner/tried.ts'
import { simulate } from '../simulate.ts'
import type { MutantRun, Seeds } from './mutant.ts'

type Asked = { run: MutantRun | { twice: MutantRun }; seeds: Seeds }

const { run, seeds } = JSON.parse(process.argv[2]!) as Asked
const isTwice = 'twice' in run
/**
 * The rules of transactions notice many other bugs, too, and sometimes first. So only mutants that name
 * transactions in their `workload` get them. The same holds for the newer kinds of groups.
 */
const options = {
  without: ['transactions', 'streams', 'shares', 'acls', 'consumers'] as const,
  ...(isTwice ? run.twice : run),
}

/** @returns the error with which the history failed */
async function judge(seed: number): Promise<Error | undefined> {
  const { hash, failure } = await simulate({ ...options, seed })
  if (failure !== undefined || !isTwice) return failure?.why
  const again = await simulate({ ...options, seed })
  const hashes = { hash, again: again.hash }
  return again.hash === hash ? undefined : new Violation('X5', 'a seed has one history', hashes)
}

for (let seed = seeds.from; seed < seeds.from + seeds.most; seed++) {
  const why = await judge(seed)
  if (tellTried({ seed, ...(why && { failure: { why } }) })) break
}
process.exit()
