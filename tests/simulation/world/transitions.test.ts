/** A cluster reports the transitions of every chart that its nodes host. */
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { drawScript } from '../draw/draw.ts'
import { play } from '../simulate.ts'

const machines = new URL('../../../machines/', import.meta.url)

const chartIds = (): string[] =>
  readdirSync(machines, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => readFileSync(new URL(name, machines), 'utf8'))
    .flatMap((text) => /createMachine\(\{.*?\bid: '(.+?)'/s.exec(text)?.[1] ?? [])
    // The test kit plays lessons, and a simulation has no kit.
    .filter((id) => id !== 'lesson')

test('every chart reports its changes of state, and names what it decides about', async () => {
  const workload = ['groups', 'consumers', 'streams', 'shares', 'transactions'] as const
  const entities = new Map<unknown, string>()
  const script = drawScript({ seed: 7, faultyMs: 4_000, workload })
  script.shape.directories = Array(script.shape.brokers).fill(2)
  for (let count = 0; count < 18; count++) {
    const move = { do: 'moveLog', topic: 'first', partition: 0, directory: count } as const
    script.actions.push({ ...move, at: 200 * count, node: 1 + (count % 3) })
  }
  script.actions.sort((a, b) => a.at - b.at)
  script.actions.push({ at: 3_999, do: 'kill', node: 'leader of first-0', forMs: 100 })
  await play(script, ({ what, chart, entity, from, to }) => {
    if (what !== 'chart' || from === null || JSON.stringify(from) === JSON.stringify(to)) return
    entities.set(chart, Object.keys(entity ?? {}).join(' '))
  })
  assert.equal([...entities.keys()].sort(), chartIds().sort())
  assert.is(entities.get('replica'), 'topic partition')
  assert.is(entities.get('consumerMember'), 'groupId memberId')
  assert.is(entities.get('transaction'), 'transactionalId')
  assert.is(entities.get('connection'), 'connectionId')
})

test.run()
