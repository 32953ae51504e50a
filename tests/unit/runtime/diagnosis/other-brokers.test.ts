/** A diagnosis asks all brokers, and some of them are silent or run an older release. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { asking } from '../../../../runtime/diagnosis/brokers.ts'
import { diagnose } from '../../../../runtime/diagnosis/diagnose.ts'
import { gatherFacts } from '../../../../runtime/diagnosis/gather.ts'
import { createQueue } from '../../../../runtime/diagnosis/queue.ts'
import type { CoordinatorAnswer, GroupFacts } from '../../../../runtime/observe/model/groups.ts'
import { UserError } from '../../../../runtime/system/user-error.ts'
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

async function diagnosis(leader: number, second: 'silent' | 'older') {
  const askedOfSecond: string[] = []
  function answerOf(node: number, name: string): object {
    if (node === 2) askedOfSecond.push(name)
    if (node === 2 && second === 'silent') throw new UserError('node 2 does not answer')
    if (name === 'obstacles') return { denials: [], throttles: [], faults: [] }
    if (name === 'groupReading') return { partitions: [], fetches: [], notedMs: 0 }
    const older: Omit<CoordinatorAnswer, 'nowMs' | 'address' | 'events'> = {
      offset: node,
      coordinator: { partition: 0, leader, replicas: [leader] },
      isServing: node === leader,
      shortage: null,
      group: node === leader ? group : null,
    }
    return node === 2 ? older : { ...older, nowMs: 7, address: 'first:9092', events: [] }
  }
  const all = [1, 2].map((id) => ({ id, condition: 'running' as const }))
  const brokers = asking(all, async (node, name) => answerOf(node, name) as never)
  const facts = await gatherFacts(brokers, 'billing', user)
  return { ...diagnose(facts), facts, askedOfSecond }
}

for (const second of ['silent', 'older'] as const) {
  test(`nothing is guessed about a group whose coordinator is ${second}`, () =>
    rejects(diagnosis(2, second), /cannot ask broker 2 about the group/))

  test(`the partitions of a leader that is ${second} count as not examined`, async () => {
    const { isPartial, omissions, facts, askedOfSecond } = await diagnosis(1, second)
    assert.ok(isPartial)
    assert.match(`${omissions}`, 'were not examined')
    assert.equal([facts.nowMs, facts.bootstrapServer], [7, 'first:9092'])
    assert.equal(askedOfSecond, second === 'silent' ? ['group'] : ['group', 'obstacles'])
  })
}

test('a few diagnoses run at once, further ones wait, and the rest is refused', async () => {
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
