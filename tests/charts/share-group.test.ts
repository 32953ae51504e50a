/** Walks the chart of a share group at a group coordinator: with an empty group and a loaded one. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type ShareGroupEvent, shareGroup } from '../../machines/share-group.ts'
import {
  groupId,
  type ShareGroupStage,
  shareGroupStage,
} from '../unit/actors/coordinators/group/share-support.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, type World, walk } from './walk.ts'

type Stage = ShareGroupStage & World

/** This topic does not exist, so it needs no state. */
const noTopic = ['none']

const causes: Record<ShareGroupEvent['type'], (s: Stage) => unknown> = {
  firstJoined: (s) => s.join('a', noTopic),
  lastLeft: (s) => s.leave('a'),
  stateMissing(s) {
    const name = `topic-${s.on.topics.size}`
    s.on.topics.set(name, { id: Buffer.from(name.padEnd(16)).toString('base64url'), partitions: 1 })
    return s.beat('a', { subscribedTopicNames: [name] })
  },
  offsetsChanging: (s) => void s.alter(7),
  finished: (s) => s.finish(),
  stopped(s) {
    s.log.moveTo(0)
    return s.coordinator().hear()
  },
}

const adapterOf = (hadMembers: boolean): Adapter<Stage> => ({
  name: hadMembers ? 'a loaded group with a member' : 'an empty group',
  machine: shareGroup,
  input: { groupId, hadMembers },
  isMadeAnew: true,
  async open() {
    const s = await shareGroupStage()
    await s.join('a', noTopic)
    await (hadMembers ? s.failOver() : s.leave('a'))
    return {
      ...s,
      take: () => s.calls.splice(0),
      settle: () => s.on.clock.advance(0),
      tick: () => s.on.clock.step(),
      halted: () => s.coordinator().failures[0],
      close: () => s.coordinator().groups.abandon(),
    }
  },
  differs: () => null,
  // An empty group has no actor that could be stopped.
  events: ({ value }) =>
    [...shareGroup.states[value]!.ownEvents, ...(value === 'empty' ? [] : ['stopped'])].map(
      (type) => ({ type }),
    ),
  cause: async (s, { type }: ShareGroupEvent) => void (await causes[type](s)),
  effect: (_, { type }) =>
    type === 'initializeState' ? { later: { call: 'initialize 0 at -1' } } : {},
  goesOn: (line, { value }) => value === 'changingOffsets' && line.startsWith('initialize 0 at 7'),
  holds(s, snapshot) {
    const [listed] = s.coordinator().groups.listGroups([], [])
    assert.ok(snapshot.hasTag(listed?.groupState ?? 'Dead'))
  },
})

listenToGuards(shareGroup)
const coverage = coverageOf('shareGroup', shareGroup)

for (const adapter of [false, true].map(adapterOf)) {
  test(`${adapter.name}: the coordinator takes every planned path of the chart`, () =>
    walk(shareGroup, adapter, coverage))
}

test('every step of the chart is covered', () => coverage.report())

test.run()
