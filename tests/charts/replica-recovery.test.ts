/** Walks the chart of a replica's recovery at its host. The test plays the steps that ask and copy. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { AnyMachineSnapshot } from 'xstate'
import { LOST_DIRECTORY } from '../../actors/metadata/directory-ids.ts'
import { createRecoveries } from '../../actors/replica/recovery/recoveries.ts'
import { type RecoveryEvent, replicaRecovery } from '../../machines/replica-recovery.ts'
import { fakeClock } from '../support/clock.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, type Seen, walk } from './walk.ts'

const replicaWith = (leader: number, isr: number[]) =>
  ({
    topic: 'orders',
    topicId: 'id',
    partition: 0,
    directoryId: 'known',
    state: { replicas: [1, 2], leader, isr, elr: [], lastKnownElr: [] },
  }) as never

async function open() {
  const clock = fakeClock()
  const lines: string[] = []
  const halts: unknown[] = []
  const halt = (why: unknown) => halts.push(why)
  let finish = (_: RecoveryEvent) => {}
  const step = (name: string) => () =>
    new Promise<RecoveryEvent>((resolve) => {
      lines.push(name)
      finish = resolve
    })
  const own = { hasHole: true, directoryId: 'real', startOffset: () => 0, endOffset: () => 1 }
  const disk: { failedId?: string } = {}
  const ports = {
    nodeId: 1,
    clock,
    halt,
    isStopped: () => false,
    log: { error: () => lines.push('explain') },
    placement: { isOnline: () => true },
    table: { find() {} },
    store: {
      failedDirectoryOf: () => disk.failedId,
      get: () => own,
      settleHole: (_: object, how: string) => lines.push(`${how} hole`),
    },
    logDirs: { report: (_: object, id: string) => lines.push(`report ${id}`) },
  }
  const recoveries = createRecoveries(ports as never, {
    ask: step('ask'),
    truncate: step('truncate'),
    copy: step('copy'),
    compare: step('compare'),
  })
  const recovery = recoveries.create(replicaWith(-1, [1]))
  return {
    recoveries,
    recovery,
    disk,
    run: () => void recoveries.run(recovery, {} as never).catch(halt),
    finish: (event: RecoveryEvent) => finish(event),
    take: () => lines.splice(0),
    settle: clock.settled,
    tick: clock.step,
    halted: () => halts[0],
    close() {},
  }
}

type World = Awaited<ReturnType<typeof open>>

const others = [true, false].flatMap((haveAllResponded) =>
  [false, true].map((mayLeadUncleanly) => ({
    haveAllResponded: haveAllResponded,
    mayLeadUncleanly,
  })),
)
const withEach = (name: string, values: unknown[], all: object[]) =>
  values.flatMap((value) => all.map((rest) => ({ ...rest, [name]: value })))
const typed = (type: string, all: object[] = [{}]) => withEach('type', [type], all)

const conditions = withEach('condition', ['whole', 'hasHole', 'offline'], [{}])
const outcomes: Record<string, object[]> = {
  inspecting: typed(
    'inspected',
    withEach('role', ['only', 'last', 'uncleanCandidate', 'follower'], conditions),
  ),
  asking: typed('responded', [
    ...withEach('offer', ['none', 'longer', 'fillsHole', 'otherEnd'], others),
    { ...others[0], offer: 'longer', hasRival: true },
  ]),
  truncating: [...typed('truncated'), ...typed('directoryFailed')],
  copying: [...typed('copied', others), ...typed('truncated')],
  comparing: typed('compared', withEach('hasRival', [false, true], others)),
  waitsForReplica: typed('askAgain'),
  waitsForOperator: typed('askAgain'),
}

const eventsIn = ({ value, status }: AnyMachineSnapshot) =>
  status === 'active'
    ? [
        ...(outcomes[value] ?? []),
        ...withEach('type', ['elected', 'anotherElected', 'removed'], [{}]),
      ]
    : []

function cause({ recoveries, recovery, disk, run, finish }: World, event: RecoveryEvent) {
  if (event.type === 'directoryFailed') {
    disk.failedId = 'real'
    return finish({ type: 'truncated' })
  }
  if (event.type === 'elected') return recoveries.update(recovery, replicaWith(1, [1]))
  if (event.type === 'anotherElected') return recoveries.update(recovery, replicaWith(2, [2]))
  if (event.type === 'removed') return recoveries.remove(recovery.assigned)
  if (event.type === 'inspected') recoveries.inspected(recovery, event.condition, event.role)
  else if (event.type === 'askAgain') recoveries.askAgain(recovery)
  else return finish(event)
  run()
}

const seen: Record<string, Seen> = {
  replaceLogWithHole: { now: ['replace hole'] },
  keepHole: { now: ['keep hole'] },
  reportDirectory: { now: ['report real'] },
  explain: { now: ['explain'] },
}

const adapter: Adapter<World> = {
  name: 'the recovery of a replica',
  machine: replicaRecovery,
  input: undefined,
  open,
  differs: (context) => context,
  events: eventsIn as never,
  cause,
  effect: (_, { type }) => seen[type] ?? (type === 'unexpected' ? {} : { later: { step: type } }),
  holds({ recoveries, recovery }, state) {
    if (state.hasTag('waits')) assert.is(recoveries.directoryOf(recovery), LOST_DIRECTORY)
    if (state.matches('mayLead')) assert.is(recoveries.directoryOf(recovery), 'real')
  },
}

listenToGuards(replicaRecovery)
const coverage = coverageOf('replica-recovery', replicaRecovery)

test('the broker takes every planned path of the chart', () =>
  walk(replicaRecovery, adapter, coverage))

test('every step of the chart is covered', () => coverage.report())

test.run()
