/** `reset()` and `rebalance()` while the members of a group run. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type ClusterOptions, startCluster } from '../../../../packages/npm/index.ts'
import { offsetsToContinue } from '../../../../runtime/client/committed.ts'
import { listGroups, sendToCoordinator } from '../../../../runtime/client/groups.ts'
import { offsetsOf } from '../../../../runtime/client/offsets.ts'
import { startingPoints } from '../../../../testkit/reset/starting-points.ts'
import { Metadata } from '../../../../transport/messages/03-metadata.ts'
import { OffsetCommit } from '../../../../transport/messages/08-offset-commit.ts'
import { ConsumerGroupHeartbeat } from '../../../../transport/messages/68-consumer-group-heartbeat.ts'
import { ShareGroupHeartbeat } from '../../../../transport/messages/76-share-group-heartbeat.ts'
import { StreamsGroupHeartbeat } from '../../../../transport/messages/88-streams-group-heartbeat.ts'
import type { Api } from '../../../../transport/protocol/api.ts'
import { errorCodes, errorName, reject } from '../../../../transport/protocol/errors.ts'
import { consumer, keepAlive } from '../../../support/groups/consumers.ts'
import { joining, topologyOf } from '../../../support/groups/streams-requests.ts'
import { until } from '../../../support/hang.ts'
import { openClient } from '../../../support/patient/client.ts'
import { rejects } from '../../../support/rejects.ts'
import { followAnswers } from '../../../unit/actors/coordinators/group/streams/member.ts'
import { assertTimeout, collectingWarnings, kafkaOf } from '../support.ts'

for (const fromBeginning of [true, false]) {
  test(`a consumer reads each record once after each reset; fromBeginning is ${fromBeginning}`, async () => {
    const topics = { orders: { records: [{ value: '0' }] } }
    await using cluster = await startCluster({ brokers: 1, topics })
    const app = kafkaOf(cluster).consumer({ groupId: 'billing', maxWaitTimeInMs: 20 })
    const seen: string[] = []
    await app.subscribe({ topic: 'orders', fromBeginning })
    await app.run({ eachMessage: async ({ message }) => void seen.push(String(message.value)) })
    await until(() => cluster.requests({ api: 'Fetch' }).length > 1)
    for (const sent of ['a', 'ab', 'abc', 'abcd']) {
      // It is between two fetches, and learns nothing of the deleted topic.
      const idle = new Promise((resolve) => app.on(app.events.FETCH_START, resolve))
      app.pause([{ topic: 'orders' }])
      await idle
      if (sent === 'abcd') cluster.node(1).kill()
      seen.length = 0
      await cluster.reset()
      await cluster.produce(
        'orders',
        [...sent].map((value) => ({ value })),
      )
      app.resume([{ topic: 'orders' }])
      await cluster.until.lag('billing', 0)
      assert.is(seen.join(''), fromBeginning ? `0${sent}` : sent)
    }
    await app.disconnect()
  })
}

test('a consumer that fetches from several brokers joins again only once, and skips nothing', async () => {
  await using cluster = await startCluster({ topics: { orders: { partitions: 3 } } })
  const app = kafkaOf(cluster).consumer({ groupId: 'billing', maxWaitTimeInMs: 20 })
  await app.subscribe({ topic: 'orders', fromBeginning: false })
  let seen = 0
  await app.run({ eachMessage: async () => void seen++ })
  await until(() => cluster.requests({ api: 'Fetch' }).length > 3)
  for (let round = 1; round <= 4; round++) {
    await cluster.reset()
    await cluster.produce(
      'orders',
      [0, 1, 2].map((partition) => ({ partition, value: 'a book' })),
    )
    await cluster.until.lag('billing', 0)
    assert.is(seen, 3 * round)
    const asNewcomer = cluster
      .requests({ api: 'JoinGroup' })
      .filter(({ fields }) => !fields['memberId'])
    assert.ok(asNewcomer.length <= 1, 'a second member would never sync')
  }
  await app.disconnect()
})

test('a heartbeat that is due while a consumer joins again does not make it a second member', async () => {
  await using cluster = await startCluster({ topics: { orders: { partitions: 3 } } })
  const heartbeatInterval = 600
  const app = kafkaOf(cluster).consumer({
    groupId: 'billing',
    maxWaitTimeInMs: 20,
    heartbeatInterval,
  })
  const next = (event: 'HEARTBEAT' | 'GROUP_JOIN') =>
    new Promise((resolve) => app.on(app.events[event], resolve))
  let seen = 0
  await app.subscribe({ topic: 'orders' })
  await app.run({ eachMessage: async () => void seen++ })
  await next('HEARTBEAT')
  const joined = next('GROUP_JOIN')
  await cluster.reset()
  // The heartbeat has the old member id, and waits behind this request.
  cluster.fault({ api: 'JoinGroup' }, { delayMs: heartbeatInterval })
  await cluster.produce('orders', [{ value: 'a book' }])
  await joined
  await cluster.until.lag('billing', 0)
  const joins = cluster.requests({ api: 'JoinGroup' })
  await app.disconnect()
  assert.is(joins.filter(({ fields }) => !fields['memberId']).length, 1)
  assert.is(seen, 1)
})

test('a commit that is due while a consumer joins again does not make it a second member', async () => {
  await using cluster = await startCluster({ topics: { orders: { partitions: 3 } } })
  const app = kafkaOf(cluster).consumer({ groupId: 'billing', maxWaitTimeInMs: 20 })
  const [begun, handled] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  await app.subscribe({ topic: 'orders', fromBeginning: true })
  await app.run({
    // Otherwise the other partitions wait for the busy handler, and do not notice the reset.
    partitionsConsumedConcurrently: 3,
    eachMessage() {
      begun.resolve()
      return handled.promise
    },
  })
  await cluster.produce('orders', [{ value: 'a book', partition: 0 }])
  await begun.promise
  await cluster.reset()
  // The commit has the old member id, and waits behind this request.
  const hold = cluster.fault({ api: 'JoinGroup' }, { hold: true })
  await hold.reached()
  // The group exists again, as if another member had been faster.
  const client = openClient({ bootstrapServers: cluster.brokers })
  const topics = [{ name: 'orders', partitions: [{ partitionIndex: 1, committedOffset: 0 }] }]
  await until(async () => {
    const response = await sendToCoordinator(
      client,
      'billing',
      OffsetCommit,
      { groupId: 'billing', generationIdOrMemberEpoch: -1, topics },
      { upTo: 9, checked() {} },
    )
    return response.topics[0]?.partitions[0]?.errorCode === errorCodes.NONE
  })
  client.close()
  const joined = new Promise((resolve) => app.on(app.events.GROUP_JOIN, resolve))
  handled.resolve()
  hold.release()
  await joined
  await cluster.produce('orders', [{ value: 'a lamp', partition: 0 }])
  await cluster.until.lag('billing', 0)
  const joins = cluster.requests({ api: 'JoinGroup' })
  await app.disconnect()
  assert.is(joins.filter(({ fields }) => !fields['memberId']).length, 1)
})

test('a new consumer does not count as the return of one that ended while its broker was down', async () => {
  await using cluster = await startCluster({ brokers: 1, topics: { orders: {} } })
  const seen: string[] = []
  async function started() {
    const retry = { retries: 1, restartOnFailure: async () => false }
    const app = kafkaOf(cluster, { retry }).consumer({
      groupId: 'billing',
      maxWaitTimeInMs: 20,
      retry,
    })
    await app.subscribe({ topic: 'orders' })
    await app.run({ eachMessage: async ({ message }) => void seen.push(String(message.value)) })
    await until(() => cluster.requests({ api: 'Fetch' }).length > 1)
    return app
  }
  const ended = await started()
  cluster.node(1).kill()
  await ended.disconnect().catch(() => {})
  await cluster.reset()
  await cluster.produce('orders', [{ value: 'before its start' }])
  const app = await started()
  await cluster.produce('orders', [{ value: 'after its start' }])
  await until(() => seen.length > 0)
  assert.equal(seen, ['after its start'])
  await app.disconnect()
})

test('a wait for records names the group that has skipped its input', async () => {
  const topics = { orders: { records: [{ value: 'a book' }] }, invoices: {} }
  await using cluster = await startCluster({ brokers: 1, topics })
  const app = kafkaOf(cluster).consumer({ groupId: 'billing', maxWaitTimeInMs: 20 })
  await app.subscribe({ topic: 'orders' })
  await app.run({ eachMessage: async () => {} })
  await until(() => cluster.requests({ api: 'Fetch' }).length > 1)
  const cause = 'The group has started at the end of orders-0.*fromBeginning'
  await rejects(cluster.until.lag('billing', 0, { timeoutMs: 1 }), RegExp(cause))
  await assertTimeout(
    (timeoutMs) => cluster.until.records('invoices', 1, { timeoutMs }),
    RegExp(`0 records, not 1. Group billing: ${cause}`),
  )
  await app.disconnect()
})

async function scene(options: ClusterOptions = {}) {
  const topics = { orders: { partitions: 2 } }
  const cluster = await startCluster({ brokers: 1, topics, ...options })
  const client = openClient({ bootstrapServers: cluster.brokers })
  const sender =
    <A extends Api>(api: A) =>
    (body: Parameters<typeof sendToCoordinator<A>>[3]) =>
      sendToCoordinator(client, 'g', api, body, {
        checked(response) {
          const error = errorName(Object(response).errorCode)
          if (error.includes('COORDINATOR')) reject(error, 'try again')
        },
      })
  async function dispose() {
    client.close()
    await cluster.close()
  }
  return { cluster, client, sender, [Symbol.asyncDispose]: dispose }
}
type Scene = Awaited<ReturnType<typeof scene>>

/** Each returns a function that sends a heartbeat, and tells how many partitions the member has. */
const kinds: Record<string, (scene: Scene, id: string) => () => Promise<number>> = {
  consumer({ sender }, id) {
    const member = consumer(sender(ConsumerGroupHeartbeat), id, {})
    return async () => {
      assert.is(await (member.generationId === 0 ? member.join() : member.confirm()), 'NONE')
      return member.partitions().length
    }
  },
  share({ sender }, memberId) {
    let [memberEpoch, count] = [0, 0]
    return async () => {
      const body = { groupId: 'g', memberId, memberEpoch, subscribedTopicNames: ['orders'] }
      const response = await sender(ShareGroupHeartbeat)({ ...body, rackId: null })
      assert.is(errorName(response.errorCode), 'NONE')
      memberEpoch = response.memberEpoch
      count =
        response.assignment?.topicPartitions.flatMap((each) => each.partitions).length ?? count
      return count
    }
  },
  streams({ sender }, id) {
    const join = joining('g', id, topologyOf({ sourceTopics: ['orders'] }))
    const member = followAnswers(sender(StreamsGroupHeartbeat), join)
    return async () => {
      assert.is(errorName((await member.beat()).errorCode), 'NONE')
      return member.tasks.activeTasks.flatMap((each) => each.partitions).length
    }
  },
}

for (const [kind, member] of Object.entries(kinds)) {
  test(`each member of a ${kind} group gives up its partition, and gets one again`, async () => {
    await using at = await scene()
    const members = [member(at, 'a'), member(at, 'b')]
    const counts = async () => (await Promise.all(members.map((beat) => beat()))).join()
    await until(async () => (await counts()) === '1,1')
    let isOver = false
    const rebalanced = at.cluster.rebalance('g').finally(() => {
      isOver = true
    })
    await until(async () => (await counts()) === '0,0')
    await until(async () => (await counts()) === '1,1' && isOver)
    await rebalanced
  })

  test(`a member of a ${kind} group gives up all partitions, although another joins meanwhile`, async () => {
    await using at = await scene()
    const [old, late] = [member(at, 'a'), member(at, 'b')]
    await until(async () => (await old()) === 2)
    let [isOver, fewest] = [false, 2]
    const rebalanced = Promise.all([1, 2].map(() => at.cluster.rebalance('g'))).finally(() => {
      isOver = true
    })
    // The coordinator computes a new target only once a second.
    await late()
    await at.cluster.clock.advance('2 seconds')
    for (let beats = 0; beats < 10; beats++) await late()
    await until(async () => {
      await late()
      fewest = Math.min(fewest, await old())
      return isOver
    })
    await rebalanced
    assert.is(fewest, 0)
  })
}

test('a rebalance needs members, and leaves them their partitions after a timeout', async () => {
  await using at = await scene()
  await rejects(at.cluster.rebalance('g'), /group g has no members/)
  const beat = kinds['consumer']!(at, 'a')
  await until(async () => (await beat()) === 2)
  await rejects(at.cluster.rebalance('g', { timeoutMs: 20 }), /has not rebalanced; it is Recon/)
  await until(async () => (await beat()) === 2)
  assert.is(await beat(), 2)
})

test('a rebalance names a static member that has closed, and takes nothing from the others', async () => {
  await using at = await scene()
  const send = at.sender(ConsumerGroupHeartbeat)
  const instanceId = 'till-2'
  const closed = consumer(send, 'b', { instanceId })
  await closed.join()
  const beat = kinds['consumer']!(at, 'a')
  await until(async () => (await closed.confirm()) === 'NONE' && (await beat()) === 1)
  assert.is((await send({ ...keepAlive('b', -2), instanceId })).errorCode, errorCodes.NONE)
  const rebalanced = at.cluster.rebalance('g', { timeoutMs: 1_000 })
  await rejects(rebalanced, /static member till-2 of group g has closed/)
  assert.is(await beat(), 1)
})

test('after a reset, a member of a consumer group is told to join again', async () => {
  await using at = await scene()
  const member = consumer(at.sender(ConsumerGroupHeartbeat), 'a', {})
  await member.join()
  await at.cluster.reset()
  assert.is(await member.confirm(), 'UNKNOWN_MEMBER_ID')
  assert.is(await member.join(), 'NONE')
})

test('after a reset, a member cannot commit its old position without a generation', async () => {
  await using at = await scene()
  await consumer(at.sender(ConsumerGroupHeartbeat), 'a', {}).join()
  await at.cluster.reset()
  const known = await at.client.request(Metadata, { topics: [{ name: 'orders' }] })
  const { topicId } = known.topics[0]!
  const topics = [{ topicId, partitions: [{ partitionIndex: 0, committedOffset: 7 }] }]
  const commit = { groupId: 'g', memberId: 'a', generationIdOrMemberEpoch: -1, topics }
  let error = ''
  await sendToCoordinator(at.client, 'g', OffsetCommit, commit, {
    checked(response) {
      error = errorName(response.topics[0]!.partitions[0]!.errorCode)
      if (error.includes('COORDINATOR')) reject('NOT_COORDINATOR', 'try again')
    },
  })
  assert.is(error, 'NONE')
  assert.equal(await listGroups(at.client), [])
})

test('a member that has just joined before a reset does not skip the records after it', async () => {
  await using at = await scene()
  await consumer(at.sender(ConsumerGroupHeartbeat), 'a', {}).join()
  await at.cluster.reset()
  await at.cluster.produce('orders', [{ value: 'a book' }], { partition: 0 })
  const latest = async () => (await offsetsOf(at.client, 'orders', { at: 'latest' })).get(0)
  await offsetsToContinue(at.client, 'g', { topic: 'orders', partitions: [0], isOver: () => false })
  assert.is(await latest(), 0, 'it has no committed offset, and starts at the end')
  assert.is(await latest(), 1)
})

test('a rejected fetch of offsets does not count as one that has found none', () => {
  const starts = startingPoints(() => 'orders')
  const isWantedAfter = (errorCode: number) => {
    const partitions = [{ partitionIndex: 0, committedOffset: -1, errorCode }]
    starts.note(Object({ caller: { clientId: 'app' } }), {
      topics: [{ name: 'orders', partitions }],
    })
    return starts.areWanted()
  }
  assert.equal([errorCodes.UNSTABLE_OFFSET_COMMIT, errorCodes.NONE].map(isWantedAfter), [
    false,
    true,
  ])
})

test('the errors of waits suggest the topic or group that was probably meant', async () => {
  await using at = await scene()
  const { until: wait, rebalance } = at.cluster
  await consumer(at.sender(ConsumerGroupHeartbeat), 'a', {}).join()
  const soon = { timeoutMs: 1 }
  await rejects(wait.records('ordrs', 1, soon), /no topic ordrs \(did you mean orders\?\)/)
  await rejects(wait.topic('Orders', soon), /did you mean orders/)
  await rejects(wait.group('gg', 'Empty', soon), /did you mean g\?/)
  await rejects(wait.lag('gg', 0, soon), /did you mean g\?/)
  await rejects(rebalance('gg'), /no members \(did you mean g\?\)/)
  await rejects(wait.topic('invoices', soon), /each partition$/)
})

test('a reset warns of a share group that runs', async () => {
  const { log, warnings } = collectingWarnings()
  await using at = await scene({ log })
  await kinds['share']!(at, 'a')()
  await at.cluster.reset()
  assert.match(warnings.join(), /share group g runs during reset.*until\.group\('g', 'Stable'\)/)
})

test.run()
