/** Which of several logs is the best, by their epochs and high watermarks. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bestLog } from '../../../../actors/replica/recovery/best-log.ts'
import { knownLog } from '../../../../actors/replica/recovery/log-ends.ts'

const test = suite('the best log')

/** @param ends the end offset of each epoch */
function log(name: string, ends: Record<number, number>, highWatermark: number, startOffset = 0) {
  const epochs = Object.entries(ends)
    .map(([epoch, endOffset]) => ({ epoch: Number(epoch), endOffset }))
    .reverse()
  return {
    name,
    epochs,
    startOffset,
    endOffset: epochs[0]?.endOffset ?? startOffset,
    highWatermark,
  }
}

function requireBest(leaderEpoch: number, ...logs: ReturnType<typeof log>[]) {
  for (const order of [logs, logs.toReversed()])
    assert.is(bestLog(order.map(knownLog), leaderEpoch)?.name, 'best')
}

test('in one epoch, the longest log wins', () => {
  requireBest(1, log('empty', {}, 0), log('best', { 0: 9 }, 0), log('short', { 0: 5 }, 5))
})

test('a later epoch beats the longer end of a former leader', () => {
  requireBest(5, log('former', { 0: 20 }, 5), log('best', { 0: 5, 1: 6 }, 5))
})

test('a later epoch that lacks committed records loses, even if it is longer', () => {
  requireBest(5, log('best', { 0: 8 }, 8), log('never committed', { 0: 5, 1: 30 }, 5))
})

test('the log of the last leader wins, although an unclean election gave up records', () => {
  requireBest(2, log('outdated', { 0: 8 }, 8), log('best', { 0: 5, 1: 6 }, 5))
})

test('a committed later epoch beats an outdated log with a higher high watermark', () => {
  requireBest(9, log('outdated', { 0: 8 }, 8), log('best', { 0: 5, 1: 6 }, 6))
})

test('a log that began anew and has no epochs beats one that ends before its start', () => {
  requireBest(1, log('outdated', { 0: 1 }, 1), log('best', {}, 4, 4))
})

test('a log that has deleted its committed records is not taken for another one', () => {
  requireBest(9, log('shorter', { 2: 5 }, 4, 4), log('best', { 1: 4, 2: 10 }, 4))
})

test('records that an unclean election gave up do not count against the longest later log', () => {
  const [outdated, shorter] = [log('outdated', { 0: 8 }, 8), log('shorter', { 0: 5, 1: 6 }, 6)]
  requireBest(9, outdated, shorter, log('best', { 0: 5, 1: 7 }, 5))
})

test('a log is not blamed for old epochs that its broker was not asked for', () => {
  // Both begin with a record of epoch 0. The search for epochs ends below the high watermark.
  requireBest(9, log('never committed', { 0: 1, 1: 2, 3: 3 }, 1), log('best', { 1: 2, 2: 4 }, 4))
})

test('a log that starts in a gap of compaction does not exclude one that continues it', () => {
  // Its broker counts the gap to epoch 0, although the deleted records before it had a later epoch.
  requireBest(5, log('behind', { 0: 4, 1: 7 }, 7, 3), log('best', { 0: 1, 1: 9 }, 9))
  requireBest(5, log('uncommitted', { 0: 4, 1: 6, 2: 8 }, 6, 3), log('best', { 0: 1, 1: 9 }, 9))
  // Kafka's cleaner may remove a whole epoch.
  requireBest(5, log('behind', { 0: 12, 3: 14 }, 14, 8), log('best', { 0: 5, 2: 12, 3: 20 }, 12))
})

test('beyond the last 64 epochs, a longer log is taken to continue a shorter one', () => {
  // Both have lost their high watermarks. The shorter one has led in epoch 80, and written nothing.
  const last64 = Object.fromEntries(Array.from({ length: 64 }, (_, at) => [10 + at, 11 + at]))
  requireBest(90, log('far behind', { 0: 2, 80: 2 }, 0), log('best', last64, 0))
  // With one epoch fewer the search is complete, and shows that the logs differ.
  const { 73: _, ...all63 } = last64
  requireBest(90, log('best', { 0: 2, 80: 2 }, 0), log('different', all63, 0))
})

test.run()
