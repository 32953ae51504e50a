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

test('the head of an HTTP request does not count as a batch while its body is on the way', () => {
  const post = (path: string, body: string) =>
    `POST /${path} HTTP/1.1\r\ncontent-length: ${body.length}\r\n\r\n${body}`
  const chunked = 'POST /charge HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nsum\r\n0\r\n\r\n'
  const writes = [post('charge', 'sum'), chunked]
  const { seriesOf } = learnSorts(
    runOf(...writes, post('stats', 'Lamp Chair')),
    runOf(...writes, post('stats', 'Lamp'), post('stats', 'Chair')),
  )
  const ofBatch = seriesOf(exchangeOf(post('stats', 'Chair Lamp')))
  assert.ok(ofBatch)
  for (const write of writes) {
    const own = seriesOf(exchangeOf(write))
    assert.ok(own && own !== ofBatch)
    for (const end of [write.indexOf('\r\n'), write.indexOf('sum')])
      assert.is(seriesOf(exchangeOf(write.slice(0, end))), undefined)
  }
})

test('a request that one run did not need gets no faults, and is counted', () => {
  const { series, seriesOf, irregularSorts } = learnSorts(runOf('INSERT'), runOf('LOGIN', 'INSERT'))
  assert.equal([series.length, irregularSorts], [1, 1])
  assert.is(seriesOf(exchangeOf('LOGIN')), undefined)
})

test.run()
