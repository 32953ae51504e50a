/**
 * Walks a chart of consumer groups at a coordinator. Their actors live for one decision, and their
 * events are derived from the whole group. So no paths are planned: members act at random, which
 * must take every transition, and each state that the chart reaches is checked against the rows.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type AnyStateMachine, createActor } from 'xstate'
import { findGroup } from '../../actors/coordinators/group/common/namespace.ts'
import type { ConsumerGroup } from '../../actors/coordinators/group/consumer/group.ts'
import { seededRandom } from '../simulation/world/random.ts'
import { consumerWorld } from '../unit/actors/coordinators/group/consumers.ts'
import { enter } from '../unit/actors/coordinators/group/members.ts'
import { hearGuards, listenToActors, listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'

const STEPS = 400

export function walkConsumers(
  name: string,
  chart: AnyStateMachine,
  holds: (group: ConsumerGroup) => void,
): void {
  const coverage = coverageOf(name, chart)
  listenToGuards(chart)
  hearGuards(coverage.answered)
  listenToActors(chart, {
    event() {},
    effect() {},
    taken: (_, transitions) => coverage.took(transitions),
    settled: (_, snapshot) => coverage.reached(snapshot),
  })

  test('members join, change their subscriptions and leave, until only a classic one remains', async () => {
    const random = seededRandom(1)
    const on = await consumerWorld()
    const members = [
      on.member('a', { subscribedTopicNames: [] }),
      on.member('b', { instanceId: 'i' }),
    ]
    await members[0]!.join()
    for (coverage.paths++; coverage.steps < STEPS; coverage.steps++) {
      const { join, beat, confirm, leave } = random.pick(members)
      const subscribe = () => beat({ subscribedTopicNames: [random.pick(['orders', 'audit'])] })
      await random.pick([
        join,
        beat,
        beat,
        confirm,
        subscribe,
        () => leave(random.pick([-1, -2])),
      ])()
      holds(findGroup<ConsumerGroup>(on.broker.groups.shardFor('g'), 'g', 'consumer')!)
    }
    await members[0]!.join()
    await enter(on.broker)
    for (const member of members) await member.leave()
    assert.is(on.listed(), 'classic PreparingRebalance')
  })

  test('an unknown event breaks an invariant', () => {
    const actor = createActor(chart.provide({}), { input: {} })
    actor.subscribe({ error() {} })
    actor.start().send({ type: 'unknown' })
    assert.match(String(actor.getSnapshot().error), 'X1')
    coverage.took([`${chart.id} *`])
    coverage.toldInside('*')
  })

  test('every step of the chart is covered', () => coverage.report())
  test.run()
}
