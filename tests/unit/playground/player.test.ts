/** The player, with the commands of a page and a real time that the test controls. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Frame, Opening } from '../../../playground/model/exchange.ts'
import { createPlayer } from '../../../playground/player.ts'
import { nextTurn } from '../../../runtime/system/clock.ts'
import { fakeClock } from '../../support/clock.ts'

async function opened(opening: Opening) {
  const clock = fakeClock()
  const frames: Frame[] = []
  const player = createPlayer(
    { clock, nextTurn, show: (frame) => void frames.push(frame) },
    opening,
  )
  const idle = () => player.read(() => {}).catch(() => {})
  await idle()
  /** Lets so many frames pass. */
  async function watch(count: number): Promise<void> {
    for (let left = count; left > 0; left--) await clock.step().then(idle)
  }
  return { ...player, clock, idle, watch, last: () => frames.at(-1)! }
}

test('the time of the cluster follows the speed, and stands still in a pause', async () => {
  const { command, clock, watch, last } = await opened({ kind: 'free', seed: 5 })
  await command({ type: 'speed', speed: 0.1 })
  const before = last().nowMs
  await watch(10)
  assert.is(Math.round(last().nowMs - before), 16)
  await command({ type: 'pause' })
  assert.equal([last().state, clock.pendingTimers()], ['paused', 0])
})

test('a computer that has slept for an hour fences nobody', async () => {
  const { command, clock, idle, last } = await opened({ kind: 'free', seed: 5 })
  const before = last().nowMs
  await clock.stall(3_600_000).then(idle)
  await command({ type: 'pause' })
  assert.is(last().nowMs - before, 100)
  assert.not.ok(
    last().view!.status.nodes[0]!.status!.metadata.brokers.some(({ isFenced }) => isFenced),
  )
})

test('a double click takes one step of a lesson, and an action of the visitor ends the lesson', async () => {
  const { command, last } = await opened({ kind: 'lesson', lesson: 0 })
  const { step } = last().lesson!
  await Promise.all([command({ type: 'continue', step }), command({ type: 'continue', step })])
  assert.is(last().lesson!.step, step + 1)
  await command({ type: 'act', action: { do: 'kill', node: 2 } })
  assert.is(last().lesson, undefined)
})

test('Back returns to the cluster of the step before, also while the lesson works', async () => {
  const { command, read, idle, watch, last } = await opened({ kind: 'lesson', lesson: 1 })
  const moment = () =>
    read(({ script }) => [script(), last().state, last().lesson, last().view!.logs])
  async function goOn(step: number): Promise<void> {
    await command({ type: 'continue', step })
    while (last().state !== 'paused') await watch(1)
  }
  await goOn(0)
  const atPreVote = await moment()
  await goOn(1)
  await command({ type: 'back' }).then(idle)
  assert.equal(await moment(), atPreVote)

  await command({ type: 'continue', step: 1 })
  await watch(3)
  await command({ type: 'back' }).then(idle)
  assert.equal(await moment(), atPreVote)
})

test('a damaged link is explained, and the next opening works', async () => {
  const { command, idle, last } = await opened({ kind: 'link', link: '7_9.explode' })
  assert.equal([last().state, last().notice?.isBad], ['over', true])
  await command({ type: 'play' })
  assert.match(last().notice!.text, 'This link is damaged')
  await command({ type: 'open', opening: { kind: 'free', seed: 1 } }).then(idle)
  assert.equal([last().state, last().notice], ['playing', undefined])
})

test.run()
