/**
 * Walks the transaction chart at a transaction coordinator: with a new id, and with ids that another
 * coordinator left in the log.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { AnyMachineSnapshot } from 'xstate'
import {
  type Sender,
  storedStates,
  type TransactionEvent,
  transaction,
  verdictOn,
} from '../../machines/transaction.ts'
import type { TransactionState } from '../../machines/transaction-rules.ts'
import { id } from '../unit/actors/coordinators/transaction/support.ts'
import { listenToGuards, pureChart } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { expiryMs, type TransactionWorld, world } from './transaction-world.ts'
import { type Adapter, type Seen, walk } from './walk.ts'

const states: TransactionState[] = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
]

function eventsIn(snapshot: AnyMachineSnapshot): TransactionEvent['type'][] {
  if (snapshot.hasTag('storing')) return ['stored', 'unloaded']
  if (snapshot.hasTag('Ongoing')) return ['extended', 'committing', 'aborting', 'unloaded']
  const isDecided = snapshot.hasTag('PrepareCommit') || snapshot.hasTag('PrepareAbort')
  // An id whose transaction is over has no actor that could be unloaded.
  return isDecided
    ? ['marked', 'completed', 'unloaded']
    : ['initialised', 'extended', 'aborting', 'expired']
}

async function cause(on: TransactionWorld, { type }: TransactionEvent): Promise<void> {
  const { log, asked, clock } = on.on
  switch (type) {
    case 'initialised':
      return on.initialise()
    case 'extended':
      return on.extend()
    case 'committing':
    case 'aborting':
      return on.end(type === 'committing')
    case 'stored':
      return log.commit()
    case 'marked':
      // The partitions have the marker, but the coordinator cannot store that now.
      log.refusal = 'NOT_ENOUGH_REPLICAS'
      for (const each of asked) each.answer('NONE')
      return
    case 'completed':
      log.refusal = null
      for (const each of asked) each.answer('NONE')
      return clock.advance(100)
    case 'expired':
      return clock.advance(expiryMs)
    default:
      return on.lose()
  }
}

const adapterOf = (state: TransactionState): Adapter<TransactionWorld> => ({
  name: `an id that is ${state}`,
  machine: transaction,
  input: { transactionalId: id, state },
  isMadeAnew: true,
  open: () => world(state),
  differs: () => null,
  events: (snapshot) => eventsIn(snapshot).map((type) => ({ type })),
  cause: (on, event) => cause(on, event),
  isSame: (planned: TransactionEvent, heard) => planned.type === heard.type,
  effect(on, { type }): Seen {
    const { last } = on
    switch (type) {
      case 'respond':
      case 'rejectAll': {
        if (!on.isAsked) return {}
        on.isAsked = false
        return { later: { client: `answer ${type === 'respond' ? 'NONE' : 'NOT_COORDINATOR'}` } }
      }
      case 'sendMarkers': {
        const outcome = last.transaction.state === 'PrepareCommit' ? 'commit' : 'abort'
        return last.partitions === 0 ? {} : { later: { markers: `markers ${outcome}` } }
      }
      case 'storeCompletion': {
        const outcome = last.transaction.state === 'PrepareCommit' ? 'Commit' : 'Abort'
        return on.on.log.refusal === null ? { now: [`store Complete${outcome}`] } : {}
      }
      default:
        return {}
    }
  },
  holds({ last }, snapshot) {
    if (snapshot.status === 'active') assert.ok(snapshot.hasTag(last.transaction.state))
  },
})

listenToGuards(transaction)
const coverage = coverageOf('transaction', transaction)

for (const state of states) {
  test(`an id that is ${state}: the coordinator takes every planned path of the chart`, () =>
    walk(transaction, adapterOf(state), coverage))
}

const senders: Sender[] = ['current', 'retrying', 'early', 'stale', 'unknown']
const requests = (['initialised', 'extended', 'committing', 'aborting'] as const).flatMap((type) =>
  senders.flatMap((sender) => [
    { type, sender },
    { type, sender, keepsEpoch: true },
    { type, sender, isAtLastEpoch: true },
  ]),
)

// No actor gets a request that is rejected. `rules.test.ts` compares the verdicts with Kafka's responses.
test('the verdict on a request is what the chart does with it', () => {
  for (const state of states) {
    const pure = pureChart(transaction, { transactionalId: id, state })
    const before = pure.initial().snapshot
    assert.equal(before.value, storedStates[state])
    for (const request of requests) {
      const { snapshot, effects, taken, answered } = pure.next(before, request)
      const done = snapshot.hasTag('storing') ? { state: [...snapshot.tags][0] } : effects[0]?.type
      assert.equal(verdictOn(state, request), done, `${state} ${JSON.stringify(request)}`)
      coverage.took(taken)
      answered.forEach(coverage.answered)
    }
  }
})

test('every step of the chart is covered', () => coverage.report())

test.run()
