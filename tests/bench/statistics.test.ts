/** Computes ratios and rows from pairs of runs. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { onLinux } from '../support/platform.ts'
import { cpuSeconds, peakMb, residentMb } from './gauge.ts'
import { median, ratioOf } from './statistics.ts'
import { type Comparison, rowsOf } from './table.ts'

const comparison: Comparison = {
  workload: 'produce-100',
  title: 'produce 100 B',
  form: 'embedded',
  heat: 'warm',
  theirs: [
    { throughput: 100, cpu: 4 },
    { throughput: 120, cpu: 5 },
    { throughput: 110, cpu: 6 },
  ],
  ours: [
    { throughput: 200, cpu: 2 },
    { throughput: 300, cpu: 2 },
    { throughput: 275, cpu: 3 },
  ],
}

test('a median is the middle value, or the mean of the two middle ones', () => {
  assert.is(median([3, 1, 2]), 2)
  assert.is(median([4, 1, 2, 3]), 2.5)
})

test('a ratio is the median of the ratios of the pairs, not the ratio of the medians', () => {
  assert.equal(ratioOf([10, 40, 90], [10, 80, 30]), { ratio: 1, min: 0.5, max: 3 })
})

test('each figure has a row with the medians and the ratio', () => {
  assert.equal(rowsOf(comparison), [
    ['produce-100', 'embedded warm', 'throughput, k records/s', '110', '275', '3', '2.5 (2 – 2.5)'],
    ['produce-100', 'embedded warm', 'CPU, s per M records', '5', '2', '3', '0.5 (0.4 – 0.5)'],
  ])
})

test('processes are measured, and ended ones do not count', () => {
  if (!onLinux('/proc')) return
  const end = Date.now() + 50
  while (Date.now() < end);
  assert.ok(cpuSeconds([process.pid]) >= 0.04)
  assert.ok(residentMb([process.pid]) > 10)
  assert.ok(peakMb([process.pid]) >= residentMb([process.pid]) - 1)
  assert.is(cpuSeconds([0x7fff_ffff]), 0)
})

test.run()
