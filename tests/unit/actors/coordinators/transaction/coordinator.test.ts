/** The transaction coordinator over a log in memory: what is durable when, markers, timeouts and expiry. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Producer, Transaction } from '../../../../../machines/transaction-rules.ts'
import {
  type Coordinator,
  coordinated,
  coordinatorOn,
  history,
  id,
  leave,
  orders,
  outcome,
  states,
  type World,
  world,
} from './support.ts'

const transactionalId = id
const timeoutMs = 60_000
const anew = { transactionalId, timeoutMs, producer: undefined }

async function begun(on: World, it: Coordinator, partitions = [orders(0)], version = 2) {
  const producer = (await outcome(on, it.initProducer(anew))) as Producer
  assert.is(typeof producer, 'object')
  const joined = it.addPartitions({ transactionalId, producer, partitions }, version)
  assert.is(await outcome(on, joined), undefined)
  return producer
}
const ending = (producer: Producer, isCommit = true) => ({ transactionalId, producer, isCommit })
const stateOf = (it: Coordinator) => it.describe(id)?.transaction.state

const left = (state: Transaction['state'], more: Partial<Transaction> = {}): Transaction => ({
  state,
  producerId: 5,
  previousProducerId: 5,
  nextProducerId: -1,
  producerEpoch: 3,
  lastProducerEpoch: -1,
  timeoutMs,
  startMs: 1_700_000_000_000,
  updatedMs: 1_700_000_000_000,
  version: 2,
  ...more,
})

test('a transaction is stored as Ongoing, Prepare and Complete, and each end raises the epoch', async () => {
  const { on, it } = await coordinated()
  const producer = await begun(on, it)
  assert.equal(producer, { producerId: 1_000, producerEpoch: 0 })
  const next = await outcome(on, it.endTransaction(ending(producer), 2))
  assert.equal(next, { producerId: 1_000, producerEpoch: 1 })
  await on.clock.advance(10)
  assert.equal(states(on), ['Empty', 'Ongoing', 'PrepareCommit', 'CompleteCommit'])
  const [marker] = on.asked[0]!.markers
  assert.equal(marker, {
    producerId: 1_000,
    producerEpoch: 1,
    transactionResult: true,
    topics: [{ name: 'orders', partitionIndexes: [0] }],
    coordinatorEpoch: 0,
    transactionVersion: 2,
  })
  assert.is(history(on).at(-1)!.partitions.size, 0)
})

test('nobody learns of the decision before it is committed', async () => {
  const { on, it } = await coordinated()
  const producer = await begun(on, it)
  on.log.prompt = false
  let isResponded = false
  const ended = it.endTransaction(ending(producer), 2).finally(() => {
    isResponded = true
  })
  await on.clock.advance(1_000)
  assert.is(states(on).at(-1), 'PrepareCommit')
  assert.is(isResponded, false)
  assert.is(on.asked.length, 0, 'no partition got a marker')
  on.log.commit()
  await ended
  await on.clock.advance(1)
  assert.is(on.asked.length, 1)
})

test('a producer may write to a partition once its record is committed', async () => {
  const { on, it } = await coordinated()
  const producer = (await outcome(on, it.initProducer(anew))) as Producer
  on.log.prompt = false
  const joining = { transactionalId, producer, partitions: [orders(0)] }
  const added = it.addPartitions(joining, 0)
  await on.clock.advance(0)
  assert.is(await outcome(on, it.verifyPartitions(joining)), 'CONCURRENT_TRANSACTIONS')
  on.log.commit()
  await added
  assert.equal(await it.verifyPartitions(joining), ['NONE'])
  const others = { ...joining, partitions: [orders(0), orders(1)] }
  assert.equal(await it.verifyPartitions(others), ['NONE', 'TRANSACTION_ABORTABLE'])
  const stranger = { ...joining, transactionalId: 'nobody' }
  assert.equal(await it.verifyPartitions(stranger), ['INVALID_PRODUCER_ID_MAPPING'])
})

test('requests that add partitions at the same time all succeed', async () => {
  const { on, it } = await coordinated()
  on.leaders.set('orders', Array(30).fill(1))
  const producer = (await outcome(on, it.initProducer(anew))) as Producer
  const added = Array.from({ length: 30 }, (_, partition) =>
    it.addPartitions({ transactionalId, producer, partitions: [orders(partition)] }, 2),
  )
  await outcome(on, Promise.all(added))
  assert.is(it.describe(id)!.partitions.get('orders')!.size, 30)
})

test('requests that come at the same time are stored one after the other', async () => {
  const { on, it } = await coordinated()
  const producer = (await outcome(on, it.initProducer(anew))) as Producer
  on.log.prompt = false
  const commitSoon = () =>
    void on.clock.setTimeout(() => {
      on.log.commit()
      commitSoon()
    }, 1)
  commitSoon()
  const joining = { transactionalId, producer }
  const added = [0, 1, 2, 3].map((partition) =>
    it.addPartitions({ ...joining, partitions: [orders(partition)] }, 2),
  )
  await outcome(on, Promise.all(added))
  const responses = await Promise.all(
    [true, false, true].map((isCommit) =>
      outcome(on, it.endTransaction(ending(producer, isCommit), 2)),
    ),
  )
  const next = { ...producer, producerEpoch: 1 }
  assert.equal(responses, [next, 'INVALID_TXN_STATE', next])
  const begun = await Promise.all([1, 2, 3].map(() => outcome(on, it.initProducer(anew))))
  assert.equal(
    begun.map((one) => (one as Producer).producerEpoch),
    [2, 3, 4],
  )
  assert.equal(it.failures, [])
})

test('a timeout does not abort a transaction that ends at the same moment', async () => {
  const { on } = await coordinated()
  on.log.moveTo(2)
  leave(on, left('Ongoing', { producerEpoch: 32_766 }))
  const it = coordinatorOn(on, 2)
  await it.hear()
  // The coordinator asks for a producer id to abort it, and the client is faster.
  on.idDelayMs = 10
  await on.clock.advance(timeoutMs + 2)
  const producer = { producerId: 5, producerEpoch: 32_766 }
  const ended = await outcome(on, it.endTransaction(ending(producer), 0))
  assert.equal(ended, producer)
  await on.clock.advance(1_000)
  assert.is(stateOf(it), 'CompleteCommit')
  assert.equal(it.failures, [])
})

test('a new coordinator sends the markers of decided transactions again', async () => {
  for (const isCommit of [true, false]) {
    const { on, it } = await coordinated({}, { verdict: undefined })
    const producer = await begun(on, it, [orders(0), orders(1), { topic: 'audit', partition: 0 }])
    await outcome(on, it.endTransaction(ending(producer, isCommit), 2))
    on.log.moveTo(2)
    await it.hear()
    on.verdict = 'NONE'
    const before = on.asked.length
    const next = coordinatorOn(on, 2)
    await next.hear()
    await on.clock.advance(10)
    const again = on.asked.slice(before)
    assert.equal(again.map(({ leader }) => leader).sort(), [1, 2])
    for (const { markers } of again) {
      assert.is(markers[0]!.coordinatorEpoch, 1, 'leaders refuse the older coordinator now')
      assert.is(markers[0]!.transactionResult, isCommit)
      assert.is(markers[0]!.producerEpoch, 1)
    }
    assert.is(stateOf(next), isCommit ? 'CompleteCommit' : 'CompleteAbort')
    for (const requested of on.asked.slice(0, before)) requested.answer('NONE')
    await on.clock.advance(1_000)
    assert.equal([...it.failures, ...next.failures], [], 'late answers change nothing')
  }
})

test('requests get the same responses from a new coordinator', async () => {
  const { on, it } = await coordinated()
  const producer = await begun(on, it)
  const next = await outcome(on, it.endTransaction(ending(producer), 2))
  on.log.moveTo(2)
  await it.hear()
  const other = coordinatorOn(on, 2)
  assert.is(await outcome(on, it.endTransaction(ending(producer), 2)), 'NOT_COORDINATOR')
  await other.hear()
  assert.equal(await outcome(on, other.endTransaction(ending(producer), 2)), next)
})

/** All that a producer, or a leader for it, may ask right after the end of a transaction. */
const nextRequests: Record<string, (it: Coordinator, producer: Producer) => Promise<unknown>> = {
  abort: (it, producer) => it.endTransaction(ending(producer, false), 2),
  InitProducerId: (it, producer) => it.initProducer({ ...anew, producer }),
  AddPartitionsToTxn: (it, producer) =>
    it.addPartitions({ transactionalId, producer, partitions: [orders(1)] }, 2),
}

for (const [name, request] of Object.entries(nextRequests)) {
  for (const [when, producerEpoch] of Object.entries({ epoch: 3, 'producer id': 32_766 })) {
    test(`T12: ${name} with the next ${when} waits for late markers, also at a new coordinator`, async () => {
      for (const isCommit of [true, false]) {
        const on = Object.assign(world(), { verdict: undefined })
        leave(on, left('Ongoing', { producerEpoch }))
        const [first, second] = [coordinatorOn(on, 1), coordinatorOn(on, 2)]
        await first.hear()
        const end = first.endTransaction(ending({ producerId: 5, producerEpoch }, isCommit), 2)
        const next = (await outcome(on, end)) as Producer
        assert.is(await outcome(on, request(first, next)), 'CONCURRENT_TRANSACTIONS')
        on.log.moveTo(2)
        await first.hear()
        await second.hear()
        assert.is(await outcome(on, request(second, next)), 'CONCURRENT_TRANSACTIONS')
        const verified = { transactionalId, producer: next, partitions: [orders(0)] }
        assert.equal(await second.verifyPartitions(verified), ['CONCURRENT_TRANSACTIONS'])
        const waiting = request(second, next)
        for (const requested of on.asked) requested.answer('NONE')
        assert.not.type(await outcome(on, waiting), 'string', 'it succeeds after the markers')
      }
    })
  }
}

test('the next transaction waits for slow markers, but only briefly for stuck ones', async () => {
  for (const [isStuck, expected] of [
    [false, undefined],
    [true, 'CONCURRENT_TRANSACTIONS'],
  ] as const) {
    const { on, it } = await coordinated({}, { verdict: undefined })
    const producer = (await outcome(
      on,
      it.endTransaction(ending(await begun(on, it)), 2),
    )) as Producer
    if (isStuck) await on.clock.advance(1_500)
    const adding = it.addPartitions({ transactionalId, producer, partitions: [orders(1)] }, 2)
    adding.catch(() => {})
    await on.clock.advance(700)
    for (const requested of on.asked) requested.answer('NONE')
    assert.is(await outcome(on, adding), expected)
  }
})

test('the next transaction also waits for the record that follows slow markers', async () => {
  const { on, it } = await coordinated({}, { verdict: undefined })
  const producer = (await outcome(
    on,
    it.endTransaction(ending(await begun(on, it)), 2),
  )) as Producer
  const adding = it.addPartitions({ transactionalId, producer, partitions: [orders(1)] }, 2)
  adding.catch(() => {})
  await on.clock.advance(700)
  on.log.prompt = false
  for (const requested of on.asked) requested.answer('NONE')
  for (let step = 0; step < 7; step++) await on.clock.advance(100)
  on.log.prompt = true
  on.log.commit()
  assert.is(await outcome(on, adding), undefined)
})

test('markers go to the partitions that lack them, until all have one', async () => {
  const { on, it } = await coordinated({}, { verdict: undefined })
  const producer = await begun(on, it, [orders(0), orders(2)])
  await outcome(on, it.endTransaction(ending(producer), 2))
  on.asked[0]!.answer('no answer')
  await on.clock.advance(100)
  on.asked[1]!.answer((_, partition) => (partition === 0 ? 'NONE' : 'NOT_LEADER_OR_FOLLOWER'))
  on.leaders.set('orders', [1, 2, -1])
  await on.clock.advance(100)
  assert.is(on.asked.length, 2, 'the partition has no leader now')
  on.leaders.set('orders', [1, 2, 2])
  await on.clock.advance(100)
  assert.is(on.asked.length, 3)
  assert.is(on.asked[2]!.leader, 2)
  assert.equal(on.asked[2]!.markers[0]!.topics, [{ name: 'orders', partitionIndexes: [2] }])
  assert.is(stateOf(it), 'PrepareCommit')
  on.asked[2]!.answer('NONE')
  await on.clock.advance(10)
  assert.is(stateOf(it), 'CompleteCommit')
})

test('deleted partitions need no marker', async () => {
  const { on, it } = await coordinated({}, { verdict: 'UNKNOWN_TOPIC_OR_PARTITION' })
  const producer = await begun(on, it, [{ topic: 'audit', partition: 0 }])
  await outcome(on, it.endTransaction(ending(producer, false), 2))
  await on.clock.advance(100)
  assert.is(stateOf(it), 'PrepareAbort', 'the leader may not know the topic yet')
  on.leaders.delete('audit')
  await on.clock.advance(100)
  assert.is(stateOf(it), 'CompleteAbort')
})

test('an id keeps its state if a partition rejects the marker for good', async () => {
  for (const error of ['INVALID_PRODUCER_EPOCH', 'TRANSACTION_COORDINATOR_FENCED'] as const) {
    const { on, it } = await coordinated({}, { verdict: error })
    const producer = await begun(on, it)
    await outcome(on, it.endTransaction(ending(producer), 2))
    await on.clock.advance(5_000)
    assert.is(on.asked.length, 1, 'it is not sent again')
    assert.is(stateOf(it), 'PrepareCommit')
    const next = { producerId: producer.producerId, producerEpoch: 1 }
    const joining = { transactionalId, producer: next, partitions: [orders(0)] }
    assert.is(await outcome(on, it.addPartitions(joining, 2)), 'CONCURRENT_TRANSACTIONS')
    assert.equal(it.failures, [])
  }
})

test('the end of a transaction is stored as soon as the log takes it', async () => {
  const { on, it } = await coordinated({}, { verdict: undefined })
  const producer = await begun(on, it)
  await outcome(on, it.endTransaction(ending(producer), 2))
  on.log.refusal = 'NOT_ENOUGH_REPLICAS'
  on.asked[0]!.answer('NONE')
  await on.clock.advance(1_000)
  assert.is(stateOf(it), 'PrepareCommit')
  on.log.refusal = null
  await on.clock.advance(1_000)
  assert.is(stateOf(it), 'CompleteCommit')
  assert.is(on.asked.length, 1, 'the partitions are not told again')
})

test('a transaction that is open for too long is aborted, and its producer learns the new epoch', async () => {
  const { on, it } = await coordinated()
  const producer = await begun(on, it)
  await on.clock.advance(timeoutMs - 1_000)
  assert.is(stateOf(it), 'Ongoing')
  await on.clock.advance(12_000)
  assert.is(stateOf(it), 'CompleteAbort')
  assert.is(await outcome(on, it.endTransaction(ending(producer), 2)), 'INVALID_TXN_STATE')
  const next = await outcome(on, it.endTransaction(ending(producer, false), 2))
  assert.equal(next, { producerId: producer.producerId, producerEpoch: 1 })
})

test('a failed abort after a timeout raises the epoch only once', async () => {
  for (const level of [0, 2]) {
    const { on, it } = await coordinated({}, { level })
    await begun(on, it, [orders(0)], level)
    on.log.refusal = 'NOT_ENOUGH_REPLICAS'
    await on.clock.advance(timeoutMs + 50_000)
    assert.is(stateOf(it), 'Ongoing')
    on.log.refusal = null
    await on.clock.advance(11_000)
    assert.equal(it.describe(id)!.transaction.producerEpoch, 1)
    assert.is(stateOf(it), 'CompleteAbort')
    assert.equal(it.failures, [])
  }
})

test('a new producer with the same id ends the open transaction of the last one', async () => {
  const { on, it } = await coordinated()
  const old = await begun(on, it)
  const successor = await outcome(on, it.initProducer(anew))
  assert.equal(successor, { producerId: old.producerId, producerEpoch: 2 })
  assert.equal(states(on).slice(2), ['PrepareAbort', 'CompleteAbort', 'Empty'])
  assert.is(await outcome(on, it.endTransaction(ending(old), 2)), 'PRODUCER_FENCED')
})

test('ids that nobody uses for a week get a tombstone', async () => {
  const { on, it } = await coordinated()
  const producer = await begun(on, it)
  await outcome(on, it.endTransaction(ending(producer), 2))
  const day = 86_400_000
  await on.clock.advance(7 * day - 3_600_000)
  assert.is(stateOf(it), 'CompleteCommit')
  await on.clock.advance(2 * 3_600_000)
  assert.is(it.describe(id), undefined)
  assert.is(states(on).at(-1), undefined)
  assert.is(
    await outcome(on, it.endTransaction(ending(producer), 2)),
    'INVALID_PRODUCER_ID_MAPPING',
  )
  const again = (await outcome(on, it.initProducer(anew))) as Producer
  assert.ok(again.producerId > producer.producerId, 'it begins with a new producer id')
})

test('an id that is used while others expire stays', async () => {
  // The second batch has only the last id, so nothing is left of it.
  const names = Array.from({ length: 101 }, (_, i) => `producer ${i}`)
  const last = { ...anew, transactionalId: names.at(-1)! }
  const expiry = { 'transactional.id.expiration.ms': 1_000 }
  const { on, it } = await coordinated(expiry)
  for (const name of names) await outcome(on, it.initProducer({ ...anew, transactionalId: name }))
  const { append } = on.log
  let used: Promise<unknown> | undefined
  on.log.append = (batch) => {
    // This is the first of two batches with tombstones. The record of the producer is not committed before the second.
    if (used === undefined) {
      on.log.prompt = false
      on.clock.setTimeout(() => on.log.commit(), 100)
      used = it.initProducer(last)
    }
    return append(batch)
  }
  await on.clock.advance(3_600_000)
  assert.equal(it.failures, [])
  assert.equal((await used) as Producer, { producerId: 1_100, producerEpoch: 1 })
  assert.equal(
    it.list().map((one) => one.transactionalId),
    [last.transactionalId],
  )
})

test('long ids expire in batches that the log accepts', async () => {
  const { on, it } = await coordinated({ 'transactional.id.expiration.ms': 1_000 })
  for (let i = 0; i < 40; i++) {
    await outcome(on, it.initProducer({ ...anew, transactionalId: `${i}`.padEnd(32_000, 'x') }))
  }
  const { append } = on.log
  const sizes: number[] = []
  on.log.append = (batch) => {
    sizes.push(batch.length)
    return append(batch)
  }
  await on.clock.advance(3_600_000)
  assert.equal(it.list(), [])
  assert.ok(Math.max(...sizes) < 1_048_588, `the default of max.message.bytes, but ${sizes}`)
})

test('transactions that Kafka or an older coordinator left go on', async () => {
  const { on } = await coordinated()
  on.log.moveTo(2)
  leave(on, left('Ongoing', { version: 0 }), [orders(0)])
  const it = coordinatorOn(on, 2)
  await it.hear()
  const producer = { producerId: 5, producerEpoch: 3 }
  const next = await outcome(on, it.endTransaction(ending(producer), 0))
  assert.equal(next, producer, 'up to EndTxn v4 the epoch stays')
  await on.clock.advance(10)
  assert.is(stateOf(it), 'CompleteCommit')
  assert.is(on.asked.at(-1)!.markers[0]!.producerEpoch, 3)
})

test('timeouts must be between 1 ms and transaction.max.timeout.ms', async () => {
  const { on, it } = await coordinated()
  for (const timeoutMs of [-1, 0, 900_001]) {
    const inFlight = it.initProducer({ ...anew, timeoutMs })
    assert.is(await outcome(on, inFlight), 'INVALID_TRANSACTION_TIMEOUT')
  }
  assert.is(typeof (await outcome(on, it.initProducer({ ...anew, timeoutMs: 900_000 }))), 'object')
  assert.is(await outcome(on, it.initProducer({ ...anew, transactionalId: '' })), 'INVALID_REQUEST')
})

test('at transaction.version 0, records have the format of older brokers', async () => {
  for (const [level, version] of [
    [0, 0],
    [1, 1],
    [2, 1],
  ] as const) {
    const { on, it } = await coordinated({}, { level })
    await begun(on, it, [orders(0)], 0)
    for (const { value } of on.log.entries()) assert.is(value!.readInt16BE(0), version)
  }
})

test.run()
