import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  noteGoal,
  noteWriteBeyondGoals,
} from '../../../../actors/replica/leader/flooded-follower.ts'
import { laggards, newFollower, noteFetch } from '../../../../actors/replica/state/isr.ts'

const MB = 1_000_000

/** For two minutes, each fetch brings one batch of 1 MB, and producers add one. The second minute counts. */
function staysInIsr({ fetchMs = 100, batchesBehind = 50, acks = [-1], wasInIsr = true }) {
  const follower = newFollower(2, wasInIsr, 0)
  const followers = [follower]
  for (let offset = 0, nowMs = 0; nowMs < 120_000; offset++, nowMs += fetchMs) {
    const leaderEnd = offset + batchesBehind
    noteFetch(follower, { offset, logStartOffset: 0, brokerEpoch: 1 }, leaderEnd, nowMs)
    noteGoal(follower, offset * MB)
    noteWriteBeyondGoals(followers, acks[offset % acks.length]!, MB)
    const view = { followers, isr: [1, 2], leaderEnd, epochStart: 0, highWatermark: offset }
    if (nowMs >= 60_000 && laggards(view, nowMs, 30_000).length > 0) return false
  }
  return true
}

test('a fast follower stays while it is less than half of the lag time behind', () => {
  assert.ok(staysInIsr({ batchesBehind: 140 }))
  assert.not.ok(staysInIsr({ batchesBehind: 160 }))
})

test('a follower that joins during the flood stays, too', () => {
  assert.ok(staysInIsr({ wasInIsr: false }))
})

test('a follower with a slow disk or link leaves, as in Kafka', () => {
  assert.not.ok(staysInIsr({ fetchMs: 400, batchesBehind: 5 }))
})

test('a follower leaves if most writes do not wait for it, as in Kafka', () => {
  assert.not.ok(staysInIsr({ acks: [1, 1, -1] }))
  assert.ok(staysInIsr({ acks: [1, -1, -1] }))
})

test.run()
