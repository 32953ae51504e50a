/** Suites that share a process get the same verdicts as with a process each. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { writeEntry } from '../support/bundles.ts'
import { HANG_MS } from '../support/hang.ts'
import { launcherOf } from './launch.ts'
import { plan } from './plan.ts'
import { pooled } from './pools.ts'
import type { Result } from './report.ts'

const jobsOf = (files: string[]) => plan(files, { words: files, run: 'all' })

test('suites share a process by directory, unless they measure memory or start real programs', () => {
  const [a, b, measuring] = ['x/a', 'y/b', 'y/measuring'].map((name) => `tests/unit/new/${name}`)
  const others = ['tests/unit/other/c', 'tests/real/d', 'tests/real/e']
  const sourceOf = (file: string) => (file === measuring ? 'process.memoryUsage()' : '')
  assert.equal(
    pooled(jobsOf([a!, measuring!, b!, ...others]), sourceOf).map(({ files }) => files),
    [[a, b], [measuring], ...others.map((file) => [file])],
  )
})

const passes = `test('passes', () => {}); test.run()`
const suites: Record<string, [code: string, passed: number, failed: number]> = {
  fails: [`test('fails', () => { throw new Error('its own words') }); ${passes}`, 1, 1],
  'follows-a-failure': [passes, 1, 0],
  'forgets-to-run': [`test('never runs', () => {})`, 0, 1],
  'waits-at-its-top': [`await new Promise((go) => setTimeout(go, 20)); ${passes}`, 1, 0],
  'cannot-load': [`throw new Error('at the top')`, 0, 1],
  'throws-later': [`test('a', () => void setTimeout(() => missing(), 20)); test.run()`, 1, 1],
  exits: [`test('exits', () => process.exit(0)); test.run()`, 0, 1],
  'never-settles': [`test('waits', () => new Promise(() => {})); test.run()`, 0, 1],
  'hangs-in-a-hook': [
    `console.log('LATER needs kcat'); test.after(() => new Promise(() => {})); ${passes}`,
    0,
    1,
  ],
  'comes-last': [passes, 1, 0],
}

test('a failure in a pool names its suite, and the others still run', async () => {
  const files = Object.entries(suites).map(([name, [code]]) =>
    writeEntry(`${name}.ts`, `import { test } from 'uvu'\n${code}`),
  )
  const pools = pooled(jobsOf(files))
  assert.is(pools.length, 1)
  const results: Result[] = []
  const settings = { run: 'short', strict: true, bundles: true, timeoutMs: HANG_MS } as const
  await launcherOf(pools, settings)(pools[0]!, { started() {}, ended: (one) => results.push(one) })
  assert.equal(
    results.map(({ job, passed, failed }) => [job.name, passed, failed]),
    Object.values(suites).map(([, ...counts], at) => [files[at], ...counts]),
  )
  const telling = results.filter(({ output }) => output.includes('its own words'))
  assert.equal(telling, [results[0]])
})

test.run()
