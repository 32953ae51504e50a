import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { FAILURES } from './failures.ts'
import type { Run } from './suite.ts'
import { isListed, judge, readReasons, staleEntries } from './verdicts.ts'

const reasons = readReasons(`
## Quotas
- \`Elsewhere\`
## Kafka's own tests
Run \`npm run kafka-tests\`.
### They read JMX metrics
- \`Metrics\`
- \`Topics\`: \`counts\`, \`lists[2]\`
`)

const verdictOf = (method: string, outcome: Run['outcome'], run = '1', why = 'metric not found') =>
  judge(reasons, { method: `a.b.${method}`, run, outcome, cluster: '', why, folder: '', ms: 0 })
    .verdict

test('a test may fail only if the list has its class, its method or its cluster', () => {
  const listed = [
    verdictOf('Metrics#any', 'failed'),
    verdictOf('Topics$Batched#counts', 'failed'),
    verdictOf('Topics#lists', 'failed', '2'),
  ]
  assert.equal(listed, Array(3).fill('not applicable'))
  const others = ['Topics#lists', 'Topics#creates', 'Elsewhere#any']
  assert.equal(
    others.map((method) => verdictOf(method, 'failed')),
    Array(3).fill('failed'),
  )
})

test('a listed test that passes fails the run', () => {
  assert.equal(
    [verdictOf('Topics#counts', 'passed'), verdictOf('Topics#lists', 'passed')],
    ['failed', 'passed'],
  )
})

test('a listed test fails the run if its failure does not fit its reason', () => {
  for (const why of ['the JVM did not finish this method', 'tiered storage is not built', ''])
    assert.is(verdictOf('Metrics#any', 'failed', '1', why), 'failed', why)
})

test('a message that says nothing fits only at the known line of the test', () => {
  const at = (line: number, message = 'expected: <1> but was: <0>') =>
    verdictOf('Metrics#any', 'failed', '1', `${message}\n\tat a.b(ProduceRequestTest.java:${line})`)
  assert.equal([at(191), at(180), at(191, 'timed out')], ['not applicable', 'failed', 'failed'])
})

test('each reason of the manual has its failures', () => {
  assert.equal(new Set(readReasons().values()), new Set(Object.keys(FAILURES)))
})

test('--not-applicable chooses a method by its class, its name or one of its clusters', () => {
  const methods = ['a.Metrics#any', 'a.Topics$Batched#counts', 'a.Topics#lists', 'a.Topics#creates']
  assert.equal(
    methods.filter((method) => !isListed(reasons, method)),
    ['a.Topics#creates'],
  )
})

test('an entry that names no test is found', () => {
  assert.equal(staleEntries(reasons, ['a.Topics#lists']), ['Metrics', 'Topics#counts'])
})

test.run()
