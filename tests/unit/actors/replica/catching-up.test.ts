/** When the high watermark waits for a follower that copies a backlog (P8). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  FAST_MS,
  isOutrun,
  notePace,
  notePacedWrite,
} from '../../../../actors/replica/leader/catching-up.ts'
import { newFollower } from '../../../../actors/replica/state/isr.ts'

/** The follower gets 1 MB with each of five fetches, and a producer writes between them. */
function copying({ acks = -1, writtenBytes = 1e6, fetchMs = 100 }) {
  const follower = newFollower(2, false, 0)
  for (let fetch = 1; fetch <= 5; fetch++) {
    notePacedWrite([follower], acks, writtenBytes)
    notePace(follower, 1e6, fetch * fetchMs)
    follower.lastFetchMs = fetch * fetchMs
  }
  return (laterMs = 0) => isOutrun(follower, follower.lastFetchMs + laterMs)
}

test('it waits while a producer writes as fast as the follower copies, until the fetches stop', () => {
  assert.equal([0, FAST_MS].map(copying({})), [true, false])
})

test('it does not wait beside a slow producer, beside acks=1, or for a thin link', () => {
  for (const load of [{ writtenBytes: 400_000 }, { acks: 1 }, { fetchMs: 1_000 }])
    assert.not(copying(load)(), JSON.stringify(load))
})

test.run()
