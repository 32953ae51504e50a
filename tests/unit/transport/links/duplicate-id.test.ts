/**
 * Of two processes with one node id, the older one stays, unless it was paused for so long that it
 * may have been replaced.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { watchDuplicateId } from '../../../../transport/links/nats/duplicate-id.ts'
import { fakeClock } from '../../../support/clock.ts'

function processOf(
  incarnationId: string,
  other: () => ReturnType<typeof processOf> | undefined,
  sessionMs?: number,
) {
  const clock = fakeClock()
  const self = { nodeId: 1, incarnationId }
  const one = { clock, self, isStill: false, hasToGo: false, age: () => watch.age() }
  const watch = watchDuplicateId({
    self,
    clock,
    sessionMs,
    async ask() {
      const asked = other()
      if (asked === undefined || asked.isStill) throw new Error('nobody answers')
      return { from: asked.self, response: Buffer.concat(asked.age()) }
    },
    tell: async () => {},
    onOlderProcess: () => {
      one.hasToGo = true
    },
  })
  watch.start()
  return one
}

function pair(sessionMs?: number) {
  const first = processOf('first', () => second, sessionMs)
  let second: typeof first | undefined
  return {
    first,
    startSecond() {
      second = processOf('a second', () => first)
      return second
    },
  }
}

test('the younger process has to stop', async () => {
  const { first, startSecond } = pair()
  await first.clock.advance(5_000)
  const second = startSecond()
  await Promise.all([first, second].map(({ clock }) => clock.advance(2_000)))
  assert.equal([first.hasToGo, second.hasToGo], [false, true])
})

test('a process that was paused for longer than a session has to stop if it was replaced', async () => {
  const { first, startSecond } = pair()
  await first.clock.advance(60_000)
  first.isStill = true
  const second = startSecond()
  await second.clock.advance(20_000)
  first.isStill = false
  await first.clock.stall(20_000)
  await second.clock.advance(2_000)
  assert.equal([first.hasToGo, second.hasToGo], [true, false])
})

test('a process that was paused for less than a session stays', async () => {
  for (const [pauseMs, sessionMs] of [[5_000], [20_000, 30_000]] as const) {
    const { first, startSecond } = pair(sessionMs)
    await first.clock.advance(60_000)
    first.isStill = true
    const second = startSecond()
    await second.clock.advance(pauseMs)
    first.isStill = false
    await first.clock.stall(pauseMs)
    await second.clock.advance(2_000)
    assert.equal([first.hasToGo, second.hasToGo], [false, true])
  }
})

/** A voter that sees an older process, which does not get the first `lost` messages. */
function youngerVoter(lost: number) {
  const clock = fakeClock()
  const events: string[] = []
  const older = { nodeId: 1, incarnationId: 'older' }
  const hour = Buffer.alloc(8)
  hour.writeDoubleBE(3_600_000)
  const watch = watchDuplicateId({
    self: { nodeId: 1, incarnationId: 'younger' },
    clock,
    ask: async () => ({ from: older, response: hour }),
    async tell() {
      events.push('tells')
      if (lost-- > 0) throw new Error('nobody answers')
    },
    onOlderProcess: () => events.push('halts'),
  })
  const stop = () => events.push('falls silent')
  watch.setStandIn({ promised: () => Buffer.from('promises'), told() {}, stop })
  watch.start()
  return clock.advance(10_000).then(() => events)
}

test('a younger voter falls silent, tells the older process what it has promised, and halts', async () => {
  assert.equal(await youngerVoter(0), ['falls silent', 'tells', 'halts'])
  assert.equal(await youngerVoter(1), ['falls silent', 'tells', 'tells', 'halts'])
  assert.equal(await youngerVoter(99), ['falls silent', 'tells', 'tells', 'tells', 'halts'])
})

test('a process responds to many queries of its twin with one query of its own', () => {
  let queries = 0
  const watch = watchDuplicateId({
    self: { nodeId: 1, incarnationId: 'one' },
    clock: fakeClock(),
    ask: () => Promise.reject(new Error(`nobody answers query ${++queries}`)),
    tell: async () => {},
    onOlderProcess: () => assert.unreachable(),
  })
  watch.start()
  for (let times = 0; times < 10; times++) watch.met({ nodeId: 1, incarnationId: 'other' })
  assert.is(queries, 2)
})

test.run()
