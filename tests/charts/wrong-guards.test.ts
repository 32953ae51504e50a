/**
 * A wrong guard must change what clients see. Otherwise the host decides beside its chart. Each scenario
 * is played twice: with the real chart, and with one guard that always gives the same response.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { AnyStateMachine } from 'xstate'
import { plainMechanism } from '../../actors/security/plain.ts'
import { connection } from '../../machines/connection.ts'
import { consumerGroup } from '../../machines/consumer-group.ts'
import { consumerMember } from '../../machines/consumer-member.ts'
import { shareGroup } from '../../machines/share-group.ts'
import { streamsGroup } from '../../machines/streams-group.ts'
import { FindCoordinator } from '../../transport/messages/10-find-coordinator.ts'
import { reconciled, twoMembers } from '../support/groups/consumers.ts'
import { serve } from '../unit/actors/connection/support.ts'
import { shareGroupStage } from '../unit/actors/coordinators/group/share-support.ts'
import { streamsCoordinator } from '../unit/actors/coordinators/group/streams/support.ts'
import { decides, withBug } from './broken.ts'

type Case = {
  guard: string
  answer: boolean
  play(): Promise<unknown>
  /** The result for the client with the real guard, and with the wrong one. */
  sees: [unknown, unknown]
}

function check(chart: AnyStateMachine, cases: Record<string, Case>): void {
  for (const [name, { guard, answer, play, sees }] of Object.entries(cases)) {
    test(`${chart.id}: if ${guard} is always ${answer}, ${name}`, async () => {
      const bug = decides({ [guard]: () => answer })
      assert.equal([await play(), await withBug(chart, bug, play)], sees)
    })
  }
}

async function askWithoutLogin() {
  const mechanisms = new Map([['PLAIN', { begin: plainMechanism(() => 'secret') }]])
  const sasl = { mechanisms, frameBytesMax: () => 1_000, failureDelayMs: () => 0 }
  const served = await serve({}, { sasl })
  try {
    const client = await served.client()
    client.ask(FindCoordinator, 3, 1, { key: 'group', keyType: 0, coordinatorKeys: [] })
    return (await client.next()) === 'closed' ? 'closed' : 'answered'
  } finally {
    await served.close()
  }
}

check(connection, {
  'a client is served without a login': {
    guard: 'requiresAuthentication',
    answer: false,
    play: askWithoutLogin,
    sees: ['closed', 'answered'],
  },
})

check(consumerGroup, {
  'a group is stable during a rebalance': {
    guard: 'isMemberBehind',
    answer: false,
    play: async () => (await twoMembers()).on.listed(),
    sees: ['consumer Reconciling', 'consumer Stable'],
  },
  'a rebalance never ends': {
    guard: 'isMemberBehind',
    answer: true,
    async play() {
      const { on, a, b } = await twoMembers()
      await reconciled(a, b)
      return on.listed()
    },
    sees: ['consumer Stable', 'consumer Reconciling'],
  },
  'a new coordinator forgets to compute a target': {
    guard: 'isTargetOutdated',
    answer: false,
    async play() {
      const { on, a, b } = await twoMembers()
      await reconciled(a, b)
      await b.leave()
      await on.failOver()
      const before = a.partitions().length
      await reconciled(a)
      return a.partitions().length > before ? 'takes over' : 'leaves partitions unread'
    },
    sees: ['takes over', 'leaves partitions unread'],
  },
})

check(consumerMember, {
  'a partition moves before its owner has given it up': {
    guard: 'holdsSurplus',
    answer: false,
    async play() {
      const { a, b } = await twoMembers()
      await a.beat()
      await b.beat()
      return b.partitions().length > 0
    },
    sees: [false, true],
  },
})

/** @param partitions of the source topic; 0: it is missing */
async function streamsStateWith(partitions: number, memberIds: string[]) {
  const on = await streamsCoordinator()
  await on.setTopic('audit', partitions)
  for (const memberId of memberIds) await on.member(memberId).beat()
  return (await on.describe()).groupState
}

check(streamsGroup, {
  'a group without its topic is stable': {
    guard: 'isTopologyReady',
    answer: true,
    play: () => streamsStateWith(0, ['a']),
    sees: ['NotReady', 'Stable'],
  },
  'a group is stable during a rebalance': {
    guard: 'isMemberBehind',
    answer: false,
    play: () => streamsStateWith(2, ['a', 'b']),
    sees: ['Reconciling', 'Stable'],
  },
})

check(shareGroup, {
  'a new coordinator reports a group with members as empty': {
    guard: 'hadMembers',
    answer: false,
    async play() {
      const stage = await shareGroupStage()
      await stage.join('a', ['missing'])
      await stage.failOver()
      return (await stage.describe()).groupState
    },
    sees: ['Stable', 'Empty'],
  },
})

test.run()
