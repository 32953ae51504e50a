/** Where a share group begins in a partition. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { HOUR_MS } from '../../../support/hang.ts'
import { leader, type StateRequest } from './leader.ts'

test('by_duration skips no recent record on a leader whose clock is ahead', async () => {
  const aheadMs = 2 * HOUR_MS
  const withoutState = ({ answer }: StateRequest) =>
    answer({ stateEpoch: 1, startOffset: -1, stateBatches: [] })
  const at = leader({ 'share.auto.offset.reset': 'by_duration:PT1H' }, withoutState, aheadMs)
  await at.clock.advance(2 * aheadMs)
  const timestamp = at.clock.now() - aheadMs
  at.append(2)
  at.replica.log!.offsetForTimestamp = (since) =>
    since <= timestamp ? { offset: 0, timestamp, leaderEpoch: 0 } : undefined
  await at.fetch(at.open('worker'))
  await at.clock.advance(1)
  assert.is(at.asked.at(-1)?.write?.startOffset, 0)
})

test.run()
