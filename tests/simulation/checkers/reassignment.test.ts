/** P19 lets a reassignment add a leader to the ISR only where P18 checks that leader. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { CommittedBatch } from '../../../actors/metadata/committed.ts'
import { checkReassignments } from './reassignment.ts'

/** A reassignment of a partition without a leader adds broker 2, and elects it. */
const electing = (before: number[], isr: number[]) => () => {
  const of = { topicId: 'id', partitionId: 0, removingReplicas: [] }
  const records = [
    { ...of, type: 'PartitionRecord', leader: -1, replicas: [1], isr: before, addingReplicas: [] },
    { ...of, type: 'PartitionChangeRecord', leader: 2, replicas: [1, 2], isr, addingReplicas: [2] },
  ]
  checkReassignments(() => 1).committed({ records } as unknown as CommittedBatch)
}

test('a leader from outside the ISR becomes its only member', () => {
  assert.not.throws(electing([], [2]))
  assert.not.throws(electing([1], [2]))
  assert.throws(electing([1], [1, 2]), /adds no member/)
})

test.run()
