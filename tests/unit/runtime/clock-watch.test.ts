/** Data expires by a node's own clock and the cluster's time, and the node says when clocks differ (S31). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { watchClock } from '../../../runtime/node/clock-watch.ts'
import { createExpiryClock } from '../../../runtime/node/expiry-clock.ts'
import { type ErrorName, reject } from '../../../transport/protocol/errors.ts'
import { sleep } from '../../../util/timers.ts'
import { fakeClock } from '../../support/clock.ts'
import { type LogLine, loggedTo } from '../../support/logger.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS

/** How far the clock of a node is ahead of the true time, or why it does not tell its time. */
type Peer = number | 'untold' | ErrorName

/** Node 1 watches. `peers` are the nodes from 2 on. */
function watching(aheadMs: number, peers: Peer[] | undefined) {
  const clock = fakeClock(1_700_000_000_000)
  const lines: LogLine[] = []
  const world = { aheadMs, peers, thereMs: 0, backMs: 0, requests: 0 }
  async function timeOf(id: number) {
    world.requests++
    const peer = world.peers![id - 2]!
    await sleep(clock, world.thereMs)
    const nowMs = clock.now()
    await sleep(clock, world.backMs)
    if (typeof peer === 'number') return nowMs + peer
    return peer === 'untold' ? -1 : reject(peer, 'no time')
  }
  const ports = {
    clock: { ...clock, now: () => clock.now() + world.aheadMs },
    log: loggedTo(lines),
  }
  const { expiryNow, stampNow, compared } = createExpiryClock(ports, true)
  const stop = watchClock({
    ...ports,
    compared,
    halt: (why) => assert.unreachable(String(why)),
    others: { ids: () => world.peers?.map((_, index) => index + 2), timeOf },
  })
  /** @returns the lines that the node logs in these minutes */
  async function after(changes: Partial<typeof world>, minutes = 5) {
    Object.assign(world, changes)
    await clock.advance(minutes * MINUTE_MS)
    return lines.splice(0).map(({ level, fields }) => ({ level, ...fields }))
  }
  /** Both count from the true time. */
  const expiresAhead = () => expiryNow() - clock.now()
  const stampsAhead = () => stampNow() - clock.now()
  return { after, world, clock, stop, expiryNow, expiresAhead, stampsAhead }
}

test('a single node follows a jump ahead after ten minutes, and a jump back at once', async () => {
  const { after, expiresAhead } = watching(0, [])
  await after({})
  assert.equal(await after({ aheadMs: HOUR_MS }, 9), [{ level: 'warn', jumpMs: HOUR_MS }])
  assert.is(expiresAhead(), 0)
  assert.equal(await after({}, 2), [])
  assert.is(expiresAhead(), HOUR_MS)
  await after({ aheadMs: -HOUR_MS }, 0)
  assert.is(expiresAhead(), -HOUR_MS)
})

test('a node whose clock was outvoted still knows the time when all others are gone', async () => {
  for (const aheadMs of [HOUR_MS, -HOUR_MS]) {
    const { after, expiresAhead, stampsAhead } = watching(aheadMs, [0, 0])
    await after({})
    await after({ peers: [] }, 60)
    assert.equal([expiresAhead(), stampsAhead()], [Math.min(0, aheadMs), Math.max(0, aheadMs)])
  }
})

test('a node whose clock is corrected after that follows it again', async () => {
  const { after, expiresAhead } = watching(HOUR_MS, [0, 0])
  await after({})
  await after({ peers: [], aheadMs: 0 }, 15)
  await after({ aheadMs: 2 * HOUR_MS }, 15)
  assert.is(expiresAhead(), 2 * HOUR_MS)
})

test('a laptop that sleeps every five minutes still expires', async () => {
  const { after, expiresAhead } = watching(0, [])
  for (let sleeps = 0; sleeps <= 6; sleeps++) await after({ aheadMs: sleeps * HOUR_MS })
  assert.ok(expiresAhead() >= 4 * HOUR_MS)
})

test('small steps count together', async () => {
  const { after, expiresAhead } = watching(0, [])
  await after({ aheadMs: 4_000 }, 1)
  assert.is(expiresAhead(), 4_000)
  await after({ aheadMs: 8_000 }, 1)
  assert.is(expiresAhead(), 0)
})

test('nothing expires before another node has responded, and the node says so once', async () => {
  const { after, expiryNow, expiresAhead } = watching(HOUR_MS, undefined)
  assert.equal(await after({}, 20), [{ level: 'warn' }])
  assert.equal(await after({ peers: ['REQUEST_TIMED_OUT'] }), [])
  assert.is(expiryNow(), 0)
  await after({ peers: [0] }, 0.1)
  assert.is(expiresAhead(), 0)
})

/** The first clock is that of the node. All count in hours from the true time. */
const starts: [what: string, clocks: number[], expires: number, stamps: number][] = [
  ['another node of three is behind', [0, 0, -1], 0, 0],
  ['another node of three is ahead', [0, 0, 1], 0, 0],
  ['this node of three is ahead', [1, 0, 0], 0, 1],
  ['this node of three is behind', [-1, 0, 0], -1, 0],
  ['two nodes of five are wrong', [0, -1, 0, -1, 0], 0, 0],
  ['a wrong majority does not make this node delete', [0, 1, 1], 0, 1],
  ['a wrong majority delays expiry', [0, -1, -1], -1, 0],
  ['half of the nodes are no majority', [1, 1, 0, 0], 0, 1],
  ['no two of three clocks agree', [0, 1, -1], -1, 1],
  ['this node of two is behind', [-1, 0], -1, 0],
  ['this node of two is ahead', [1, 0], 0, 1],
]
for (const [what, clocks, expires, stamps] of starts) {
  test(`from the start, ${what}`, async () => {
    const [ownMs, ...peers] = clocks.map((hours) => hours * HOUR_MS)
    const { after, expiresAhead, stampsAhead } = watching(ownMs!, peers)
    await after({}, 12)
    assert.equal([expiresAhead(), stampsAhead()], [expires * HOUR_MS, stamps * HOUR_MS])
  })
}

for (const wrongMs of [-HOUR_MS, HOUR_MS]) {
  test(`one of two nodes returns ${wrongMs} ms ahead, and the other keeps the time on which they agreed`, async () => {
    const { after, expiresAhead, stampsAhead } = watching(0, [0])
    await after({})
    await after({ peers: [] })
    await after({ peers: [wrongMs] }, 12)
    assert.equal([expiresAhead(), stampsAhead()], [0, 0])
  })
}

test('a node that was alone does not take its own clock for an agreement', async () => {
  const { after, expiresAhead } = watching(HOUR_MS, [])
  await after({})
  await after({ peers: [0] }, 12)
  assert.is(expiresAhead(), 0)
})

test('an agreement from before a sleep does not hold back two clocks that differ', async () => {
  const { after, expiresAhead } = watching(0, [0])
  await after({})
  await after({ aheadMs: 3 * HOUR_MS, peers: [2 * HOUR_MS] }, 12)
  assert.is(expiresAhead(), 2 * HOUR_MS)
})

test('expiry resumes ten minutes after a clock that was behind is corrected', async () => {
  const { after, expiresAhead } = watching(0, [-HOUR_MS])
  await after({})
  await after({ peers: [0] }, 9)
  assert.is(expiresAhead(), -HOUR_MS)
  await after({}, 2)
  assert.is(expiresAhead(), 0)
})

for (const [before, peers] of [
  [
    [-HOUR_MS, -HOUR_MS],
    ['REQUEST_TIMED_OUT', 0],
  ],
  [[-HOUR_MS], []],
] satisfies [Peer[], Peer[]][]) {
  test(`the clock of a dead node is forgotten, with ${peers.length} nodes left to ask`, async () => {
    const { after, expiresAhead } = watching(0, before)
    await after({})
    await after({ peers }, 11)
    assert.is(expiresAhead(), 0)
  })
}

test('a node that is cut off keeps the clocks that it saw last', async () => {
  const { after, expiresAhead } = watching(HOUR_MS, [0])
  await after({})
  await after({ peers: undefined }, 60)
  assert.is(expiresAhead(), 0)
})

test('nodes that do not tell their time hold nothing back', async () => {
  const { after, expiresAhead, world } = watching(0, ['CLUSTER_AUTHORIZATION_FAILED'])
  assert.equal(await after({}), [{ level: 'info', peerId: 2 }])
  assert.is(world.requests, 1, 'a denied request is not repeated')
  assert.is(expiresAhead(), 0)
  assert.equal(await after({ peers: [0, 'untold'] }), [])
  assert.is(expiresAhead(), 0)
})

for (const aheadMs of [HOUR_MS, -HOUR_MS]) {
  test(`a clock that is ${aheadMs} ms ahead causes one warning, and one line when it is right`, async () => {
    const { after } = watching(0, [4_000])
    assert.equal(await after({}), [])
    assert.equal(await after({ peers: [-aheadMs] }), [{ level: 'warn', peerId: 2, aheadMs }])
    assert.equal(await after({ peers: [4_000] }), [], 'a clock near the limit does not flap')
    assert.equal(await after({ peers: [0] }), [{ level: 'info', peerId: 2 }])
  })
}

test('a delay in either direction neither causes a warning nor ends one', async () => {
  const { after, expiresAhead } = watching(0, [0])
  await after({})
  for (const delayMs of [4_900, 60_000]) {
    assert.equal(await after({ thereMs: delayMs, backMs: 0 }), [])
    assert.equal(await after({ thereMs: 0, backMs: delayMs }), [])
    assert.is(expiresAhead(), 0)
  }
  assert.is((await after({ backMs: 0, peers: [-10_000] })).length, 1)
  assert.equal(await after({ thereMs: 10_000 }), [])
})

test('a stop during a request leaves no timer', async () => {
  const { after, clock, stop } = watching(HOUR_MS, [0])
  await after({ backMs: 400_000 })
  stop()
  assert.equal(await after({}), [])
  assert.is(clock.pendingTimers(), 0)
})

test.run()
