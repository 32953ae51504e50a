import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Run } from './suite.ts'
import { judge, readReasons, staleEntries } from './verdicts.ts'

const reasons = readReasons(`
## Quotas
- \`Elsewhere\`
## Kafka's own tests
Run \`npm run kafka-tests\`.
### JMX
- \`Metrics\`
- \`Topics\`: \`counts\`, \`lists[2]\`
`)

const verdictOf = (method: string, outcome: Run['outcome'], run = '1') =>
  judge(reasons, { method: `a.b.${method}`, run, outcome, cluster: '', why: '', folder: '', ms: 0 })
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

test('an entry that names no test is found', () => {
  assert.equal(staleEntries(reasons, ['a.Topics#lists']), ['Metrics', 'Topics#counts'])
})

test.run()
