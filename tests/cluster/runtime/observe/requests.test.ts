/** The recorded requests of clients, as the console's page gets them. No page is open here. */

import { gzipSync } from 'node:zlib'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../../packages/npm/index.ts'
import type { Client } from '../../../../runtime/client/client.ts'
import { alterConfigs } from '../../../../runtime/client/configs.ts'
import type { EventOf } from '../../../../runtime/observe/model/events.ts'
import type { RequestSum } from '../../../../runtime/observe/model/requests.ts'
import { Metadata } from '../../../../transport/messages/03-metadata.ts'
import { ListGroups } from '../../../../transport/messages/16-list-groups.ts'
import { ApiVersions } from '../../../../transport/messages/18-api-versions.ts'
import { GetTelemetrySubscriptions } from '../../../../transport/messages/71-get-telemetry-subscriptions.ts'
import { PushTelemetry } from '../../../../transport/messages/72-push-telemetry.ts'
import { callConsole, watchConsole } from '../../../support/console.ts'
import { eventually } from '../../../support/hang.ts'
import { openClient } from '../../../support/patient/client.ts'
import { consuming, kafkaOf, sendOne } from '../../testkit/support.ts'

let cluster: Cluster
const clients: Client[] = []

function clientOf(clientId: string): Client {
  const client = openClient({ bootstrapServers: cluster.brokers, clientId })
  clients.push(client)
  return client
}

const call = (name: string, input = {}) => callConsole(cluster.consoleUrl, name, input)
const recorded = (query: object): Promise<EventOf<'request'>[]> =>
  call('events', { kinds: ['request'], limit: 5_000, ...query })

test.before(async () => {
  cluster = await startCluster({ console: true, brokers: 1, topics: { orders: {} } })
})
test.after(async () => {
  for (const client of clients) client.close()
  await cluster.close()
})

test('requests are recorded before a page opens, without contents and without the kit’s own', async () => {
  await cluster.produce('orders', [{ value: 'of the kit' }])
  await sendOne(kafkaOf(cluster), 'orders', 'a private book')
  const [produce, ...others] = await recorded({ apis: ['Produce'], topic: 'orders' })
  assert.equal([produce?.clientId, others], ['billing', []])
  assert.match(JSON.stringify(produce?.request), /"name":"orders".*"records":\{"bytes":\d+\}/)
  assert.match(JSON.stringify(produce?.answer), /"errorCode":"NONE","baseOffset":1/)
  assert.not.match(JSON.stringify(produce), /private|topicId/)
  const [brief] = await recorded({ node: produce?.node, seq: produce?.seq, isBrief: true })
  assert.equal([brief?.api, brief?.request], ['Produce', undefined])
})

test('a request that is opened after the deletion of its topic still shows the topic’s name', async () => {
  await cluster.createTopic('gone')
  const client = clientOf('by-id')
  const { topics } = await client.request(Metadata, { topics: [{ name: 'gone' }] })
  const { topicId } = topics[0]!
  await client.request(Metadata, { topics: [{ name: null, topicId }] })
  await cluster.deleteTopic('gone')
  const last = (await recorded({ clientId: 'by-id', topic: 'gone' })).at(-1)
  assert.ok(JSON.stringify(last?.request).includes(`${topicId} (gone)`))
})

test('a password in a configuration is not recorded', async () => {
  const changes = new Map([['ssl.key.password', 'open sesame']])
  await alterConfigs(clientOf('operator'), { type: 'broker', name: '' }, changes).catch(() => {})
  const all = JSON.stringify(await recorded({ clientId: 'operator' }))
  assert.match(all, /"ssl.key.password"/)
  assert.not.match(all, /sesame/)
})

test('a request that a fault holds is recorded at once, and again with its response', async () => {
  const match = { api: 'ListGroups', clientId: 'held' } as const
  const fault = cluster.fault(match, { hold: true, error: 'COORDINATOR_NOT_AVAILABLE' })
  const response = clientOf('held').request(ListGroups, {})
  await fault.reached()
  const failed = () => recorded({ clientId: 'held', isFailed: true })
  const [pending] = await failed()
  assert.is(pending?.isPending, true)
  assert.match(pending?.faults[0] ?? '', /^holds the request .* returns COORDINATOR_NOT_AVAILABLE$/)
  fault.release()
  await response
  const ended = (await failed()).find(({ isPending }) => !isPending)
  assert.equal(ended?.errors, ['COORDINATOR_NOT_AVAILABLE'])
  assert.is(ended?.correlationId, pending?.correlationId)
})

test('a busy client is sampled and counted, and hides no other one', async () => {
  const busy = clientOf('busy')
  const ask = () => busy.request(Metadata, { topics: [] })
  await Promise.all(Array.from({ length: 400 }, ask))
  await clientOf('quiet').request(Metadata, { topics: [] })
  assert.ok((await recorded({ clientId: 'busy' })).length < 400)
  assert.ok((await recorded({ clientId: 'quiet', apis: ['Metadata'] })).length > 0)
  const sums: RequestSum[] = await call('requestSums')
  const sum = sums.find(({ clientId, api }) => clientId === 'busy' && api === 'Metadata')
  assert.ok(sum !== undefined && sum.requests >= 400)
})

test('brokers offer telemetry only while a subscription exists, and unpack a push within bounds', async () => {
  const offers = (wanted: boolean) =>
    eventually(
      `telemetry is offered: ${wanted}`,
      () => admin.request(ApiVersions, { clientSoftwareName: 'a', clientSoftwareVersion: '1' }),
      ({ apiKeys }) => apiKeys.some(({ apiKey }) => apiKey === PushTelemetry.key) === wanted,
    )
  const admin = clientOf('admin')
  await offers(false)
  await alterConfigs(admin, { type: 'client-metrics', name: 'all' }, new Map([['metrics', '*']]))
  await offers(true)
  const client = clientOf('reporter')
  const { clientInstanceId, subscriptionId } = await client.request(GetTelemetrySubscriptions, {})
  const metrics = gzipSync(Buffer.alloc(5_000_000))
  await client.request(PushTelemetry, {
    clientInstanceId,
    subscriptionId,
    compressionType: 1,
    metrics,
  })
  const [{ node, instanceId }] = (await call('clientTelemetry')).clients
  assert.match((await call('pushedMetrics', { node, instanceId })).problem, /more than 4 MiB/)
  await cluster.reset()
  await offers(false)
})

test('a consumer’s subscription and assignment are decoded, and a watcher also gets the routine', async () => {
  const page = await watchConsole(cluster.consoleUrl)
  const consumer = await consuming(kafkaOf(cluster), 'readers', 'orders')
  const found = (query: object) =>
    eventually(
      JSON.stringify(query),
      () => recorded(query),
      (all) => all.length > 0,
    )
  try {
    const syncs = await found({ group: 'readers', apis: ['SyncGroup'], isFailed: false })
    assert.match(JSON.stringify(syncs), /"assignedPartitions":\[\{"topic":"orders"/)
    const joins = await found({ group: 'readers', apis: ['JoinGroup'] })
    assert.match(JSON.stringify(joins), /"metadata":\{"topics":\["orders"\]\}/)
    await found({ apis: ['Fetch'], isRoutine: true })
  } finally {
    page.close()
    await consumer.stop()
  }
})

test('a silenced request ends when its client leaves, and the sums outlive a restart', async () => {
  const fault = cluster.fault({ api: 'ListGroups', clientId: 'leaves' }, { silent: true })
  const client = clientOf('leaves')
  await client.request(Metadata, { topics: [] })
  client.request(ListGroups, {}).catch(() => {})
  await fault.used()
  client.close()
  const hasEnded = ({ clientId, isPending }: EventOf<'request'>) =>
    clientId === 'leaves' && !isPending
  const events = await eventually(
    'the request ends',
    () => recorded({ apis: ['ListGroups'] }),
    (all) => all.some(hasEnded),
  )
  assert.equal(events.find(hasEnded)?.faults, ['never responds, and the connection has closed'])
  const sums = async () =>
    (await call('requestSums')).filter(({ clientId }: RequestSum) => clientId === 'leaves')
  const before = await sums()
  await cluster.node(1).stop()
  await cluster.node(1).start()
  assert.ok(before.length > 0)
  assert.equal(await sums(), before)
})

test.run()
