/** `kafka-configs` manages quotas, and real clients report that they are throttled. */
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../packages/npm/index.ts'
import { openClient } from '../../runtime/client/client.ts'
import { kafkaTool } from '../support/kafka-tools.ts'
import { clientFolder, skipUnless } from '../support/peers.ts'
import { root, run } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { setQuotas } from '../unit/actors/quota/support.ts'

const test = realSuite('quotas with real clients')
let cluster: Cluster

const tool = async (type: string, words: string) => {
  const args = ['--bootstrap-server', cluster.bootstrapServers, ...words.split(' ')]
  return (await kafkaTool(type, ...args)).join('\n')
}

if (skipUnless('java', 'kafka-jars', 'python-clients')) {
  test.before(async () => {
    const topics = { kafkaTool: { partitions: 1 }, python: { partitions: 1 } }
    cluster = await startCluster({ brokers: 1, topics, config: { 'quota.window.num': 2 } })
    const admin = openClient({ bootstrapServers: cluster.brokers })
    await setQuotas(
      admin,
      { 'client-id': null },
      { producer_byte_rate: 50_000, consumer_byte_rate: 50_000 },
    )
    admin.close()
  })
  test.after(() => cluster.close())

  test('kafka-configs sets and describes a quota', async () => {
    const set = await tool(
      'ConfigCommand',
      '--alter --user alice --client-defaults --add-config producer_byte_rate=1024',
    )
    assert.match(set, 'Completed updating config for user alice.')
    assert.match(
      await tool('ConfigCommand', '--describe --entity-type users --entity-type clients'),
      "Quota configs for user-principal 'alice', the default client-id are producer_byte_rate=1024.0",
    )
  })

  test('Java’s producer and consumer are throttled, and lose nothing', async () => {
    const records = '--topic java --num-records 150 --print-metrics'
    const produced = await tool(
      'ProducerPerformance',
      `${records} --record-size 1000 --throughput -1`,
    )
    assert.match(produced, /produce-throttle-time-max\S* +: [1-9]/)
    const consumed = await tool('ConsumerPerformance', `${records} --timeout 60000`)
    assert.match(consumed, /fetch-throttle-time-max\S* +: [1-9]/)
    assert.match(consumed, /records-consumed-total\S* +: 150\./)
  })

  test('librdkafka’s producer and consumer are throttled, and lose nothing', async () => {
    const args = [`${root}tests/real/clients/throttled.py`, cluster.bootstrapServers, 'python']
    const env = { PYTHONPATH: `${clientFolder('python')}/packages` }
    const lines = await run('python3', args, { env })
    assert.equal(lines, ['in order: True', 'throttled: consumer producer'])
  })
}

test.run()
