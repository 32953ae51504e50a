/**
 * Of two processes with one node id, the older one stays, unless it was paused for so long that it
 * may have been replaced.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { watchDuplicateId } from '../../../../transport/links/nats/duplicate-id.ts'
import { fakeClock } from '../../../support/clock.ts'

type Process = {
  self: { nodeId: number; incarnationId: string }
  watch: ReturnType<typeof watchDuplicateId>
  isStill: boolean
  isDeaf: boolean
}

function processOf(incarnationId: string, other: () => Process | undefined, sessionMs?: number) {
  const clock = fakeClock()
  const self = { nodeId: 1, incarnationId }
  const one = { clock, self, isStill: false, hasToGo: false, isDeaf: false, wasTold: false }
  const watch = watchDuplicateId({
    self,
    clock,
    sessionMs,
    async ask() {
      const asked = other()
      if (asked === undefined || asked.isStill) throw new Error('nobody answers')
      return { from: asked.self, response: Buffer.concat(asked.watch.age(self)) }
    },
    async tell() {
      const told = other()
      if (told === undefined || told.isStill || told.isDeaf) throw new Error('nobody answers')
      told.watch.told()
    },
    onOlderProcess: () => {
      one.hasToGo = true
    },
  })
  watch.standIns.listen(() => {
    one.wasTold = true
  })
  watch.start()
  return Object.assign(one, { watch })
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
  assert.not.ok(first.wasTold, 'the second process has not acted as a voter')
})

test('a process that has stood in for a voter stops only when that voter knows it', async () => {
  const { first, startSecond } = pair()
  await first.clock.advance(5_000)
  first.isStill = true
  const second = startSecond()
  second.watch.standIns.begin()
  Object.assign(first, { isStill: false, isDeaf: true })
  await second.clock.advance(2_000)
  assert.equal([first.wasTold, second.hasToGo], [false, false])
  first.isDeaf = false
  await second.clock.advance(1_000)
  assert.equal([first.wasTold, second.hasToGo], [true, true])
})

test('a voter that reconnects learns of a stand-in before the next check', async () => {
  const { first, startSecond } = pair()
  await first.clock.advance(5_000)
  first.isStill = true
  const second = startSecond()
  second.watch.standIns.begin()
  first.isStill = false
  first.watch.compare()
  await first.clock.advance(1)
  assert.equal([first.wasTold, second.hasToGo], [true, true])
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

test.run()
