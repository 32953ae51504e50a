import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lagTrend } from '../../../runtime/diagnosis/growing-lag.ts'

/** Samples each second of a group that commits every five seconds. @returns the first result that is decided */
function trendOf(written: number, read: number, { startMs = 0, backlog = 0 } = {}) {
  const samples = []
  for (let atMs = startMs; atMs <= startMs + 12_000; atMs += 1_000) {
    const end = backlog + (written * atMs) / 1_000
    const committed = read * 5 * Math.floor(atMs / 5_000)
    const idle = { topic: 'clicks', partition: 0, committed: 0, end: 0, lag: 0 }
    samples.push({
      atMs,
      partitions: [idle, { ...idle, partition: 1, committed, end, lag: end - committed }],
    })
    const trend = lagTrend(samples)
    if (trend !== 'undecided') return trend
  }
  return 'undecided'
}

test('a group that falls behind is told so, with both rates and the worst partition', () => {
  const { title, evidence } = Object(trendOf(40, 6))
  assert.is(
    title,
    'The group falls behind: producers write 40 records a second, and it commits 6.0.',
  )
  assert.match(evidence[0], 'The worst partition is clicks-1')
})

test('a group that keeps up or catches up is never accused, whenever the samples begin', () => {
  for (let startMs = 0; startMs < 5_000; startMs += 250) {
    assert.is(trendOf(1_000, 1_000, { startMs }), 'keepsUp')
    assert.is(trendOf(10, 100, { startMs, backlog: 5_000 }), 'keepsUp')
  }
})

test.run()
