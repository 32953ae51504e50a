/** Makes a test for each mutant: one of its rules must catch it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { mutants } from '../mutants/catalogue.ts'
import { recordedSeeds } from '../mutants/recorded-seeds.ts'
import { runMutant, seedsFor } from '../mutants/run-mutant.ts'
import { type Part, share, threadOfSuite } from './part.ts'

export function testMutants(part: Part): void {
  const chosen = share(mutants, part)
  const thread = threadOfSuite(chosen)
  const recorded = recordedSeeds()
  let searched = 0
  for (const mutant of chosen) {
    test(`caught: ${mutant.name}`, async () => {
      const verdict = await runMutant(thread(), mutant, seedsFor(recorded[mutant.name]))
      const { isCaught, rule, message, histories } = verdict
      assert.ok(rule !== undefined, `it survived ${histories} histories`)
      assert.ok(isCaught, `only another rule caught it: ${message}`)
      searched += histories - 1
    })
  }
  test.after(() => {
    if (searched === 0) return
    console.log(`\nTOLD npm run mutants -- --record would save ${searched} histories`)
  })
  test.run()
}
