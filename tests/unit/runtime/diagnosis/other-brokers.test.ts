/** A diagnosis asks all brokers, and some of them are late or silent. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { brokersToQuery } from '../../../../runtime/diagnosis/brokers.ts'
import { diagnose } from '../../../../runtime/diagnosis/diagnose.ts'
import { gatherFacts } from '../../../../runtime/diagnosis/gather.ts'
import { createQueue } from '../../../../runtime/diagnosis/queue.ts'
import type { CoordinatorReport, GroupFacts } from '../../../../runtime/observe/model/groups.ts'
import { UserError } from '../../../../util/user-error.ts'
import { failureOf, rejects } from '../../../support/rejects.ts'

const user = { principal: 'User:ANONYMOUS', clientAddress: '' }
const place = { topic: 'orders', partition: 0 }

/** Broker 2 leads its only partition. */
const group: GroupFacts = {
  ...{ kind: 'classic', state: 'Empty', epoch: 1, isSubscribed: true, isCut: false, members: [] },
  ...{ missingTopics: [], committedAgoMs: 0, offsetsSum: 1, pending: [] },
  ...{ topologyProblem: null, topologyTopics: [] },
  partitions: [{ ...place, committed: 1, committedAgoMs: 0, leader: 2, replicas: [2], owners: [] }],
}

async function diagnosis(leader: number) {
  const askedOfSecond: string[] = []
  function responseOf(node: number, name: string): object {
    if (node === 2) askedOfSecond.push(name)
    if (node === 2) throw new UserError('node 2 does not answer')
    if (name === 'obstacles') return { denials: [], throttles: [], faults: [] }
    if (name === 'groupReading') return { partitions: [], fetches: [], nowMs: 7, notedMs: 0 }
    return {
      ...{ nowMs: 7, address: 'first:9092', events: [] },
      offset: node,
      coordinator: { partition: 0, leader, replicas: [leader] },
      isServing: node === leader,
      shortage: null,
      group: node === leader ? group : null,
    } satisfies CoordinatorReport
  }
  const all = [1, 2].map((id) => ({ id, condition: 'running' as const }))
  const brokers = brokersToQuery(all, async (node, name) => responseOf(node, name) as never)
  const facts = await gatherFacts(brokers, 'billing', user)
  return { ...diagnose(facts), facts, askedOfSecond }
}

test('nothing is guessed about a group whose coordinator is silent', () =>
  rejects(diagnosis(2), /cannot ask broker 2 about the group/))

test('the partitions of a leader that is silent count as not examined', async () => {
  const { isPartial, omissions, facts, askedOfSecond } = await diagnosis(1)
  assert.ok(isPartial)
  assert.match(`${omissions}`, 'were not examined')
  assert.equal([facts.nowMs, facts.bootstrapServer], [7, 'first:9092'])
  assert.equal(askedOfSecond, ['group'])
})

/** A member joined at 1,000 ms, and its coordinator answers at 2,000 ms. */
async function notesOfLeader(reading: { notedMs: number; nowMs: number }) {
  const member = { clientId: 'billing', host: '/10.0.0.7', memberId: 'first' }
  const responses: Record<string, object> = {
    group: {
      ...{ nowMs: 2_000, coordinator: { partition: 0, leader: 2, replicas: [2] } },
      group: { ...group, members: [{ ...member, topics: ['orders'], owes: null }] },
      events: [{ ...member, what: 'joined', agoMs: 1_000 }],
    },
    groupReading: { partitions: [], fetches: [], ...reading },
    obstacles: { denials: [], throttles: [], faults: [] },
  }
  const brokers = brokersToQuery(
    [{ id: 2, condition: 'running' }],
    async (_, name) => responses[name] as never,
  )
  const { notes } = await gatherFacts(brokers, 'billing', user)
  return [notes?.forMs, notes?.isComplete]
}

test('a leader that answers late is not taken to have seen all fetches of a member', async () => {
  assert.equal(await notesOfLeader({ nowMs: 2_500, notedMs: 1_499 }), [999, false])
  assert.equal(await notesOfLeader({ nowMs: 2_500, notedMs: 1_500 }), [1_000, true])
})

test('the notes of a leader count although its clock is wrong', async () => {
  assert.equal(await notesOfLeader({ nowMs: 3_600_000, notedMs: 30_000 }), [20_000, true])
  assert.equal(await notesOfLeader({ nowMs: 0, notedMs: 999 }), [999, false])
})

test('a few diagnoses run at once, further ones wait, and the rest is rejected', async () => {
  const queue = createQueue()
  let [running, most] = [0, 0]
  async function work(): Promise<never> {
    most = Math.max(most, ++running)
    await Promise.resolve()
    running--
    throw new Error('done')
  }
  const ends = await Promise.all(Array.from({ length: 300 }, () => failureOf(queue(work))))
  assert.equal([most, ends.filter((end) => end === 'done').length], [4, 204])
  assert.match(`${ends.at(-1)}`, 'too many diagnoses wait')
  assert.is(await failureOf(queue(work)), 'done')
})

test.run()
