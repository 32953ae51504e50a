import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createReplicaStates } from '../../../../actors/quorum/progress.ts'

const leader = { id: 1, directoryId: 'disk of 1' }
const voter = { id: 2, directoryId: 'disk of 2' }

/** A leader at which the process `second` has replaced `first`. A fetch returns the voter's end offset. */
function afterRestart(fetchTimeoutMs = 2_000) {
  const states = createReplicaStates(leader, 0, fetchTimeoutMs)
  function fetch(incarnationId: string, offset: number, nowMs: number) {
    const seen = { replica: voter, isValid: true, leaderEndOffset: 100, wallMs: nowMs }
    states.fetched({ ...seen, incarnationId, offset, nowMs })
    return states.stateOf(voter)!.endOffset
  }
  assert.is(fetch('first', 50, 0), 50)
  assert.is(fetch('second', 0, 100), 0)
  return fetch
}

test('a fetch of a replaced process is ignored, however late, while the new process fetches', () => {
  const fetch = afterRestart()
  for (let nowMs = 500; nowMs < 60_000; nowMs += 500) {
    assert.is(fetch('first', 60, nowMs), 0)
    fetch('second', 0, nowMs)
  }
  assert.is(fetch('second', 10, 60_000), 10)
})

test('a replaced process counts again once the other one has halted', () => {
  const fetch = afterRestart()
  assert.is(fetch('first', 60, 9_000), 0)
  assert.is(fetch('first', 70, 11_000), 70)
  assert.is(fetch('first', 80, 11_100), 80)
})

test('with a longer fetch timeout, a silent process is waited for longer', () => {
  const fetch = afterRestart(30_000)
  assert.is(fetch('first', 60, 100_000), 0)
  assert.is(fetch('second', 10, 100_100), 10)
})

test.run()
