/**
 * Makes a test for each named scenario. It plays the same history as
 * `npm run simulate -- --scenario NAME`.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Thread } from '../runner/thread.ts'
import { scenarioNames, scriptOfScenario } from '../scenarios.ts'

/** These play on the Node that runs the tests. They are short, and each is about another part of a node. */
export const firstScenarios = [
  'vote-then-crash',
  'pending-isr-member-leads',
  'retry-after-leader-kill',
  'produce-races-with-abort',
  'commit-of-a-stranger',
  'power-cut-after-a-truncation',
  'late-deletion-over-tcp',
]
export const otherScenarios = scenarioNames().filter((name) => !firstScenarios.includes(name))

export function testScenarios(thread: () => Thread, names: readonly string[]): void {
  for (const name of names) {
    test(name, async () => {
      const script = scriptOfScenario(name)
      const { failure } = await (script === undefined
        ? thread().run('scenario', name)
        : thread().run('script', script))
      const replay = `npm run simulate -- --scenario ${name}`
      assert.ok(failure === undefined, `${failure?.message}\n${replay}`)
    })
  }
}
