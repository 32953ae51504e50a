/** Transactions at brokers with real logs: what producers are told, and what consumers read. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { handleProduce } from '../../../../../actors/apis/00-produce.ts'
import { handleFetch } from '../../../../../actors/apis/01-fetch.ts'
import { handleListOffsets } from '../../../../../actors/apis/02-list-offsets.ts'
import { handleInitProducerId } from '../../../../../actors/apis/22-init-producer-id.ts'
import { handleAddPartitionsToTxn } from '../../../../../actors/apis/24-add-partitions-to-txn.ts'
import { handleEndTxn } from '../../../../../actors/apis/26-end-txn.ts'
import { handleWriteTxnMarkers } from '../../../../../actors/apis/27-write-txn-markers.ts'
import { handleTxnOffsetCommit } from '../../../../../actors/apis/28-txn-offset-commit.ts'
import {
  handleDescribeTransactions,
  handleListTransactions,
} from '../../../../../actors/apis/65-66-transactions.ts'
import { OFFSETS_TOPIC, TRANSACTION_TOPIC } from '../../../../../actors/metadata/topic-names.ts'
import type { Producer } from '../../../../../machines/transaction-rules.ts'
import { visibleBatches, visibleRecords } from '../../../../../runtime/client/visible-records.ts'
import { Produce } from '../../../../../transport/messages/00-produce.ts'
import { Fetch } from '../../../../../transport/messages/01-fetch.ts'
import { ListOffsets } from '../../../../../transport/messages/02-list-offsets.ts'
import { InitProducerId } from '../../../../../transport/messages/22-init-producer-id.ts'
import { AddPartitionsToTxn } from '../../../../../transport/messages/24-add-partitions-to-txn.ts'
import { EndTxn } from '../../../../../transport/messages/26-end-txn.ts'
import { WriteTxnMarkers } from '../../../../../transport/messages/27-write-txn-markers.ts'
import { TxnOffsetCommit } from '../../../../../transport/messages/28-txn-offset-commit.ts'
import { DescribeTransactions } from '../../../../../transport/messages/65-describe-transactions.ts'
import { ListTransactions } from '../../../../../transport/messages/66-list-transactions.ts'
import { type ErrorName, errorName, reject } from '../../../../../transport/protocol/errors.ts'
import { LONG_MAX, ZERO_UUID } from '../../../../../transport/protocol/schema.ts'
import { partitionChange } from '../../../../support/metadata-records.ts'
import { batchOf, type Rig, startBrokers } from '../../replica/rig.ts'

const transactionalId = 'transfers'

/** Waits while the clock runs. */
async function soon<T>({ clock }: Rig, inFlight: Promise<T>): Promise<T> {
  let isOver = false
  const response = inFlight.finally(() => {
    isOver = true
  })
  for (let ms = 0; ms < 3_000 && !isOver; ms += 5) await clock.advance(5)
  return response
}

const withoutVerification = { 'transaction.partition.verification.enable': 'false' }

type Play = (rig: Rig) => Promise<void>

/** Brokers 1 and 2 with a topic of 40 partitions. Broker 1 coordinates all transactions. */
const scenario = async (level: number, play: Play, properties: Record<string, string> = {}) => {
  await using rig = await startBrokers([1, 2], properties)
  rig.apply({ type: 'FeatureLevelRecord', name: 'transaction.version', featureLevel: level })
  rig.createTopic(TRANSACTION_TOPIC, { replicas: [[1]] })
  rig.createTopic(OFFSETS_TOPIC, { replicas: [[1]] })
  rig.createTopic('orders', { replicas: Array.from({ length: 40 }, (_, i) => [1 + (i % 2)]) })
  await rig.clock.advance(100)
  await play(rig)
}

async function begin(rig: Rig): Promise<Producer> {
  const request = { transactionalId, transactionTimeoutMs: 60_000, producerId: -1 }
  const more = { producerEpoch: -1, enable2Pc: false, keepPreparedTxn: false }
  const inFlight = rig.ask(1, handleInitProducerId, InitProducerId, 5, { ...request, ...more })
  const { errorCode, producerId, producerEpoch } = (await soon(rig, inFlight))!
  assert.is(errorName(errorCode), 'NONE')
  return { producerId, producerEpoch }
}

type Send = { version?: number; partitions?: number[]; baseSequence?: number }

/** @returns the error of each partition */
async function sendRequest(rig: Rig, producer: Producer, value: string, more: Send = {}) {
  const { version = 12, partitions = [0], baseSequence = 0 } = more
  const node = 1 + (partitions[0]! % 2)
  const partitionData = partitions.map((index) => ({
    index,
    records: batchOf([value], { ...producer, baseSequence, isTransactional: true }),
  }))
  const topicData = [{ name: 'orders', topicId: ZERO_UUID, partitionData }]
  const request = { transactionalId, acks: -1, timeoutMs: 1_000, topicData }
  const response = (await rig.ask(node, handleProduce, Produce, version, request))!
  return response.responses[0]!.partitionResponses.map(({ errorCode }) => errorName(errorCode))
}

const send = (rig: Rig, ...sent: [producer: Producer, value: string, more?: Send]) =>
  soon(rig, sendRequest(rig, ...sent))

async function end(rig: Rig, producer: Producer, committed: boolean, version = 5) {
  const inFlight = rig.ask(1, handleEndTxn, EndTxn, version, {
    transactionalId,
    ...producer,
    committed,
  })
  const { errorCode, producerId, producerEpoch } = (await soon(rig, inFlight))!
  await rig.clock.advance(50)
  return { error: errorName(errorCode), producerId, producerEpoch }
}

type Read = { isolationLevel?: number; maxWaitMs?: number }

/** The values that a consumer reads from a partition. */
async function read(rig: Rig, partition = 0, more: Read = {}): Promise<string[]> {
  const { isolationLevel = 1, maxWaitMs = 0 } = more
  const wanted = { partition, currentLeaderEpoch: -1, fetchOffset: 0, lastFetchedEpoch: -1 }
  const rest = { logStartOffset: -1, partitionMaxBytes: 1e6, replicaDirectoryId: ZERO_UUID }
  const response = (await rig.ask(1 + (partition % 2), handleFetch, Fetch, 12, {
    maxWaitMs,
    minBytes: 1,
    maxBytes: 1e7,
    isolationLevel,
    topics: [{ topic: 'orders', partitions: [{ ...wanted, ...rest, highWatermark: LONG_MAX }] }],
  }))!
  const { records: bytes, abortedTransactions } = response.responses[0]!.partitions[0]!
  const { found, next } = visibleBatches(bytes ?? Buffer.alloc(0), 0, abortedTransactions)
  const committed = found.filter(({ transaction }) => transaction === undefined)
  const entries = committed.flatMap((batch) => visibleRecords(bytes!, batch, { from: 0, next }))
  return entries.map(({ value }) => String(value))
}

const none = (count: number): ErrorName[] => Array(count).fill('NONE')

test('consumers with read_committed get a transaction after its end, and nothing of aborted ones', () =>
  scenario(2, async (rig) => {
    let producer = await begin(rig)
    for (const [value, isCommit] of [
      ['a', true],
      ['b', false],
      ['c', true],
    ] as const) {
      assert.equal(await send(rig, producer, value), ['NONE'])
      assert.equal(await send(rig, producer, value, { partitions: [1] }), ['NONE'])
      const before = await read(rig)
      assert.not(before.includes(value))
      assert.ok(
        (await read(rig, 0, { isolationLevel: 0 })).includes(value),
        'read_uncommitted does not wait',
      )
      const { error, ...next } = await end(rig, producer, isCommit)
      assert.is(error, 'NONE')
      assert.equal(next, { ...producer, producerEpoch: producer.producerEpoch + 1 })
      producer = next
      for (const partition of [0, 1]) {
        assert.equal(await read(rig, partition), isCommit ? [...before, value] : before)
      }
    }
  }))

test('a consumer that waits gets the records at the commit, and no empty response before', () =>
  scenario(2, async (rig) => {
    const producer = await begin(rig)
    await send(rig, producer, 'a')
    let values: string[] | undefined
    const reading = read(rig, 0, { maxWaitMs: 10_000 }).then((all) => {
      values = all
    })
    await rig.clock.advance(100)
    await send(rig, producer, 'b', { baseSequence: 1 })
    await rig.clock.advance(1_000)
    assert.is(values, undefined)
    await end(rig, producer, true)
    assert.equal(values, ['a', 'b'])
    await reading
  }))

test('for read_committed, a partition ends before its first open transaction', () =>
  scenario(2, async (rig) => {
    const first = await begin(rig)
    await send(rig, first, 'a')
    const { error: _, ...producer } = await end(rig, first, true)
    await send(rig, producer, 'b')
    const find = async (timestamp: number, isolationLevel: number) => {
      const partitions = [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp }]
      const request = { replicaId: -1, isolationLevel, timeoutMs: 0 }
      const topics = [{ name: 'orders', partitions }]
      const response = await rig.ask(1, handleListOffsets, ListOffsets, 7, { ...request, topics })
      return response!.topics[0]!.partitions[0]!.offset
    }
    const [latest, byTime] = [-1, 1_700_000_000_000]
    assert.equal([await find(latest, 0), await find(latest, 1)], [3, 2])
    assert.equal([await find(byTime, 0), await find(byTime, 1)], [0, 0])
    await end(rig, producer, false)
    assert.equal([await find(latest, 0), await find(latest, 1)], [4, 4])
  }))

test('one Produce begins a transaction in many partitions', () =>
  scenario(2, async (rig) => {
    const producer = await begin(rig)
    const partitions = Array.from({ length: 20 }, (_, i) => i * 2)
    assert.equal(await send(rig, producer, 'a', { partitions }), none(20))
    assert.is((await end(rig, producer, true)).error, 'NONE')
    for (const partition of partitions) assert.equal(await read(rig, partition), ['a'])
  }))

test('a Produce with the transactions of two producers is rejected as a whole', () =>
  scenario(2, async (rig) => {
    const producer = await begin(rig)
    assert.equal(await send(rig, producer, 'a', { partitions: [0, 2] }), none(2))
    const others = [
      { ...producer, producerId: producer.producerId + 1 },
      { ...producer, producerEpoch: producer.producerEpoch + 1 },
    ]
    for (const other of others) {
      const partitionData = [producer, other].map((each, at) => ({
        index: 2 * at,
        records: batchOf(['b'], { ...each, baseSequence: 1, isTransactional: true }),
      }))
      const topicData = [{ name: 'orders', topicId: ZERO_UUID, partitionData }]
      const request = { transactionalId, acks: -1, timeoutMs: 1_000, topicData }
      const { responses } = (await soon(rig, rig.ask(1, handleProduce, Produce, 12, request)))!
      assert.equal(
        responses[0]!.partitionResponses.map(({ errorCode }) => errorName(errorCode)),
        ['INVALID_PRODUCER_ID_MAPPING', 'INVALID_PRODUCER_ID_MAPPING'],
      )
    }
    assert.equal(await read(rig, 0, { isolationLevel: 0 }), ['a'])
  }))

test('a batch that comes after the end of its transaction is rejected', () =>
  scenario(2, async (rig) => {
    const producer = await begin(rig)
    await send(rig, producer, 'a')
    const { error, ...next } = await end(rig, producer, true)
    assert.is(error, 'NONE')
    const late = await send(rig, producer, 'late', { baseSequence: 1 })
    assert.equal(late, ['INVALID_PRODUCER_EPOCH'])
    assert.equal(await send(rig, producer, 'late', { partitions: [2] }), ['INVALID_PRODUCER_EPOCH'])
    assert.equal(await send(rig, next, 'b'), ['NONE'])
    assert.is((await end(rig, next, true)).error, 'NONE')
    assert.equal(await read(rig), ['a', 'b'])
  }))

test('a transaction does not begin with its second batch if the first one has to be sent again', () =>
  scenario(2, async (rig) => {
    const producer = await begin(rig)
    const second = { baseSequence: 1 }
    assert.equal(await send(rig, producer, 'b', second), ['OUT_OF_ORDER_SEQUENCE_NUMBER'])
    assert.equal(await send(rig, producer, 'a'), ['NONE'])
    assert.equal(await send(rig, producer, 'b', second), ['NONE'])
  }))

test('a producer begins its next transaction while the markers of the last one are being written', () =>
  scenario(2, async (rig) => {
    const first = await begin(rig)
    assert.equal(await send(rig, first, 'a', { partitions: [1] }), ['NONE'])
    const ending = { transactionalId, ...first, committed: true }
    const going = rig.ask(1, handleEndTxn, EndTxn, 5, ending).then((ended) => {
      const { producerId, producerEpoch } = ended!
      return sendRequest(rig, { producerId, producerEpoch }, 'b', { partitions: [1] })
    })
    assert.equal(await soon(rig, going), ['NONE'])
  }))

const add = async (rig: Rig, producer: Producer, partitions: number[]) => {
  const inFlight = rig.ask(1, handleAddPartitionsToTxn, AddPartitionsToTxn, 3, {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producer.producerId,
    v3AndBelowProducerEpoch: producer.producerEpoch,
    v3AndBelowTopics: [{ name: 'orders', partitions }],
  })
  const { resultsByTopicV3AndBelow } = (await soon(rig, inFlight))!
  return resultsByTopicV3AndBelow[0]!.resultsByPartition.map(({ partitionErrorCode }) =>
    errorName(partitionErrorCode),
  )
}

test('older producers add partitions themselves, at every transaction.version', async () => {
  for (const level of [0, 1, 2]) {
    await scenario(level, async (rig) => {
      const producer = await begin(rig)
      assert.equal(await send(rig, producer, 'a', { version: 10 }), ['INVALID_TXN_STATE'])
      assert.equal(await send(rig, producer, 'a', { version: 11 }), ['TRANSACTION_ABORTABLE'])
      assert.equal(await add(rig, producer, [0, 99]), [
        'OPERATION_NOT_ATTEMPTED',
        'UNKNOWN_TOPIC_OR_PARTITION',
      ])
      for (const round of [0, 1]) {
        assert.equal(await add(rig, producer, [0, 1]), none(2))
        const more = { version: 11, baseSequence: round }
        assert.equal(await send(rig, producer, `${round}`, more), ['NONE'])
        const ended = await end(rig, producer, true, 4)
        assert.equal(ended, { error: 'NONE', producerId: -1, producerEpoch: -1 })
      }
      assert.equal(await read(rig), ['0', '1'], 'epoch and sequences go on')
    })
  }
})

test('at transaction.version 0, newer producers are rejected and may still use the older way', () =>
  scenario(0, async (rig) => {
    const producer = await begin(rig)
    assert.equal(await send(rig, producer, 'a'), ['UNSUPPORTED_VERSION'])
    assert.equal(await add(rig, producer, [0]), ['NONE'])
  }))

/**
 * Commits an offset of `orders` 0 in the transaction.
 *
 * @param commitInTransaction what the coordinator of the group does
 * @returns the error of the offset
 */
async function commitOffset(
  rig: Rig,
  producer: Producer,
  version: number,
  commitInTransaction = (): ErrorName[] => ['NONE'],
): Promise<ErrorName> {
  Object.assign(rig.node(1).broker.host.groups, { commitInTransaction })
  const offset = { committedOffset: 5, committedLeaderEpoch: -1, committedMetadata: null }
  const topicId = rig.node(1).image().topicByName('orders')!.id
  const topics = [{ name: 'orders', topicId, partitions: [{ partitionIndex: 0, ...offset }] }]
  const consumer = { memberId: '', groupInstanceId: null, generationIdOrMemberEpoch: -1 }
  const request = { transactionalId, groupId: 'g', ...producer, ...consumer, topics }
  const response = await soon(
    rig,
    rig.ask(1, handleTxnOffsetCommit, TxnOffsetCommit, version, request),
  )
  return errorName(response!.topics[0]!.partitions[0]!.errorCode)
}

test('without a coordinator, each kind of request gets an error that its clients retry', () =>
  scenario(2, async (rig) => {
    const producer = await begin(rig)
    const topicId = rig.node(1).image().topicByName(TRANSACTION_TOPIC)!.id
    rig.apply(partitionChange(topicId, 0, { leader: -1 }))
    await rig.clock.advance(10)
    for (const version of [11, 12]) {
      assert.equal(await send(rig, producer, 'a', { version }), ['NOT_ENOUGH_REPLICAS'])
    }
    for (const version of [0, 4, 5, 6]) {
      assert.is(await commitOffset(rig, producer, version), 'COORDINATOR_NOT_AVAILABLE')
    }
  }))

test('the oldest producers are not told that the coordinator of a group is loading', () =>
  scenario(
    2,
    async (rig) => {
      const producer = await begin(rig)
      const isLoading = () => reject('COORDINATOR_LOAD_IN_PROGRESS', 'it is being loaded')
      for (const [version, error] of [
        [1, 'COORDINATOR_NOT_AVAILABLE'],
        [2, 'COORDINATOR_LOAD_IN_PROGRESS'],
      ] as const) {
        assert.is(await commitOffset(rig, producer, version, isLoading), error)
      }
    },
    withoutVerification,
  ))

test('older producers do not know that their last transaction can still be ending', () =>
  scenario(2, async (rig) => {
    const producer = await begin(rig)
    await add(rig, producer, [0, 1])
    rig.node(2).kill()
    assert.is((await end(rig, producer, true, 4)).error, 'NONE', 'the marker for 1 has to wait')
    for (const [version, error] of [
      [10, 'NOT_ENOUGH_REPLICAS'],
      [11, 'NOT_ENOUGH_REPLICAS'],
      [12, 'CONCURRENT_TRANSACTIONS'],
    ] as const) {
      assert.equal(await send(rig, producer, 'a', { version }), [error])
    }
  }))

test('older requests need no agreement of the coordinator if that is configured so', async () => {
  for (const isOn of [true, false]) {
    const play = async (rig: Rig) => {
      const producer = await begin(rig)
      const error = isOn ? 'TRANSACTION_ABORTABLE' : 'NONE'
      assert.equal(await send(rig, producer, 'a', { version: 11 }), [error])
      assert.is(await commitOffset(rig, producer, 4), error)
    }
    await scenario(2, play, isOn ? {} : withoutVerification)
  }
})

test('a marker of an older coordinator or epoch is rejected', () =>
  scenario(2, async (rig) => {
    const producer = await begin(rig)
    await send(rig, producer, 'a')
    const mark = async (producerEpoch: number, coordinatorEpoch: number) => {
      const marker = { producerId: producer.producerId, producerEpoch, coordinatorEpoch }
      const topics = [{ name: 'orders', partitionIndexes: [0] }]
      const more = { transactionResult: false, topics, transactionVersion: 2 }
      const markers = [{ ...marker, ...more }]
      const inFlight = rig.ask(1, handleWriteTxnMarkers, WriteTxnMarkers, 2, { markers })
      const response = (await soon(rig, inFlight))!
      return errorName(response.markers[0]!.topics[0]!.partitions[0]!.errorCode)
    }
    assert.is(await mark(0, 3), 'INVALID_PRODUCER_EPOCH', 'its own end raises the epoch')
    assert.is(await mark(1, 3), 'NONE')
    assert.is(await mark(1, 3), 'NONE', 'a repetition')
    assert.is(await mark(2, 2), 'TRANSACTION_COORDINATOR_FENCED')
  }))

test('the last result of a producer names the partitions of all its markers in a request', () =>
  scenario(2, async (rig) => {
    const { producerId } = await begin(rig)
    const markers = [0, 1].map((partition) => ({
      producerId,
      producerEpoch: 1,
      coordinatorEpoch: 3,
      transactionResult: false,
      transactionVersion: 2,
      topics: [{ name: 'orders', partitionIndexes: [partition] }],
    }))
    const response = await soon(
      rig,
      rig.ask(1, handleWriteTxnMarkers, WriteTxnMarkers, 2, { markers }),
    )
    const named = response!.markers.map(({ topics }) =>
      topics.flatMap(({ partitions }) => partitions.map((one) => one.partitionIndex)),
    )
    assert.equal(named, [[0], [1, 0]])
  }))

test('transactions are described and listed', () =>
  scenario(2, async (rig) => {
    const describe = async (id: string) => {
      const request = { transactionalIds: [id] }
      const response = await rig.ask(
        1,
        handleDescribeTransactions,
        DescribeTransactions,
        0,
        request,
      )
      const { errorCode, transactionState, topics } = response!.transactionStates[0]!
      return [errorName(errorCode), transactionState, topics.flatMap((of) => of.partitions)]
    }
    const list = async (stateFilters: string[], transactionalIdPattern: string | null = null) => {
      const filters = { stateFilters, transactionalIdPattern, producerIdFilters: [] }
      const request = { ...filters, durationFilter: -1 }
      const response = (await rig.ask(1, handleListTransactions, ListTransactions, 2, request))!
      return [...response.transactionStates.map((one) => one.transactionState)].concat(
        response.unknownStateFilters,
      )
    }
    const producer = await begin(rig)
    assert.equal(await describe('nobody'), ['TRANSACTIONAL_ID_NOT_FOUND', '', []])
    assert.equal(await describe(transactionalId), ['NONE', 'Empty', []])
    await send(rig, producer, 'a', { partitions: [2] })
    assert.equal(await describe(transactionalId), ['NONE', 'Ongoing', [2]])
    assert.equal(await list([]), ['Ongoing'])
    assert.equal(await list(['Ongoing', 'Asleep']), ['Ongoing', 'Asleep'])
    assert.equal(await list(['Empty']), [])
    assert.equal(await list(['Asleep']), ['Asleep'])
    assert.equal(await list([], 'trans.*'), ['Ongoing'])
    assert.equal(await list([], 'trans'), [], 'a pattern must match the whole id')
    assert.equal(
      await list([], '(?i)TRANS[[:print:]]*'),
      await list([]),
      'the syntax is that of RE2',
    )
    await end(rig, producer, false)
    assert.equal(await describe(transactionalId), ['NONE', 'CompleteAbort', []])
  }))

test.run()
