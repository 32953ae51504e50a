/**
 * Walks a chart whose actors live for one decision, and whose events are derived from a whole group. So no
 * paths are planned: the tests of the walk act at a coordinator, and must take every transition.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type AnyStateMachine, createActor } from 'xstate'
import { crowd, type Kind } from '../unit/actors/coordinators/group/crowd.ts'
import { hearGuards, listenToActors, listenToGuards } from './chart.ts'
import { type Coverage, coverageOf } from './coverage.ts'

/** Counts what the actors of this chart do from now on. */
export function coverActors(name: string, chart: AnyStateMachine): Coverage {
  const coverage = coverageOf(name, chart)
  listenToGuards(chart)
  hearGuards(coverage.answered)
  listenToActors(chart, {
    event() {},
    effect() {},
    taken: (_, transitions) => coverage.took(transitions),
    settled: (_, snapshot) => coverage.reached(snapshot),
  })
  test('an unknown event breaks an invariant', () => {
    const actor = createActor(chart.provide({}), { input: {} })
    actor.subscribe({ error() {} })
    actor.start().send({ type: 'unknown' })
    assert.match(String(actor.getSnapshot().error), 'X1')
    coverage.took([`${chart.id} *`])
    coverage.toldInside('*')
  })
  return coverage
}

/** A member joins while the target of a large group is computed. */
export async function changeDuringComputation(kind: Kind): Promise<void> {
  const group = await crowd(kind, { topics: 3, partitions: 3_000 })
  const [a, b, c] = [group.member('a'), group.member('b'), group.member('c')]
  await group.rounds(8, [a])
  await b.beat()
  await c.beat()
  await group.rounds(1, [a])
  assert.is(a.owned().length, 1_500, 'the outdated target is used')
  assert.is(group.state(), 'Assigning')
  await group.rounds(5, [a, b, c])
  assert.is(group.state(), 'Stable')
}
