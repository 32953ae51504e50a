/** Produce: batches that a leader accepts, and its errors for the others. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { handleProduce } from '../../../../actors/apis/00-produce.ts'
import { truncateReplica } from '../../../../actors/replica/state/replica.ts'
import { createBudgets, openBudget, requestLimits } from '../../../../actors/requests/budget.ts'
import { Produce } from '../../../../transport/messages/00-produce.ts'
import { errorCodes } from '../../../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../../../transport/protocol/schema.ts'
import { batchLayout } from '../../../../transport/records/batch.ts'
import { encodeBatch } from '../../../../transport/records/records.ts'
import { producedBatch } from '../../../support/bytes.ts'
import { producedError, produceTo } from '../replica/clients.ts'
import { batchOf, startBrokers } from '../replica/rig.ts'

const test = suite('Produce')

test('every version gets a response, and from v13 on topics are identified by id', async () => {
  await using rig = await startBrokers([1])
  const topicId = rig.createTopic('orders')
  for (let version = 3; version <= 13; version++) {
    const topic = version >= 13 ? { name: '', topicId } : { name: 'orders', topicId: ZERO_UUID }
    const response = await rig.ask(1, handleProduce, Produce, version, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 1_000,
      topicData: [{ ...topic, partitionData: [{ index: 0, records: batchOf(['a']) }] }],
    })
    const { errorCode, baseOffset } = response!.responses[0]!.partitionResponses[0]!
    assert.is(errorCode, 0)
    assert.is(baseOffset, version - 3)
  }
})

test('a leader rejects wrong partitions and invalid batches with Kafka’s errors', async () => {
  await using rig = await startBrokers([1, 2])
  rig.createTopic('orders', { replicas: [[1], [2]] })
  rig.createTopic('__consumer_offsets', { replicas: [[1]] })
  const one = batchOf(['a'])
  const rejected = async (
    name: string,
    records: Buffer,
    options?: Parameters<typeof produceTo>[4],
  ) => producedError(produceTo(rig, 1, name, records, options))
  assert.is(await rejected('orders', one, { acks: 2 }), 'INVALID_REQUIRED_ACKS')
  assert.is(await rejected('nowhere', one), 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.is(await rejected('nowhere', one, { acks: 2 }), 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.is(await rejected('orders', one, { index: 9 }), 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.is(await rejected('orders', one, { index: 1 }), 'NOT_LEADER_OR_FOLLOWER')
  assert.is(await rejected('__consumer_offsets', one), 'INVALID_TOPIC_EXCEPTION')
  assert.is(await rejected('orders', Buffer.alloc(0)), 'INVALID_RECORD')
  assert.is(await rejected('orders', Buffer.concat([one, batchOf(['b'])])), 'INVALID_RECORD')
  assert.is(await rejected('orders', one.subarray(0, 40)), 'INVALID_RECORD')
  const unknown = Buffer.from(one)
  unknown[batchLayout.magic] = 3
  assert.is(await rejected('orders', unknown), 'CORRUPT_MESSAGE')
  const broken = Buffer.from(one)
  broken[broken.length - 1]! ^= 1
  assert.is(await rejected('orders', broken), 'CORRUPT_MESSAGE')
  assert.is(rig.node(1).store.get({ topic: 'orders', partition: 0 })!.endOffset(), 0)
})

test('only batches of a transaction need its coordinator, and a transactional id', async () => {
  await using rig = await startBrokers([1])
  rig.createTopic('orders')
  const ask = async (transactionalId: string | null, isTransactional: boolean) => {
    const records = batchOf(['a'], { isTransactional })
    const response = await rig.ask(1, handleProduce, Produce, 9, {
      transactionalId,
      acks: -1,
      timeoutMs: 1_000,
      topicData: [{ name: 'orders', topicId: ZERO_UUID, partitionData: [{ index: 0, records }] }],
    })
    return response!.responses[0]!.partitionResponses[0]!.errorCode
  }
  assert.is(await ask('tx', false), 0)
  assert.is(
    await ask('tx', true),
    errorCodes.NOT_ENOUGH_REPLICAS,
    'as long as there is no coordinator',
  )
  assert.is(await ask(null, true), errorCodes.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
})

test('a rejection contains the log start offset and the indexes of the rejected records', async () => {
  await using rig = await startBrokers([1])
  rig.createTopic('orders')
  const record = { key: null, value: null, timestamp: Number.MAX_SAFE_INTEGER - 10 }
  const late = producedBatch({ records: [record, record] })
  const response = await produceTo(rig, 1, 'orders', late)
  const { errorCode, logStartOffset, recordErrors } = response!.responses[0]!.partitionResponses[0]!
  assert.is(errorCode, errorCodes.INVALID_TIMESTAMP)
  assert.is(logStartOffset, 0)
  assert.equal(
    recordErrors.map(({ batchIndex }) => batchIndex),
    [0, 1],
  )
})

test('an incomplete batch behind the first one is ignored', async () => {
  await using rig = await startBrokers([1])
  rig.createTopic('orders')
  const one = batchOf(['a'])
  const response = await produceTo(rig, 1, 'orders', Buffer.concat([one, one.subarray(0, 40)]))
  assert.is(response!.responses[0]!.partitionResponses[0]!.errorCode, 0)
  assert.is(rig.node(1).store.get({ topic: 'orders', partition: 0 })!.sizeBytes(), one.length)
})

test('from v10 on, NOT_LEADER_OR_FOLLOWER contains the leader and its endpoint', async () => {
  await using rig = await startBrokers([1, 2])
  const topicId = rig.createTopic('orders', { replicas: [[2]] })
  const ask = async (version: number) =>
    (await rig.ask(1, handleProduce, Produce, version, {
      transactionalId: null,
      acks: 1,
      timeoutMs: 1_000,
      topicData: [
        {
          name: version >= 13 ? '' : 'orders',
          topicId: version >= 13 ? topicId : ZERO_UUID,
          partitionData: [{ index: 0, records: batchOf(['a']) }],
        },
      ],
    }))!
  for (const version of [10, 13]) {
    const response = await ask(version)
    const { currentLeader } = response.responses[0]!.partitionResponses[0]!
    assert.equal(currentLeader, { leaderId: 2, leaderEpoch: 0 })
    assert.equal(response.nodeEndpoints, [{ nodeId: 2, host: 'host-2', port: 9002, rack: null }])
  }
  assert.is((await ask(9)).responses[0]!.partitionResponses[0]!.currentLeader.leaderId, -1)
})

test('a request with acks=0 is appended, but not answered', async () => {
  await using rig = await startBrokers([1])
  rig.createTopic('orders')
  assert.is(await produceTo(rig, 1, 'orders', batchOf(['a']), { acks: 0 }), undefined)
  assert.is(rig.node(1).store.get({ topic: 'orders', partition: 0 })!.endOffset(), 1)
})

test('a rejected request with acks=0 closes its connection, as it gets no response', async () => {
  await using rig = await startBrokers([1])
  rig.createTopic('orders')
  const whys: string[] = []
  const caller = { disconnect: (why = '') => void whys.push(why) }
  const ask = (records: Buffer, index = 0) =>
    produceTo(rig, 1, 'orders', records, { acks: 0, index, caller })
  assert.is(await ask(batchOf(['a'])), undefined)
  assert.equal(whys, [])
  const spoiled = batchOf(['b'])
  spoiled[spoiled.length - 1]! ^= 1
  assert.is(await ask(spoiled), undefined)
  assert.is(await ask(batchOf(['c']), 7), undefined)
  assert.is(whys.length, 2, whys.join())
  assert.match(whys[0]!, /acks=0: CORRUPT_MESSAGE/)
  assert.match(whys[1]!, /acks=0: UNKNOWN_TOPIC_OR_PARTITION/)
  assert.is(rig.node(1).store.get({ topic: 'orders', partition: 0 })!.endOffset(), 1)
})

test('a repeated batch of an idempotent producer gets its first offset', async () => {
  await using rig = await startBrokers([1])
  rig.createTopic('orders')
  const batch = () => batchOf(['a', 'b'], { producerId: 7, producerEpoch: 0, baseSequence: 0 })
  const offset = async (records: Buffer) =>
    (await produceTo(rig, 1, 'orders', records))!.responses[0]!.partitionResponses[0]!.baseOffset
  assert.is(await offset(batch()), 0)
  assert.is(await offset(batch()), 0)
  const gap = batchOf(['c'], { producerId: 7, producerEpoch: 0, baseSequence: 9 })
  assert.is(await producedError(produceTo(rig, 1, 'orders', gap)), 'OUT_OF_ORDER_SEQUENCE_NUMBER')
  assert.is(rig.node(1).store.get({ topic: 'orders', partition: 0 })!.endOffset(), 2)
})

test('a batch does not overtake the first one of its producer that the budget has put off', async () => {
  await using rig = await startBrokers([1])
  rig.createTopic('orders', { replicas: [[1], [1]] })
  const batch = (baseSequence: number) =>
    batchOf(['a'], { producerId: 7, producerEpoch: 0, baseSequence })
  const record = { key: null, value: Buffer.alloc(8 * 1024 * 1024), timestamp: -1 }
  const costly = { baseOffset: 0, leaderEpoch: -1, records: [record] }
  const partitionData = [
    { index: 0, records: encodeBatch({ ...costly, compression: 'gzip' }) },
    { index: 1, records: batch(0) },
  ]
  const topicData = [{ name: 'orders', topicId: ZERO_UUID, partitionData }]
  const request = { transactionalId: null, acks: 1, timeoutMs: 1_000, topicData }
  const budget = openBudget(createBudgets(rig.clock), { isBlocking: false }, 0)
  budget.inflatedBytes = requestLimits.inflatedBytes - 1
  const response = await rig.ask(1, handleProduce, Produce, 11, request, { budget })
  assert.equal(
    response!.responses[0]!.partitionResponses.map(({ errorCode }) => errorCode),
    [errorCodes.NONE, errorCodes.REQUEST_TIMED_OUT],
  )
  const errors = []
  for (const sequence of [1, 0, 1]) {
    errors.push(await producedError(produceTo(rig, 1, 'orders', batch(sequence), { index: 1 })))
  }
  assert.equal(errors, ['OUT_OF_ORDER_SEQUENCE_NUMBER', 'NONE', 'NONE'])
  const replica = rig.node(1).broker.host.replicas.findByName({ topic: 'orders', partition: 1 })!
  truncateReplica(replica, replica.log!, 0)
  const next = produceTo(rig, 1, 'orders', batch(2), { index: 1 })
  assert.is(await producedError(next), 'NONE', 'a forgotten producer may continue')
})

test.run()
