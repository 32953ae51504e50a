/** A failing seed shrinks to a script that breaks the same rule. A deliberate bug proves it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { playAside } from '../runner/aside.ts'
import type { Script } from '../world/script.ts'
import { mutants } from './catalogue.ts'
import type { ShrinkTold } from './shrink-child.ts'

/** The first seed from here on that fails has several kills, and one of them is enough. */
const seeds = { from: 5, most: 40 }

const produced = ({ actions }: Script) => actions.filter((action) => action.do === 'produce').length

test('for a leader that resumes its epoch, a seed shrinks to a single kill', async () => {
  const mutant = mutants.find(({ name }) => name === 'a leader resumes its epoch after a restart')!
  // Plain producers only, so that a change of the other clients leaves these seeds alone.
  const run = { ...mutant.run, faultyMs: 4_000, workload: [] }
  const [told] = (await playAside(
    `import './mutants/shrink-child.ts'`,
    { run, seeds },
    mutant.patches,
  )) as [ShrinkTold]
  const { before, after, rules, hashes } = told
  assert.ok(mutant.rules.includes(rules.before ?? 'none'), rules.before)
  assert.is(rules.after, rules.before, 'it breaks the same rule')
  assert.is(rules.again, rules.before, 'it does so when it is read back')
  assert.is(hashes.again, hashes.after, 'it is the same history')
  assert.ok(produced(before) > 10)
  assert.is(produced(after), 0, 'no producer request is needed')
  assert.equal(
    after.actions.map((action) => action.do),
    ['kill'],
  )
})

test.run()
