/**
 * Stands for uvu in a suite. uvu names a test only after it has failed, so this notes each name in a file.
 * The runner reads it to see that the suite goes on, and where it hangs.
 */
import { writeFileSync } from 'node:fs'
import * as uvu from 'uvu'
import { HANG_MS } from '../support/hang.ts'

const file = process.env['SAMSA_TEST_NOTE']
let notes = 0
let hasTests = false
let leak: NodeJS.Timeout | undefined

function note(now: string): void {
  clearTimeout(leak)
  if (file !== undefined) writeFileSync(file, `${++notes} ${now}`)
}

function afterTests(): void {
  note('after its tests')
  leak = setTimeout(() => {
    const open = process.getActiveResourcesInfo().join(', ')
    console.log(`The tests are over, but the suite does not end. Still open: ${open}`)
    process.exit(1)
  }, HANG_MS).unref()
}

/** uvu sets the exit code after its summary. */
export const isUnfinished = (): boolean => hasTests && process.exitCode === undefined

function named<State>(test: uvu.Test<State>): uvu.Test<State> {
  const { run } = test
  const addHooks = () => {
    test.before(() => note('before its tests'))
    test.before.each(({ __test__ }) => note(`in the test "${__test__}"`))
    test.after(afterTests)
  }
  addHooks()
  test.run = () => {
    hasTests = true
    run()
    addHooks() // uvu has forgotten them
  }
  return test
}

export let test = named(uvu.test)
export const suite: typeof uvu.suite = (name, state) => named(uvu.suite(name, state))

declare const UVU_QUEUE: unknown[]

/** uvu expects one run in each process. This lets it forget the tests of the suite before. */
export function resetUvu(): void {
  UVU_QUEUE.splice(0, UVU_QUEUE.length, [null])
  test = suite()
  hasTests = false
  note('before its tests')
}
