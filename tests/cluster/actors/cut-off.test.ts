/** A broker that is cut off rejects the requests for its coordinators and share partitions (L10). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { handleMetadata } from '../../../actors/apis/03-metadata.ts'
import type { BrokerHost } from '../../../actors/apis/hosts/broker.ts'
import { brokerTable } from '../../../actors/apis/tables/broker.ts'
import { withCutOffRule } from '../../../actors/apis/tables/cut-off.ts'
import { OFFSETS_TOPIC, TRANSACTION_TOPIC } from '../../../actors/metadata/topic-names.ts'
import type { Caller, Handler } from '../../../actors/requests/handler.ts'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { alterConfigs } from '../../../runtime/client/configs.ts'
import { silentLogger } from '../../../runtime/system/logging.ts'
import { kitOfCluster } from '../../../testkit/cluster/running.ts'
import { Metadata } from '../../../transport/messages/03-metadata.ts'
import type { Response } from '../../../transport/protocol/api.ts'
import { decodeResponse, encodeResponse } from '../../../transport/protocol/api.ts'
import { errorName } from '../../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../../transport/protocol/schema.ts'
import { type Fields, naming, requestOf } from '../../support/any-request.ts'
import { authorizerOf } from '../../support/authorizer.ts'
import { caller } from '../../support/caller.ts'
import { eventually, NEVER_MS } from '../../support/hang.ts'
import { batchOf } from '../../support/storage.ts'

const SETTING = 'cut.off.broker.rejects.clients'
const OF_COORDINATORS = `OffsetCommit OffsetFetch JoinGroup Heartbeat LeaveGroup SyncGroup
  InitProducerId AddPartitionsToTxn AddOffsetsToTxn EndTxn TxnOffsetCommit ConsumerGroupHeartbeat
  ShareGroupHeartbeat StreamsGroupHeartbeat`.split(/\s+/)
const OF_SHARE_PARTITIONS = ['ShareFetch', 'ShareAcknowledge']
const handlers = [...brokerTable.values()]
const handlerOf = (name: string) => handlers.find(({ api }) => api.name === name)!
const withoutAcls = { authorizer: authorizerOf(() => false) }

let cluster: Cluster
/** Broker 1, which leads all partitions. */
let host: BrokerHost

/** Later versions of AddPartitionsToTxn are for brokers. */
const versionsOf = ({ api, versions }: Handler<BrokerHost>) =>
  api.name === 'AddPartitionsToTxn' ? [versions[0], 3] : versions

/** @returns the response as the client decodes it */
async function send(name: string, version: number, fields: Fields, from: Partial<Caller> = {}) {
  const { api, handle } = handlerOf(name)
  const request = requestOf(api, version, fields)
  const response = await handle(request, caller(version, from), host, silentLogger)
  return decodeResponse(api, version, Buffer.concat(encodeResponse(api, version, 1, response!)))
}

/** The distinct errors in all fields of a response. */
function errorsIn(response: unknown): string {
  const codes = JSON.stringify(response).matchAll(/[eE]rrorCode":(-?[1-9]\d*)/g)
  return [...new Set(Array.from(codes, ([, code]) => errorName(Number(code))))].join()
}

const about = (topic: string, group: string): Fields => ({
  ...naming(topic, host.image().topicByName(topic)?.id, group),
  transactionalId: group,
  v3AndBelowTransactionalId: group,
})

test.before(async () => {
  const onBoth = { replicas: [[1, 2]] }
  cluster = await startCluster({
    brokers: 2,
    // The tests decide which brokers are lost, so no heartbeat may undo that.
    config: {
      [SETTING]: true,
      'broker.heartbeat.interval.ms': NEVER_MS,
      'broker.session.timeout.ms': 2 * NEVER_MS,
    },
    topics: { shared: onBoth, single: { replicas: [[1]] } },
  })
  for (const topic of [OFFSETS_TOPIC, TRANSACTION_TOPIC]) await cluster.createTopic(topic, onBoth)
  host = kitOfCluster(cluster)
    .brokers()
    .find(({ nodeId }) => nodeId === 1)!
  const known = { ...about('shared', 'known'), producerId: -1, producerEpoch: -1, memberId: '' }
  for (const name of ['OffsetCommit', 'InitProducerId']) {
    const errors = async () => errorsIn(await send(name, 4, known))
    await eventually(`${name} succeeds`, errors, (found) => found === '')
  }
})
test.before.each(() => host.cutOff.setLostBrokers([2]))
test.after.each(() => host.cutOff.setLostBrokers([]))
test.after(() => cluster.close())

test('these tests cover each API that has a rule', () => {
  const ruled = handlers.filter((each) => withCutOffRule(each) !== each).map(({ api }) => api.name)
  assert.equal(ruled.sort(), [...OF_COORDINATORS, ...OF_SHARE_PARTITIONS].sort())
})

for (const name of OF_COORDINATORS) {
  for (const version of new Set(versionsOf(handlerOf(name)))) {
    test(`${name} v${version} gets NOT_COORDINATOR, but only while the broker is cut off`, async () => {
      const errors = async () => errorsIn(await send(name, version, about('shared', name)))
      assert.is(await errors(), 'NOT_COORDINATOR')
      host.cutOff.setLostBrokers([])
      assert.not.match(await errors(), 'NOT_COORDINATOR')
    })
  }
}

test('a coordinator still serves if the lost broker has no replica of its partition', async () => {
  host.cutOff.setLostBrokers([3])
  assert.is(errorsIn(await send('OffsetFetch', 7, about('shared', 'known'))), '')
})

for (const version of handlerOf('ShareFetch').versions) {
  test(`share requests v${version} are rejected only for a partition that may have a new leader`, async () => {
    const fetching = { ...about('shared', `jobs-${version}`), shareSessionEpoch: 0 }
    assert.is(errorsIn(await send('ShareFetch', version, fetching)), 'NOT_LEADER_OR_FOLLOWER')
    const acknowledgementBatches = [{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] }]
    const accepting = { ...fetching, shareSessionEpoch: 1, acknowledgementBatches }
    assert.is(
      errorsIn(await send('ShareAcknowledge', version, accepting)),
      'NOT_LEADER_OR_FOLLOWER',
    )
    const single = { ...about('single', `jobs-${version}`), shareSessionEpoch: 0 }
    assert.not.match(errorsIn(await send('ShareFetch', version, single)), 'NOT_LEADER_OR_FOLLOWER')
  })
}

test('a client without ACLs cannot tell which groups, transactional ids and topics exist', async () => {
  const shared = about('shared', 'known')
  const absent = { ...about('absent', 'other'), topicId: 'QUJDREVGR0hJSktMTU5PUA' }
  for (const name of OF_COORDINATORS) {
    for (const version of versionsOf(handlerOf(name))) {
      const responseTo = async (fields: Fields) =>
        JSON.stringify(await send(name, version, fields, withoutAcls))
          .replaceAll(`${fields.groupId}`, 'group')
          .replaceAll(`"${fields.topic}"`, 'topic')
          .replaceAll(`${fields.topicId}`, 'id')
      assert.is(await responseTo(shared), await responseTo(absent), `${name} v${version}`)
    }
  }
})

test('a rejected heartbeat lets no new member join', async () => {
  const hasGroup = (id: string) =>
    host.groups.listGroups([], []).some(({ groupId }) => groupId === id)
  await send('ConsumerGroupHeartbeat', 1, about('shared', 'rejected'))
  host.cutOff.setLostBrokers([])
  await send('ConsumerGroupHeartbeat', 1, about('shared', 'allowed'))
  await eventually('the group', async () => hasGroup('allowed'), Boolean)
  assert.not(hasGroup('rejected'))
})

test('a client without ACLs is denied at a coordinator as always', async () => {
  for (const name of OF_COORDINATORS) {
    const response = await send(
      name,
      versionsOf(handlerOf(name))[0]!,
      about('shared', 'known'),
      withoutAcls,
    )
    assert.match(errorsIn(response), /AUTHORIZATION_FAILED$/, name)
  }
})

test('Metadata sends a rejected client on, but keeps the leader of a partition with one replica', async () => {
  await send('OffsetFetch', 7, about('shared', 'known'))
  async function view(...names: string[]) {
    const request = requestOf(Metadata, 11, {})
    const asked = { ...request, topics: names.map((name) => ({ name, topicId: ZERO_UUID })) }
    const { brokers, topics } = (await handleMetadata.handle(
      asked,
      caller(11),
      host,
      silentLogger,
    )) as Response<typeof Metadata>
    return {
      brokers: brokers.map(({ nodeId }) => nodeId),
      leaders: topics.map(({ partitions }) => partitions[0]!.leaderId),
    }
  }
  assert.equal(await view('shared'), { brokers: [1, 2], leaders: [2] })
  assert.equal(await view('shared', 'single'), { brokers: [1, 2], leaders: [2, 1] })
})

test('a rejected client is throttled, so that it asks another broker for metadata', async () => {
  const from = { clientId: 'idle', connectionId: 'its first connection' }
  const isThrottled = async (connectionId: string) => {
    const response = await send('Metadata', 11, { topics: null }, { ...from, connectionId })
    return (response as Response<typeof Metadata>).throttleTimeMs > 0
  }
  assert.not(await isThrottled(from.connectionId))
  await send('OffsetFetch', 7, about('shared', 'known'), from)
  assert.ok(await isThrottled('a new connection'))
})

test('only a consumer of franz-go gets a retriable error with a leader that is a guess', async () => {
  async function errors(clientSoftwareName: string, name: string) {
    const topics = [{ name, topicId: ZERO_UUID }]
    return errorsIn(await send('Metadata', 11, { topics }, { clientSoftwareName }))
  }
  await send('InitProducerId', 4, {
    ...about('shared', 'known'),
    producerId: -1,
    producerEpoch: -1,
  })
  assert.is(await errors('kgo', 'shared'), '')
  const fetching = {
    ...about('shared', 'known'),
    replicaId: -1,
    maxWaitMs: 0,
    currentLeaderEpoch: -1,
  }
  assert.is(
    errorsIn(
      await send('Fetch', 11, { ...fetching, sessionId: 0, sessionEpoch: -1, fetchOffset: 0 }),
    ),
    'NOT_LEADER_OR_FOLLOWER',
  )
  assert.is(await errors('kgo', 'shared'), 'REPLICA_NOT_AVAILABLE')
  assert.is(await errors('kgo', 'single'), '')
  assert.is(await errors('platformatic-kafka', 'shared'), '')
  await eventually(
    'a producer with the same client id, which asks late, gets the guess',
    () => errors('kgo', 'shared'),
    (found) => found === '',
  )
})

test('a share fetch without an ACL is denied as always', async () => {
  const fetching = { ...about('shared', 'denied-jobs'), shareSessionEpoch: 0 }
  const onlyGroups = { authorizer: authorizerOf((_, right) => right.startsWith('Group')) }
  const errors = async (from: Partial<Caller>) =>
    errorsIn(await send('ShareFetch', 1, fetching, from))
  assert.is(await errors(withoutAcls), 'GROUP_AUTHORIZATION_FAILED')
  assert.is(await errors(onlyGroups), 'TOPIC_AUTHORIZATION_FAILED')
})

test('a record with acks=0 is stored, and then its producer is disconnected', async () => {
  const topicId = host.image().topicByName('shared')!.id
  const end = () => host.replicas.find({ topicId, partition: 0 })!.log!.endOffset()
  const before = end()
  let disconnects = 0
  const partitionData = [{ index: 0, records: batchOf(['careless']) }]
  const topicData = [{ name: 'shared', topicId: ZERO_UUID, partitionData }]
  const request = { transactionalId: null, acks: 0, timeoutMs: 1_000, topicData }
  const from = caller(9, { disconnect: () => disconnects++ })
  await handlerOf('Produce').handle(request, from, host, silentLogger)
  assert.equal([end(), disconnects], [before + 1, 1])
})

test('the setting changes while the broker runs', async () => {
  const errors = async () => errorsIn(await send('OffsetFetch', 7, about('shared', 'known')))
  for (const [value, expected] of [
    ['false', ''],
    ['true', 'NOT_COORDINATOR'],
  ] as const) {
    await alterConfigs(
      kitOfCluster(cluster).client(),
      { type: 'broker', name: '' },
      new Map([[SETTING, value]]),
    )
    await eventually(`the setting is ${value}`, errors, (found) => found === expected)
  }
})

test.run()
