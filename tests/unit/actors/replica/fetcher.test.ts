/** The follower's side of a fetch session, with responses that are late, lost or overtaken. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import type {
  FetchedData,
  PartitionResult,
} from '../../../../actors/replica/follower/fetch-response.ts'
import {
  createReplicaFetcher,
  type FetcherPorts,
} from '../../../../actors/replica/follower/replica-fetcher.ts'
import { newReplica, type Replica } from '../../../../actors/replica/state/replica.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { allocatePooled } from '../../../../transport/buffer-pool.ts'
import { errorCodes } from '../../../../transport/protocol/errors.ts'
import { InvariantError, invariant } from '../../../../util/invariant.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'

const test = suite('fetcher')

type Request = Parameters<FetcherPorts['send']>[0]
type Reply = Awaited<ReturnType<FetcherPorts['send']>>
type PartitionResponse = Reply['responses'][number]['partitions'][number]
type Sent = { request: Request; answer(of: Reply): void; lose(): void; onPart(): void }

const replicaOf = (name: string, isOpen = true): Replica => {
  const log = {
    isOpen: () => isOpen,
    endOffset: () => 5,
    startOffset: () => 0,
    storedStartOffset: () => 0,
    latestEpoch: () => 0,
    truncating: () => undefined,
    config: () => ({ flushMessages: Number.MAX_SAFE_INTEGER }),
  } as unknown as Log
  const replica = newReplica({ topic: name, partition: 0 }, name, log, 0)
  replica.context = { ...replica.context, leader: 1, leaderEpoch: 0 }
  return replica
}

const dataOf = (highWatermark: number): PartitionResponse => ({
  partitionIndex: 0,
  errorCode: 0,
  highWatermark,
  lastStableOffset: highWatermark,
  logStartOffset: 0,
  abortedTransactions: null,
  preferredReadReplica: -1,
  records: null,
  divergingEpoch: { epoch: -1, endOffset: -1 },
  currentLeader: { leaderId: -1, leaderEpoch: -1 },
  snapshotId: { endOffset: -1, epoch: -1 },
})

const partOf = (topicId: string, data: PartitionResponse): Reply['responses'] => [
  { topic: '', topicId, partitions: [data] },
]

const responseOf = (highWatermarks: Record<string, number>, more: Partial<Reply> = {}): Reply => ({
  throttleTimeMs: 0,
  errorCode: 0,
  sessionId: 7,
  responses: Object.entries(highWatermarks).flatMap(([topicId, highWatermark]) =>
    partOf(topicId, dataOf(highWatermark)),
  ),
  nodeEndpoints: [],
  ...more,
})

function fetcherOf(...replicas: Replica[]) {
  const clock: FakeClock = fakeClock()
  const sent: Sent[] = []
  const told = new Map<string, number>()
  const halted: unknown[] = []
  const verdict = { of: (_: Replica, _data: FetchedData): PartitionResult => 'nothingNew' }
  const retries: boolean[] = []
  const fetcher = createReplicaFetcher({
    leaderId: 1,
    nodeId: 2,
    slowDisks: new Map(),
    clock,
    log: silentLogger,
    settings: {
      waitMsMax: 500,
      minBytes: 1,
      partitionBytesMax: 1_000_000,
      responseBytesMax: 10_000_000,
      backoffMsMax: 1_000,
      timeoutMs: 3_000,
    },
    throttle: { covers: () => false, waitMs: () => 0 },
    brokerEpoch: () => 9,
    send: (request, _, onPart) =>
      new Promise((resolve, reject) => {
        sent.push({ request, onPart, answer: resolve, lose: () => reject(new Error('no answer')) })
      }),
    find: ({ topicId }) => replicas.find((each) => each.topicId === topicId),
    process: (replica, data, _, isRetry) => {
      retries.push(isRetry)
      invariant(data.highWatermark >= 0, 'offsets are not negative')
      told.set(replica.topic, data.highWatermark)
      return verdict.of(replica, data)
    },
    idle: () => {},
    halt: (why) => halted.push(why),
  })
  const settled = () => clock.advance(0)
  return { clock, fetcher, halted, retries, sent, settled, told, verdict }
}

/** The session exists, and an incremental fetch waits at the leader. */
async function parked(...replicas: Replica[]) {
  const of = fetcherOf(...replicas)
  of.fetcher.add(replicas[0]!)
  await of.settled()
  of.sent[0]!.answer(responseOf({ [replicas[0]!.topicId]: 0 }))
  await of.settled()
  assert.is(of.sent.length, 2)
  assert.equal([of.sent[1]!.request.sessionId, of.sent[1]!.request.sessionEpoch], [7, 1])
  return of
}

test('the response to an overtaken fetch counts, since the leader does not repeat it', async () => {
  const [orders, bills] = [replicaOf('orders'), replicaOf('bills')]
  const { fetcher, sent, settled, told } = await parked(orders, bills)
  fetcher.add(bills)
  await settled()
  assert.is(sent.length, 3, 'the next fetch does not wait for the parked one')
  sent[1]!.answer(responseOf({ orders: 5 }))
  await settled()
  assert.is(told.get('orders'), 5)
  assert.is(sent.length, 3)
})

test('bounds in a response with known records count, since the leader does not repeat them', async () => {
  const [orders, bills] = [replicaOf('orders'), replicaOf('bills')]
  const { fetcher, sent, settled, told } = await parked(orders, bills)
  fetcher.add(bills)
  await settled()
  assert.is(sent.length, 3, 'two fetches are on their way')
  // The records of the first response are appended. The second response contains them, too.
  orders.log!.endOffset = () => 6
  sent[2]!.answer(responseOf({ orders: 6 }))
  await settled()
  assert.is(told.get('orders'), 6)
})

test('partitions that join one after the other wait for the response to the first', async () => {
  const [orders, bills, notes] = [replicaOf('orders'), replicaOf('bills'), replicaOf('notes')]
  const { fetcher, sent, settled } = await parked(orders, bills, notes)
  for (const replica of [bills, notes]) {
    fetcher.add(replica)
    await settled()
  }
  assert.equal([sent.length, sent[2]!.request.maxWaitMs], [3, 0])
  sent[2]!.answer(responseOf({ bills: 5 }))
  await settled()
  assert.is(sent[3]!.request.topics[0]!.topicId, 'notes')
})

test('a fetch is not overtaken while its response arrives, nor while a replica lags', async () => {
  const [orders, bills, notes] = [replicaOf('orders'), replicaOf('bills'), replicaOf('notes')]
  const { fetcher, sent, settled, verdict } = await parked(orders, bills, notes)
  sent[1]!.onPart()
  fetcher.add(bills)
  await settled()
  assert.is(sent.length, 2)
  verdict.of = () => 'progressed'
  orders.fetchLag = 95
  for (const round of [1, 2]) {
    sent[round]!.answer(responseOf({ orders: 100 }))
    await settled()
  }
  fetcher.add(notes)
  await settled()
  assert.equal([sent.length, sent[3]!.request.maxWaitMs], [4, 0])
})

test('a fetch asks for as much as the link carries in a second, up to the configured limit', async () => {
  const { clock, sent, settled } = await parked(replicaOf('orders'))
  const responses = partOf('orders', { ...dataOf(5), records: Buffer.alloc(1_000_000) })
  for (const [tookMs, maxBytes] of [
    [2_000, 500_000],
    [500, 2_000_000],
    [5, 10_000_000],
  ]) {
    await clock.advance(tookMs!)
    sent.at(-1)!.answer(responseOf({}, { responses }))
    await settled()
    assert.is(sent.at(-1)!.request.maxBytes, maxBytes)
  }
})

test('an overtaken fetch does not affect partitions that were named again since', async () => {
  const [orders, bills] = [replicaOf('orders'), replicaOf('bills')]
  const { fetcher, sent, settled, told } = await parked(orders, bills)
  fetcher.remove(orders)
  fetcher.add(orders)
  await settled()
  assert.is(sent.length, 3)
  sent[1]!.answer(responseOf({ orders: 3 }))
  await settled()
  assert.is(told.get('orders'), 0)
})

test('if the response to an overtaken fetch is lost, the session starts again', async () => {
  const [orders, bills] = [replicaOf('orders'), replicaOf('bills')]
  const { fetcher, sent, settled } = await parked(orders, bills)
  fetcher.add(bills)
  await settled()
  sent[2]!.answer(responseOf({ bills: 2 }))
  await settled()
  sent[1]!.lose()
  await settled()
  sent[3]!.answer(responseOf({}))
  await settled()
  const { sessionEpoch, topics } = sent[4]!.request
  assert.is(sessionEpoch, 0)
  assert.equal(topics.map(({ topicId }) => topicId).sort(), ['bills', 'orders'])
})

test('answers in the wrong order lose nothing', async () => {
  const [orders, bills] = [replicaOf('orders'), replicaOf('bills')]
  const { fetcher, sent, settled, told } = await parked(orders, bills)
  fetcher.add(bills)
  await settled()
  sent[2]!.answer(responseOf({ bills: 2, orders: 5 }))
  await settled()
  sent[1]!.answer(responseOf({ orders: 4 }))
  await settled()
  assert.is(told.get('orders'), 5, 'the newest word stands')
  sent[3]!.answer(responseOf({}))
  await settled()
  assert.is(sent[4]!.request.sessionEpoch, 0)
})

test('the empty response to an interrupted fetch changes nothing', async () => {
  const [orders, bills] = [replicaOf('orders'), replicaOf('bills')]
  const { fetcher, sent, settled } = await parked(orders, bills)
  fetcher.add(bills)
  await settled()
  sent[2]!.answer(responseOf({ bills: 2 }))
  sent[1]!.answer(responseOf({}))
  await settled()
  sent[3]!.answer(responseOf({}))
  await settled()
  assert.equal([sent[4]!.request.sessionId, sent[4]!.request.sessionEpoch], [7, 4])
})

test('a response and a new partition in one turn cause one fetch', async () => {
  const [orders, bills] = [replicaOf('orders'), replicaOf('bills')]
  const { fetcher, sent, settled } = await parked(orders, bills)
  sent[1]!.answer(responseOf({}))
  fetcher.add(bills)
  await settled()
  assert.is(sent.length, 3)
  assert.is(sent[2]!.request.sessionEpoch, 2)
})

test('a leader that rejects every fetch is asked with pauses', async () => {
  const orders = replicaOf('orders')
  const { clock, fetcher, sent } = fetcherOf(orders)
  fetcher.add(orders)
  for (let i = 0; i < 200; i++) {
    await clock.advance(10)
    sent.at(-1)!.answer(responseOf({}, { errorCode: -1, sessionId: 0 }))
  }
  assert.ok(sent.length < 30, `${sent.length} fetches in 2 s`)
  fetcher.stop()
})

test('a partition with an error leaves the session, even if its response restarted fetching', async () => {
  const orders = replicaOf('orders')
  const { clock, fetcher, sent, settled, verdict } = await parked(orders)
  verdict.of = () => {
    fetcher.remove(orders)
    fetcher.add(orders)
    return 'retry'
  }
  sent[1]!.answer(responseOf({ orders: 1 }))
  await settled()
  const { topics, forgottenTopicsData } = sent[2]!.request
  assert.equal(topics, [])
  assert.equal(forgottenTopicsData, [{ topic: '', topicId: 'orders', partitions: [0] }])
  sent[2]!.answer(responseOf({}))
  await clock.advance(1_000)
  assert.equal(
    sent[3]!.request.topics.map(({ topicId }) => topicId),
    ['orders'],
  )
  fetcher.stop()
})

test('a session that ended without partitions is not continued', async () => {
  const orders = replicaOf('orders')
  const { fetcher, sent, settled } = await parked(orders)
  fetcher.remove(orders)
  await settled()
  sent.at(-1)!.answer(responseOf({}, { sessionId: 0 }))
  await settled()
  const before = sent.length
  fetcher.add(orders)
  await settled()
  assert.is(sent.length, before + 1)
  assert.is(sent.at(-1)!.request.sessionEpoch, 0)
})

test('a partition that is removed while the session starts also leaves the session', async () => {
  const [orders, bills] = [replicaOf('orders'), replicaOf('bills')]
  const { fetcher, sent, settled } = fetcherOf(orders, bills)
  fetcher.add(orders)
  fetcher.add(bills)
  await settled()
  fetcher.remove(bills)
  sent[0]!.answer(responseOf({ orders: 0, bills: 0 }))
  await settled()
  assert.equal(sent[1]!.request.forgottenTopicsData, [
    { topic: '', topicId: 'bills', partitions: [0] },
  ])
  fetcher.stop()
})

test('only records that were rejected before count as the leader’s own', async () => {
  const orders = replicaOf('orders')
  const { clock, fetcher, retries, sent, verdict } = await parked(orders)
  const responses = [
    { errorCode: errorCodes.NOT_LEADER_OR_FOLLOWER },
    { records: Buffer.alloc(1) },
    { records: Buffer.alloc(1) },
  ]
  verdict.of = () => 'retry'
  for (const data of responses) {
    sent.at(-1)!.answer(responseOf({}, { responses: partOf('orders', { ...dataOf(0), ...data }) }))
    await clock.advance(1)
    sent.at(-1)!.answer(responseOf({}))
    await clock.advance(1_000)
  }
  assert.equal(retries.slice(-3), [false, false, true])
  fetcher.stop()
})

test('a broken invariant ends the node, and does not count as a failed fetch', async () => {
  const orders = replicaOf('orders')
  const { halted, sent, settled } = await parked(orders)
  sent[1]!.answer(responseOf({ orders: -1 }))
  await settled()
  assert.ok(halted[0] instanceof InvariantError)
  assert.is(sent.length, 2)
})

test('without a session, a partition that got records is named after those that got none', async () => {
  const replicas = [replicaOf('busy'), replicaOf('starved')]
  const { fetcher, sent, settled, verdict } = fetcherOf(...replicas)
  verdict.of = ({ topic }) => (topic === 'busy' ? 'progressed' : 'nothingNew')
  for (const replica of replicas) fetcher.add(replica)
  await settled()
  sent[0]!.answer(responseOf({ busy: 0, starved: 0 }, { sessionId: 0 }))
  await settled()
  const named = sent.map(({ request }) => request.topics.map(({ topicId }) => topicId).join())
  assert.equal(named, ['busy,starved', 'starved,busy'])
})

for (const [how, sessionId] of Object.entries({ with: 7, without: 0 })) {
  test(`${how} a session, a fetch does not wait for a topic that the leader may not know yet`, async () => {
    const [known, created] = [replicaOf('known'), replicaOf('created')]
    const { clock, fetcher, sent, settled, verdict } = fetcherOf(known, created)
    const respond = async (highWatermarks: Record<string, number>) => {
      sent.at(-1)!.answer(responseOf(highWatermarks, { sessionId }))
      await settled()
    }
    verdict.of = (replica) => (replica === created ? 'retry' : 'nothingNew')
    fetcher.add(known)
    await settled()
    await respond({ known: 0 })
    fetcher.add(created)
    await respond({})
    await respond({ created: 0 })
    await clock.advance(20)
    if (sessionId === 0) await respond({})
    const waits = sent.map(({ request }) => request.maxWaitMs)
    assert.equal(waits, [0, 500, 0, 500, 0])
  })
}

test('S12: the memory of a response is reused only after its last partition was taken', async () => {
  const replicas = Array.from({ length: 100 }, (_, at) => replicaOf(`closed-${at}`, false))
  const { clock, fetcher, sent, settled, verdict } = fetcherOf(...replicas)
  for (const replica of replicas) fetcher.add(replica)
  await settled()
  // Over NATS, the records of all partitions are parts of one message.
  const message = allocatePooled(100 * 100).fill(1)
  const responses = replicas.flatMap(({ topicId }, at) =>
    partOf(topicId, { ...dataOf(0), records: message.subarray(100 * at, 100 * (at + 1)) }),
  )
  let intact = 0
  verdict.of = (_, { records }) => {
    if (records?.every((byte) => byte === 1)) intact++
    allocatePooled(message.length).fill(2)
    return 'progressed'
  }
  sent[0]!.answer(responseOf({}, { responses }))
  await clock.advance(10)
  assert.is(intact, replicas.length)
  assert.is(allocatePooled(message.length).buffer, message.buffer)
})

test('partitions that have failed together come back in one fetch', async () => {
  const all = Array.from({ length: 50 }, (_, index) => replicaOf(`topic-${index}`))
  const { fetcher, sent, settled, clock, verdict } = await parked(...all)
  for (const replica of all.slice(1)) fetcher.add(replica)
  await settled()
  verdict.of = () => 'retry'
  sent[2]!.answer(responseOf(Object.fromEntries(all.map(({ topicId }) => [topicId, 0]))))
  await settled()
  const before = sent.length
  fetcher.remove(all[0]!)
  await clock.advance(20)
  const named = sent.slice(before).map(({ request }) => request.topics.length)
  assert.equal(named, [49])
})

test.run()
