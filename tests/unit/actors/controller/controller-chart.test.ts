/** The controller chart: each term as active controller begins and ends exactly once. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createActor } from 'xstate'
import { type ControllerEvent, controller } from '../../../../machines/controller.ts'
import { fakeClock } from '../../../support/clock.ts'

const input = {
  nodeId: 1,
  idleIntervalMs: 500,
  balanceIntervalMs: 0,
  uncleanIntervalMs: 300_000,
  tokenIntervalMs: 0,
}
const leads = (leaderId: number, epoch: number): ControllerEvent => ({
  type: 'leaderChanged',
  leaderId,
  epoch,
})

function hosted() {
  const effects: string[] = []
  const note = (name: string) => () => {
    effects.push(name)
  }
  const actor = createActor(
    controller.provide({
      actions: {
        claimLeadership: (_, { epoch }) => effects.push(`claimLeadership ${epoch}`),
        appendActivationRecords: note('appendActivationRecords'),
        trackBrokers: note('trackBrokers'),
        dropBrokers: note('dropBrokers'),
        revert: note('revert'),
      },
    }),
    { input, clock: fakeClock() },
  ).start()
  return { actor, take: () => effects.splice(0) }
}

const begun = (epoch: number) => [
  `claimLeadership ${epoch}`,
  'appendActivationRecords',
  'trackBrokers',
]
const ended = ['dropBrokers', 'revert']

test('a controller begins and ends each term with all effects', () => {
  const { actor, take } = hosted()
  actor.send(leads(1, 1))
  assert.equal(take(), begun(1))
  actor.send(leads(1, 1))
  assert.equal(take(), [], 'a repeated event has no effect')
  actor.send(leads(1, 3))
  assert.equal(take(), [...ended, ...begun(3)], 'a new epoch begins a new term')
  actor.send(leads(2, 4))
  assert.equal(take(), ended)
})

test('an epoch may be known before its leader, and its term begins only once', () => {
  const { actor, take } = hosted()
  actor.send(leads(-1, 5))
  actor.send(leads(1, 4))
  assert.equal(take(), [], 'an event of an old epoch has no effect')
  actor.send(leads(1, 5))
  assert.equal(take(), begun(5))
  actor.send(leads(-1, 5))
  assert.equal(take(), ended)
  actor.send(leads(1, 5))
  assert.equal(take(), [])
  actor.send(leads(1, 6))
  assert.equal(take(), begun(6))
})

test.run()
