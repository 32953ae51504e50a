import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { decodedOf } from '../../../console/calls/topics/internal.ts'
import type { ListedRecord, SearchInput } from '../../../console/model/records.ts'
import { replayedTopics } from '../../../console/model/replayed-topics.ts'
import type { TopicReader } from '../../../console/model/topics.ts'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { commitOffsets } from '../../../runtime/client/committed.ts'
import type { DecoderName } from '../../../runtime/client/filter/decoders.ts'
import type { RecordFilter } from '../../../runtime/client/filter/filters.ts'
import {
  ShareUpdateKey,
  ShareUpdateValue,
} from '../../../transport/messages/records/share-state.ts'
import { encodeRecord } from '../../../transport/protocol/record.ts'
import { callConsole } from '../../support/console.ts'
import { until } from '../../support/hang.ts'
import { openClient } from '../../support/patient/client.ts'
import { rejects } from '../../support/rejects.ts'
import { kafkaOf } from '../testkit/support.ts'

let cluster: Cluster

test.before(async () => {
  cluster = await startCluster({ brokers: 1, console: true })
})
test.after(() => cluster.close())

const call = (name: string, input = {}) => callConsole(cluster.consoleUrl, name, input)

const usual = { order: 'newest', filters: [], showsMarkers: false, hidesAborted: false, limit: 100 }

/** Continues a search to its end, as the page does. */
async function search<Item = ListedRecord>(
  topic: string,
  more: Partial<SearchInput> = {},
  name = 'searchRecords',
): Promise<Item[]> {
  const all: Item[] = []
  for (let { rest } = more; rest?.length !== 0;) {
    const slice = await call(name, { ...usual, topic, ...more, rest })
    all.push(...slice.found)
    rest = slice.rest
  }
  return all
}

const keysOf = (records: ListedRecord[]) => records.map(({ key }) => key?.text)

const where = (
  field: RecordFilter['field'],
  operator: RecordFilter['operator'],
  value = '',
  name?: string,
) => ({
  field,
  operator,
  value,
  name,
})

const write = (topic: string, texts: string[], more = {}) =>
  call('writeRecords', {
    topic,
    keepsPartitions: true,
    keepsTimestamps: true,
    onlyChecks: false,
    ...more,
    records: texts.map((text, index) => ({ text, line: index + 1 })),
  })

test('pages hold each record once and in the order of time, whatever its size', async () => {
  await cluster.createTopic('mixed', { partitions: 3 })
  const start = Date.now()
  const records = Array.from({ length: 300 }, (_, n) => ({
    key: String(n),
    value: 'x'.repeat(n % 50 === 7 ? 300_000 : n % 3 === 0 ? 5_000 : 3),
    partition: n < 100 ? 0 : n % 3,
    timestamp: start + n,
  }))
  for (let at = 0; at < records.length; at += 20) {
    const compression = at % 60 === 0 ? 'gzip' : 'none'
    await cluster.produce('mixed', records.slice(at, at + 20), { compression })
  }
  const keys = records.map(({ key }) => key)
  assert.equal(keysOf(await search('mixed', { order: 'oldest', limit: 47 })), keys)
  const newest = await search('mixed', { limit: 47 })
  assert.equal(keysOf(newest), keys.toReversed())
  assert.ok(JSON.stringify(newest).length < 150_000, 'the list has only the beginning of values')
  const { value } = await call('readRecord', { topic: 'mixed', partition: 0, offset: 7 })
  assert.is(Buffer.from(value, 'base64').length, 300_000)

  const { rest } = await call('searchRecords', {
    ...usual,
    topic: 'mixed',
    order: 'oldest',
    limit: 1,
  })
  await cluster.deleteRecords('mixed', 0, 98)
  const next = await search('mixed', { order: 'oldest', rest })
  assert.is(next[0]?.key?.text, '98', 'a search continues after deleted records')
})

test('filters compare 64-bit numbers exactly, and tell null from empty', async () => {
  await cluster.createTopic('filtered', { partitions: 2 })
  const now = Date.now()
  await cluster.produce('filtered', [
    { key: 'a', value: '{"user":{"id":9007199254740992}}', partition: 0, timestamp: now + 1 },
    { key: 'b', value: '{"user":{"id":9007199254740993}}', partition: 0, timestamp: now + 5 },
    { key: 'c', value: null, headers: { source: 'Shop' }, partition: 0, timestamp: now + 2 },
    { key: 'd', value: '', headers: { other: 'shop' }, partition: 1, timestamp: now + 3 },
    { key: 'e', value: Buffer.from('00c0ffee', 'hex'), partition: 1, timestamp: now + 4 },
  ])
  const found = async (...filters: RecordFilter[]) =>
    keysOf(await search('filtered', { filters }))
      .sort()
      .join('')
  assert.is(await found(where('value', 'is', '9007199254740993', 'user.id')), 'b')
  assert.is(await found(where('value', 'atMost', '9007199254740992', 'user.id')), 'a')
  assert.is(await found(where('value', 'isNull')), 'c')
  assert.is(await found(where('value', 'is', '')), 'd')
  assert.is(await found(where('value', 'contains', 'C0 FF EE')), 'e')
  assert.is(await found(where('value', 'contains', 'c0ffee')), 'e')
  assert.is(await found(where('value', 'is', '00c0ffee')), 'e')
  assert.is(await found(where('value', 'matches', '"id":\\d+3}')), 'b')
  assert.is(await found(where('any', 'contains', 'shop')), 'cd')
  assert.is(await found(where('header', 'isNotNull', '', 'source')), 'c')
  assert.is(await found(where('partition', 'isNot', '1'), where('key', 'lacks', 'a')), 'bc')
  assert.is(await found(where('offset', 'is', '01')), 'be')
  const times = [where('time', 'atLeast', `${now + 2}`), where('time', 'atMost', `${now + 3}`)]
  assert.is(await found(...times), 'cd')
  assert.is(await found(where('time', 'atLeast', `${now + 6}`)), '')

  await rejects(found(where('key', 'matches', '(')), /not a valid regular expression/)
  await rejects(found(where('offset', 'is', '1e3')), /write a whole number/)
  await rejects(found(where('time', 'contains', '1')), /has the operators atLeast, atMost/)
  await rejects(search('absent'), { code: 'UNKNOWN_TOPIC_OR_PARTITION' })
})

test('the list and the filters use the chosen decoder, and name the bytes that do not fit', async () => {
  await cluster.createTopic('typed', { partitions: 1 })
  const keys = ['7000000000000001', '7000000000000002', '0000000000000007', '616263']
  await cluster.produce(
    'typed',
    keys.map((hex) => ({ key: Buffer.from(hex, 'hex'), value: '{ "a": 1 }' })),
  )
  const by = (key: DecoderName, ...filters: RecordFilter[]) =>
    search('typed', { order: 'oldest', decoders: { key, value: 'json' }, filters })
  const longs = await by('long')
  assert.equal(keysOf(longs), ['8070450532247928833', '8070450532247928834', '7', 'abc'])
  assert.is(longs[3]?.key?.problem, 'the decoder Long needs 8 bytes')
  assert.is(longs[0]?.value?.text, '{"a":1}')
  const isLater = where('key', 'atLeast', '8070450532247928834')
  assert.equal(keysOf(await by('long', isLater)), ['8070450532247928834'])
  assert.equal(keysOf(await by('auto')), [keys[0], keys[1], '7', 'abc'])
  assert.equal(keysOf(await by('auto', where('key', 'is', '7'))), ['7'])
  await cluster.produce('typed', [{ key: Buffer.from('00000010', 'hex') }])
  assert.not.ok(keysOf(await by('auto', where('key', 'atMost', '10'))).includes('16'))
  assert.equal(keysOf(await by('hex', where('key', 'contains', '62 63'))), ['616263'])
  assert.equal(keysOf(await by('base64', where('key', 'is', 'YWJj'))), ['YWJj'])
  assert.is((await by('schema'))[0]?.key?.problem, 'this process has no Schema Registry')
})

test('JSON fields become columns, with all their digits', async () => {
  await cluster.createTopic('wide', { partitions: 1 })
  await cluster.produce('wide', [
    { key: '{"id":"k"}', value: '{"id":9007199254740993,"items":[{"n":1.10},{"n":null}]}' },
    { value: 'no JSON' },
    { value: { id: 1, rest: 'x'.repeat(300_000) } },
  ])
  const columns = [
    { part: 'key', path: 'id' },
    { part: 'value', path: 'id' },
    { part: 'value', path: 'items.n' },
  ] as const
  assert.equal(
    (await search('wide', { order: 'oldest', columns })).map(({ fields }) => fields),
    [
      [['k'], ['9007199254740993'], ['1.10', null]],
      [[], [], []],
      [[], null, null],
    ],
  )
})

test('a topic is emptied, unless it is compacted', async () => {
  await cluster.createTopic('full', { partitions: 2, config: { 'cleanup.policy': 'compact' } })
  await cluster.produce(
    'full',
    [0, 1].map((partition) => ({ key: 'a', value: '1', partition })),
  )
  await rejects(call('emptyTopic', { topic: 'full' }), /full is compacted.*compact,delete/)
  assert.is((await cluster.records('full')).length, 2)
  await call('setTopicConfig', { topic: 'full', name: 'cleanup.policy', value: 'compact,delete' })
  // The broker applies the change a moment after the controller has stored it.
  await until(() => call('emptyTopic', { topic: 'full' }).catch(() => false))
  await cluster.produce('full', [{ key: 'b', value: '2', partition: 0 }])
  assert.equal(
    (await search('full')).map(({ offset, key }) => [offset, key?.text]),
    [[1, 'b']],
  )
  await rejects(call('emptyTopic', { topic: 'ful' }), /ful does not exist/)
})

test('a batch that decompresses to too much is named, and the others are still found', async () => {
  await cluster.createTopic('packed', { partitions: 1 })
  await cluster.produce('packed', [{ key: 'small', value: '1' }])
  await cluster.produce('packed', [{ value: Buffer.alloc(17 << 20) }], { compression: 'gzip' })
  const { warnings } = await call('searchRecords', { ...usual, topic: 'packed' })
  assert.match(warnings[0], /offset 1 of partition 0 was skipped/)
  const filters = [where('offset', 'is', '0')]
  assert.equal(keysOf(await search('packed', { filters })), ['small'])
})

test('records tell how their transaction ended, also behind an open one', async () => {
  await cluster.createTopic('paid', { partitions: 1 })
  const producers = ['one', 'two'].map((transactionalId) =>
    kafkaOf(cluster).producer({
      transactionalId,
      transactionTimeout: 600_000,
    }),
  )
  const partition = async () => (await call('topicDetail', { topic: 'paid' })).partitions[0]
  async function begin(producer: 0 | 1, key: string) {
    await producers[producer]!.connect()
    const transaction = await producers[producer]!.transaction()
    await transaction.send({ topic: 'paid', messages: [{ key, value: '' }] })
    // This moves the marker out of the fetch that has the record.
    await cluster.produce('paid', [{ value: 'x'.repeat(300_000) }])
    return transaction
  }
  try {
    await (await begin(0, 'committed')).commit()
    await (await begin(0, 'aborted')).abort()
    // The marker is written after the response, and must come before the other producer's record.
    await until(async () => (await partition()).end >= 6)
    await begin(1, 'open')
    await (await begin(0, 'aborted')).abort()
    await (await begin(0, 'committed')).commit()
    // A transaction begins only after the markers of the last one are written.
    await begin(0, 'open')
  } finally {
    await Promise.all(producers.map((producer) => producer.disconnect()))
  }
  const filters = [where('key', 'isNotNull')]
  for (const order of ['oldest', 'newest'] as const) {
    const found = await search('paid', { filters, order })
    assert.is(found.length, 6)
    assert.equal(
      found.map(({ outcome }) => outcome),
      keysOf(found),
    )
  }
  const shown = await search('paid', { filters, hidesAborted: true, showsMarkers: true })
  assert.is(keysOf(shown).join(' '), 'open commit committed abort open abort commit committed')
  const { stable, end } = await partition()
  assert.equal([stable, end], [6, 16])

  const isAborted = where('value', 'is', 'CompleteAbort', 'transactionStatus')
  const states = await search('__transaction_state', { filters: [isAborted] })
  assert.equal(keysOf(states), ['TransactionLog one', 'TransactionLog one'])
})

test('the list has the lag of the slowest group, and commits are found decoded', async () => {
  await cluster.createTopic('read', { partitions: 1 })
  await cluster.produce('read', [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  const client = openClient({ bootstrapServers: cluster.brokers })
  await commitOffsets(client, { group: 'fast' }, new Map([['read', new Map([[0, 3]])]]))
  await commitOffsets(client, { group: 'slow' }, new Map([['read', new Map([[0, 1]])]]))
  client.close()
  const lags = async (input = {}) =>
    (await call('topicReaders', input)).readers.map(
      ({ group, lag }: TopicReader) => `${group} ${lag}`,
    )
  assert.equal(await lags(), ['slow 2'])
  assert.equal(await lags({ topic: 'read' }), ['slow 2', 'fast 0'])
  const filters = [where('value', 'is', '3', 'offset')]
  assert.equal(keysOf(await search('__consumer_offsets', { filters })), [
    'OffsetCommit fast read 0',
  ])
  await rejects(call('emptyTopic', { topic: '__consumer_offsets' }), /is an internal topic/)
  const topic = '_schemas'
  await call('createTopic', { topic, configs: [] })
  await rejects(call('emptyTopic', { topic }), /is an internal topic/)
  await rejects(call('addPartitions', { topic, total: 9 }), /is an internal topic/)
  await rejects(call('deleteTopic', { topic }), /needs a confirmation/)
  await call('deleteTopic', { topic, evenIfInternal: true })
})

test('the records of share groups are decoded, and damaged ones stay as they are', () => {
  const name = { groupId: 'jobs', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partition: 2 }
  const stateBatches = [{ firstOffset: 4, lastOffset: 5, deliveryState: 2, deliveryCount: 1 }]
  const state = { snapshotEpoch: 0, leaderEpoch: 0, startOffset: 4, deliveryCompleteCount: 2 }
  const key = Buffer.concat([Buffer.of(0, 1), encodeRecord(ShareUpdateKey, 0, name)])
  const content = encodeRecord(ShareUpdateValue, 0, { ...state, stateBatches })
  const decoded = (value: Buffer | null) =>
    decodedOf('__share_group_state', { offset: 0, timestamp: 0, key, value, headers: [] }, false)
  assert.match(decoded(Buffer.concat([Buffer.of(0, 0), content]))?.value ?? '', /"Acknowledged"/)
  assert.equal(decoded(null), {
    key: JSON.stringify({ type: 'ShareUpdate', ...name }),
    value: null,
  })
  assert.is(decoded(Buffer.of(0, 0, 1)), null)
})

test('an export is imported without a change', async () => {
  await cluster.createTopic('source', { partitions: 2 })
  await cluster.createTopic('copy', { partitions: 2 })
  await write('source', [
    '{"key":9007199254740993,"value":{"id":18446744073709551615},"partition":1}',
    '{"keyBase64":"/wA=","value":null,"headers":{"__proto__":["a",null]},"headersBase64":{"b":"gA=="}}',
    '{"value":"","headers":{"b":["1","3"],"2":"2"},"headerOrder":["b","2","b"]}',
    '{"value":"\\ufeffa\\r\\n","key":""}',
  ])
  await write('copy', await search<string>('source', { order: 'oldest' }, 'exportRecords'))
  const records = await cluster.records('copy')
  assert.equal(records, await cluster.records('source'))
  assert.ok(records.some(({ headerOrder }) => headerOrder?.join() === 'b,2,b'))
  assert.ok(records.some((record) => record.text() === '{"id":18446744073709551615}'))
})

test('the check names each line that the broker would reject', async () => {
  const config = { 'cleanup.policy': 'compact', 'max.message.bytes': '200' }
  await cluster.createTopic('strict', { partitions: 1, config })
  const second = (text: string) => write('strict', ['{"key":"a","value":"1"}', text])
  await rejects(second('{"value":"1"}'), /line 2: strict is compacted/)
  await rejects(second('{"key":"a","valeu":"1"}'), /line 2: valeu.*did you mean value/)
  await rejects(second('{"key":"a","value":"1","partition":1}'), /line 2: .* 0 to 0, not 1/)
  await rejects(second(`{"key":"a","value":"${'x'.repeat(200)}"}`), /max.message.bytes/)
  await write('strict', ['{"key":"a","value":"1"}'], { onlyChecks: true })
  assert.equal(await cluster.records('strict'), [])
  await rejects(write('strcit', ['{"value":"1"}']), /strcit does not exist/)
})

test('a user with few rights gets the list, and the brokers reject the rest', async () => {
  await using own = await startCluster({
    brokers: 1,
    console: true,
    security: 'SASL_PLAINTEXT',
    acls: [],
  })
  await own.createTopic('seen', { partitions: 1 })
  await own.createTopic('hidden', { partitions: 1 })
  await own.produce('seen', [{ value: 'a' }])
  await own.setAcls([{ user: 'client', allow: 'Describe', topic: 'seen' }])
  const login = await fetch(`${own.consoleUrl}/session`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa('client:client-secret')}` },
  })
  const authorization = `Session ${JSON.parse(await login.text()).token}`
  const ask = (name: string, input = {}) =>
    callConsole(own.consoleUrl, name, input, { authorization })
  assert.is((await ask('topicList')).length, 1)
  assert.equal(await ask('topicFigures'), [{ topic: 'seen', records: 1, bytes: null }])
  assert.equal((await ask('topicReaders')).readers, [])
  const denied = { code: 'TOPIC_AUTHORIZATION_FAILED' }
  await rejects(ask('searchRecords', { ...usual, topic: 'seen' }), /needs READ/)
  await rejects(ask('topicDetail', { topic: 'hidden' }), denied)
  await rejects(ask('emptyTopic', { topic: 'seen' }), /needs DELETE/)
  await rejects(ask('deleteTopic', { topic: 'seen' }), denied)
  const flags = { keepsPartitions: false, keepsTimestamps: false, onlyChecks: false }
  const records = [{ text: '{"value":"b"}' }]
  await rejects(ask('writeRecords', { topic: 'seen', records, ...flags }), denied)
})

test('without a registry, there are no subjects and nothing is encoded', async () => {
  assert.equal(await call('subjectList', { contains: '' }), { list: null })
  await rejects(call('encodeJson', { subject: 'a', json: '1' }), /no Schema Registry/)
})

test('a replay builds the partitions from the records that any node has replayed', () => {
  const log = [
    ['TopicRecord', {}],
    ['PartitionRecord', { partitionId: 0, leader: 1, replicas: [1, 2], isr: [1, 2] }],
    ['PartitionChangeRecord', { partitionId: 0, leader: -2, replicas: null, isr: [1] }],
    ['PartitionChangeRecord', { partitionId: 0, leader: -1, replicas: null, isr: null }],
    ['RemoveTopicRecord', {}],
  ] as const
  const records = log.map(([type, fields], offset) => {
    return { offset, batch: offset, epoch: 1, timeMs: 0, topic: 'orders', type, fields }
  })
  function after(count: number) {
    const ofSlowNode = records.slice(0, 2)
    const topic = replayedTopics([...records.slice(0, count), ...ofSlowNode]).get('orders')
    return topic?.partitions.map(({ leader, replicas, isr }) => [leader, replicas, isr])
  }
  assert.equal(after(3), [[1, [1, 2], [1]]])
  assert.equal(after(4), [[null, [1, 2], [1]]])
  assert.is(after(5), undefined)
})

test('only a few searches run at once', async () => {
  await cluster.produce('crowded', [{ value: 'a book' }])
  cluster.node(1).freeze()
  const searches = Array.from({ length: 48 }, () => search('crowded'))
  const rejections = searches.map((each) => rejects(each, { status: 503 }))
  await Promise.any(rejections).finally(cluster.node(1).thaw)
  await Promise.allSettled(searches)
  assert.is((await search('crowded')).length, 1)
})

test.run()
