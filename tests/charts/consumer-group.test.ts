/** Walks the chart of a consumer group. Its state must be the one that Kafka derives from the epochs. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type ConsumerGroup, isReconciled } from '../../actors/coordinators/group/consumer/group.ts'
import { epochRecord } from '../../actors/coordinators/group/consumer/records.ts'
import { existingGroup } from '../../actors/coordinators/group/shard/namespace.ts'
import { changeNow } from '../../actors/coordinators/group/shard/transact.ts'
import { consumerGroup } from '../../machines/consumer-group.ts'
import { consumerWorld } from '../support/groups/consumers.ts'
import { walkConsumers } from './consumer-walk.ts'
import { changeDuringComputation, coverActors } from './random-walk.ts'

function stateInKafka(group: ConsumerGroup): string {
  const members = [...group.members.values()]
  if (members.length === 0) return 'Empty'
  if (group.groupEpoch > group.assignmentEpoch) return 'Assigning'
  return members.every((member) => isReconciled(group, member)) ? 'Stable' : 'Reconciling'
}

const coverage = coverActors('consumer-group', consumerGroup)

walkConsumers(coverage, (group) => assert.is(group.state, stateInKafka(group)))

test('a group that changes during a computation needs another target', () =>
  changeDuringComputation('consumer'))

test('an empty group with an outdated target gets a new epoch with its first member', async () => {
  const on = await consumerWorld()
  const member = on.member('a', { subscribedTopicNames: [] })
  await member.join()
  await member.leave()
  const shard = on.broker.groups.shardFor('g')
  const group = existingGroup<ConsumerGroup>(shard, 'g', 'consumer')
  changeNow(shard, 'g', (c) => c.write(epochRecord({ ...group, groupEpoch: 7 })))
  await on.failOver()
  await member.join()
  const { groupState, groupEpoch } = await on.describe()
  assert.equal([groupState, groupEpoch], ['Assigning', 8])
})

test('every step of the chart is covered', () => coverage.report())

test.run()
