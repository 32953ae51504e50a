/** On a busy broker, a follower's fetch of many partitions waits for more records, unless that would harm the follower. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { partitionChange } from '../../../support/metadata-records.ts'
import { busyLeader } from './busy-leader.ts'
import type { fetchFrom } from './clients.ts'
import { logAt, soFar } from './orders.ts'
import { batchOf } from './rig.ts'

async function outcomeOf(fetching: ReturnType<typeof fetchFrom>) {
  const first = (await soFar(fetching))?.responses[0]?.partitions.find(
    ({ partitionIndex }) => partitionIndex === 0,
  )
  if (first === undefined) return 'waits'
  return first.records?.length ? 'records' : errorName(first.errorCode)
}

test('a fetch with a few records of many partitions waits for its turn', async () => {
  await using rig = await busyLeader()
  const fetching = rig.fetchAll()
  assert.is(await outcomeOf(fetching), 'waits')
  rig.giveTurn()
  assert.is(await outcomeOf(fetching), 'records')
})

test('the fetch of a consumer does not wait', async () => {
  await using rig = await busyLeader({ replicaId: -1 })
  assert.is(await outcomeOf(rig.fetchAll()), 'records')
})

test('a fetch beyond the end of one log gets its error at once', async () => {
  await using rig = await busyLeader()
  assert.is(await outcomeOf(rig.fetchAll({ offset: 9 })), 'OFFSET_OUT_OF_RANGE')
})

for (const [state, minBytes] of [
  ['gathers', 1],
  ['lacks records', 5_000],
] as const) {
  test(`a fetch that ${state} learns of a leader change at once`, async () => {
    await using rig = await busyLeader()
    const fetching = rig.fetchAll({ minBytes })
    assert.is(await outcomeOf(fetching), 'waits')
    rig.apply(partitionChange(rig.topicId, 0, { leader: -1 }))
    assert.is(await outcomeOf(fetching), 'NOT_LEADER_OR_FOLLOWER')
  })

  test(`a fetch that ${state} learns at once that its records were deleted`, async () => {
    await using rig = await busyLeader()
    const fetching = rig.fetchAll({ minBytes })
    assert.is(await outcomeOf(fetching), 'waits')
    await rig.deleteFirstRecord()
    assert.is(await outcomeOf(fetching), 'OFFSET_OUT_OF_RANGE')
  })
}

test('a reader that lacks many bytes of one partition does not wait', async () => {
  await using rig = await busyLeader()
  await rig.write(6_000)
  assert.is(await outcomeOf(rig.fetchAll()), 'records')
})

test('a follower whose response is half full does not wait', async () => {
  await using rig = await busyLeader()
  for (const expected of ['waits', 'records']) {
    for (let index = 0; index < 20; index++) await rig.write(15_000, index)
    assert.is(await outcomeOf(rig.fetchAll({ partitionMaxBytes: 1e6 })), expected)
  }
})

test('a follower that is catching up does not wait, even if a compacted log hides how much it lacks', async () => {
  await using rig = await busyLeader()
  // Compaction has left a gap, so the mean size of an offset is less than a byte.
  const offset = 1_000_000
  const log = logAt(rig, 1)
  log.appendAsFollower(batchOf(['kept'], { baseOffset: offset, leaderEpoch: 0 }), 0, true)
  await rig.write(60_000)
  rig.commitWithoutFollower()
  await rig.write(1)
  assert.is(await outcomeOf(rig.fetchAll({ offset })), 'records')
  assert.is(await outcomeOf(rig.fetchAll({ offset: log.endOffset() - 1 })), 'waits')
})

test.run()
