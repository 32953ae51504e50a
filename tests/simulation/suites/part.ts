/**
 * The scenarios, the seeds and the mutants are each divided among several suites, so that the cores
 * can share them. Each suite plays its part in one thread.
 */
import { test } from 'uvu'
import type { Mutant } from '../mutants/mutant.ts'
import { buildProgram, createThread, type Thread } from '../runner/thread.ts'

/** For example `{ part: 1, of: 3 }`. */
export type Part = { part: number; of: number }

export const share = <Item>(items: readonly Item[], { part, of }: Part): Item[] =>
  items.filter((_, index) => index % of === part - 1)

/** The thread exists while the tests of the suite run. */
export function threadOfSuite(mutants: readonly Mutant[] = []): () => Thread {
  let thread: Thread
  test.before(async () => {
    thread = createThread(await buildProgram(mutants))
  })
  test.after(() => thread?.end())
  return () => thread
}
