/** A cluster whose directory is kept syncs what it acknowledges (P29). A temporary one does not. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type ClusterOptions, startCluster } from '../../../../packages/npm/index.ts'
import { kitOfCluster } from '../../../../testkit/cluster/running.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { kafkaOf } from './support/clients.ts'

const KEY = 'log.flush.before.commit'
const BROKER = 4

/** Writes a record and commits an offset. @returns for each replica of them, whether it is synced */
async function syncedAfterWrites(options: ClusterOptions): Promise<boolean[]> {
  await using cluster = await startCluster({ topics: { orders: {} }, ...options })
  const kafka = kafkaOf(cluster.bootstrapServers)
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic: 'orders', acks: -1, messages: [{ value: 'paid' }] })
  await producer.disconnect()
  await using admin = await kafka.connectedAdmin()
  const partitions = [{ partition: 0, offset: '1' }]
  await admin.setOffsets({ groupId: 'billing', topic: 'orders', partitions })
  const replicas = kitOfCluster(cluster)
    .brokers()
    .flatMap((host) => [...host.replicas.loaded()])
  return replicas
    .filter(({ highWatermark }) => highWatermark > 0)
    .map(({ log, highWatermark }) => log!.syncedEnd() >= highWatermark)
}

test('in a kept directory, committed records and offsets are synced', async () => {
  const synced = await syncedAfterWrites({ dataDir: temporaryFolder() })
  assert.ok(synced.length >= 2)
  assert.not(synced.includes(false))
})

test('log.flush.before.commit=false and a temporary directory leave them in the page cache', async () => {
  const asKafka = { dataDir: temporaryFolder(), config: { 'log.flush.before.commit': false } }
  for (const options of [asKafka, {}])
    assert.equal([...new Set(await syncedAfterWrites(options))], [false])
})

test('a running broker shows whether it syncs, and rejects a change of that', async () => {
  for (const [options, value] of [
    [{ dataDir: temporaryFolder() }, 'true'],
    [{}, 'false'],
  ] as const) {
    await using cluster = await startCluster({ brokers: 1, ...options })
    await using admin = await kafkaOf(cluster.bootstrapServers).connectedAdmin()
    const broker = { type: BROKER, name: '1' }
    const { resources } = await admin.describeConfigs({
      resources: [broker],
      includeSynonyms: false,
    })
    const shown = resources[0]!.configEntries.find(({ configName }) => configName === KEY)
    assert.equal([shown?.configValue, shown?.readOnly], [value, true])
    for (const name of [KEY, 'nats.servers']) {
      const changed = { ...broker, configEntries: [{ name, value: 'true' }] }
      const error = await admin
        .alterConfigs({ validateOnly: false, resources: [changed] })
        .catch((e) => e)
      assert.is(error.type, 'INVALID_REQUEST', name)
    }
  }
})

test.run()
