/**
 * Suites with real programs. All programs that a test starts end with the test, also after a
 * failure. Otherwise a forgotten producer would keep this process alive until the test runner kills
 * it. Clusters run as long as their suite.
 */
import { suite } from 'uvu'
import { endScenario } from './processes.ts'

/** Leaves enough time to print failures. */
const holdMs = 5_000

/** Use only one suite per file, because its end may also end the process. */
export function realSuite(name: string) {
  const test = suite(name)
  const { run, before } = test
  // uvu does not show why such a hook has failed.
  const beforeAll: (hook: Parameters<typeof before>[0]) => void = (hook) =>
    before(async (context) => {
      try {
        await hook(context)
      } catch (why) {
        console.error(why)
        throw why
      }
    })
  test.before = Object.assign(beforeAll, { each: before.each })
  test.run = () => {
    // Runs after the hooks of the suite itself, which may need a certain order.
    test.after.each(endScenario)
    test.after(async () => {
      await endScenario()
      // Clients in this process that a failed test left open would keep it alive, too.
      const exit = setTimeout(() => process.exit(), holdMs).unref()
      // The next suite may use the same process.
      process.once('beforeExit', () => clearTimeout(exit))
    })
    run()
  }
  return test
}
