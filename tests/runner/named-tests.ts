/**
 * Stands for uvu in the bundle of a suite. uvu names a test only after it has failed, so this notes
 * each name in a file beside the bundle. The runner reads it if the suite hangs.
 */
import { writeFileSync } from 'node:fs'
import * as uvu from 'uvu'

const file = `${process.argv[1]}.running`
let place = ''

function note(now: string): void {
  place = now
  writeFileSync(file, now)
}

export const isInTest = (): boolean => place.startsWith('in ')

function named<State>(test: uvu.Test<State>): uvu.Test<State> {
  const { run } = test
  const addHooks = () => {
    test.before(() => note('before its tests'))
    test.before.each(({ __test__ }) => note(`in the test "${__test__}"`))
    test.after(() => note('after its tests'))
  }
  addHooks()
  test.run = () => {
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
  note('before its tests')
}
