/**
 * Stands for uvu in the bundle of a suite. uvu names a test only after it has failed, so this notes
 * each name in a file beside the bundle. The runner reads it if the suite hangs.
 */
import { writeFileSync } from 'node:fs'
import * as uvu from 'uvu'

const file = `${process.argv[1]}.running`

function named<State>(test: uvu.Test<State>): uvu.Test<State> {
  const { run } = test
  const addHooks = () => {
    test.before(() => writeFileSync(file, 'before its tests'))
    test.before.each(({ __test__ }) => writeFileSync(file, `in the test "${__test__}"`))
    test.after(() => writeFileSync(file, 'after its tests'))
  }
  addHooks()
  test.run = () => {
    run()
    addHooks() // uvu has forgotten them
  }
  return test
}

export const test = named(uvu.test)
export const suite: typeof uvu.suite = (name, state) => named(uvu.suite(name, state))
