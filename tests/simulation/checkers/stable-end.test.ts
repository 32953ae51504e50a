/** T3 must know where a transaction began, also after compaction has removed its first batch. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Entry } from './log-entries.ts'
import { trackBegins } from './stable-end.ts'

const batch = (base: number, marker?: object) =>
  ({ base, epoch: 0, producerId: 7, isTransactional: true, marker }) as Entry
const logOf = (...entries: Entry[]) => ({ key: 'orders-0', entries })
const [first, second, commit] = [batch(1), batch(3), batch(5, { type: 'commit' })]

function withCommitted() {
  const begins = trackBegins()
  begins.markerAppended(logOf(first, second, commit), commit)
  return begins
}

test('a transaction holds nothing back once its marker is committed', () => {
  assert.is(withCommitted().leastStable(logOf(second, commit), 6), 6)
})

test('a compacted transaction counts from its begin if the high watermark falls', () => {
  assert.is(withCommitted().leastStable(logOf(commit), 4), 1)
})

test('a compacted transaction counts from its begin if its marker is truncated', () => {
  assert.is(withCommitted().leastStable(logOf(second), 4), 1)
})

test.run()
