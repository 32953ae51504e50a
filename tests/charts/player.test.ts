/** Walks the chart of the playground's player at its host. */
import { test } from 'uvu'
import { player } from '../../machines/player.ts'
import { hostPlayer } from '../../playground/host.ts'
import { fakeClock } from '../support/clock.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, walk } from './walk.ts'

const always = ['open', 'failed', 'play', 'pause', 'step'] as const
const moving = [...always, 'stopReached', 'limitReached'] as const
const offered = { starting: [...always, 'started'], paused: always, over: always, moving } as const
type Offered = typeof offered

async function open() {
  const clock = fakeClock()
  const lines: string[] = []
  let halted: unknown
  const halt = (why: unknown): void => {
    halted = why
  }
  const noting = (line: string) => () => void lines.push(line)
  const work = {
    startRun: noting('startRun'),
    startTime: noting('startTime'),
    stopTime: noting('stopTime'),
  }
  const actor = hostPlayer({ clock, halt }, work).start()
  return {
    actor,
    take: () => lines.splice(0),
    settle: () => clock.advance(0),
    tick: () => clock.step(),
    halted: () => halted,
    close: () => void actor.stop(),
  }
}

const adapter: Adapter<Awaited<ReturnType<typeof open>>> = {
  name: 'the player',
  machine: player,
  input: undefined,
  open,
  differs: () => null,
  events: ({ value }) =>
    offered[(value.moving ? 'moving' : value) as keyof Offered].map((type) => ({ type })),
  cause: ({ actor }, event: { type: Offered[keyof Offered][number] }) => actor.send(event),
  effect: (_, { type }) => (type === 'unexpected' ? {} : { now: [type] }),
}

test('the player takes every planned path of its chart', async () => {
  const coverage = coverageOf('player', player)
  await walk(player, adapter, coverage)
  coverage.report()
})

test.run()
