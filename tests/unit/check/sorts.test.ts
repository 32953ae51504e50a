/** Which proxied requests get faults. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { learnSorts, type ObservedRun } from '../../../check/learn/request-kinds.ts'

const exchangeOf = (request: string) => ({
  proxy: 'STORE',
  by: undefined,
  atMs: 0,
  followsInput: true,
  previous: '',
  request,
  response: 'ok',
  isRejectable: true,
})

const runOf = (...requests: string[]): ObservedRun => ({
  exchanges: requests.map(exchangeOf),
  items: [],
  hasInput: true,
  workEndMs: 0,
})

test('batches get faults although their contents differ from run to run', () => {
  const { series, seriesOf, irregularSorts } = learnSorts(
    runOf('BEGIN', 'INSERT Lamp Chair Table'),
    runOf('BEGIN', 'INSERT Table', 'BEGIN', 'INSERT Lamp Chair'),
  )
  assert.equal(
    series.map(({ count }) => count),
    [1, 1],
  )
  assert.is(irregularSorts, 0)
  const ofBatch = seriesOf(exchangeOf('INSERT Table Lamp Chair'))
  assert.ok(ofBatch)
  assert.is.not(ofBatch, seriesOf(exchangeOf('BEGIN')))
})

test('a request that one run did not need gets no faults, and is counted', () => {
  const { series, seriesOf, irregularSorts } = learnSorts(runOf('INSERT'), runOf('LOGIN', 'INSERT'))
  assert.equal([series.length, irregularSorts], [1, 1])
  assert.is(seriesOf(exchangeOf('LOGIN')), undefined)
})

test.run()
