/** Which of several logs is the best, by their epochs and high watermarks. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bestLog } from '../../../../actors/replica/recovery/log-ends.ts'

const test = suite('the best log')

/** @param ends the end offset of each epoch */
function log(name: string, ends: Record<number, number>, highWatermark: number) {
  const epochs = Object.entries(ends)
    .map(([epoch, endOffset]) => ({ epoch: Number(epoch), endOffset }))
    .reverse()
  return { name, epochs, endOffset: epochs[0]?.endOffset ?? 0, highWatermark }
}

function requireBest(leaderEpoch: number, ...logs: ReturnType<typeof log>[]) {
  for (const order of [logs, logs.toReversed()])
    assert.is(bestLog(order, leaderEpoch)?.name, 'best')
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

test.run()
