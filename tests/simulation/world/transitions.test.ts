/** A cluster reports the transitions of every chart that its nodes host. */
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { drawScript } from '../draw/draw.ts'
import { migrationScript } from '../migration/stage.ts'
import { scenario as logMove } from '../scenarios/log-move-cancelled-late.ts'
import { scenario as slowDial } from '../scenarios/nats-slow-dial.ts'
import { scenario as shortLog } from '../scenarios/short-log-is-still-the-best.ts'
import { play } from '../simulate.ts'
import { playOnHarness } from './harness.ts'
import type { TraceEvent } from './trace.ts'

const machines = new URL('../../../machines/', import.meta.url)

const chartIds = (): string[] =>
  readdirSync(machines, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => readFileSync(new URL(name, machines), 'utf8'))
    .flatMap((text) => /createMachine\(\{.*?\bid: '(.+?)'/s.exec(text)?.[1] ?? [])
    // The test kit and the playground host these two, and a simulation has neither.
    .filter((id) => !['lesson', 'player', 'search'].includes(id))
    // Nodes always have listeners, so reports would slow down each waiting fetch and each busy turn.
    .filter((id) => !['fetchWait', 'writeRest'].includes(id))

test('every chart reports its changes of state, and names what it decides about', async () => {
  const workload = ['groups', 'consumers', 'streams', 'shares', 'transactions', 'schemas'] as const
  const entities = new Map<unknown, string>()
  function note({ what, chart, entity, from, to }: TraceEvent) {
    if (what !== 'chart' || from === null || JSON.stringify(from) === JSON.stringify(to)) return
    entities.set(chart, Object.keys(entity ?? {}).join(' '))
  }
  const script = drawScript({ seed: 7, faultyMs: 4_000, workload })
  script.actions.push({ at: 3_999, do: 'kill', node: 'leader of first-0', forMs: 100 })
  await play(script, note)
  await playOnHarness(logMove, note)
  await playOnHarness(slowDial, note)
  await playOnHarness(shortLog, note)
  await play(migrationScript(7), note)
  assert.equal([...entities.keys()].sort(), chartIds().sort())
  assert.is(entities.get('replica'), 'topic partition')
  assert.is(entities.get('consumerMember'), 'groupId memberId')
  assert.is(entities.get('transaction'), 'transactionalId')
  assert.is(entities.get('connection'), 'connectionId')
})

test.run()
