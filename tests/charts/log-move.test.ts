/** Walks the chart of a move between log directories, with a future log that does as the walk says. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { AnyMachineSnapshot } from 'xstate'
import { layeredConfig } from '../../actors/config/layered-config.ts'
import type { FutureLog } from '../../actors/ports/partition-log.ts'
import { createLogMoves } from '../../actors/replica/directories/log-moves.ts'
import type { Replica } from '../../actors/replica/state/replica.ts'
import { type LogMoveEvent, logMove } from '../../machines/log-move.ts'
import { fakeClock } from '../support/clock.ts'
import { loggedTo } from '../support/logger.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, type Seen, walk } from './walk.ts'

async function open() {
  const clock = fakeClock()
  const lines: string[] = []
  const halts: unknown[] = []
  const disk = { failure: undefined as Error | undefined, synced() {}, failed(_: object) {} }
  const future: FutureLog = {
    directoryId: 'target',
    sizeBytes: () => 0,
    lag: () => 0,
    failure: () => disk.failure,
    copy: () => 0,
    mirror: () => void lines.push('mirror'),
    sync() {
      lines.push('sync')
      return new Promise((synced) => Object.assign(disk, { synced }))
    },
    replace: () => true,
    drop: () => void lines.push('drop'),
  }
  const replica = {
    topic: 'orders',
    partition: 0,
    log: { directoryId: 'source', sizeBytes: () => 0, endOffset: () => 0, isCold: (_) => false },
  } as Replica
  const moves = createLogMoves({
    nodeId: 1,
    clock,
    config: layeredConfig(new Map()),
    log: loggedTo([]),
    store: {
      directories: () => [],
      createFuture: () => future,
      onDirectoryFailure: (failed: unknown) => Object.assign(disk, { failed }),
    } as never,
    image: () => ({ features: () => new Map([['metadata.version', 30]]) }) as never,
    find: () => replica,
    assignments: { report: (_, id) => lines.push(`assign ${id}`) },
    halt: (why) => halts.push(why),
  })
  moves.moveTo(replica, 'target')
  return {
    moves,
    row: replica,
    disk,
    take: () => lines.splice(0),
    settle: clock.settled,
    tick: clock.step,
    halted: () => halts[0],
    close() {},
  }
}

type World = Awaited<ReturnType<typeof open>>

const progress: Record<string, LogMoveEvent['type'][]> = {
  copying: ['caughtUp'],
  syncing: ['synced'],
  assigning: ['assigned'],
  swapping: ['swapped', 'assigned'],
  reverting: ['assigned'],
}

function eventsIn({ value }: AnyMachineSnapshot): LogMoveEvent[] {
  const types = progress[value]
  return types
    ? [...types, 'cancelled', 'failed', 'removed'].map((type) => ({ type }) as never)
    : []
}

async function cause({ moves, row, disk, tick }: World, { type }: LogMoveEvent) {
  if (type === 'synced') return disk.synced()
  if (type === 'assigned') return moves.assigned(row)
  if (type === 'cancelled') return moves.moveTo(row, 'source')
  if (type === 'removed') return moves.removed(row)
  if (type === 'failed') {
    disk.failure = new Error('EIO')
    disk.failed({ id: 'target' })
  }
  await tick()
}

const seen: Record<string, Seen> = {
  mirror: { now: ['mirror'] },
  sync: { now: ['sync'] },
  assignTarget: { now: ['assign target'] },
  assignSource: { now: ['assign source'] },
  dropFuture: { now: ['drop'] },
}

const adapter: Adapter<World> = {
  name: 'a move between log directories',
  machine: logMove,
  input: undefined,
  open,
  differs: (context) => context,
  events: eventsIn,
  cause,
  effect: (_, { type }) => seen[type] ?? {},
  holds({ moves, row }, { value }) {
    const isInTarget = value === 'assigning' || value === 'swapping'
    assert.is(moves.directoryOf(row, row.log!), isInTarget ? 'target' : 'source')
  },
}

listenToGuards(logMove)
const coverage = coverageOf('log move', logMove, {})

test('the broker takes every planned path of the chart', () => walk(logMove, adapter, coverage))

test('every step of the chart is covered', () => coverage.report())

test.run()
