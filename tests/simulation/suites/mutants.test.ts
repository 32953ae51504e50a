/** Each mutant must break one of its rules, in a history that the unchanged code passes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { mutants } from '../mutants/catalogue.ts'
import { recordedSeeds } from '../mutants/recorded-seeds.ts'
import { createControl, runMutant, seedsFor } from '../mutants/run-mutant.ts'
import { threadOfSuite } from './thread.ts'

const thread = threadOfSuite(mutants)
const control = createControl(threadOfSuite())
const recorded = recordedSeeds()
const catchers = new Set<string>()
const outdated: string[] = []
/** The control runs go on beside the next mutants, so that this longest suite can use two cores. */
let controls = Promise.resolve()
const failedControls: string[] = []

for (const mutant of mutants) {
  test(`caught: ${mutant.name}`, async () => {
    const verdict = await runMutant(thread(), mutant, seedsFor(recorded[mutant.name]))
    const { isCaught, rule, message, seed, histories } = verdict
    assert.ok(rule !== undefined, `it survived ${histories} histories`)
    assert.ok(isCaught, `none of its rules caught it: ${message}`)
    // Other suites play all scenarios and the comparison of costs on the unchanged code.
    if (seed !== undefined) {
      controls = controls
        .then(() => control(mutant, verdict))
        .catch((why) => void failedControls.push(`${mutant.name}: ${why}`))
    }
    catchers.add(rule)
    if (histories > 1) outdated.push(`"${mutant.name}": ${seed}`)
  })
}

test('the unchanged code passes each history that has caught a mutant', async () => {
  await controls
  assert.equal(failedControls, [])
})

test('each rule that a mutant breaks on purpose has caught a mutant itself', () => {
  const unproven = mutants.map(({ rules }) => rules[0]).filter((rule) => !catchers.has(rule))
  assert.equal(unproven, [], 'if another rule is always first, see mutants/single-rules.ts')
})

test.after(() => {
  for (const entry of outdated) console.log(`\nTOLD mutants/seeds.json should have ${entry}`)
})

test.run()
