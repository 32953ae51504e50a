/** A rejection is not final while the controller may still grant an earlier copy of the proposal (P1). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { layeredConfig } from '../../../../actors/config/layered-config.ts'
import { createImage } from '../../../../actors/metadata/create-image.ts'
import { createAlterPartitions } from '../../../../actors/replica/leader/alter-partition.ts'
import type { Replica } from '../../../../actors/replica/state/replica.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { errorCodes } from '../../../../transport/protocol/errors.ts'
import { fakeClock } from '../../../support/clock.ts'

test('a copy that a reset has left counts for request.timeout.ms', async () => {
  const clock = fakeClock()
  const outcomes: unknown[] = []
  async function call(...[, , , , onCopyLeft]: [unknown, unknown, unknown, unknown, () => void]) {
    if (outcomes.length === 0) onCopyLeft()
    return { errorCode: errorCodes.OPERATION_NOT_ATTEMPTED, topics: [] }
  }
  const { propose } = createAlterPartitions({
    nodeId: 1,
    clock,
    log: silentLogger,
    brokerEpoch: () => 1,
    isStopped: () => false,
    config: layeredConfig(new Map([['request.timeout.ms', '90000']])),
    image: createImage,
    controller: { call } as never,
    send: (_, event) => void outcomes.push('outcome' in event && event.outcome),
    halt: (why) => outcomes.push(why),
  })
  const leadership = { leader: 1, leaderEpoch: 0, partitionEpoch: 0 }
  const context = { topicId: 'orders', partition: 0, ...leadership, isr: [1], proposedIsr: [1, 2] }
  const replica = { role: 'leader', context, joining: [], followers: [] } as unknown as Replica
  for (const ms of [0, 89_000, 2_000]) {
    await clock.advance(ms)
    propose(replica)
    await clock.advance(1)
  }
  assert.equal(outcomes, ['unknown', 'unknown', 'rejected'])
})

test.run()
