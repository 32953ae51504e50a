/** Walks the chart of a node's connection to NATS at its host. The test plays the name server and three NATS servers. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { hostNatsConnection } from '../../actors/nats/connection.ts'
import { type NatsConnectionEvent, natsConnection } from '../../machines/nats-connection.ts'
import { parseAddresses } from '../../transport/links/nats/address.ts'
import { DialError } from '../../transport/links/nats/dial-errors.ts'
import type { ConnectionLoss, Dialer, SocketOptions } from '../../transport/links/nats/dialer.ts'
import { fakeClock } from '../support/clock.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, type Seen, walk } from './walk.ts'

type Socket = SocketOptions & { host: string; state: 'dialing' | 'open' | 'closed' }

const names = ['control', 'bulk']
const input = { redialMs: 45 }

function scriptedDialer(lines: string[]) {
  const sockets: Socket[] = []
  const latest = { host: '', found() {}, fail(_: DialError) {} }
  const dialer: Dialer = {
    servers: parseAddresses(['own', 'second', 'third']),
    lookUp: ({ host }) =>
      new Promise((found, fail) => {
        lines.push('look up')
        Object.assign(latest, { host, found, fail })
      }),
    dial({ host }, options) {
      const socket: Socket = { ...options, host, state: 'dialing' }
      sockets.push(socket)
      lines.push(`dial ${options.name}`)
      latest.fail = options.onFailed
      return {
        subscribe() {},
        publish: () => true,
        flush: async () => socket.state === 'open',
        maxPayload: () => (host === 'own' ? 1024 : 512),
        reported: () => [],
        async close() {
          socket.state = 'closed'
        },
      }
    },
  }
  return { dialer, sockets, latest }
}

async function open() {
  const clock = fakeClock()
  const lines: string[] = []
  const logged: string[] = []
  const changes: boolean[] = []
  const onChange = (isUp: boolean) => void changes.push(isUp)
  const { dialer, sockets, latest } = scriptedDialer(lines)
  let halted: unknown
  const host = hostNatsConnection({
    ...input,
    clock,
    dialer,
    servers: dialer.servers,
    halt(why) {
      halted = why
    },
    onEvent: (_, what) => logged.push(what),
  })
  const lanes = names.map((name) =>
    host.connect({ clock, name, onChange, onRejected() {}, onTrouble() {} }),
  )
  lanes[0]!.connect().catch(() => lines.push('the start fails'))
  const inUse = (lane: string) =>
    sockets.findLast(({ name, state }) => name === lane && state === 'open')
  return {
    ...{ host, lanes, latest, logged, changes, inUse },
    /** The lanes that are neither at the server that is being tried, nor on their way there. */
    lacking: () =>
      names
        .filter((lane, at) => !(lanes[at]!.isUp() && inUse(lane)?.host === latest.host))
        .filter((lane) => !sockets.some(({ name, state }) => name === lane && state === 'dialing')),
    accept() {
      for (const socket of sockets.filter(({ state }) => state === 'dialing')) {
        socket.state = 'open'
        socket.onOpen()
      }
    },
    lose: (kind: ConnectionLoss['kind']) =>
      inUse(lanes[1]!.isUp() ? 'bulk' : 'control')?.onLost({ kind, why: kind }),
    take: () => lines.splice(0),
    settle: () => clock.advance(0),
    tick: () => clock.step(),
    halted: () => halted,
    close: () => lanes[0]!.close(),
  }
}

type World = Awaited<ReturnType<typeof open>>

const failed = (hasNext: boolean, isRejected = false, isSlow = false) =>
  ({ type: 'failed', hasNext, isRejected: isRejected, isSlow }) as const
const failures = [failed(true), failed(false), failed(false, true), failed(false, true, true)]
const accepted = [true, false].map((isOwn) => ({ type: 'accepted', isOwn }) as const)
const found = { type: 'found' } as const

const offered: Record<string, NatsConnectionEvent[]> = {
  lookingUp: [found, ...failures],
  connecting: [...accepted, failed(true)],
  returning: [found, accepted[0]!, failed(false)],
  moving: [found, ...accepted, failed(true), failed(false)],
}

const isTrying = ({ host }: World) => host.status().state in offered

async function fail(world: World, kind: DialError['kind']): Promise<void> {
  world.latest.fail(new DialError(kind, kind))
  await world.settle()
}

/** Lets the other servers fail, until the wanted one is tried. */
async function acceptAt(world: World, isOwn: boolean): Promise<void> {
  while (isTrying(world) && (world.latest.host === 'own') !== isOwn) await fail(world, 'unreached')
  world.latest.found()
  await world.settle()
  world.accept()
  await world.settle()
}

const effects: Record<string, Seen> = {
  lookUpNext: { now: ['look up'] },
  failStart: { later: { start: 'the start fails' } },
}

const adapter: Adapter<World> = {
  name: 'a node with two lanes',
  machine: natsConnection,
  input,
  open,
  differs: ({ last, rejections }) => [last, rejections > 0],
  events: ({ value, context }) => [
    ...(offered[value.disconnected ?? value.connected] ?? []),
    ...(context.last === 'none' ? [] : [{ type: 'lameDuck' }, { type: 'lost' }]),
    { type: 'ownServerBack' },
    { type: 'routeBroken', server: context.last === 'own' ? 1 : 0 },
  ],
  async cause(world, event: NatsConnectionEvent) {
    if (event.type === 'found') return world.latest.found()
    if (event.type === 'accepted') return acceptAt(world, event.isOwn)
    if (event.type === 'lost') return world.lose('closed')
    if (event.type === 'lameDuck') return world.inUse('control')?.onLameDuck()
    if (event.type === 'ownServerBack') return world.host.choice.goHome()
    if (event.type === 'routeBroken') return world.host.choice.goTo(event.server)
    if (event.hasNext || event.isSlow) await fail(world, event.isSlow ? 'slow' : 'unreached')
    while (!event.hasNext && isTrying(world))
      await fail(world, event.isRejected ? 'refused' : 'unreached')
  },
  effect: (world, { type }) =>
    type === 'dial'
      ? { now: world.lacking().map((name) => `dial ${name}`) }
      : (effects[type] ?? {}),
  holds({ lanes, host, inUse }, { value }) {
    const areUp = lanes.every((lane) => lane.isUp())
    assert.is(areUp, value.connected !== undefined)
    if (areUp) assert.is(inUse('control')?.host, inUse('bulk')?.host)
    if (value.connected === 'atOwnServer') assert.is(host.choice.current(), 0)
  },
}

listenToGuards(natsConnection)

test('a node takes every planned path of its chart', async () => {
  const coverage = coverageOf('nats-connection', natsConnection)
  await walk(natsConnection, adapter, coverage)
  coverage.report()
})

test('if the server closes only one lane, the log names a slow consumer, and votes still pass', async () => {
  const world = await open()
  await acceptAt(world, true)
  world.lose('closed')
  await world.settle()
  assert.is(world.logged[0], 'lost the connection to NATS at nats://own:4222: closed')
  assert.match(world.logged[1]!, 'slow consumer')
  assert.match(world.logged[1]!, 'this node or the server was paused')
  assert.ok(world.lanes[0]!.isUp())
  assert.equal(world.host.status(), { state: 'lookingUp', losses: 1 })
})

test('if the server is silent on one lane, the node leaves it with both', async () => {
  const world = await open()
  await acceptAt(world, true)
  world.lose('silent')
  await world.settle()
  assert.equal(world.logged, ['lost the connection to NATS at nats://own:4222: silent'])
  assert.not.ok(world.lanes[0]!.isUp())
})

test('a node that starts at another server says why', async () => {
  const world = await open()
  await acceptAt(world, false)
  assert.equal(world.logged, [
    "cannot reach this node's own NATS server nats://own:4222 (unreached); using nats://second:4222",
  ])
})

test('the lanes stay up during a move to a server with a smaller max_payload', async () => {
  const world = await open()
  await acceptAt(world, true)
  world.inUse('control')?.onLameDuck()
  await acceptAt(world, false)
  assert.is(world.lanes[1]!.maxPayload(), 512)
  assert.equal(world.changes, [true, true])
})

test.run()
