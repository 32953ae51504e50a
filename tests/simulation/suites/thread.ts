/** A suite plays its histories in one thread. There are few suites, since V8 optimizes the code anew for each. */
import { test } from 'uvu'
import type { Mutant } from '../mutants/mutant.ts'
import { buildProgram, createThread, type Thread } from '../runner/thread.ts'

/** The thread exists while the tests of the suite run. */
export function threadOfSuite(mutants: readonly Mutant[] = []): () => Thread {
  let thread: Thread
  test.before(async () => {
    thread = createThread(await buildProgram(mutants))
  })
  test.after(() => thread?.end())
  return () => thread
}
