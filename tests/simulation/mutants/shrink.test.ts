/** A failing seed shrinks to a script that breaks the same rule. A deliberate bug proves it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { drawScript } from '../draw/draw.ts'
import { threadOfSuite } from '../suites/thread.ts'
import { parseScript, type Script } from '../world/script.ts'
import { mutants } from './catalogue.ts'
import type { MutantRun } from './mutant.ts'
import { seedsFor } from './run-mutant.ts'

const mutant = mutants.find(({ name }) => name === 'a leader resumes its epoch after a restart')!
const thread = threadOfSuite([mutant])

/** The first of these seeds that fails has several kills, and one of them is enough. */
const seeds = seedsFor(undefined, { from: 5, count: 40 })

async function firstFailure(run: MutantRun) {
  for (const seed of seeds) {
    const script = drawScript({ ...run, seed })
    const { failure } = await thread().run('script', script, mutant)
    if (failure !== undefined) return { script, failure }
  }
  throw new Error('no seed fails')
}

const produced = ({ actions }: Script) => actions.filter((action) => action.do === 'produce').length

test('for a leader that resumes its epoch, a seed shrinks to a single kill', async () => {
  // Plain producers only, so that a change of the other clients leaves these seeds alone.
  const run = { ...mutant.run, faultyMs: 4_000, workload: [] }
  const { script: before, failure } = await firstFailure(run)
  assert.ok(
    mutant.rules.some((rule) => rule === failure.rule),
    failure.rule,
  )

  const { script: after, outcome } = (await thread().run('shrink', before, mutant))!
  assert.is(outcome.failure?.rule, failure.rule, 'it breaks the same rule')
  const again = await thread().run('script', parseScript(JSON.stringify(after)), mutant)
  assert.is(again.failure?.rule, failure.rule, 'it does so when it is read back')
  assert.is(again.hash, outcome.hash, 'it is the same history')
  assert.ok(produced(before) > 10)
  assert.is(produced(after), 0, 'no producer request is needed')
  assert.equal(
    after.actions.map((action) => action.do),
    ['kill'],
  )
})

test.run()
