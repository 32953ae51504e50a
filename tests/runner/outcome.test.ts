/** The test runner reads the summary of a suite, and treats a missing one as a failure. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { chartsTable, toldOfCharts } from './charts.ts'
import { outcomeOf } from './outcome.ts'

const test = suite('test runner')

const summary = (total: number, passed: number, skipped = 0) =>
  `  Total:     ${total}\n  Passed:    ${passed}\n  Skipped:   ${skipped}\n  Duration:  1.00ms\n`
const ended = (output: string, code: number | null = 0) =>
  outcomeOf({ output, code, timedOut: false, strict: false })

test('a suite without failures has passed', () => {
  assert.equal(ended(summary(3, 3)), { passed: 3, failed: 0, skipped: 0, why: undefined })
})

test('failed and skipped tests are counted', () => {
  assert.equal(ended(summary(3, 1, 1), 1), { passed: 1, failed: 2, skipped: 1, why: undefined })
})

test('a process that dies after its tests counts as a failure', () => {
  assert.is(ended(summary(3, 3), 1).failed, 1)
  assert.is(ended(summary(3, 3), null).failed, 1)
})

test('a process without any output counts as a failure', () => {
  const why = 'ran no tests; a suite uses uvu, and ends with test.run()'
  assert.equal(ended(''), { passed: 0, failed: 1, skipped: 0, why })
})

test('a process that hangs counts as a failure', () => {
  const hung = outcomeOf({ output: '', code: null, timedOut: true, strict: false })
  assert.is(hung.failed, 1)
  assert.is(hung.why, 'the hang limit ended it')
})

test('a skipped suite is counted, and is a failure in strict mode', () => {
  const output = 'SKIP needs kcat: tests/support/peers/install.sh brings it\n'
  assert.is(ended(output).skipped, 1)
  assert.is(ended(output).failed, 0)
  const strictly = outcomeOf({ output, code: 0, timedOut: false, strict: true })
  assert.is(strictly.failed, 1)
  assert.is(strictly.skipped, 0)
})

test('a suite that leaves its tests to the whole run has not failed, also in strict mode', () => {
  const output = 'LATER needs kcat\n'
  const strictly = outcomeOf({ output, code: 0, timedOut: false, strict: true })
  assert.equal(strictly, { passed: 0, failed: 0, skipped: 0, why: 'left to the longer runs' })
  assert.is(ended(output, 1).failed, 1)
})

test('a test that cannot apply on this platform is skipped, also in strict mode', () => {
  const output = 'ELSEWHERE Windows has no signals\n'
  const strictly = outcomeOf({ output, code: 0, timedOut: false, strict: true })
  assert.equal(strictly, { passed: 0, failed: 0, skipped: 1, why: undefined })
})

test('the results for all charts are one table, with one line for each reason', () => {
  const output = [
    '• CHART | b | 1/1 | 2/3 | 0/0 | 4/4 | 5 | 6',
    'EXCEPT | b | b.on go | it never goes',
    'EXCEPT | b | b.off go | it never goes',
    '  Total:     1',
    'CHART | a | 7/7 | 8/8 | 9/9 | 9/9 | 1 | 2',
    'INSIDE | a | * | nobody knows it',
  ].join('\n')
  const table = chartsTable(toldOfCharts(output))
  assert.ok(table.indexOf('\na ') < table.indexOf('\nb '), 'sorted by name')
  assert.match(table, /\nb +1\/1 +2\/3 /)
  assert.match(table, 'b, not walked, since it never goes: b.on go, b.off go')
  assert.match(table, 'a, sent directly to the chart, since nobody knows it: *')
})

test.run()
