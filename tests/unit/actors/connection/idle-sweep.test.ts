/** Idle connections are closed in time, and the search for them costs almost nothing. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { idleSweep } from '../../../../transport/tcp/idle-sweep.ts'
import { fakeClock } from '../../../support/clock.ts'

async function ended(idleMs: number, afterMs: number) {
  const clock = fakeClock()
  let expired = 0
  let looks = 0
  const row = { activeAt: clock.monotonic(), expire: () => void expired++ }
  const sweep = idleSweep([row], clock, () => {
    looks++
    return idleMs
  })
  sweep.begin()
  await clock.advance(afterMs)
  sweep.end()
  return { isEnded: expired > 0, looks }
}

test('a connection that is idle for too long is closed', async () => {
  assert.is((await ended(1_000, 900)).isEnded, false)
  assert.is((await ended(1_000, 1_500)).isEnded, true)
})

test('if connections may stay idle without a limit, the sweep rarely runs', async () => {
  const { isEnded, looks } = await ended(-1, 60_000)
  assert.is(isEnded, false)
  assert.ok(looks < 20, `${looks} looks a minute`)
})

test.run()
