/** The complete trace of a history, and that listening to it changes nothing. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { drawScript } from '../draw/draw.ts'
import { play } from '../simulate.ts'
import type { TraceEvent } from './trace.ts'
import { lineOf } from './trace-lines.ts'

// Over TCP, no chart of a probe would run.
const script = drawScript({ seed: 7, faultyMs: 4_000, workload: ['groups'], tcp: false })

async function traced(): Promise<{ events: TraceEvent[]; hash: string }> {
  const events: TraceEvent[] = []
  const { hash } = await play(script, (event) => events.push(event))
  return { events, hash }
}

test('a history is the same with and without a listener, and each trace of it is the same', async () => {
  const silent = await play(script)
  const [first, second] = [await traced(), await traced()]
  assert.is(first.hash, silent.hash)
  assert.is(second.hash, silent.hash)
  assert.is(second.events.length, first.events.length)
  const lines = first.events.map((event) => JSON.stringify(event))
  for (const [index, event] of second.events.entries()) {
    if (JSON.stringify(event) !== lines[index]) assert.is(JSON.stringify(event), lines[index])
  }
})

test('a trace has messages, client frames, timers, disk calls and the transitions of every chart', async () => {
  const { events } = await traced()
  const eventsOf = (what: string) => events.filter((event) => event.what === what)
  const some = (what: string, field: string, value: unknown) =>
    assert.ok(
      eventsOf(what).some((event) => event[field] === value),
      `${what} with ${field} ${value}`,
    )
  for (const event of ['sent', 'arrived']) {
    some('message', 'event', event)
    some('client', 'event', event)
  }
  for (const event of ['set', 'fired', 'cleared']) some('timer', 'event', event)
  for (const op of ['write', 'sync', 'datasync', 'datasync done', 'rename']) some('disk', 'op', op)
  assert.equal([events[0]?.what, eventsOf('end').length], ['trace', 1])
  assert.ok(eventsOf('status').length > 4, 'there is a status each second')
  const kinds = new Set(eventsOf('observed').map(({ event }) => (event as { kind: string }).kind))
  assert.ok(kinds.has('message') && kinds.has('request'))
  assert.not.ok(kinds.has('transition'), 'a transition has only the line `chart`')
  const charts = new Set(eventsOf('chart').map(({ chart }) => chart))
  assert.equal([...charts].sort(), [
    'brokerLifecycle',
    'brokerRegistration',
    'connection',
    'controller',
    'coordinatorPartition',
    'election',
    'group',
    'probe',
    'quorum',
    'replica',
    'voterChange',
  ])
  const arrived = new Set(eventsOf('message').map(({ id }) => id))
  const sent = eventsOf('message').filter(({ event }) => event === 'sent')
  assert.is(sent.length, arrived.size, 'each message is sent once')
})

test('each event becomes a line with its time, its node and its content', () => {
  const at = { ms: 12.3456, step: 1 }
  const message = { event: 'lost', id: 4, from: 1, to: 2, api: 'Fetch', bytes: 80, why: 'cut' }
  assert.is(
    lineOf({ ...at, what: 'message', ...message }),
    '      12.346  node 1 → node 2           lost Fetch (cut), 80 bytes, #4',
  )
  const chart = {
    node: 3,
    chart: 'probe',
    entity: { nodeId: 2 },
    on: 'heard',
    from: 'suspected',
    to: 'alive',
  }
  assert.is(
    lineOf({ ...at, what: 'chart', ...chart }),
    '      12.346  node 3                    probe 2: suspected → alive on heard',
  )
  assert.is(
    lineOf({ ...at, what: 'kill', node: 2, life: 1 }),
    '      12.346  node 2                    kill life=1',
  )
})

test.run()
