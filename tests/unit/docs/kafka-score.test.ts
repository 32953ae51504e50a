/** The score of Kafka's own tests in the README and the manual is that of one whole run. */
import { mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Judged } from '../../kafka-tests/report.ts'
import { pagesOf, publish, SCORE_FILE, scoreOf } from '../../kafka-tests/score.ts'
import { PAGE } from '../../kafka-tests/verdicts.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { root } from '../../support/processes.ts'

const read = (path: string, dir = root) => readFileSync(join(dir, path), 'utf8')

const commit = 'abcd1234'
const run = (method: string, more: Partial<Judged> = {}): Judged => ({
  ...{ module: '', run: '1', cluster: '', why: '', folder: '', ms: 0 },
  ...{ outcome: 'passed', verdict: 'passed', wasCrowded: false, wasRepeated: false },
  method,
  commit,
  ...more,
})

test('the pages show the stored score with its commit', () => {
  for (const { path, text } of pagesOf(JSON.parse(read(SCORE_FILE))))
    assert.ok(read(path) === text, `${path} differs from ${SCORE_FILE}`)
})

test('a whole run replaces the score, also if tests have failed', () => {
  const alone = run('a', { wasRepeated: true })
  const runs = [
    alone,
    alone,
    run('b', { verdict: 'failed', wasRepeated: true }),
    run('c', { verdict: 'not applicable' }),
  ]
  const score = { commit, passed: 2, failed: 1, notApplicable: 1, methodsPassedOnlyAlone: 1 }
  assert.equal(scoreOf(commit, ['a', 'b', 'c'], runs), score)
  const dir = temporaryFolder()
  for (const path of [PAGE, SCORE_FILE]) mkdirSync(join(dir, dirname(path)), { recursive: true })
  publish(dir, score)
  assert.equal(JSON.parse(read(SCORE_FILE, dir)), score)
  for (const path of ['README.md', PAGE])
    assert.match(read(path, dir), '`abcd1234`, 2 tests pass, 1 fails, and 1 does not apply.\n')
})

test('an unfinished run has no score, nor has one of two commits or of changed code', () => {
  const changed = `${commit} with changes`
  assert.not(scoreOf(commit, ['a', 'b'], [run('a')]))
  assert.not(scoreOf(commit, ['a'], [run('a', { verdict: 'failed', wasCrowded: true })]))
  assert.not(scoreOf(commit, ['a', 'b'], [run('a'), run('b', { commit: 'ffff0000' })]))
  assert.not(scoreOf(changed, ['a'], [run('a', { commit: changed })]))
})

test.run()
