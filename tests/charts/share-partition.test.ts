/** Walks the share partition chart at a leader whose share coordinator answers when the walk says so. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { AnyMachineSnapshot } from 'xstate'
import { type SharePartitionEvent, sharePartition } from '../../machines/share-partition.ts'
import { leader } from '../unit/actors/share-partition/leader.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, type Seen, walk } from './walk.ts'

async function open() {
  const lines: string[] = []
  const on = leader({}, ({ write }) => lines.push(write ? `write ${write.startOffset}` : 'read'))
  const sessions: ReturnType<typeof on.open>[] = []
  const join = async () => {
    sessions.push(on.open(`member ${sessions.length}`))
    await on.fetch(sessions.at(-1)!, { maxRecords: 0 })
  }
  on.append(7)
  await join()
  return {
    on,
    sessions,
    join,
    take: () => lines.splice(0),
    settle: on.clock.settled,
    tick: on.clock.step,
    halted: () => on.failures[0],
    close() {},
  }
}

function eventsIn(snapshot: AnyMachineSnapshot): SharePartitionEvent[] {
  const always: SharePartitionEvent[] = [{ type: 'sessionJoined' }, { type: 'superseded' }]
  if (snapshot.matches('active')) return [...always, { type: 'idle' }]
  const responses: SharePartitionEvent[] = snapshot.matches({ initializing: 'resetting' })
    ? [{ type: 'startOffsetStored' }]
    : [
        { type: 'stateRead', stateEpoch: 1, hasStartOffset: true },
        { type: 'stateRead', stateEpoch: 1, hasStartOffset: false },
        { type: 'stateRead', stateEpoch: 2, hasStartOffset: true },
      ]
  const failures = [false, true].map(
    (isOutdated) => ({ type: 'coordinatorFailed', isOutdated }) as const,
  )
  return [...always, ...responses, ...failures]
}

const seen: Record<string, Seen> = {
  readState: { now: ['read'] },
  storeStartOffset: { now: ['write 7'] },
}

const adapter: Adapter<Awaited<ReturnType<typeof open>>> = {
  name: 'a share partition',
  machine: sharePartition,
  input: undefined,
  open,
  differs: (context) => context,
  events: eventsIn,
  cause({ on, sessions, join }, event: SharePartitionEvent) {
    const respond = (stateEpoch: number, startOffset: number) =>
      on.asked.shift()!.answer({ stateEpoch, startOffset, stateBatches: [] })
    switch (event.type) {
      case 'stateRead':
        return respond(event.stateEpoch, event.hasStartOffset ? 3 : -1)
      case 'startOffsetStored':
        return respond(1, 7)
      case 'coordinatorFailed':
        return on.asked
          .shift()!
          .fail(event.isOutdated ? 'FENCED_STATE_EPOCH' : 'COORDINATOR_NOT_AVAILABLE')
      case 'sessionJoined':
        return join()
      case 'superseded':
        return on.raiseEpoch(2)
      default:
        return sessions.forEach(on.close)
    }
  },
  effect: (_, { type }) => seen[type] ?? {},
  holds({ on }, { status }) {
    assert.is(on.replica.sharePartitions?.length, status === 'active' ? 1 : 0)
  },
}

listenToGuards(sharePartition)
const coverage = coverageOf('share partition', sharePartition)

test('the leader takes every planned path of the chart', () =>
  walk(sharePartition, adapter, coverage))

test('every step of the chart is covered', () => coverage.report())

test.run()
