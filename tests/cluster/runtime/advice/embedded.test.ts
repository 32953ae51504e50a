/** The advice that an embedded cluster gives about its directory works, and loses no record. */

import { once } from 'node:events'
import {
  copyFileSync,
  cpSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../../packages/npm/index.ts'
import { produce } from '../../../../runtime/client/produce.ts'
import { kitOfCluster } from '../../../../testkit/cluster/running.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { until } from '../../../support/hang.ts'
import { type LogLine, loggedTo, loggerTo } from '../../../support/logger.ts'
import { openClient } from '../../../support/patient/client.ts'
import { refusalToStart } from '../../testkit/support.ts'
import {
  damagedBootstrap,
  damagedSnapshot,
  lostMeta,
  lostVote,
  metadataOf,
  voteIn,
} from './damage.ts'

const test = suite('advice of embedded clusters')

const scratch = temporaryFolder()
const clusterId = 'MkU3OEVBNTcwNTJENDM2Qg'
const records = ['a', 'b', 'c'].map((value, partition) => ({ value, partition }))

/** `alone` has its only replica on the last node. */
test.before(async () => {
  for (const brokers of [1, 3]) {
    const alone = { replicas: [[brokers]], records: [{ value: 'only here' }] }
    const topics = { orders: { partitions: 3, records }, alone }
    const dataDir = join(scratch, String(brokers))
    await (await startCluster({ dataDir, brokers, clusterId, topics })).close()
  }
})

/** A copy of the directory of a cluster that has run. */
function stopped(brokers: 1 | 3) {
  const dataDir = temporaryFolder()
  cpSync(join(scratch, String(brokers)), dataDir, { recursive: true })
  const logged: LogLine[] = []
  const options = { dataDir, brokers, log: loggedTo(logged) }
  return { options, logged, dataDir, node: (id: number) => join(dataDir, `node-${id}`) }
}

const texts = async (cluster: Cluster, topic: string) =>
  (await cluster.records(topic)).map((record) => record.text())

async function hasAllRecords(cluster: Cluster): Promise<void> {
  assert.equal(await texts(cluster, 'orders'), ['a', 'b', 'c'])
  assert.equal(await texts(cluster, 'alone'), ['only here'])
}

/** Without one node, the cluster decides something only if both other nodes vote. */
async function stillVotes(cluster: Cluster, without = 1): Promise<void> {
  await cluster.node(without).stop()
  await cluster.createTopic('later', { replicationFactor: 1 })
}

test('a damaged quorum-state is written anew, above all epochs, and its node votes on', async () => {
  const { options, node, logged } = stopped(3)
  const before = voteIn(node(1)).leaderEpoch
  lostVote.cause(node(3))
  await using cluster = await startCluster(options)
  assert.ok(logged.some(({ message }) => /node-3.*quorum-state.*written anew/.test(message)))
  assert.ok(voteIn(node(3)).leaderEpoch > before + 1)
  await hasAllRecords(cluster)
  await stillVotes(cluster)
})

test('a cluster also starts if all its nodes have lost their quorum-state', async () => {
  for (const brokers of [1, 3] as const) {
    const { options, node } = stopped(brokers)
    for (let id = 1; id <= brokers; id++) rmSync(metadataOf(node(id), 'quorum-state'))
    await using cluster = await startCluster(options)
    await hasAllRecords(cluster)
  }
})

test('a directory in use is not repaired, and can be used when its holder has stopped', async () => {
  const { options, node } = stopped(1)
  const holder = await startCluster(options)
  lostVote.cause(node(1))
  assert.match(await refusalToStart(options), `in use by process ${process.pid}: stop it`)
  assert.throws(() => voteIn(node(1)))
  await holder.close()
  await using cluster = await startCluster(options)
  await hasAllRecords(cluster)
})

for (const [name, damage] of Object.entries({
  'damaged snapshot': damagedSnapshot,
  'damaged bootstrap.checkpoint': damagedBootstrap,
  'lost meta.properties': lostMeta(clusterId, 3),
})) {
  test(`the advice for a ${name} keeps all records and the vote`, async () => {
    const { options, node } = stopped(3)
    damage.cause(node(3))
    damage.follow(await refusalToStart(options), node(3), [node(1), node(2)])
    await using cluster = await startCluster(options)
    await hasAllRecords(cluster)
    await stillVotes(cluster)
  })
}

test('the snapshot of another node replaces the one with which a shortened log begins', async () => {
  const { options, node } = stopped(3)
  const config = {
    'metadata.log.max.record.bytes.between.snapshots': 1,
    'metadata.log.segment.ms': 1,
    'metadata.max.retention.bytes': 1,
  }
  {
    await using cluster = await startCluster({ ...options, config })
    const isShortened = (id: number) =>
      !readdirSync(metadataOf(node(id))).some((name) => /^0{20}.*\.(log|checkpoint)$/.test(name))
    let round = 0
    await until(async () => {
      await cluster.createTopic(`filler-${round++}`)
      await cluster.clock.advance('2m')
      return [1, 2, 3].every(isShortened)
    }, 'retention has removed the beginning of the metadata log')
    await cluster.node(3).stop()
  }
  damagedSnapshot.cause(node(3))
  damagedSnapshot.follow(await refusalToStart(options), node(3), [node(1)])
  await using cluster = await startCluster(options)
  await hasAllRecords(cluster)
  await stillVotes(cluster)
})

for (const id of [1, 2, 3]) {
  test(`node ${id} comes back without its folder, and votes again`, async () => {
    const { options, node, logged } = stopped(3)
    rmSync(node(id), { recursive: true })
    await using cluster = await startCluster(options)
    assert.ok(logged.some(({ message }) => message.startsWith(`${node(id)} is missing or empty`)))
    assert.equal(await texts(cluster, 'orders'), ['a', 'b', 'c'])
    await cluster.until.inSync('orders')
    const rejections = logged
      .filter(({ message }) => message === 'a voter rejected a request')
      .map(({ fields }) => JSON.stringify(fields))
    assert.equal(rejections, [...new Set(rejections)])
    await stillVotes(cluster, (id % 3) + 1)
  })
}

test('partitions of a lost directory get leaders, also if the first start after the loss has failed', async () => {
  const taken = createServer()
  await once(taken.listen(0, '127.0.0.1'), 'listening')
  const { port } = taken.address() as AddressInfo
  try {
    for (const id of [1, 2, 3]) {
      const { options, node } = stopped(3)
      rmSync(node(id), { recursive: true })
      mkdirSync(node(id))
      assert.match(await refusalToStart({ ...options, ports: port }), String(port))
      await using cluster = await startCluster(options)
      await cluster.until.inSync('orders')
      assert.equal(await texts(cluster, 'orders'), ['a', 'b', 'c'])
      assert.not.ok(readdirSync(options.dataDir).includes('unclean-election-due'))
    }
  } finally {
    taken.close()
  }
})

test('more partitions of a lost directory get leaders than one request may elect', async () => {
  const dataDir = join(scratch, 'large')
  const options = { dataDir, brokers: 2, controllers: 1 }
  const topics = { first: { partitions: 5_001 }, second: { partitions: 5_001 } }
  {
    await using cluster = await startCluster({ ...options, topics })
    await cluster.node(1).stop()
  }
  rmSync(join(dataDir, 'node-2'), { recursive: true })
  mkdirSync(join(dataDir, 'node-2'))
  await using cluster = await startCluster({ ...options, log: loggedTo([]) })
  for (const topic of Object.keys(topics)) await cluster.until.topic(topic)
})

test('the message names the options that a directory was made with', async () => {
  const { options, dataDir } = stopped(1)
  assert.match(await refusalToStart({ dataDir }), 'start it with --brokers 1 --controllers 0')
  rmSync(join(dataDir, 'embedded.properties'))
  assert.match(await refusalToStart(options), 'write the lines brokers=N and controllers=N')
  writeFileSync(join(dataDir, 'embedded.properties'), 'brokers=1\ncontrollers=0\n')
  await using cluster = await startCluster(options)
  await hasAllRecords(cluster)
})

test('the records of a directory that was set aside can be read in a new topic', async () => {
  const { options, node, logged } = stopped(1)
  truncateSync(join(node(1), 'alone-0/partition.metadata'))
  {
    await using cluster = await startCluster(options)
    await cluster.produce('alone', [{ value: 'written since' }])
    await cluster.createTopic('rescued', { replicas: [[1]] })
    await cluster.produce('rescued', [{ value: 'creates the folder' }])
  }
  const rescued = join(node(1), 'rescued-0')
  for (const name of readdirSync(rescued)) {
    if (name !== 'partition.metadata') rmSync(join(rescued, name))
  }
  const warning = logged.find(({ message }) => message.includes('copy the .log files'))
  const aside = String(warning?.fields['keptAs'])
  for (const name of readdirSync(aside).filter((each) => each.endsWith('.log'))) {
    copyFileSync(join(aside, name), join(rescued, name))
  }
  await using cluster = await startCluster(options)
  assert.equal(await texts(cluster, 'rescued'), ['only here'])
  assert.equal(await texts(cluster, 'alone'), ['written since'])
})

test('the only replica gets its directory back once that names its topic id', async () => {
  const { options, node, logged } = stopped(1)
  truncateSync(join(node(1), 'alone-0/partition.metadata'))
  const emptied = await startCluster(options)
  assert.equal(await texts(emptied, 'alone'), [])
  await emptied.close()
  const { keptAs, topicId } = logged.find(({ message }) => message.includes('topic_id: '))!.fields
  writeFileSync(join(`${keptAs}`, 'partition.metadata'), `version: 0\ntopic_id: ${topicId}\n`)
  rmSync(join(node(1), 'alone-0'), { recursive: true })
  renameSync(`${keptAs}`, join(node(1), 'alone-0'))
  await using cluster = await startCluster(options)
  await cluster.produce('alone', [{ value: 'later' }])
  assert.equal(await texts(cluster, 'alone'), ['only here', 'later'])
})

test('a log that is newer than the metadata rejects writes, and its records can be copied', async () => {
  const { options, node, logged } = stopped(1)
  const later = stopped(1)
  for (const value of ['1', '2', '3']) {
    await using cluster = await startCluster(later.options)
    await cluster.node(1).kill()
    await cluster.node(1).start()
    await cluster.produce('alone', [{ value }])
  }
  cpSync(join(later.node(1), 'alone-0'), join(node(1), 'alone-0'), { recursive: true })
  await using cluster = await startCluster(options)
  await cluster.produce('copy', await cluster.records('alone'))
  // This client does not retry.
  const client = openClient({ bootstrapServers: cluster.brokers, apiTimeoutMs: 0 })
  const rejected = produce(client, 'alone', [{ value: 'refused' }]).finally(client.close)
  assert.is(await rejected.catch(({ code }) => code), 'KAFKA_STORAGE_ERROR')
  assert.equal(await texts(cluster, 'alone'), ['only here', '1', '2', '3'])
  assert.equal(await texts(cluster, 'copy'), ['only here', '1', '2', '3'])
  assert.ok(logged.some(({ message }) => message.includes('copy its records to a new topic')))
})

test('a topic keeps its old first records, unless the options give it a retention', async () => {
  const old = [{ value: 'a', timestamp: new Date('2024-01-02') }]
  const topics = {
    old: { records: old },
    chosen: { records: old, config: { 'retention.ms': 1_000 } },
    fresh: { records: [{ value: 'a' }] },
  }
  await using cluster = await startCluster({ ...stopped(1).options, topics })
  const retentionOf = (name: string) =>
    kitOfCluster(cluster).image()!.configs({ type: 'topic', name }).get('retention.ms')
  assert.equal(Object.keys(topics).map(retentionOf), ['-1', '1000', undefined])
})

test('a first record from the future is rejected with the name of its limit', async () => {
  const records = [{ value: 'a', timestamp: new Date('2999-01-02') }]
  const why = await startCluster({ ...stopped(1).options, topics: { early: { records } } }).then(
    (cluster) => cluster.close(),
    String,
  )
  assert.match(String(why), 'message.timestamp.after.max.ms')
})

test('a broker warns if log.dirs lacks the directory of its replicas', async () => {
  const logged: LogLine[] = []
  const dataDir = temporaryFolder()
  const options = { dataDir, brokers: 1, controllers: 1, log: loggedTo(logged) }
  const warnings = () => logged.filter(({ message }) => message.includes('not in log.dirs'))
  await (await startCluster({ ...options, topics: { orders: {} } })).close()
  await (await startCluster(options)).close()
  assert.equal(warnings(), [])
  rmSync(join(dataDir, 'node-1'), { recursive: true })
  await (await startCluster(options)).close()
  assert.is(warnings().length, 1)
})

test('a single controller whose log has lost its end serves again once that is accepted', async () => {
  const { options, node } = stopped(1)
  const file = metadataOf(node(1), '00000000000000000000.log')
  let tell = (_: string) => {}
  const log = loggerTo(({ level, message }) => level === 'error' && tell(message))
  await using cluster = await startCluster({ ...options, log })
  await cluster.node(1).stop()
  truncateSync(file, statSync(file).size - 5)
  const advice = new Promise<string>((resolve) => {
    tell = resolve
  })
  const waiting = cluster
    .node(1)
    .start()
    .catch(() => {})
  assert.match(await advice, 'remove recovery-point-offset-checkpoint from __cluster_metadata-0')
  cluster.node(1).kill()
  await waiting
  rmSync(metadataOf(node(1), 'recovery-point-offset-checkpoint'))
  await cluster.node(1).start()
  await hasAllRecords(cluster)
})

test.run()
