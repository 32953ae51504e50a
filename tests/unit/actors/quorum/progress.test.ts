import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createReplicaStates } from '../../../../actors/quorum/progress.ts'

const leader = { id: 1, directoryId: 'disk of 1' }
const voter = { id: 2, directoryId: 'disk of 2' }

test('a late fetch of a replaced process is ignored, but a process that keeps fetching counts again', () => {
  const states = createReplicaStates(leader, 0)
  function fetch(incarnationId: string, offset: number, nowMs: number) {
    const seen = { replica: voter, isValid: true, leaderEndOffset: 100, wallMs: nowMs }
    states.fetched({ ...seen, incarnationId, offset, nowMs })
    return states.stateOf(voter)!.endOffset
  }
  assert.is(fetch('first', 50, 0), 50)
  assert.is(fetch('second', 0, 100), 0)
  assert.is(fetch('first', 60, 200), 0)
  assert.is(fetch('first', 70, 11_000), 70)
})

test.run()
