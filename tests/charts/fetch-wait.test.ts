/**
 * Walks the chart of a waiting fetch at a busy broker. Each step causes events from outside, and plays
 * them on the chart alone. The states must agree, and the client has a response only in a final state.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { plainTransitionTable } from '../../actors/hosting/table.ts'
import { type FetchWaitEvent, fetchWait } from '../../machines/fetch-wait.ts'
import { holdReads } from '../support/cold-log.ts'
import { partitionChange } from '../support/metadata-records.ts'
import { busyLeader, WAIT_MS } from '../unit/actors/replica/busy-leader.ts'
import { logAt, replicaAt, soFar } from '../unit/actors/replica/orders.ts'
import { pureChart } from './chart.ts'
import { coverageOf } from './coverage.ts'

const pure = pureChart(fetchWait, undefined)
const coverage = coverageOf('fetch wait', fetchWait, {
  'fetchWait *': 'a table runs no actions, and throws instead',
})

type Rig = Awaited<ReturnType<typeof busyLeader>>
type Event = FetchWaitEvent['type']

/** The 20 partitions begin with about 1,400 bytes. Only a follower without a session waits for the disk. */
const requests = {
  thin: { hasSession: false },
  tooLittle: { minBytes: 2_000 },
  timeUp: { maxWaitMs: 0, hasSession: false },
}

function begin(rig: Rig, first: keyof typeof requests) {
  const log = logAt(rig, 1)
  /** Only committed records can be cold. */
  function slowDownDisk() {
    rig.commitWithoutFollower()
    return holdReads(log)
  }
  let release = first === 'timeUp' ? slowDownDisk() : undefined
  const response = rig.fetchAll(requests[first])
  const { session } = [...replicaAt(rig, 1).replicaFetches].at(-1)!
  const parked = session.delayed!
  const write = (bytes: number) => () => rig.write(bytes)
  const causes = {
    'a tiny write': write(1),
    'a small write': write(1_000),
    'a large write': write(6_000),
    'its turn': rig.giveTurn,
    'its timeout': () => rig.clock.advance(WAIT_MS),
    'a deletion': rig.deleteFirstRecord,
    'a new epoch': () => rig.apply(partitionChange(rig.topicId, 1, { leader: 1 })),
    'a lost record': () => log.truncateTo(1),
    'a slow disk': () => {
      release = slowDownDisk()
    },
    'the end of its read': () => release?.(),
    'the end of an earlier read': parked.prefetched,
    'a disconnect': rig.disconnect,
  }
  return { answer: response, parked, causes }
}

type Step = [cause: keyof ReturnType<typeof begin>['causes'], ...events: Event[]]

// biome-ignore format: one path in a line
const paths: [first: keyof typeof requests, ...Step[]][] = [
  ['tooLittle', ['a tiny write', 'tooLittle'], ['a large write', 'enough']],
  ['tooLittle', ['a small write', 'thin'], ['a large write'], ['its turn', 'turn', 'enough']],
  ['tooLittle', ['a small write', 'thin'], ['a lost record'], ['the end of an earlier read', 'tooLittle'], ['its turn', 'turn', 'tooLittle']],
  ['tooLittle', ['a deletion', 'partitionChanged', 'enough']],
  ['tooLittle', ['its timeout', 'timeUp', 'enough']],
  ['tooLittle', ['a disconnect', 'givenUp']],
  ['thin', ['a deletion', 'partitionChanged', 'enough'], ['its turn']],
  ['thin', ['the end of an earlier read', 'enough']],
  ['thin', ['a disconnect', 'givenUp'], ['its turn']],
  ['thin', ['a slow disk'], ['a new epoch', 'partitionChanged'], ['its turn', 'turn'], ['a disconnect', 'givenUp']],
  ['thin', ['a slow disk'], ['its turn', 'turn'], ['a new epoch', 'partitionChanged'], ['its timeout', 'timeUp'], ['a disconnect', 'givenUp']],
  ['thin', ['a slow disk'], ['its timeout', 'timeUp'], ['its turn', 'turn'], ['the end of its read', 'enough']],
  ['timeUp', ['its timeout', 'timeUp'], ['a new epoch', 'partitionChanged'], ['the end of its read', 'enough']],
]

for (const [first, ...steps] of paths) {
  test(`a fetch begins with ${first}, and meets ${steps.map(([cause]) => cause).join(', ')}`, async () => {
    await using rig = await busyLeader()
    const { answer, parked, causes } = begin(rig, first)
    let { snapshot } = pure.initial()
    coverage.paths++
    coverage.reached(snapshot)
    async function expect(cause: string, events: Event[]) {
      for (const type of events) {
        const move = pure.next(snapshot, { type })
        snapshot = move.snapshot
        coverage.steps++
        coverage.took(move.taken)
        coverage.reached(snapshot)
      }
      const responses = (await soFar(answer))?.responses
      assert.is(parked.state, snapshot.value, cause)
      assert.is(responses !== undefined, snapshot.status === 'done', cause)
      assert.is(responses?.length === 1, snapshot.value === 'completed', cause)
    }
    await expect('its arrival', [first])
    for (const [cause, ...events] of steps) {
      await causes[cause]()
      await expect(cause, events)
    }
  })
}

test('X1: the table drops no event silently', () => {
  assert.throws(
    () => plainTransitionTable(fetchWait)('gathered', 'thin'),
    /X1: fetchWait expects no thin/,
  )
})

test('every step of the chart is covered', () => coverage.report())

test.run()
