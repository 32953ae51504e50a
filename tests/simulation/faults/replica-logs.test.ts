/** The simulated operator must recognise every old copy whose end was truncated since. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { hasDiverged } from './replica-logs.ts'

/** One record in each epoch, from this offset on. */
const log = (from: number, ...epochs: number[]) =>
  epochs.map((epoch, at) => ({ base: from + at, last: from + at, epoch }))

test('a copy has diverged if it is longer than the log that replaced its end', () => {
  assert.ok(hasDiverged(log(0, 0, 0, 0), log(0, 0, 1), []))
})

test('a copy has diverged if only another replica still has the record that replaced its end', () => {
  assert.ok(hasDiverged(log(0, 0, 0), log(2, 1), [log(0, 0, 1, 1)]))
})

test('an unchanged log has not diverged, although another replica has a later epoch there', () => {
  assert.not.ok(hasDiverged(log(0, 0, 0), log(0, 0, 0), [log(0, 0, 1)]))
})

test.run()
