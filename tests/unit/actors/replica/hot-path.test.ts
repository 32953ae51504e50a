/**
 * Keeps the hot path cheap, as far as a test can check it without measuring time: memory is shared,
 * charts get no events, timers end, and a follower gets one answer for all partitions of a request.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { handleProduce } from '../../../../actors/apis/00-produce.ts'
import { layeredConfig } from '../../../../actors/config/layered-config.ts'
import { createFetchSessions } from '../../../../actors/replica/fetch/fetch-session.ts'
import { Produce } from '../../../../transport/messages/00-produce.ts'
import { Fetch } from '../../../../transport/messages/01-fetch.ts'
import {
  decodeRequest,
  encodeRequest,
  peekRequestHeader,
} from '../../../../transport/protocol/api.ts'
import { decoder } from '../../../../transport/protocol/codec.ts'
import { ZERO_UUID } from '../../../../transport/protocol/schema.ts'
import { fakeClock } from '../../../support/clock.ts'
import { areAlike } from '../../../support/hidden-class.ts'
import { countingRandom } from '../../../support/storage.ts'
import { fetchFrom, produceTo } from './clients.ts'
import { soFar } from './orders.ts'
import { batchOf, type Rig, startBrokers } from './rig.ts'

const synced = { syncedOffset: Number.MAX_SAFE_INTEGER, isSyncSlow: false }

const test = suite('hot path')
const PARTITIONS = 6
const everywhere = Array.from({ length: PARTITIONS }, () => [1, 2, 3])

/** A Produce frame as it arrives from a socket, with one batch for each partition. */
function frameFor(topic: string, valueBytes: number, partitions = everywhere): Buffer {
  const header = { correlationId: 1, clientId: 'test' }
  const partitionData = partitions.map((_, index) => ({
    index,
    records: batchOf(['x'.repeat(valueBytes)]),
  }))
  const topicData = [{ name: topic, topicId: ZERO_UUID, partitionData }]
  const request = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData }
  return Buffer.concat(encodeRequest(Produce, 12, header, request))
}

async function produceFrame(rig: Rig, frame: Buffer): Promise<void> {
  const request = decodeRequest(Produce, peekRequestHeader(frame), frame)
  const producing = rig.ask(1, handleProduce, Produce, 12, request)
  await rig.clock.advance(1)
  for (const { errorCode } of (await producing)!.responses[0]!.partitionResponses) {
    assert.is(errorCode, 0)
  }
}

test('a client’s frame reaches three logs without being copied, and the leader caches it', async () => {
  await using rig = await startBrokers([1, 2, 3])
  await rig.loadedTopic('orders', { replicas: everywhere })
  const logOf = (id: number, partition: number) =>
    rig.node(id).store.get({ topic: 'orders', partition })!
  const followed: unknown[] = []
  for (const id of [2, 3]) {
    for (const partition of everywhere.keys()) {
      const log = logOf(id, partition)
      const { appendAsFollower } = log
      log.appendAsFollower = (records, ...how) => {
        followed.push(records.buffer)
        return appendAsFollower.call(log, records, ...how)
      }
    }
  }
  const frame = frameFor('orders', 10_000)
  await produceFrame(rig, frame)
  assert.is(followed.length, 2 * PARTITIONS)
  assert.ok(followed.every((buffer) => buffer === frame.buffer))
  for (const partition of everywhere.keys()) {
    assert.is(logOf(1, partition).read(0, 1e6, 1, true).buffer, frame.buffer, `${partition}`)
  }
})

test('each follower gets one answer for all partitions of a request', async () => {
  await using rig = await startBrokers([1, 2, 3])
  rig.createTopic('orders', { replicas: everywhere })
  // After two answers without news, a waiting fetch keeps nothing of earlier news.
  await rig.clock.advance(1_500)
  const replies: number[] = []
  rig.onAnswer = (_, api, response) => {
    if (api === 'Fetch') {
      const { responses } = decoder(Fetch.response, 18)(response, 0) as FetchResponse
      replies.push(responses.flatMap(({ partitions }) => partitions).length)
    }
    return response
  }
  await produceFrame(rig, frameFor('orders', 100))
  assert.equal(replies.slice(0, 2), [PARTITIONS, PARTITIONS])
})
type FetchResponse = { responses: { partitions: unknown[] }[] }

test('an append checks one partition of a waiting reader, not all of them', async () => {
  await using rig = await startBrokers([1])
  await rig.loadedTopic('orders', { replicas: everywhere.map(() => [1]) })
  const { replicas } = rig.node(1).broker.host
  let looks = 0
  const requested = everywhere.map((_, partition) => {
    const log = rig.node(1).store.get({ topic: 'orders', partition })!
    const { bytesBetween } = log
    log.bytesBetween = (from, to) => {
      looks++
      return bytesBetween.call(log, from, to)
    }
    const position = { fetchOffset: 0, currentLeaderEpoch: -1, lastFetchedEpoch: -1 }
    const named = { topic: 'orders', topicId: ZERO_UUID, partition, ...position }
    return { ...named, logStartOffset: -1, highWatermark: -1, ...synced, partitionMaxBytes: 1e6 }
  })
  const reading = replicas.fetch({
    sessionId: 0,
    sessionEpoch: -1,
    replicaId: -1,
    replicaEpoch: -1,
    usesTopicIds: false,
    partitions: requested,
    forgotten: [],
    maxWaitMs: 500,
    maxBytes: 1e7,
    leaderOnly: true,
    reads: 'read_uncommitted',
    minBytes: 3 * PARTITIONS * batchOf(['a']).length,
  })
  for (let round = 1; round <= 3; round++) {
    assert.is(await soFar(Promise.resolve(reading)), undefined, 'not enough yet')
    for (const { topic, partition } of requested) {
      const how = { requiredAcks: 1, timeoutMs: 500, origin: 'client' } as const
      replicas.append({ topic, partition }, batchOf(['a']), how)
    }
    assert.is(looks, round * PARTITIONS)
  }
  const { partitions } = await reading
  assert.equal(new Set(partitions.map(({ records }) => records.length)).size, 1)
})

test('no chart gets an event for produce, replication or fetch', async () => {
  await using rig = await startBrokers([1, 2, 3])
  await rig.loadedTopic('orders')
  const woken: number[] = []
  for (const [id, { broker }] of rig.nodes) {
    for (const replica of broker.host.replicas.loaded()) {
      Object.defineProperty(replica, 'actor', {
        get: () => undefined,
        set: () => woken.push(id),
      })
    }
  }
  for (let i = 0; i < 20; i++) {
    const producing = produceTo(rig, 1, 'orders', batchOf(['a']))
    await rig.clock.advance(1)
    await producing
    await fetchFrom(rig, 1, 'orders', i)
  }
  assert.equal(woken, [])
})

test('timers of requests end with them', async () => {
  await using rig = await startBrokers([1, 2, 3])
  rig.createTopic('orders')
  await rig.clock.advance(1_000)
  const rounds = async (count: number, from: number) => {
    for (let i = 0; i < count; i++) {
      const waiting = fetchFrom(rig, 1, 'orders', from + i, { maxWaitMs: 30_000 })
      const producing = produceTo(rig, 1, 'orders', batchOf(['a']))
      await rig.clock.advance(1)
      await Promise.all([producing, waiting])
    }
  }
  await rounds(5, 0)
  const before = rig.clock.pendingTimers()
  await rounds(100, 5)
  assert.ok(rig.clock.pendingTimers() <= before + 2, `${before} before`)
})

test('V8 gives all entries of a fetch session one hidden class', () => {
  const ports = { clock: fakeClock(), random: countingRandom() }
  const sessions = createFetchSessions({ ...ports, config: layeredConfig(new Map()) })
  const requested = Array.from({ length: 100 }, (_, partition) => ({
    topic: 'orders',
    topicId: ZERO_UUID,
    partition,
    fetchOffset: 0,
    currentLeaderEpoch: -1,
    lastFetchedEpoch: -1,
    logStartOffset: -1,
    highWatermark: -1,
    ...synced,
    partitionMaxBytes: 1e6,
  }))
  const { session } = sessions.of({
    sessionId: 0,
    sessionEpoch: 0,
    replicaId: -1,
    replicaEpoch: -1,
    usesTopicIds: false,
    partitions: requested,
    forgotten: [],
    reads: 'read_uncommitted',
  })
  const [one, other] = [...session.dirty].slice(-2)
  assert.ok(areAlike(one, other))
})

test('a follower creates the directories for a wide answer in several turns of the event loop', async () => {
  await using rig = await startBrokers([1, 2])
  const replicas = Array.from({ length: 120 }, () => [1, 2])
  await rig.loadedTopic('wide', { replicas })
  const dirs = () => [...rig.node(2).store.logs()].filter((log) => log.hasDir()).length
  const seen = new Set<number>()
  const look = () => {
    if (seen.add(dirs()).has(replicas.length)) return
    if (turns++ < 100) rig.clock.setTimeout(look, 0)
  }
  let turns = 0
  rig.clock.setTimeout(look, 0)
  await produceFrame(rig, frameFor('wide', 1, replicas))
  const counts = [0, ...seen]
  assert.is(counts.at(-1), replicas.length)
  assert.ok(
    counts.every((count, at) => count - (counts[at - 1] ?? 0) <= 64),
    `${counts}`,
  )
})

test.run()
