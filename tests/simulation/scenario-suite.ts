/**
 * Runs the named scenarios as tests, in the same way as `npm run simulate -- --scenario NAME`. Each
 * of eight test files runs every eighth scenario, so that no file takes long. `ONLY=NAME` runs a
 * single one.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { playAside } from './runner/aside.ts'
import type { Tried } from './runner/tried.ts'
import { scenarioNames, scenariosEntry } from './scenarios.ts'

const only = process.env['ONLY']
export const suites = 8

export function testScenarios(suite: number): void {
  const names = scenarioNames().filter(
    (name, index) => index % suites === suite && (only === undefined || name === only),
  )
  let played: Tried[] = []
  test.before(async () => {
    if (names.length > 0) played = (await playAside(scenariosEntry(names), {})) as Tried[]
  })
  for (const [index, name] of names.entries()) {
    test(name, () => {
      const tried = played[index]
      const replay = `npm run simulate -- --scenario ${name}`
      assert.ok(tried !== undefined, `it did not end\n${replay}`)
      assert.is(tried.words, undefined, `${tried.words}\n${replay}`)
    })
  }
  test.run()
}
