/** The console reads the metadata log, sums it up, and keeps the rare messages between nodes. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import type { EventOf } from '../../../runtime/observe/model/events.ts'
import { createSummary } from '../../../runtime/observe/model/metadata-changes.ts'
import type { LogPage, LogQuery } from '../../../runtime/observe/model/metadata-log.ts'
import { AlterUserScramCredentials } from '../../../transport/messages/51-alter-user-scram-credentials.ts'
import { callConsole } from '../../support/console.ts'
import { eventually } from '../../support/hang.ts'
import { openClient } from '../../support/patient/client.ts'

let cluster: Cluster

test.before(async () => {
  cluster = await startCluster({ brokers: 1, console: true })
})
test.after(() => cluster.close())

const read = (query: Partial<LogQuery>, of = cluster): Promise<LogPage> =>
  callConsole(of.consoleUrl, 'metadataLog', { node: 1, limit: 200, ...query })

test('pages from the end have each record once, also where a batch is cut', async () => {
  await cluster.createTopic('paged', { partitions: 25 })
  const indexes: unknown[] = []
  for (let before: number | undefined; before !== 0;) {
    const page: LogPage = await read({ before, type: 'PartitionRecord', text: 'PAGED', limit: 10 })
    indexes.push(...page.records.map(({ fields }) => fields['partitionId']))
    before = page.searchedTo
  }
  assert.equal(indexes.reverse(), [...Array(25).keys()])
})

test('control records are decoded, and a deleted topic keeps its name', async () => {
  await cluster.createTopic('gone', { partitions: 1 })
  await cluster.deleteTopic('gone')
  const { records } = await read({})
  assert.is(records.find(({ type }) => type === 'RemoveTopicRecord')?.topic, 'gone')
  assert.is(records.find(({ type }) => type === 'LeaderChangeMessage')?.fields['leaderId'], 1)
  assert.ok(records.every(({ type }) => type !== 'NoOpRecord'))
})

test('neither the log nor a forwarded request shows a credential, and no Fetch is recorded unwatched', async () => {
  const client = openClient({ bootstrapServers: cluster.brokers })
  const secrets = { salt: Buffer.from('pepper'), saltedPassword: Buffer.alloc(32, 'secret') }
  const upsertions = [{ name: 'alice', mechanism: 1, iterations: 4_096, ...secrets }]
  await client.request(AlterUserScramCredentials, { upsertions }).finally(client.close)
  const { records } = await read({ type: 'UserScramCredentialRecord' })
  const { name, salt, storedKey, serverKey } = records[0]!.fields
  assert.equal([name, salt, storedKey, serverKey], ['alice', '[hidden]', '[hidden]', '[hidden]'])

  const query = { kinds: ['message'], limit: 1_000 }
  const messages: EventOf<'message'>[] = await callConsole(cluster.consoleUrl, 'events', query)
  const { request } = messages.findLast(({ api }) => api === 'Envelope')!
  assert.is(request?.['api'], 'AlterUserScramCredentials')
  assert.is(request?.['requestData'], '[hidden]')
  assert.ok(messages.some(({ api }) => api === 'BrokerRegistration'))
  assert.ok(messages.every(({ api, failure }) => api !== 'BrokerHeartbeat' || failure))
})

test('a log that a snapshot has shortened tells where it begins', async () => {
  const config = {
    'metadata.log.max.record.bytes.between.snapshots': 1,
    'metadata.max.retention.bytes': 1,
    'metadata.log.segment.ms': 1,
  }
  await using short = await startCluster({ brokers: 1, console: true, config })
  const page = await eventually(
    'a shorter log',
    () => read({}, short),
    (each) => each.startOffset > 0,
  )
  assert.is(page.searchedTo, page.startOffset)
  assert.ok(page.records.every(({ offset }) => offset >= page.startOffset))
  assert.equal((await read({ before: 1 }, short)).records, [])
  assert.ok(Array.isArray(await callConsole(short.consoleUrl, 'metadataChanges', { node: 1 })))
})

test('the changes of thousands of partitions become a few, each with its cause', () => {
  const summary = createSummary()
  let offset = 0
  const add = (batch: number, timeMs: number, type: string, fields: object) =>
    summary.add({
      offset: offset++,
      batch,
      epoch: 1,
      timeMs,
      type,
      topic: 't',
      fields: { topicId: 'id', ...fields },
    })
  const all = [...Array(3_000).keys()]
  const change = (partitionId: number, isr: number[], leader = -2) => ({
    partitionId,
    isr,
    leader,
    replicas: null,
  })
  for (const id of all) add(1, 0, 'PartitionRecord', change(id, [1, 2, 3], 1 + (id % 3)))
  for (const id of all) add(2, 5_000, 'PartitionChangeRecord', change(id, [2, 3], id % 3 ? -2 : 2))
  add(2, 5_000, 'BrokerRegistrationChangeRecord', { brokerId: 1, fenced: 1 })
  for (const id of all) add(3 + id, 9_000 + id / 10, 'PartitionChangeRecord', change(id, [1, 2, 3]))
  assert.equal(
    summary.changes().map(({ what, broker, count, cause }) => [what, broker, count, cause?.what]),
    [
      ['leader', -1, 1_000, 'fenced'],
      ['isrShrunk', 1, 3_000, 'fenced'],
      ['fenced', 1, 1, undefined],
      ['isrExpanded', 1, 3_000, undefined],
    ],
  )
})

test.run()
